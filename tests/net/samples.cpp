#include "tests/net/samples.h"

#include <stdexcept>

namespace ticketd::net {

using raft::Index;
using raft::MemberId;
using raft::Term;

namespace {

MemberId id_of(std::uint64_t node, std::uint64_t incarnation) {
  return {raft::NodeId(node), raft::Incarnation(incarnation)};
}

constexpr std::uint64_t kSampleCluster = 0x1122334455667788;
const raft::Addresses kAddresses{"a:9000", {{"http", "a:8000"}}};

raft::AppendRequest append_request() {
  raft::AppendRequest m;
  m.term = Term(7);
  m.prev_log_index = Index(300);
  m.prev_log_term = Term(5);
  m.commit_index = Index(299);
  m.entries = {
      {Index(301), Term(5), raft::EntryType::kCommand, raft::Payload("take")},
      {Index(302), Term(7), raft::EntryType::kNoop, {}},
      {Index(303), Term(7), raft::EntryType::kConfiguration,
       raft::Payload(
           raft::Configuration({{id_of(1, 1), true, false, {}, 0, {"a:1", {}}}},
                               raft::kOldestLogFormat)
               .encode())}};
  return m;
}

constexpr fence::Mark kMark{Term(3), Index(140), 1};
constexpr Introduction kIntroduction{kMark, true, fence::Acceptance{0xcc, kMark, true}};

MemberStatus member_status() {
  return {Index(300),
          0xd1,
          4,
          1 << 20,
          true,
          1,
          Durability::kMedium,
          kAddresses,
          86'400'000'000,
          true,
          "0.1.0",
          1'700'000'000,
          TlsReport{tls::Mode::kPrefer, "ticketd-0a1b2c3d", true},
          {3, {40, 50, 6}},
          "5d3f2a10",
          1'800'000'000,
          true,
          0xc0ffee,
          1'700'000'100,
          86'400,
          3,
          {1'699'900'000, 1'699'990'000},
          8 << 20,
          7 << 20,
          1'700'000'200'123,
          3'600,
          true,
          true,
          9'000'000,
          {{id_of(2, 90), 8'000'000, 120'000, 80'000, 1 << 20, true}},
          40'000,
          Trouble::kNetwork,
          Term(7),
          std::nullopt,
          true,
          true,
          true};
}

StatusReply status_reply() {
  StatusReply m;
  m.cluster_id = kSampleCluster;
  m.self = id_of(1, 1);
  m.role = raft::Role::kLeader;
  m.term = Term(7);
  m.leader = id_of(1, 1);
  m.commit_index = Index(300);
  m.applied_index = Index(299);
  m.last_index = Index(301);
  m.compacted_index = Index(200);
  m.configuration_index = Index(150);
  m.digest = 0xd1;
  m.sequences = 4;
  m.keys = 5;
  m.beginning = 6;
  m.map_bytes = 1000;
  m.used_bytes = 100;
  m.free_bytes = 900;
  m.space_low = true;
  m.journal_flushes = 11;
  m.checkpoints = 12;
  m.checkpoint_bytes = 130;
  m.last_checkpoint_bytes = 14;
  m.snapshots_made = 15;
  m.snapshots_installed = 16;
  m.version = "0.1.0";
  const raft::Member self{id_of(1, 1), true, false, {}, 0xaa, kAddresses};
  const raft::Member joiner{id_of(2, 90), false, true, id_of(2, 40), 0xbb, kAddresses};
  m.members = {{self, Index(301), {}, member_status()}, {joiner, {}, 1500, {}, "refused", true}};
  const std::vector<fence::OtherCluster> others{
      {0xcc, "c:9000", kMark, fence::Acceptance{0xcc, {Term(2), Index(90)}, true}, kMark},
      {.id = 0xdd, .accepted = fence::Acceptance{0xdd}},
      {.id = 0xee, .accepted = fence::Acceptance{0xee}}};
  m.members[0].status->fence = FenceReport{true, true, kMark, others, fence::Stop::kSeries, {0xcc}};
  m.fenced = "fenced";
  m.members[1].behind = "is receiving a snapshot";
  m.log_format = 4;
  m.tree_nodes = 17;
  m.tree_sessions = 18;
  m.tree_data_bytes = 190;
  m.closed = "1 of 2";
  m.last_minute = {60, 2, 1200, 3, 4500};
  m.locks_held = 21;
  m.lock_waiters = 3;
  m.locks = {{"backup", "host-1", "10.0.0.1:80", 1'700'000'000'000'001, 1'700'000'000'000, 2}};
  m.locks[0].expires_in_ms = 8'210;
  m.locks[0].never_expires = true;
  m.majority_has_space = true;
  m.time_s = 1'798'000'000;
  m.services = {{200, "\x2a\x2b"}};
  return m;
}

void add_handshake(std::vector<Sample>& all) {
  all.push_back({"Hello", Hello{kSampleCluster, id_of(1, 1), id_of(2, 90), Lane::kBulk, kAddresses,
                                1, Index(150), 4, kIntroduction}});
  all.push_back({"ClientHello", ClientHello{"tkt_secret"}});
  all.push_back({"Welcome", Welcome{kSampleCluster, id_of(2, 90), 1, Index(150)}});
  all.push_back({"Refused", Refused{Refused::Reason::kRemoved, kSampleCluster, Index(150),
                                    "removed", kIntroduction}});
  all.push_back({"Probe", Probe{false, Prober{kSampleCluster, "a:9000", kIntroduction}}});
  all.push_back({"Probed", Probed{0xb0,
                                  Probed::State::kClosed,
                                  kSampleCluster,
                                  id_of(2, 4),
                                  {"a:9000", "b:9000"},
                                  "b:9000",
                                  Introduction{kMark}}});
}

void add_raft(std::vector<Sample>& all) {
  const auto add = [&all](const std::string& name, raft::Message message) {
    all.push_back({name, Frame(std::move(message))});
  };
  add("VoteRequest", raft::VoteRequest{Term(7), Index(300), Term(5), true, true});
  add("VoteResponse", raft::VoteResponse{Term(7), true, true});
  add("AppendRequest", append_request());
  add("AppendResponse", raft::AppendResponse{Term(7), false, Index(300), Index(250), Term(4)});
  add("HeartbeatRequest", raft::HeartbeatRequest{Term(7), Index(299), 9});
  add("HeartbeatResponse", raft::HeartbeatResponse{Term(7), 9});
  add("SnapshotRequest",
      raft::SnapshotRequest{Term(7),
                            {{Index(200), Term(5)}, 0xf1, 1000, 992, raft::Payload("the rest")}});
  add("SnapshotResponse",
      raft::SnapshotResponse{Term(7), {Index(200), Term(5)}, 0xf1, 1000, true, 300});
  add("TimeoutNowRequest", raft::TimeoutNowRequest{Term(7), true});
}

void add_calls(std::vector<Sample>& all) {
  const auto add = [&all](const std::string& name, Call call) {
    all.push_back({"Request " + name, Request{5, std::move(call)}});
  };
  add("Change", ChangeCall{ticket::Kind::kTake, "orders", 17, "retry-1", 5'000'000, 41, 0xa11ce});
  add("Lookup", QueryCall{ticket::Lookup{{"orders", ""}}, true, 5'000'000});
  add("Listing", QueryCall{ticket::Listing{"or", "orders", 100}, false, 5'000'000});
  add("Status", StatusCall{});
  add("Members", MembersCall{});
  add("Join", JoinCall{raft::NodeId(2), 0xbb, true, kAddresses, 1, true});
  add("Remove", RemoveCall{raft::NodeId(2), raft::Incarnation(40)});
  add("Transfer", TransferCall{raft::NodeId(2)});
  add("Leave", LeaveCall{});
  add("Upgrade", UpgradeCall{});
  add("Service", ServiceCall{2, "count", 1'000'000});
  add("Backup", BackupCall{Index(190), raft::SnapshotId{Index(200), Term(5)}, 0xf1, 992, true});
  add("Overview", OverviewCall{});
  add("Forward", ForwardCall{{{.sequence = "orders", .times = 3, .highest = 41},
                              {.value = 17, .key = "retry-1", .user = 0xa11ce}},
                             5'000'000,
                             CallId{0xa5, 12, Term(7)}});
}

void add_replies(std::vector<Sample>& all) {
  const auto add = [&all](const std::string& name, Reply reply) {
    all.push_back({"Response " + name, Response{5, std::move(reply)}});
  };
  add("Change", ChangeReply{1000, 17, true});
  add("Query", QueryReply{Index(300), {{"orders", 1016}, {"returns", {}}}, true});
  add("Status", status_reply());
  add("Members", MembersReply{{Index(150), sample_configuration()}});
  add("Join", JoinReply{kSampleCluster, id_of(2, 90), {Index(150), sample_configuration()}});
  add("Done", DoneReply{"removed member 2.40"});
  add("Error", ErrorReply{services::Reason::kNotLeader, "not the leader", "a:9000", false, true});
  add("Service", ServiceReply{"17"});
  add("Backup", BackupReply{{{Index(200), Term(5)}, 0xf1, 1000, 992, raft::Payload("the rest")}});
  add("Overview", OverviewReply{status_reply(), {{5, 0, 100, 0, 900}, {}}});
  add("Forward", ForwardReply{{ChangeReply{1000, 1, false, 3},
                               ErrorReply{services::Reason::kKeyReused, "reused", ""}}});
}

}  // namespace

raft::Configuration sample_configuration() {
  return raft::Configuration({{id_of(1, 1), true, false, {}, 0xaa, kAddresses},
                              {id_of(2, 40), true, false, {}, 0xbb, kAddresses},
                              {id_of(2, 90), false, true, id_of(2, 40), 0xcc, kAddresses}},
                             raft::kOldestLogFormat);
}

const std::vector<Sample>& samples() {
  static const std::vector<Sample> all = [] {
    std::vector<Sample> built;
    add_handshake(built);
    add_raft(built);
    built.push_back({"MemberStatus", member_status()});
    add_calls(built);
    add_replies(built);
    return built;
  }();
  return all;
}

const Frame& sample(const std::string& name) {
  for (const Sample& each : samples()) {
    if (each.name == name) {
      return each.frame;
    }
  }
  throw std::out_of_range(name);
}

}  // namespace ticketd::net
