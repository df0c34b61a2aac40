// Upgrades: when a cluster activates a newer log format.
#include <doctest/doctest.h>
#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <memory>

#include "base/log/log_event.h"
#include "services/fence/state_machine.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;

/// Counts the log lines that have the event `log_format`.
struct LoggedActivations : spdlog::sinks::base_sink<spdlog::details::null_mutex> {
  void sink_it_(const spdlog::details::log_msg& /*line*/) override {
    const LogEvent* event = LogEvent::current();
    if (event != nullptr && event->name() == "log_format") ++count;
  }
  void flush_() override {}

  int count = 0;
};

/// Three voters. Node 3 runs an earlier release.
struct MixedReleases : Three {
  MixedReleases() : Three(kPreviousFormat) { restart_with(3, kPreviousFormat); }

  /// Restarts the node with a release that reads log formats up to `format`.
  void restart_with(std::uint64_t id, raft::LogFormat format) {
    crash(id);
    reads[id] = format;
    restart(id);
    world.run_for(2 * kSecond);
  }
  net::Reply upgrade() { return ask(await_leader(), net::UpgradeCall{}); }
  /// Requests an upgrade. Returns the reason if it is refused, or an empty string.
  std::string refusal() {
    const net::Reply reply = upgrade();
    if (std::holds_alternative<net::DoneReply>(reply)) return {};
    const auto& error = std::get<net::ErrorReply>(reply);
    CHECK(error.code == Reason::kRefused);
    return error.message;
  }
  raft::LogFormat log_format(std::uint64_t id) {
    return std::get<net::StatusReply>(ask(id, net::StatusCall{})).log_format;
  }
};

bool contains(const std::string& text, const std::string& part) { return text.contains(part); }

TEST_CASE("a new cluster has its log format before its first entry is committed") {
  for (const ticket::Kind kind : {ticket::Kind::kCreate, ticket::Kind::kIncrement}) {
    Cluster cluster;
    cluster.bootstrap(1);
    const services::Host& host = *cluster.at(1).replica;
    CHECK(host.log_format() == raft::kNewestLogFormat);
    REQUIRE(cluster.world.run_until([&host] { return host.leads(); }));
    REQUIRE(host.state().position().index == raft::Index(0));
    const ticket::Answer answer = cluster.change(1, {.kind = kind, .sequence = "a", .value = 1});
    CHECK_FALSE(std::holds_alternative<services::Refusal>(answer));
  }
}

/// Three stopped voters with the data of an older release.
struct OldData : Three {
  explicit OldData(raft::LogFormat format = raft::kOldestLogFormat) : Three(format) {
    take(await_leader());
    settle();
    for (const std::uint64_t id : {1U, 2U, 3U}) crash(id);
    oldest_written_format = raft::kOldestWrittenLogFormat;
  }
  void start(std::uint64_t id, bool is_low_on_space = false) {
    restart(id);
    at(id).disk->space_report().low = is_low_on_space;
  }
  raft::LogFormat log_format(std::uint64_t id) { return at(id).replica->log_format(); }
  /// Waits until a node leads, and no longer.
  std::uint64_t elected() {
    std::uint64_t leader = 0;
    REQUIRE(world.run_until([&] {
      for (auto& [id, node] : nodes) {
        if (node.replica != nullptr && node.replica->leads()) leader = id;
      }
      return leader != 0;
    }));
    return leader;
  }
};

TEST_CASE("a leader on old data activates the last release's format first, without all members") {
  for (auto format = raft::kOldestLogFormat; format < raft::kOldestWrittenLogFormat; ++format) {
    CAPTURE(format);
    OldData cluster(format);
    for (const std::uint64_t id : {1U, 2U}) cluster.start(id);
    const std::uint64_t leader = cluster.elected();
    REQUIRE(cluster.log_format(leader) == format);
    CHECK(std::get<ticket::Done>(cluster.take(leader)).first == 2);
    CHECK(cluster.log_format(leader) == raft::kOldestWrittenLogFormat);
    CHECK(cluster.at(leader).replica->node().configuration().index + 1 ==
          cluster.at(leader).replica->position().index);
    cluster.start(3);
    CHECK(cluster.world.run_until(
        [&] { return cluster.log_format(3) == raft::kOldestWrittenLogFormat; }));
  }
}

TEST_CASE("without space, old data stays as it is, and changes are refused with advice") {
  OldData cluster;
  for (const std::uint64_t id : {1U, 2U, 3U}) cluster.start(id, true);
  cluster.world.run_for(2 * kSecond);
  const std::uint64_t leader = cluster.await_leader();
  const raft::Index last_index = cluster.at(leader).replica->node().last_index();
  CHECK(std::get<services::Refusal>(cluster.take(leader)).why == Reason::kNoSpace);
  // A release of a lock needs no space, but it does need the log.
  std::optional<lock::Answer> released;
  cluster.at(leader).services->locks.ask(lock::Release{"a", "ann", 1},
                                         [&](const lock::Answer& answer) { released = answer; });
  REQUIRE(cluster.world.run_until([&] { return released.has_value(); }));
  CHECK(contains(std::get<services::Refusal>(*released).message, "--db-size"));
  const net::Reply removed = cluster.ask(leader, net::RemoveCall{raft::NodeId(leader % 3 + 1), {}});
  CHECK(contains(std::get<net::ErrorReply>(removed).message, "--db-size"));
  CHECK(std::get<ticket::QueryResult>(cluster.read(leader, ticket::Lookup{{""}})).found[0].last ==
        1);
  CHECK(cluster.at(leader).replica->node().last_index() == last_index);
  for (auto& [id, node] : cluster.nodes) node.disk->space_report().low = false;
  cluster.world.run_for(kSecond);
  CHECK(std::get<ticket::Done>(cluster.take(cluster.await_leader())).first == 2);
}

