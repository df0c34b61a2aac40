// A recovered node must not reissue numbers that the lost members may have issued.
#include "replica/recovery.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "replica/services.h"
#include "services/fence/state_machine.h"
#include "services/timestamp/state_machine.h"
#include "tests/store/fixture.h"

namespace ticketd::replica::testing {
namespace {

using store::testing::TestReplica;
using ticket::Kind;

constexpr std::uint64_t kMax = std::numeric_limits<std::uint64_t>::max();

/// The surviving member of a cluster of three. Its log has the operations that the test commits.
/// The two lost members may have issued more numbers.
class Survivor {
 public:
  explicit Survivor(std::vector<ticket::Operation> operations) {
    options_.machines = &machines();
    TestReplica replica(options_);
    store::Identity identity;
    identity.node = raft::NodeId(1);
    identity.incarnation = raft::Incarnation(1);
    identity.cluster_id = 77;
    REQUIRE(replica.disk().set_identity(identity).ok());
    replica.save(store::testing::save_of(
        {store::testing::configuration_entry(1, 1, 3, raft::kOldestLogFormat)}));
    commit_on(replica, std::move(operations));
  }

  Result<RecoveryPlan> plan(std::uint64_t forward) { return on_disk(forward, false); }
  RecoveryPlan recover(std::uint64_t forward) {
    Result<RecoveryPlan> done = on_disk(forward, true);
    REQUIRE(done.ok());
    return *std::move(done);
  }

  /// Runs the node, commits the operations, and stops it.
  void commit(std::vector<ticket::Operation> operations) {
    TestReplica replica(options_);
    commit_on(replica, std::move(operations));
  }
  /// Saves the entry without committing it.
  void save(const raft::Entry& entry) {
    TestReplica replica(options_);
    replica.save(store::testing::save_of({entry}));
  }
  /// Takes the next number of the sequence.
  std::uint64_t next(const std::string& sequence) {
    TestReplica replica(options_);
    commit_on(replica, {{Kind::kTake, sequence, {1}, ""}});
    return *replica.last(sequence);
  }

 private:
  void commit_on(TestReplica& replica, std::vector<ticket::Operation> operations) {
    const raft::Restored& restored = replica.opened().restored;
    const std::uint64_t from = replica.applied().position.index.value + 1;
    const std::uint64_t last = std::max<std::uint64_t>(restored.last_index.value, 1);
    replica.apply(replica.fetch_all(from, last));
    const std::uint64_t term = std::max<std::uint64_t>(restored.hard_state.current_term.value, 1);
    replica.append_and_apply(
        {store::testing::command_entry(last + 1, term, std::move(operations))});
  }

  Result<RecoveryPlan> on_disk(std::uint64_t forward, bool go_ahead) {
    store::testing::TestLoop loop;
    auto disk = store::testing::open_disk(options_, loop);
    REQUIRE(disk.ok());
    Result<RecoveryPlan> planned = plan_recovery(**disk);
    if (planned) planned->forward = forward;
    if (go_ahead) {
      REQUIRE(planned.ok());
      REQUIRE(replica::recover(**disk, *planned).ok());
    }
    (*disk)->close();
    return planned;
  }

