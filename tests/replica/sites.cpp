#include "tests/replica/sites.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <utility>

namespace ticketd::replica::testing {
namespace {

constexpr const char* kSeries = "invoices";
/// Locks expire during a test, so that there is housekeeping.
constexpr std::uint64_t kLockTtlMs = 1'000;

const series::Outcome* accepted(const series::Answer& answer) {
  const auto* outcome = std::get_if<series::Outcome>(&answer);
  return outcome != nullptr && !outcome->is_refused() ? outcome : nullptr;
}

}  // namespace

std::string to_string(Kind kind) {
  return std::array{"id", "named id", "lock", "invoice"}.at(static_cast<std::size_t>(kind));
}

std::string to_string(const Forward& forward) {
  return "--forward " + (forward.distance ? std::to_string(*forward.distance) : "clock") +
         (forward.floor ? " --floor " + std::to_string(*forward.floor) : "");
}

RecoveryPlan plan_of(const DurableState& backup) {
  const services::Position& position = backup.applied.position;
  RecoveryPlan plan;
  plan.before.cluster_id = backup.identity.cluster_id;
  plan.members = backup.applied.configuration.configuration;
  plan.last_term = position.term;
  plan.last_index = plan.commit_index = position.index;
  plan.start_from(position);
  for (const auto& [key, value] : backup.records) plan.add_record({key, value});
  return plan;
}

// --- Nodes ---------------------------------------------------------------------------------------

Sites::Sites(raft::LogFormat format) {
  clock_origin_ms = 1'800'000'000'000;
  snapshot_chunk_bytes = 16 << 10;
  bootstrap(1, format);
  REQUIRE((join(2) && join(3) && join(kLearner, false, true)));
  at(leader_of(kOld)).services->series.ask(series::Declare{kSeries}, [](const auto&) {});
  REQUIRE((issue(kOld) && issue(kOld, Kind::kLock) && issue(kOld, Kind::kInvoice)));
  world.run_for(kSecond / 2);
}

Sites::Ids Sites::nodes_of(std::uint64_t cluster) {
  Ids ids;
  for (const auto& [id, node] : nodes) {
    if (cluster_of(id) == cluster) ids.push_back(id);
  }
  return ids;
}

bool Sites::responds(std::uint64_t id) {
  return at(id).replica != nullptr && !at(id).loop->freezer.is_frozen();
}

Sites::Ids Sites::leaders_of(std::uint64_t cluster) {
  Ids ids = nodes_of(cluster);
  std::erase_if(
      ids, [this](auto id) { return !responds(id) || !at(id).replica->node().ready_to_serve(); });
  return ids;
}

std::uint64_t Sites::leader_of(std::uint64_t cluster) {
  REQUIRE_MESSAGE(world.run_until([&] { return leaders_of(cluster).size() == 1; }), "no leader");
  return leaders_of(cluster).front();
}

void Sites::isolate(std::uint64_t cluster) {
  for (const std::uint64_t own : nodes_of(cluster)) {
    for (const auto& [id, node] : nodes) {
      if (cluster_of(id) != cluster) network.cut_link(raft::NodeId(own), raft::NodeId(id));
    }
  }
}

void Sites::reboot(std::uint64_t cluster) {
  for (const std::uint64_t id : nodes_of(cluster)) crash(id);
  for (const std::uint64_t id : nodes_of(cluster)) restart(id);
}

void Sites::crash_all() {
  for (const auto& [id, node] : nodes) crash(id);
}

// --- Disasters -----------------------------------------------------------------------------------

void Sites::adjust(RecoveryPlan& plan, const Forward& forward) {
  plan.forward = forward.distance;
  plan.holds_format = holds_format;
  plan.clock_ms = clock_origin_ms + world.now().value / 1'000;
  if (forward.floor) plan.set_floors({{"", *std::max(forward.floor, plan.sequences.front().last)}});
}

std::uint64_t Sites::found(Node& node, const RecoveryPlan& plan, raft::Term term) {
  raft::Member self;
  self.id.node = node.durable->identity.node;
  self.addresses = {node.address, {{"http", "http-" + node.address}}};
  store::Founding founding = new_cluster(plan, self, term);
  // Replace the random bits of the id (lineage.h), so that a seed repeats exactly.
  std::uint64_t& cluster = founding.identity.cluster_id;
  cluster = (cluster & 0xff'ffff'ffff) | ++copies_ << 40;
  node.durable->identity = founding.identity;
  node.durable->hard_state = founding.hard_state;
  std::ranges::move(founding.entries, std::back_inserter(node.durable->log));
  return cluster;
}

std::uint64_t Sites::recover(std::uint64_t id, const Forward& forward) {
  crash(id);
  FakeDisk disk(world, at(id).durable);
  Result<RecoveryPlan> plan = plan_recovery(disk.opened(), disk.state());
  REQUIRE_MESSAGE(plan, plan.error().message);
  adjust(*plan, forward);
  return found(at(id), *plan, at(id).durable->hard_state.current_term + 1);
}

std::uint64_t Sites::restore(std::uint64_t id, const DurableState& backup, const Forward& forward) {
  if (nodes.contains(id)) crash(id);
  Node& node = nodes[id] = Node();
  node.address = address_of(id);
  node.clock_origin_ms = clock_origin_ms;
  node.durable = std::make_shared<DurableState>(backup);
  node.durable->identity.node = raft::NodeId(id);
  RecoveryPlan plan = plan_of(backup);
  adjust(plan, forward);
  return found(node, plan, plan.last_term + 1);
}

// --- Clients -------------------------------------------------------------------------------------

void Sites::request(std::uint64_t id, Kind kind, const Issued& done) {
  const std::string name = std::to_string(++requests_);
  if (kind == Kind::kInvoice) {
    return at(id).services->series.ask(series::Take{kSeries, name}, [done](const auto& answer) {
      const series::Outcome* outcome = accepted(answer);
      done(outcome != nullptr ? outcome->documents.at(0).number : std::nullopt);
    });
  }
  if (kind == Kind::kLock) {
    const auto answered = [done](const lock::Answer& answer) {
      const auto* outcome = std::get_if<lock::Outcome>(&answer);
      done(outcome != nullptr ? std::optional(outcome->locks.at(0).number) : std::nullopt);
    };
    return at(id).services->locks.take(
        {name, "owner", kLockTtlMs}, [] { return false; }, answered);
  }
  at(id).tickets->ask(ticket::Request{.sequence = kind == Kind::kId ? "" : kNamedSequence},
                      ticket::IfFollower::kRefuse, [done](const ticket::Answer& answer) {
                        const auto* taken = std::get_if<ticket::Done>(&answer);
                        done(taken != nullptr ? std::optional(taken->first) : std::nullopt);
                      });
}

void Sites::resume(std::uint64_t id, std::uint64_t last, const std::function<bool()>& may_end,
                   const std::function<void(bool)>& done) {
  using Next = std::function<void(const series::Outcome&)>;
  const auto send = [this, id, done](const series::Request& request, const Next& next) {
    world.after(0, [=, this] {
      if (!responds(id) || !at(id).replica->leads()) return done(false);
      at(id).services->series.ask(request, [done, next](const series::Answer& answer) {
        accepted(answer) != nullptr ? next(*accepted(answer)) : done(false);
      });
    });
  };
  const auto end_all_pauses = [=](const series::Outcome&) {
    if (!may_end()) return done(false);
    send(series::EndAllRecoveryPauses{}, [done](const series::Outcome&) { done(true); });
  };
  send(series::Show{kSeries}, [=](const series::Outcome& shown) {
    const std::vector<series::LastNumber> awaited = shown.series.at(0).awaited;
    const auto end_pause = [=](const series::Outcome& outcome) {
      if (awaited.empty() || !may_end()) return end_all_pauses(outcome);
      send(series::EndRecoveryPause{kSeries, awaited}, end_all_pauses);
    };
    const std::uint64_t end = std::max(last, awaited.empty() ? 0 : awaited.front().number);
    series::Insert list{kSeries, "", series::Source::kList, {}};
    const series::Counts counts = shown.series.at(0).counts;
    for (std::uint64_t number = counts.issued + counts.lost + 1; number <= end; ++number) {
      list.documents.push_back(
          {.state = series::State::kLost, .number = number, .text = std::to_string(number)});
    }
    list.documents.empty() || !shown.series.at(0).is_paused ? end_pause(shown)
                                                            : send(list, end_pause);
  });
}

std::optional<std::uint64_t> Sites::issue(std::uint64_t cluster, Kind kind) {
  bool is_answered = false;
  std::optional<std::uint64_t> issued;
  request(leader_of(cluster), kind, [&](std::optional<std::uint64_t> number) {
    is_answered = true;
    issued = number;
  });
  REQUIRE(world.run_until([&] { return is_answered; }));
  return issued;
}

std::optional<std::uint64_t> Sites::timestamp(std::uint64_t cluster) {
  std::optional<timestamp::Answer> answer;
  at(leader_of(cluster)).services->timestamps.take({}, [&](const auto& given) { answer = given; });
  REQUIRE(world.run_until([&] { return answer.has_value(); }));
  const auto* taken = std::get_if<timestamp::Taken>(&*answer);
  return taken != nullptr ? std::optional(taken->first) : std::nullopt;
}

bool Sites::resume(std::uint64_t cluster, std::uint64_t last) {
  std::optional<bool> has_resumed;
  resume(
      leader_of(cluster), last, [] { return true; }, [&](bool is_ok) { has_resumed = is_ok; });
  REQUIRE(world.run_until([&] { return has_resumed.has_value(); }));
  return *has_resumed;
}

}  // namespace ticketd::replica::testing
