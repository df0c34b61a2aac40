// Random histories of backups, recoveries and restores, on the real state machine.
#include <doctest/doctest.h>

#include <map>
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

  void put(std::string_view key, std::string_view value) { records_.put(key, value); }

  RecoveryPlan plan(std::uint64_t forward) {
    store::Opened opened;
    opened.identity = identity_;
    opened.applied.position = position_;
    opened.restored.last_index = position_.index;
    opened.restored.compacted = {position_.index, position_.term};
    opened.restored.configurations = {{raft::Index(0), raft::Configuration({self_})}};
    return plan_recovery(opened, records_, forward).value();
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

TEST_CASE("a plan knows that locks were used, even if only their last fencing number remains") {
  Data cluster;
  CHECK_FALSE(cluster.plan(kHistoryForward).uses_locks);
  cluster.put(lock::kNumberKey, lock::encode_number(7));
  CHECK(cluster.plan(kHistoryForward).uses_locks);
}

}  // namespace
}  // namespace ticketd::replica::testing
