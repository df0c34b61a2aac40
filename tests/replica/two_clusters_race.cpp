#include "tests/replica/two_clusters_race.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <utility>

namespace ticketd::replica::testing {
namespace {

constexpr int kEvents = 30;
constexpr std::size_t kClustersMax = 3, kNodesMax = 7;

std::string node_name(std::uint64_t id) { return "node " + std::to_string(id); }

}  // namespace

Race::Race(std::uint64_t seed) : random_(seed) {
  sites_.network.loses = [this] { return loss_ > 0 && random_.chance(loss_, 100); };
  sites_.network.distance = [this](std::uint64_t, std::uint64_t) -> raft::Micros {
    return lateness_ > 0 && random_.chance(lateness_, 100) ? any_time() / 2 : 0;
  };
  sites_.write_fence = std::bind_front(&Race::write_fence, this);
  for (const auto& [id, node] : sites_.nodes) watch_disk(id);
  if (has_old_format_) upgrade_data();
  ledger_.changed(Sites::kOld, sites_.at(1).replica->position().index);
  // Like the ledger, the data of each copy then has the first numbers.
  for (const auto& [id, node] : sites_.nodes) node.disk->checkpoint(100);
  backups_.push_back(sites_.at(1).disk->backup());
  clusters_[Sites::kOld].has_clients = random_.chance(2, 3);
  serve_clients();
}

Race::~Race() {
  runs_.clear();
  sites_.crash_all();
}

/// The data of release 1.3.0 does not record its last change.
void Race::upgrade_data() {
  note("the data has log format 10");
  sites_.oldest_written_format = raft::kOldestWrittenLogFormat;
  for (auto& [id, node] : sites_.nodes) {
    node.disk->checkpoint(0);
    sites_.crash(id);
    node.durable->applied.position.changed = {};
    start(id);
  }
}

// --- The trace -----------------------------------------------------------------------------------

void Race::note(const std::string& event) {
  trace_ += std::to_string((sites_.world.now() - began_) / 1'000) + " ms: " + event + "\n";
}

void Race::violate(const std::string& property) {
  if (!violation_.empty()) return;
  violation_ = property;
  note("VIOLATED " + property);
}

void Race::run_for(raft::Micros time) {
  if (violation_.empty()) sites_.world.run_for(time);
  for (const auto& [id, node] : sites_.nodes) {
    if (node.ended) violate(node_name(id) + " has ended: " + node.end_message);
    if (node.replica != nullptr) node.replica->check_invariants();
  }
  if (!violation_.empty()) FAIL(violation_, "\n", trace_);
}

// --- The schedule --------------------------------------------------------------------------------

/// Short times hit the middle of a commit, and long ones count as an outage.
raft::Micros Race::any_time() {
  constexpr std::array<raft::Micros, 10> kLimits{
      1'000, 5'000, 50'000, 300'000, 300'000, 600'000, 1'500'000, 1'500'000, 3'000'000, 9'000'000};
  return random_.below(pick(kLimits));
}

std::uint64_t Race::any_node() {
  const std::uint64_t cluster = any_cluster();
  const Sites::Ids leaders = sites_.leaders_of(cluster), all = sites_.nodes_of(cluster);
  if (!leaders.empty() && random_.chance(1, 3)) return pick(leaders);
  return all.empty() ? pick(sites_.nodes).first : pick(all);
}

Sites::Ids Race::some_nodes(const std::string& event) {
  const std::uint64_t id = any_node();
  const bool is_site = random_.chance(1, 3);
  note(event + " " + (is_site ? name_of_cluster(sites_.cluster_of(id)) : node_name(id)));
  return is_site ? sites_.nodes_of(sites_.cluster_of(id)) : Sites::Ids{id};
}

void Race::run_events() {
  using Event = void (Race::*)();
  constexpr std::array<std::pair<Event, std::uint64_t>, 16> kWeights{{
      {&Race::cut, 3},
      {&Race::heal, 5},
      {&Race::change_network, 2},
      {&Race::crash, 2},
      {&Race::crash_at_durable_step, 2},
      {&Race::freeze, 1},
      {&Race::revive, 5},
      {&Race::transfer_leadership, 1},
      {&Race::compact, 2},
      {&Race::change_fence_writes, 2},
      {&Race::toggle_clients, 1},
      {&Race::back_up, 1},
      {&Race::make_copy, 1},
      {&Race::join, 2},
      {&Race::keep_one, 4},
      {&Race::keep_all, 2},
  }};
  // Each race lacks some kinds of events, so that it has more of the others.
  std::vector<Event> events{&Race::heal, &Race::revive};
  for (const auto& [event, weight] : kWeights) {
    if (random_.chance(2, 3)) events.insert(events.end(), weight, event);
  }
  const int disaster = static_cast<int>(random_.below(kEvents / 3));
  for (int count = 0; count < kEvents || clusters_.size() == 1; ++count) {
    run_for(any_time());
    count >= disaster&& clusters_.size() == 1 ? make_copy() : (this->*pick(events))();
  }
}

void Race::end_events() {
  run_for(any_time());
  note("the faults end");
  has_events_ = false;
  loss_ = lateness_ = 0;
  are_fence_writes_slow_ = false;
  failing_fence_writes_.clear();
  steps_left_.clear();
  sites_.network.heal();
  if (const std::uint64_t id = any_node(); random_.chance(1, 4)) {
    note(node_name(id) + " stays absent");
    ++clusters_[sites_.cluster_of(id)].lost_nodes;
    absent_ = id;
    sites_.crash(id);
  }
  run_for(0);
  for (const auto& [id, node] : sites_.nodes) {
    start(id);
    if (node.replica == nullptr) continue;
    // A real transport reports a loss, so a snapshot's lost part is sent again at once.
    for (const net::Peer& peer : node.transport->peers()) node.replica->on_unreachable(peer.id);
  }
  for (KeepRun& run : runs_) run.wait();
}

// --- Faults --------------------------------------------------------------------------------------

void Race::cut() {
  const std::uint64_t one = any_node(), other = any_node();
  if (one != other && random_.chance(1, 3)) {
    note("cut between " + node_name(one) + " and " + node_name(other));
    return sites_.network.cut_link(raft::NodeId(one), raft::NodeId(other));
  }
  if (random_.chance(1, 2)) {
    note("cut off " + node_name(one));
    return sites_.network.cut(raft::NodeId(one));
  }
  note("cut off " + name_of_cluster(sites_.cluster_of(one)));
  sites_.isolate(sites_.cluster_of(one));
}

void Race::heal() {
  sites_.network.heal();
  if (random_.chance(2, 3)) return note("heal");
  const std::uint64_t bridge = pick(sites_.nodes).first;
  note("heal, but only " + node_name(bridge) + " reaches other clusters");
  for (const auto& [one, node] : sites_.nodes) {
    for (const auto& [other, other_node] : sites_.nodes) {
      if (one == bridge || other == bridge) continue;
      if (sites_.cluster_of(one) == sites_.cluster_of(other)) continue;
      sites_.network.cut_link(raft::NodeId(one), raft::NodeId(other));
    }
  }
}

void Race::change_network() {
  loss_ = pick(std::array<std::uint64_t, 4>{0, 0, 5, 30});
  lateness_ = pick(std::array<std::uint64_t, 4>{0, 3, 10, 30});
  note(std::to_string(loss_) + "% of the messages are lost, " + std::to_string(lateness_) +
       "% are late");
}

void Race::start(std::uint64_t id) {
  if (id == absent_) return;
  if (sites_.at(id).replica != nullptr) return sites_.thaw(id);
  ledger_.starts(id);
  sites_.restart(id);
  watch_disk(id);
}

void Race::crash() {
  const bool restarts = random_.chance(1, 2);
  for (const std::uint64_t id : some_nodes(restarts ? "restart" : "crash")) {
    sites_.crash(id);
    if (restarts) start(id);
  }
}

void Race::crash_at_durable_step() {
  for (const std::uint64_t id : some_nodes("doom")) steps_left_[id] = random_.below(12);
}

void Race::watch_disk(std::uint64_t id) {
  sites_.at(id).disk->on_durable_step = [this, id] { durable_step(id); };
}

void Race::durable_step(std::uint64_t id) {
  const auto left = steps_left_.find(id);
  if (left == steps_left_.end() || left->second-- > 0) return;
  steps_left_.erase(left);
  sites_.world.after(0, [this, id] {
    note(node_name(id) + " crashes at a durable step, and restarts");
    sites_.crash(id);
    start(id);
  });
}

void Race::freeze() {
  for (const std::uint64_t id : some_nodes("freeze")) {
    if (sites_.at(id).replica != nullptr) sites_.freeze(id);
  }
}

void Race::revive() {
  Sites::Ids silent;
  for (const auto& [id, node] : sites_.nodes) {
    if (!sites_.responds(id) && random_.chance(3, 4)) silent.push_back(id);
  }
  for (const std::uint64_t id : silent) {
    note("start or thaw " + node_name(id));
    start(id);
  }
}

void Race::transfer_leadership() {
  for (const std::uint64_t id : sites_.leaders_of(any_cluster())) {
    note(node_name(id) + " hands over");
    sites_.at(id).replica->on_request(net::TransferCall{}, [](const net::Reply&) {});
  }
}

/// Members that lag behind then need a snapshot.
void Race::compact() {
  for (const std::uint64_t id : some_nodes("compact the log of")) {
    if (!sites_.responds(id)) continue;
    const DurableState& disk = *sites_.at(id).durable;
    const raft::Node& node = sites_.at(id).replica->node();
    const bool is_saved = node.last_index() == disk.compacted.index + disk.log.size() &&
                          (disk.log.empty() || disk.log.back().term == node.current_term());
    if (is_saved) sites_.at(id).disk->checkpoint(0);
  }
}

void Race::change_fence_writes() {
  failing_fence_writes_.clear();
  are_fence_writes_slow_ = random_.chance(1, 2);
  note(are_fence_writes_slow_ ? "writes of `fence` are slow" : "writes of `fence` are quick");
  if (random_.chance(1, 3)) return;
  for (const std::uint64_t id : some_nodes("they fail on")) failing_fence_writes_.insert(id);
}

void Race::write_fence(std::uint64_t id, const Cluster::FinishWrite& finish) {
  durable_step(id);
  const auto end = [this, id, finish, stored = ledger_.stores(id)] {
    if (!finish(!failing_fence_writes_.contains(id))) return;
    stored();
    durable_step(id);
  };
  sites_.world.after(are_fence_writes_slow_ ? any_time() / 3 : 1'000, end);
}

// --- Clients -------------------------------------------------------------------------------------

void Race::toggle_clients() {
  const std::uint64_t cluster = any_cluster();
  const bool has_clients = clusters_[cluster].has_clients ^= true;
  note("the clients of " + name_of_cluster(cluster) + (has_clients ? " return" : " leave"));
}

void Race::serve_clients() {
  if (!has_events_) return;
  const std::uint64_t cluster = any_cluster();
  if (clusters_[cluster].has_clients) {
    if (random_.chance(1, 8)) resume(cluster);
    for (const std::uint64_t id : sites_.leaders_of(cluster)) {
      ledger_.request(id, pick(kKinds), [](std::optional<std::uint64_t>) {});
    }
  }
  sites_.world.after(random_.below(100'000), [this] { serve_clients(); });
}

// --- Operators -----------------------------------------------------------------------------------

void Race::resume(std::uint64_t cluster) {
  Site& site = clusters_[cluster];
  const Sites::Ids leaders = sites_.leaders_of(cluster);
  if (!site.is_paused || site.is_resuming || site.keeps_begun > site.keeps_ended) return;
  if (leaders.empty()) return;
  site.is_resuming = true;
  const std::uint64_t last = site.has_short_list ? 0 : ledger_.look_up_highest(Kind::kInvoice);
  const auto is_current = [&site, keeps = site.keeps_begun] { return site.keeps_begun == keeps; };
  sites_.resume(pick(leaders), last, is_current, [=, this, &site](bool has_resumed) {
    site.is_resuming = false;
    if (!has_resumed || !is_current()) return;
    site.is_paused = false;
    note(name_of_cluster(cluster) + " has resumed its series after " + std::to_string(last));
  });
}

void Race::back_up() {
  const std::uint64_t id = any_node();
  if (!sites_.responds(id)) return;
  DurableState backup = sites_.at(id).disk->backup();
  // A backup has all that was acknowledged, so it has the entries that began its cluster.
  const raft::Configuration& members = backup.applied.configuration.configuration;
  if (members.find(sites_.at(id).replica->node().self()) == nullptr) return;
  if (backup.applied.position.term != sites_.at(id).replica->node().current_term()) return;
  note("back up " + node_name(id));
  backups_.push_back(std::move(backup));
}

/// The real commands refuse while the old cluster answers. A cut would hide it from them.
void Race::make_copy() {
  run_for(10'000);  // --forward clock relies on a clock that has moved since the last jump
  const bool is_restore = random_.chance(1, 3);
  std::uint64_t id = random_.chance(1, 2) ? Sites::kLearner : any_node();
  if (is_restore && random_.chance(1, 2)) id = next_node_;
  const bool is_new_machine = !sites_.nodes.contains(id);
  if (clusters_.size() == kClustersMax) return;
  if (!is_restore && id > Sites::kLearner && !sites_.at(id).voting) return;

  Forward forward;
  if (random_.chance(1, 2)) forward.distance = random_.below(2) * 20;
  if (random_.chance(1, 4)) forward.floor = random_.below(2) * ledger_.look_up_highest(Kind::kId);
  is_new_machine ? void(++next_node_) : void(++clusters_[sites_.cluster_of(id)].lost_nodes);
  const DurableState& backup = backups_[random_.below(backups_.size())];
  const std::uint64_t parent = is_restore ? backup.identity.cluster_id : sites_.cluster_of(id);
  const std::uint64_t cluster =
      is_restore ? sites_.restore(id, backup, forward) : sites_.recover(id, forward);
  clusters_[cluster] = {.parent = parent,
                        .has_jumped = !forward.distance && !forward.floor,
                        .has_clients = random_.chance(5, 6),
                        .is_paused = true,
                        .has_short_list = keeps_ == 0 && random_.chance(1, 2)};
  ledger_.copied(id, parent);
  const bool is_cut_off = random_.chance(3, 4);
  if (is_cut_off) sites_.isolate(cluster);
  note(std::string(is_restore ? "restore " : "recover ") + to_string(forward) + " on " +
       node_name(id) + " makes " + name_of_cluster(cluster) + " from " + name_of_cluster(parent) +
       (is_cut_off ? ", cut off" : ""));
  start(id);
}

void Race::join() {
  const std::uint64_t cluster = any_cluster();
  const Sites::Ids leaders = sites_.leaders_of(cluster);
  if (cluster == Sites::kOld || leaders.empty() || next_node_ > kNodesMax) return;
  const std::uint64_t id = next_node_++;
  const auto answered = [=, this](const net::Reply& reply) {
    const auto* joined = std::get_if<net::JoinReply>(&reply);
    if (joined == nullptr) return;
    sites_.world.after(0, [=, this, admitted = *joined] {
      note(node_name(id) + " joins " + name_of_cluster(cluster));
      sites_.start_joined(id, admitted);
      watch_disk(id);
    });
  };
  sites_.at(pick(leaders)).replica->on_request(sites_.join_call(id), answered);
}

void Race::keep_one() { keep(any_cluster(), random_.chance(1, 2), false); }

void Race::keep_all() {
  const bool is_calm = random_.chance(1, 2);
  for (const auto& [cluster, site] : clusters_) keep(cluster, random_.chance(1, 2), is_calm);
}

/// Returns the smallest --forward that skips the ids that clients have got, or else the clock.
Forward Race::covering_forward(const RecoveryPlan& own) {
  std::uint64_t distance = 0;
  for (const auto& [kind, name] : {std::pair(Kind::kId, ""), {Kind::kNamedId, kNamedSequence}}) {
    const auto found = std::ranges::find(own.sequences, name, &ticket::Found::sequence);
    const std::uint64_t next = found != own.sequences.end() ? *found->last + 1 : own.old_beginning;
    distance = std::max(distance, std::max(ledger_.look_up_highest(kind) + 1, next) - next);
  }
  return distance > 1'000 || random_.chance(1, 3) ? Forward{} : Forward{distance};
}

KeepRun& Race::keep(std::uint64_t cluster, bool has_forward, bool is_calm) {
  const std::string name = "keep " + std::to_string(++keeps_) + " on " + name_of_cluster(cluster);
  note(name + " begins");
  Site& site = clusters_[cluster];
  ++site.keeps_begun;
  // The other side then goes on, until the link returns between two steps.
  const bool is_cut_off = has_forward && !is_calm && random_.chance(1, 2);
  if (is_cut_off) {
    note("cut off " + name_of_cluster(cluster));
    sites_.isolate(cluster);
  }
  KeepRun::Script script;
  if (has_forward) {
    script.forward = [this, name](const RecoveryPlan& own) {
      const Forward forward = covering_forward(own);
      note(name + " plans " + to_string(forward));
      return forward;
    };
  }
  script.before = [=, this, &site](const std::string& request) -> std::optional<raft::Micros> {
    if (request == "commit") {
      note(name + " commits");
      site.is_paused = true;
      site.has_short_list = false;
      ledger_.stop_at(cluster, std::nullopt);
    }
    if (is_calm) return 0;
    if (is_cut_off && has_events_ && request == "commit" && random_.chance(1, 4)) {
      heal();
      return kSecond;
    }
    if (random_.chance(1, 60)) return std::nullopt;
    return random_.chance(1, request == "commit" ? 4 : 12) ? any_time() : 0;
  };
  script.loses_reply = [this, is_calm] { return !is_calm && random_.chance(1, 12); };
  script.violated = [this](const std::string& property) { violate(property); };
  script.done = [=, this, before = clusters_](const Result<KeepPlan>& result) {
    note(name + (result ? " succeeds" : " fails: " + result.error().message));
    keep_ended(cluster, before, result);
  };
  const Sites::Ids own = sites_.nodes_of(cluster);
  return runs_.emplace_back(sites_, cluster, own.empty() ? 1 : pick(own), std::move(script));
}

void Race::keep_ended(std::uint64_t cluster, const std::map<std::uint64_t, Site>& before,
                      const Result<KeepPlan>& result) {
  ++clusters_[cluster].keeps_ended;
  if (!result) return;
  for (const OtherSide& other : result->others) {
    if (!other.numbers) continue;
    const std::uint64_t loser = other.known.id;
    ledger_.kept(cluster, loser, other.numbers->last_index);
    // A simultaneous `keep` on the other side may let it serve until the two meet again.
    const int ended_before = before.contains(loser) ? before.at(loser).keeps_ended : 0;
    if (clusters_[loser].keeps_begun > ended_before) continue;
    ledger_.stop_at(loser, other.numbers->last_index);
  }
}

}  // namespace ticketd::replica::testing
