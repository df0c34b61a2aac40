#include "tests/replica/keep_run.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <utility>

#include "services/fence/state_machine.h"

namespace ticketd::replica::testing {
namespace {

constexpr raft::Micros kRequestTimeout = 4 * kSecond;

}  // namespace

KeepRun::KeepRun(Sites& sites, std::uint64_t cluster_id, std::uint64_t home, Script script)
    : sites_(sites), cluster_id_(cluster_id), home_(home), script_(std::move(script)) {
  ClusterAt cluster{cluster_id};
  for (const std::uint64_t id : sites.nodes_of(cluster.id)) {
    cluster.addresses.push_back(address_of(id));
  }
  thread_ = std::jthread([this, cluster] {
    command_turn_.acquire();
    result_ = run(cluster);
    world_turn_.release();
  });
  continue_after(0);
}

KeepRun::~KeepRun() {
  is_killed_ = true;
  if (!has_ended()) take_turn();
}

const Result<KeepPlan>& KeepRun::wait() {
  REQUIRE(sites_.world.run_until([this] { return has_ended(); }, 600 * kSecond));
  return *result_;
}

Result<KeepPlan> KeepRun::run(const ClusterAt& cluster) {
  const auto adjust = [this](RecoveryPlan& plan) {
    sites_.adjust(plan, script_.forward ? script_.forward(plan) : Forward{0});
    return Status();
  };
  Keep steps(*this, cluster, {static_cast<bool>(script_.forward), adjust});
  const Result<KeepPlan> agreed = steps.preview();
  return agreed ? steps.carry_out(*agreed) : agreed;
}

// --- Taking turns --------------------------------------------------------------------------------

void KeepRun::take_turn() {
  command_turn_.release();
  world_turn_.acquire();
}

void KeepRun::continue_after(raft::Micros time) {
  sites_.world.after(time, lifetime_.guard([this] {
    take_turn();
    if (has_ended()) script_.done(*result_);
  }));
}

void KeepRun::sleep(raft::Micros time) {
  if (is_killed_) return;
  continue_after(time);
  world_turn_.release();
  command_turn_.acquire();
}

// --- The property "stored" -----------------------------------------------------------------------

void KeepRun::fail_test(const std::string& property) { FAIL_CHECK(property); }

/// Reads the voters' files, not their reports. A voter whose machine now belongs to another cluster
/// counts too, because it never votes again.
bool KeepRun::has_stored_fence(const net::StatusReply& leader) {
  std::size_t voters = 0, fenced = 0;
  for (const net::MemberView& view : leader.members) {
    if (!view.member.voter) continue;
    ++voters;
    const std::uint64_t id = view.member.id.node.value;
    const store::FenceFile& file = sites_.at(id).fence;
    const bool is_stored = file.cluster_id == leader.cluster_id &&
                           fence::stop_for(file.others) == fence::Stop::kEverything;
    if (is_stored || sites_.cluster_of(id) != leader.cluster_id) ++fenced;
  }
  return 2 * fenced > voters;
}

// --- Requests ------------------------------------------------------------------------------------

bool KeepRun::reaches(std::uint64_t id) {
  return !is_killed_ && sites_.responds(id) &&
         (id == home_ || sites_.network.connected(raft::NodeId(home_), raft::NodeId(id)));
}

raft::Micros KeepRun::latency() { return 1'000 + sites_.network.distance(home_, home_); }

Status KeepRun::at_leader(const std::string& request, const ClusterAt& cluster,
                          const std::function<bool(std::uint64_t)>& attempt) {
  const std::optional<raft::Micros> stall = is_killed_ ? std::nullopt : script_.before(request);
  is_killed_ = !stall;
  sleep(stall.value_or(0) + latency());
  const auto is_contact = [&](std::uint64_t id) {
    return reaches(id) && std::ranges::count(cluster.addresses, address_of(id)) > 0;
  };
  if (std::ranges::none_of(sites_.nodes_of(cluster.id), is_contact)) {
    return Error{is_killed_ ? "killed" : "no member responds"};
  }
  const raft::Time deadline = sites_.world.now() + kRequestTimeout;
  for (; !is_killed_ && sites_.world.now() < deadline; pause()) {
    Sites::Ids leaders = sites_.leaders_of(cluster.id);
    std::erase_if(leaders, [this](std::uint64_t id) { return !reaches(id); });
    if (leaders.empty() || !attempt(leaders.front())) continue;
    sleep(latency());
    return {};
  }
  return Error{"no leader has answered the " + request};
}

std::optional<net::Reply> KeepRun::call(std::uint64_t id, const net::Call& call) {
  const auto reply = std::make_shared<std::optional<net::Reply>>();
  sites_.at(id).replica->on_request(call, [reply](net::Reply given) { *reply = std::move(given); });
  for (raft::Micros time = 1'000; !*reply && time < kRequestTimeout; time *= 2) sleep(time);
  return *reply;
}

Result<net::StatusReply> KeepRun::leader_status(const ClusterAt& cluster) {
  net::StatusReply status;
  const Status answered = at_leader("status", cluster, [&](std::uint64_t leader) {
    status = sites_.at(leader).replica->report().status();
    if (has_committed_ && has_stored_fence(status)) fenced_on_disk_.insert(cluster.id);
    return true;
  });
  if (!answered) return answered.error();
  return status;
}

/// Like the command, this takes the snapshot from the first contact that has caught up.
Result<RecoveryPlan> KeepRun::read(const ClusterAt& cluster) {
  if (has_committed_ && cluster.id != cluster_id_ && !fenced_on_disk_.contains(cluster.id)) {
    script_.violated("stored: `keep` trusts a fence that no majority of the voters has on disk");
  }
  RecoveryPlan plan;
  const Status answered = at_leader("read", cluster, [&](std::uint64_t leader) {
    const auto reply = call(leader, net::QueryCall{ticket::Lookup{{""}}, false, kRequestTimeout});
    const auto* found = reply ? std::get_if<net::QueryReply>(&*reply) : nullptr;
    if (found == nullptr) return false;
    sleep(latency());
    for (const std::uint64_t id : sites_.nodes_of(cluster.id)) {
      if (!reaches(id) || sites_.at(id).replica->position().index < found->applied_index) continue;
      plan = plan_of(sites_.at(id).disk->backup());
      return true;
    }
    return false;
  });
  if (!answered) return answered.error();
  return plan;
}

Status KeepRun::commit(const ClusterAt& cluster, const std::string& command) {
  has_committed_ = true;
  Status verdict;
  const Status answered = at_leader("commit", cluster, [&](std::uint64_t leader) {
    const auto reply = call(leader, net::ServiceCall{fence::kServiceNumber, command});
    if (!reply || script_.loses_reply()) return false;
    const auto* error = std::get_if<net::ErrorReply>(&*reply);
    if (error != nullptr && error->code != services::Reason::kRefused) return false;
    if (error != nullptr) verdict = Error{error->message};
    return true;
  });
  return answered ? verdict : answered;
}

}  // namespace ticketd::replica::testing
