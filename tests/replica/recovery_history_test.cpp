// Random histories of backups, recoveries and restores, on the real state machine.
#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/random.h"
#include "replica/recovery.h"
#include "replica/services.h"
#include "services/lock/encoding.h"
#include "services/ticket/state_machine.h"
#include "tests/services/map_records.h"

namespace ticketd::replica::testing {
namespace {

/// No sequence issues this many numbers after the newest copy of its cluster was made.
constexpr std::uint64_t kHistoryForward = 20;

/// The state of a cluster. A copy stands for a backup, or for the directory of a member.
class Data {
 public:
  Data() {
    self_.id = {raft::NodeId(1), raft::Incarnation(1)};
    self_.voter = true;
    identity_.node = self_.id.node;
    identity_.incarnation = self_.id.incarnation;
  }

  ticket::Outcome change(ticket::Kind kind, const std::string& sequence, std::uint64_t value) {
    ticket::BatchCommand command({0, {}, {{kind, sequence, {value}, ""}}});
    apply(position_.term, &command);
    return command.outcomes().front();
  }

  /// Takes a lock that is free, and returns its fencing number.
  std::uint64_t fence(const std::string& name, std::uint64_t clock_ms) {
    const lock::Take take{.name = name, .owner = "owner", .ttl_ms = 1'000};
    apply(position_.term, machines().decode(encode(lock::Batch{0, clock_ms, {take}}))->get());
    return lock::decode_number(records_.find(lock::kNumberKey).value()).value();
  }

  void put(std::string_view key, std::string_view value) { records_.put(key, value); }

  RecoveryPlan plan(std::optional<std::uint64_t> forward) {
    store::Opened opened;
    opened.identity = identity_;
    opened.applied.position = position_;
    opened.restored.last_index = position_.index;
    opened.restored.compacted = {position_.index, position_.term};
    opened.restored.configurations = {{raft::Index(0), raft::Configuration({self_})}};
    RecoveryPlan plan = plan_recovery(opened, records_).value();
    plan.forward = forward;
    return plan;
  }

  void carry_out(const RecoveryPlan& plan) {
    const store::Founding founding = new_cluster(plan, self_, plan.last_term + 1);
    identity_.cluster_id = founding.identity.cluster_id;
    for (const raft::Entry& entry : founding.entries) {
      const bool is_command = entry.type == raft::EntryType::kCommand;
      apply(entry.term, is_command ? machines().decode(entry.payload.view())->get() : nullptr);
    }
  }

 private:
  void apply(raft::Term term, services::Command* command) {
    services::StateStore state(records_, position_);
    state.apply(position_.index + 1, term, command);
    position_ = state.position();
  }

  raft::Member self_;
  store::Identity identity_;
  services::MapRecords records_;
  services::Position position_;
};

/// Returns true if all numbers grew. After each disaster, the cluster continues from a random copy.
bool numbers_grow(std::uint64_t seed, bool uses_other_copies) {
  Random random(seed);
  Data cluster;
  std::vector copies{cluster};
  std::map<std::string, std::uint64_t> highest;
  std::uint64_t since_copy = 0;
  for (int step = 0; step < 120; ++step) {
    const std::uint64_t letter = random.below(8);
    const std::string name = letter == 0 ? "" : std::string(1, static_cast<char>('a' + letter));
    if (random.chance(1, 10)) {
      cluster = copies[random.below(copies.size())];
      RecoveryPlan plan = cluster.plan(kHistoryForward);
      for (Data& copy : copies) {
        if (uses_other_copies) plan.include(copy.plan(0));
      }
      cluster.carry_out(plan);
    } else if (!highest.contains(name) && random.chance(1, 3)) {
      cluster.change(ticket::Kind::kCreate, name, random.below(5));
    } else {
      const std::uint64_t number = cluster.change(ticket::Kind::kTake, name, 1).first;
      if (highest.contains(name) && number <= highest[name]) return false;
      highest[name] = number;
      if (++since_copy < kHistoryForward && !random.chance(1, 10)) continue;
    }
    copies.push_back(cluster);
    since_copy = 0;
  }
  return true;
}

TEST_CASE("numbers only grow through any history of restores that include the other copies") {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    REQUIRE(numbers_grow(seed, true));
  }
}

TEST_CASE("numbers repeat in a history of restores that ignore the other copies") {
  CHECK_FALSE(numbers_grow(0, false));
}

/// A cluster that continues from a random copy after each disaster, and knows no other copy.
class ClockHistory {
 public:
  explicit ClockHistory(std::uint64_t seed) : random_(seed) {}