  store::testing::TemporaryDirectory directory_;
  store::DiskOptions options_ = store::testing::small_options(directory_.path());
};

}  // namespace

TEST_CASE("after a recovery, a sequence that only the lost nodes knew does not reissue numbers") {
  Survivor node({{Kind::kTake, "known", {5}, ""}, {Kind::kTake, "", {7}, ""}});
  // Suppose that another node issued the numbers 0 to 41 from a sequence named "lost". This node
  // has never seen that sequence.
  const RecoveryPlan plan = node.recover(1'000);
  CHECK(plan.beginning() == 1'000);
  CHECK(plan.sequences == std::vector<ticket::Found>{{"", 7}, {"known", 4}});
  CHECK(node.next("lost") == 1'000);
  CHECK(node.next("known") == 1'005);
  CHECK(node.next("") == 1'008);
}

TEST_CASE("recovery also applies entries that may be uncommitted") {
  Survivor node({{Kind::kTake, "known", {5}, ""}});
  node.save(store::testing::command_entry(
      3, 1, {{Kind::kTake, "known", {3}, ""}, {Kind::kTake, "late", {2}, ""}}));
  const RecoveryPlan plan = node.recover(1'000);
  CHECK(plan.commit_index < plan.last_index);
  CHECK(plan.sequences == std::vector<ticket::Found>{{"", 0}, {"known", 7}, {"late", 1}});
  CHECK(node.next("known") == 1'008);
  CHECK(node.next("late") == 1'002);
}

TEST_CASE("a removed node can be recovered unless its removal is known to be committed") {
  std::vector<raft::Member> others = store::testing::configuration_of(3).members();
  others.erase(others.begin());
  Survivor node({{Kind::kTake, "known", {5}, ""}});
  node.save({raft::Index(3), raft::Term(1), raft::EntryType::kConfiguration,
             raft::Payload(raft::Configuration(others, raft::kNewestLogFormat).encode())});
  CHECK(node.plan(0).ok());
  node.commit({{Kind::kTake, "known", {1}, ""}});
  const Result<RecoveryPlan> refused = node.plan(0);
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().message ==
        "cannot recover from this node, because its own log does not list it as a member. Run the "
        "recovery on another node");
}

TEST_CASE("a second recovery raises the start value of new sequences again") {
  Survivor node({{Kind::kTake, "known", {5}, ""}});
  node.recover(1'000);
  // New sequences now start at 1,000, so the second recovery must skip ahead from there.
  CHECK(node.next("between") == 1'000);
  CHECK(node.recover(500).beginning() == 1'500);
  CHECK(node.next("lost") == 1'500);
  CHECK(node.next("between") == 1'501);
  CHECK(node.next("known") == 1'505);
}

TEST_CASE("two recoveries advance sequences twice, even if the node did not run in between") {
  Survivor node({{Kind::kTake, "known", {5}, ""}});
  node.recover(1'000);
  CHECK(node.recover(1'000).beginning() == 2'000);
  CHECK(node.next("lost") == 2'000);
  CHECK(node.next("known") == 2'005);
}

TEST_CASE("after a recovery, a deleted and recreated sequence starts at the raised start value") {
  Survivor node({{Kind::kTake, "known", {5}, ""}, {Kind::kTake, "removed", {5}, ""}});
  node.commit({{Kind::kRemove, "removed", {0}, ""}});
  node.recover(1'000);
  CHECK(node.next("removed") == 1'000);
  node.commit({{Kind::kRemove, "known", {0}, ""}});
  CHECK(node.next("known") == 1'000);
}

TEST_CASE("a recovery with --forward 0 advances no sequence") {
  Survivor node({{Kind::kTake, "known", {5}, ""}});
  CHECK(node.recover(0).beginning() == 0);
  const RecoveryPlan after = node.plan(0).value();
  CHECK(after.beginning() == 0);
  CHECK(after.sequences == std::vector<ticket::Found>{{"", 0}, {"known", 4}});
}

TEST_CASE("a recovery of old data writes the newest log format") {
  Survivor node({{Kind::kTake, "known", {5}, ""}});
  CHECK(node.recover(1).members.log_format() == raft::kOldestLogFormat);
  CHECK(node.plan(0)->members.log_format() == raft::kNewestLogFormat);
}

TEST_CASE("--hold-format keeps the last release's log format, unless some data needs a newer one") {
  RecoveryPlan plan;
  plan.holds_format = true;
  plan.start_from({});
  CHECK(plan.new_format() == raft::kOldestWrittenLogFormat);

  RecoveryPlan newer = plan;
  newer.last_index = raft::Index(9);
  newer.add_record({std::string(timestamp::kBoundKey), timestamp::encode_number(77)});
  plan.include(newer);
  CHECK(plan.new_format() == raft::kTimestampsSince);
  CHECK(std::ranges::contains(recovery_commands(plan, fence::Stop::kEverything, {}),
                              timestamp::Raise(77, true).encode()));
}

TEST_CASE("recovery advances all sequences, even if they do not fit into one entry") {
  std::vector<ticket::Operation> takes;
  for (int i = 0; i < 2'500; ++i) takes.push_back({Kind::kTake, std::to_string(i), {1}, ""});
  Survivor node(std::move(takes));
  CHECK(node.recover(1'000).sequences.size() == 2'501);
  CHECK(node.next("0") == 1'001);
  CHECK(node.next("2499") == 1'001);
  CHECK(node.next("2500") == 1'000);
}

TEST_CASE("recovery stops a sequence at the maximum number instead of letting it overflow") {
  Survivor node({{Kind::kAdvance, "far", {kMax - 9}, ""},
                 {Kind::kAdvance, "further", {kMax - 10}, ""},
                 {Kind::kAdvance, "used up", {kMax}, ""},
                 {Kind::kTake, "known", {5}, ""}});
  const RecoveryPlan plan = node.recover(10);
  CHECK(plan.moved(kMax - 9) == kMax);
  CHECK(plan.moved(kMax - 11) == kMax - 1);
  for (const std::string sequence : {"far", "further", "used up"}) {
    CHECK(node.next(sequence) == kMax);  // unchanged, because the sequence is exhausted
  }
  CHECK(node.next("known") == 15);
}

}  // namespace ticketd::replica::testing
