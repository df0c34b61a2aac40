// Measures how many terms it takes to replace a dead leader.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "base/random.h"
#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

constexpr std::uint64_t kDead = 1;
constexpr Micros kStep = 10;

/// Maximum time to detect the leader's death, and maximum time for a save.
struct Delays {
  Micros detection;
  Micros disk;
};

/// The members that outlive the leader. Each of them detects the leader's death after a random
/// delay. Messages between two of them arrive in order.
class Survivors {
 public:
  Survivors(Configuration all, std::uint64_t seed, Delays delays) : random_(seed), delays_(delays) {
    Start start;
    start.configuration = std::move(all);
    for (const Member& each : start.configuration.members()) {
      start.self = each.id.node.value;
      if (start.self == kDead) continue;
      start.options.seed = random_.next();
      Survivor& survivor = survivors_.try_emplace(each.id, start).first->second;
      survivor.stage.receive(kDead, append(1, 0, 0));
      survivor.stage.sent.clear();
      survivor.stage.stop_disk();
      survivor.detection = random_.below(delays_.detection);
    }
  }

  /// Runs until there is a leader. Returns how many terms that took.
  std::uint64_t terms() {
    for (Micros passed = 0;; passed += kStep) {
      REQUIRE(passed < 10 * Options().election_timeout_max);
      for (auto& [id, survivor] : survivors_) {
        advance(survivor, passed);
        if (survivor.stage.node().role() == Role::kLeader) {
          return survivor.stage.node().current_term() - Term(1);
        }
      }
    }
  }

 private:
  struct Delivery {
    Micros due;
    Envelope envelope;
  };
  struct Survivor {
    explicit Survivor(const Start& start) : stage(start) {}
    Stage stage;
    Micros detection = 0;
    Micros saved = 0;
    std::map<MemberId, std::deque<Delivery>> inboxes;  // one queue per sender
  };

  void advance(Survivor& survivor, Micros passed) {
    Stage& stage = survivor.stage;
    stage.pass(kStep);
    if (survivor.detection <= passed && survivor.detection + kStep > passed) {
      stage.node().disconnected(stage.now(), member(kDead));
      stage.carry_out();
    }
    for (auto& [from, inboxes] : survivor.inboxes) {
      for (; !inboxes.empty() && inboxes.front().due <= passed; inboxes.pop_front()) {
        stage.receive_from(from, inboxes.front().envelope.message);
      }
    }
    if (!stage.is_saving()) {
      survivor.saved = passed + random_.below(delays_.disk);
    } else if (survivor.saved <= passed) {
      stage.confirm();
    }
    for (Envelope& envelope : std::exchange(stage.sent, {})) {
      const auto to = survivors_.find(envelope.to);
      if (to == survivors_.end()) continue;
      std::deque<Delivery>& inboxes = to->second.inboxes[envelope.from];
      const Micros arrives = passed + 20 + random_.below(300);
      const Micros before = inboxes.empty() ? 0 : inboxes.back().due;
      inboxes.push_back({std::max(arrives, before), std::move(envelope)});
    }
  }

  Random random_;
  const Delays delays_;
  std::map<MemberId, Survivor> survivors_;
};

/// Returns how many of 300 elections need more than one term.
int repeated_elections(const Configuration& all, Delays delays) {
  int repeated = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    repeated += Survivors(all, seed, delays).terms() > 1 ? 1 : 0;
  }
  return repeated;
}

TEST_CASE("a dead leader is usually replaced within one term, even if detection or disks are slow" *
          doctest::test_suite("slow")) {
  CHECK(repeated_elections(voters({1, 2, 3}), {10'000, 1'000}) == 0);
  CHECK(repeated_elections(voters({1, 2, 3}), {10'000, 50'000}) == 0);
  CHECK(repeated_elections(voters({1, 2, 3}), {10'000, 250'000}) < 5);
  // With five voters, two candidates can both win a pre-vote before they hear of each other.
  CHECK(repeated_elections(voters({1, 2, 3, 4, 5}), {10'000, 1'000}) < 9);
  CHECK(repeated_elections(voters({1, 2, 3, 4, 5}), {10'000, 50'000}) < 20);
}

}  // namespace
}  // namespace ticketd::raft::testing