  void step() {
    ++clock_ms_;
    const std::uint64_t letter = random_.below(8);
    const std::string name = letter == 0 ? "" : std::string(1, static_cast<char>('a' + letter));
    if (random_.chance(1, 8)) {
      recover(name);
    } else if (random_.chance(1, 8)) {
      copies_.push_back(cluster_);
    } else if (random_.chance(1, 8)) {
      const std::uint64_t number = cluster_.fence(std::to_string(clock_ms_), clock_ms_);
      REQUIRE(number > std::exchange(highest_fence_, number));
    } else {
      take(name);
    }
  }

 private:
  /// The highest rate that the clock allows.
  static constexpr std::uint64_t kNumbersPerMs = 1'000;

  void take(const std::string& name) {
    const std::uint64_t count = random_.chance(1, 2) ? kNumbersPerMs : 1;
    const std::uint64_t first = cluster_.change(ticket::Kind::kTake, name, count).first;
    if (highest_.contains(name)) REQUIRE(first > highest_[name]);
    highest_[name] = first + count - 1;
  }

  void recover(const std::string& name) {
    cluster_ = copies_[random_.below(copies_.size())];
    // A deleted sequence has no record, like one that only the lost nodes knew.
    if (random_.chance(1, 4)) cluster_.change(ticket::Kind::kRemove, name, 0);
    RecoveryPlan plan = cluster_.plan(std::nullopt);
    plan.clock_ms = clock_ms_;
    if (random_.chance(1, 4) && highest_.contains(name)) plan.set_floors({{name, highest_[name]}});
    REQUIRE_FALSE(plan.is_clock_behind());
    cluster_.carry_out(plan);
    // The clock is not added, so numbers do not grow with the count of recoveries.
    Data probe = cluster_;
    CHECK(probe.change(ticket::Kind::kTake, "unknown", 1).first == plan.clock_us());
  }

  Random random_;
  std::uint64_t clock_ms_ = 1'800'000'000'000;
  Data cluster_;
  std::vector<Data> copies_{cluster_};
  std::map<std::string, std::uint64_t> highest_;
  std::uint64_t highest_fence_ = 0;
};

TEST_CASE("with the clock, ids and fencing numbers grow through any history of recoveries") {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    ClockHistory history(seed);
    for (int step = 0; step < 150; ++step) history.step();
  }
}

TEST_CASE("the clock raises a sequence, and neither adds to it nor lowers it") {
  RecoveryPlan plan = Data().plan(std::nullopt);
  plan.clock_ms = 5;
  CHECK(plan.moved(0) == 5'000);
  CHECK(plan.moved(4'999) == 5'000);
  CHECK(plan.moved(5'001) == 5'001);
}

TEST_CASE("the fencing number of another copy shows that the clock is behind") {
  Data locked;
  locked.fence("job", 7'000);
  RecoveryPlan plan = Data().plan(std::nullopt);
  plan.clock_ms = 6'999;
  CHECK_FALSE(plan.is_clock_behind());
  plan.include(locked.plan(0));
  CHECK(plan.is_clock_behind());
  plan.clock_ms = 7'000;
  CHECK_FALSE(plan.is_clock_behind());
}

TEST_CASE("a plan knows that locks were used, even if only their last fencing number remains") {
  Data cluster;
  CHECK_FALSE(cluster.plan(kHistoryForward).uses_locks);
  cluster.put(lock::kNumberKey, lock::encode_number(7));
  CHECK(cluster.plan(kHistoryForward).uses_locks);
}

}  // namespace
}  // namespace ticketd::replica::testing
