// Drills that check the timing guarantees of locks and sessions.
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "replica/replica.h"
#include "services/tree/tree.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr Micros kSessionTimeout = 4'000'000;

/// A client that opens a session with kSessionTimeout, and then does nothing.
class IdleClient final : public tree::Client {
 public:
  explicit IdleClient(Process& member) : tree::Client(std::numeric_limits<std::uint64_t>::max()) {
    member.on_loop([this, &member] { member.tree().open(*this, kSessionTimeout / 1'000); });
  }

  void on_attached(const std::optional<tree::Attached>& attached) override {
    is_attached = attached.has_value();
  }
  void on_written(const tree::Outcome& /*outcome*/) override {}
  void on_event(const tree::Event& /*event*/, tree::Zxid /*zxid*/) override {}
  void on_settled() override {}
  void on_contact() override {}
  void on_lost(std::string_view /*why*/) override { is_lost = true; }
  const tree::Identities& identities() const override { return identities_; }

  bool is_attached = false;
  /// True once the member has closed the connection, and no longer refers to this object.
  bool is_lost = false;

 private:
  const tree::Identities identities_;
};

}  // namespace

/// Checks the timing of a lock whose holder never releases it. The first waiter must time out
/// before the lock expires, and the second waiter must get the lock when it expires.
void Drills::check_lock_timing() {
  // Skip the drill if other clients are waiting, because the leader limits the number of waiters.
  if (simulation_.leader()->locks().table().waiting() > 0) return;
  const std::uint64_t ttl_ms = random_.between(100, 200);
  const std::uint64_t wait_ms = ttl_ms / 4;
  const auto take = [&](const char* owner, std::uint64_t wait, Window window,
                        lock::Verdict expected) {
    const auto call = std::make_shared<LockCall>();
    call->request = lock::Take{"drill", owner, ttl_ms, wait};
    simulation_.lock_clients.calls.send(random_process(), call);
    // A member refuses the wait immediately if other clients have used up its limit of long polls.
    if (wait > 0 && call->answer && std::holds_alternative<services::Refusal>(*call->answer)) {
      return;
    }
    await(std::string("lock client \"") + owner + "\" is answered", window,
          [&call] { return call->answer.has_value(); });
    const auto* outcome = std::get_if<lock::Outcome>(&*call->answer);
    require(outcome != nullptr && outcome->verdict == expected, "drill: lock client \"", owner,
            "\" got a wrong answer");
  };
  const Micros taken = simulation_.events.now();
  take("holder", 0, {0, kAtOnce}, lock::Verdict::kDone);
  take("first-waiter", wait_ms, {shortest(wait_ms * 1'000), longest(wait_ms * 1'000) + kAtOnce},
       lock::Verdict::kRefused);
  const Micros passed = simulation_.events.now() - taken;
  const Micros ttl = ttl_ms * 1'000;
  take("second-waiter", 10 * ttl_ms, {shortest(ttl) - passed, longest(ttl) + kAtOnce - passed},
       lock::Verdict::kDone);
}

/// Checks that a session expires 1.25 to 1.5 session timeouts after its client's last message. The
/// range allows for clock drift, for up to 100 ms of rounding, and for the leader checking only
/// every 200 ms.
void Drills::check_session_timing() {
  Process& member = random_process();
  IdleClient client(member);
  await("a session is opened", {0, kAtOnce}, [&client] { return client.is_attached; });
  simulation_.run_for(random_.below(kSessionTimeout / 2));
  member.on_loop([&] { member.tree().heard(client); });
  await("a silent session expires", {shortest(kSessionTimeout * 5 / 4), kSessionTimeout * 3 / 2},
        [&client] { return client.is_lost; });
}

/// Checks that the leader deletes all expired znodes, even if they fill several pages. The leader
/// sweeps once a minute, so a znode may remain for up to a minute after it expires.
void Drills::await_sweep() {
  constexpr Micros kSweepInterval = 60'000'000;
  constexpr Micros kTicks = 1'000'000;
  const Process& member = random_process();
  const auto are_deleted = [&member] {
    return member.replica().state().list({std::string(tree::kUnusedPrefix), "", 1}).empty();
  };
  const Micros latest = longest(TreeClients::kMaxTtlMs * 1'000 + kSweepInterval + kTicks);
  require(simulation_.run_until(are_deleted, latest),
          "drill: a znode outlives its time to live by more than a minute");
}

/// Cuts all links for the maximum duration of a fault. Checks that a member disconnects its client
/// after half the session timeout. Also checks that a leader is elected promptly once the links are
/// restored.
void Drills::cut_all_links() {
  const raft::Term term = simulation_.leader()->replica().node().current_term();
  const Micros end =
      simulation_.events.now() + Faults::longest(simulation_.plan, simulation_.knobs);
  std::optional<IdleClient> client;
  // With Fault::kTinyLimits, test without a client. The leader might refuse the member's requests,
  // and the member would then disconnect the client too early.
  if (simulation_.plan.tree_clients > 0 && !simulation_.plan.faults.has(Fault::kTinyLimits)) {
    client.emplace(random_process());
    await("a session is opened", {0, kAtOnce}, [&client] { return client->is_attached; });
  }
  cut(links_of(running()));
  if (client) {
    // Allow a margin on both sides: the member's last contact with the leader may be 200 ms before
    // the cut, and the member checks its clients only every 200 ms.
    await("an isolated member disconnects its client",
          {kSessionTimeout * 3 / 8, kSessionTimeout * 5 / 8},
          [&client] { return client->is_lost; });
  }
  simulation_.run_for(end - simulation_.events.now());
  heal(links_of(running()));
  await_successor(term, {0, election_time_limit()});
}

}  // namespace ticketd::sim