TEST_CASE("no entry of `keep` enters old data that cannot be upgraded yet") {
  OldData cluster(raft::kOldestWrittenLogFormat - 1);
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    cluster.at(id).fence = {cluster.cluster_id, fence::OldVerdicts{"copy:1", 7}.as_marks(), true};
    cluster.start(id, true);
  }
  cluster.world.run_for(2 * kSecond);
  const net::ServiceCall call{fence::kServiceNumber, fence::encode_command({.keeps = 1})};
  const std::uint64_t leader = cluster.elected();
  const raft::Index last_index = cluster.at(leader).replica->node().last_index();
  CHECK(contains(std::get<net::ErrorReply>(cluster.ask(leader, call)).message, "--db-size"));
  CHECK(cluster.at(leader).replica->node().last_index() == last_index);
  for (auto& [id, node] : cluster.nodes) node.disk->space_report().low = false;
  cluster.world.run_for(kSecond);
  CHECK(cluster.log_format(cluster.elected()) == raft::kOldestWrittenLogFormat);
  CHECK(std::holds_alternative<net::DoneReply>(cluster.ask(cluster.elected(), call)));
}

TEST_CASE("one voter without space does not keep old data from being upgraded") {
  for (const std::uint64_t full : {1U, 2U, 3U}) {
    OldData cluster;
    for (const std::uint64_t id : {1U, 2U, 3U}) cluster.start(id, id == full);
    REQUIRE(cluster.world.run_until([&] {
      return cluster.at(cluster.elected())
                 .replica->node()
                 .configuration()
                 .configuration.log_format() == raft::kOldestWrittenLogFormat;
    }));
    CHECK(cluster.elected() != full);
    CHECK(std::get<ticket::Done>(cluster.take(cluster.await_leader())).first == 2);
  }
}

TEST_CASE("an upgrade activates the newer log format only if every member can read it") {
  MixedReleases cluster;
  // A leader can activate only what it reads itself.
  if (cluster.await_leader() == 3) cluster.restart_with(3, kPreviousFormat);
  CHECK(contains(cluster.refusal(), "node 3 "));
  CHECK(cluster.log_format(1) == kPreviousFormat);
  cluster.restart_with(3, raft::kNewestLogFormat);
  CHECK(cluster.refusal().empty());
  cluster.world.run_for(kSecond);
  for (const std::uint64_t id : {1U, 2U, 3U})
    CHECK(cluster.log_format(id) == raft::kNewestLogFormat);
  CHECK(contains(std::get<net::DoneReply>(cluster.upgrade()).message, "already"));
}

TEST_CASE("an upgrade is refused while a member is down, because its release is not certain") {
  Three cluster(kPreviousFormat);
  const std::uint64_t silent = cluster.follower();
  cluster.crash(silent);
  cluster.world.run_for(2 * kSecond);
  const net::Reply reply = cluster.ask(cluster.await_leader(), net::UpgradeCall{});
  REQUIRE(std::holds_alternative<net::ErrorReply>(reply));
  CHECK(contains(std::get<net::ErrorReply>(reply).message,
                 "node " + std::to_string(silent) + " does not respond"));
}

TEST_CASE("a newer log format is activated once all members have supported it for a while") {
  MixedReleases cluster;
  cluster.upgrade_after = 60 * kSecond;
  for (const std::uint64_t id : {1U, 2U}) cluster.restart_with(id, raft::kNewestLogFormat);
  cluster.world.run_for(90 * kSecond);
  CHECK(cluster.log_format(1) == kPreviousFormat);
  cluster.restart_with(3, raft::kNewestLogFormat);
  cluster.world.run_for(50 * kSecond);
  CHECK(cluster.log_format(1) == kPreviousFormat);
  const auto usual_logger = spdlog::default_logger();
  const auto activations = std::make_shared<LoggedActivations>();
  spdlog::set_default_logger(std::make_shared<spdlog::logger>("test", activations));
  cluster.world.run_for(20 * kSecond);
  spdlog::set_default_logger(usual_logger);
  CHECK(cluster.log_format(1) == raft::kNewestLogFormat);
  CHECK(activations->count == 1);
}

TEST_CASE("a node that is downgraded after an upgrade stops with an explanation") {
  Three cluster(kPreviousFormat);
  cluster.world.run_for(2 * kSecond);
  REQUIRE(std::holds_alternative<net::DoneReply>(
      cluster.ask(cluster.await_leader(), net::UpgradeCall{})));
  cluster.world.run_for(kSecond);
  const std::uint64_t late = cluster.follower();
  cluster.crash(late);
  cluster.reads[late] = kPreviousFormat;
  cluster.restart(late);
  REQUIRE(cluster.world.run_until([&] { return cluster.at(late).ended.has_value(); }));
  CHECK(*cluster.at(late).ended == End::kOutdated);
  CHECK(contains(cluster.at(late).end_message, "start the newer ticketd"));
}

TEST_CASE("a joining node must support the active log format, but need not support newer ones") {
  Three cluster(kPreviousFormat);
  cluster.reads[4] = cluster.reads[5] = kPreviousFormat;
  CHECK(cluster.join(4));
  cluster.crash(4);
  cluster.reads.erase(4);
  cluster.restart(4);
  cluster.world.run_for(2 * kSecond);
  REQUIRE(std::holds_alternative<net::DoneReply>(
      cluster.ask(cluster.await_leader(), net::UpgradeCall{})));
  CHECK_FALSE(cluster.join(5));
  cluster.reads.erase(5);
  CHECK(cluster.join(5));
}

}  // namespace
}  // namespace ticketd::replica::testing
