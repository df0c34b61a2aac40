#include "tests/sim/lock/lock_drills.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/text/format.h"
#include "replica/replica.h"
#include "services/lock/locks.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/lock/lock_calls.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// See check_waiting_clients().
class WaitingDrill {
 public:
  WaitingDrill(Simulation& simulation, Drills& drills, LockCalls& calls)
      : simulation_(simulation), drills_(drills), calls_(calls), random_(drills.random()) {}

  void run() {
    held_ = ask({lock::Take{kName, "holder", kLongMs}}).locks.at(0);
    std::vector<std::shared_ptr<LockCall>> waiting;
    if (random_.chance(1, 2)) waiting.push_back(send({lock::Take{kName, "waiter", 100, kLongMs}}));
    for (std::uint64_t left = random_.between(1, 3); left > 0; --left) {
      waiting.push_back(send({lock::Show{kName}, kLongMs, held_.number}));
    }
    const auto is_answered = [](const auto& call) { return call->answer.has_value(); };
    for (int round = 0; round < 3; ++round) {
      simulation_.run_for(Drills::kAtOnce + random_.below(kIdleMax));
      check_time_left();
      disturb();
      require(std::ranges::none_of(waiting, is_answered),
              "drill: a wait for a held lock ends early");
    }
    pass_on();
    drills_.await("all who wait for a lock are answered", {0, 2 * Drills::kAtOnce},
                  [&] { return std::ranges::all_of(waiting, is_answered); });
    for (const auto& call : waiting) {
      const auto* outcome = std::get_if<lock::Outcome>(&*call->answer);
      require(outcome != nullptr && outcome->verdict == lock::Verdict::kDone &&
                  outcome->locks.at(0).number != held_.number,
              "drill: a wait for a lock that has changed hands gets a wrong answer");
    }
  }

 private:
  static constexpr const char* kName = "awaited";
  static constexpr std::uint64_t kLongMs = 20'000;
  static constexpr Micros kIdleMax = 3'000'000;
  /// While a lock can expire, the leader writes an entry at least this often.
  static constexpr std::uint64_t kUnloggedUs = 2'000'000;

  static LockCall transaction(std::function<void(lock::Draft&)> work) {
    return {.request = {}, .attempt = [work = std::move(work)](lock::Draft& draft) {
              work(draft);
              return true;
            }};
  }

  std::shared_ptr<LockCall> send(LockCall call) {
    const auto sent = std::make_shared<LockCall>(std::move(call));
    calls_.send(drills_.random_process(), sent);
    return sent;
  }

  lock::Outcome ask(LockCall call) {
    const auto sent = send(std::move(call));
    drills_.await("a lock request is answered", {0, 2 * Drills::kAtOnce},
                  [&] { return sent->answer.has_value(); });
    const auto* outcome = std::get_if<lock::Outcome>(&*sent->answer);
    require(outcome != nullptr, "drill: a lock request is ", text_of(response_of(*sent->answer)));
    return *outcome;
  }

  /// LockCalls checks the time in the outcomes of these reads.
  void check_time_left() {
    ask({lock::Show{kName}});
    ask({lock::List{kName, ""}});
    const auto first = simulation_.oracle.leader_time();
    const auto left_ms = std::make_shared<std::uint64_t>();
    ask(transaction(
        [left_ms](lock::Draft& draft) { *left_ms = draft.remaining_ms(kName).value_or(0); }));
    const auto last = simulation_.oracle.leader_time();
    if (!first || !last) return;
    const auto left_at = [this](const Oracle::LeaderTime& at) {
      return (held_.expires_us - at.time_us) / 1'000;
    };
    require(left_at(*last) <= *left_ms && *left_ms <= left_at(*first),
            "drill: a transaction reads ", *left_ms, " ms as the time that is left, expected ",
            left_at(*last), " ms");
    for (const net::HeldLock& shown : simulation_.leader()->replica().report().status().locks) {
      require(shown.name != kName || shown.expires_in_ms == left_at(*last),
              "drill: the leader's status shows the wrong time that is left");
    }
    const std::uint64_t unlogged = last->time_us - simulation_.oracle.reference.position().time_us;
    require(unlogged <= kUnloggedUs + Drills::kAtOnce,
            "drill: a lock can expire, but the leader has written no entry for ", unlogged, " us");
  }

  /// Does something that leaves the holder and the waiter as they are.
  void disturb() {
    switch (random_.below(8)) {
      case 0:
        held_ = ask({lock::Renew{kName, "holder", held_.number, kLongMs}}).locks.at(0);
        break;
      case 1:
        ask({lock::Take{kName, "impatient", 1, 1}});
        break;
      case 2:
        ask({lock::Release{kName, "waiter", held_.number}});
        break;
      case 3:
        drills_.move_leadership();
        break;
      default:
        break;
    }
  }

  void pass_on() {
    switch (random_.below(4)) {
      case 0:
        ask({lock::Release{kName, "holder", held_.number}});
        break;
      case 1:
        ask(transaction([](lock::Draft& draft) { draft.remove(kName); }));
        break;
      case 2:
        ask(transaction([](lock::Draft& draft) { draft.put(kName, "thief", 1); }));
        break;
      default:  // the lock expires
        ask(transaction([](lock::Draft& draft) { draft.put(kName, "holder", 1); }));
    }
  }

  Simulation& simulation_;
  Drills& drills_;
  LockCalls& calls_;
  Random& random_;
  lock::View held_;
};

}  // namespace

void check_waiting_clients(Simulation& simulation, Drills& drills, LockCalls& calls) {
  WaitingDrill(simulation, drills, calls).run();
}

void check_leaving_clients(Simulation& simulation, Drills& drills, LockCalls& calls) {
  constexpr std::uint64_t kLongMs = 10'000;
  constexpr Micros kStaysMax = 4'000'000;
  const auto send = [&](LockCall call) {
    const auto sent = std::make_shared<LockCall>(std::move(call));
    calls.send(drills.random_process(), sent);
    return sent;
  };
  const auto held = send({lock::Take{"left", "holder", kLongMs}});
  drills.await("a lock is taken", {0, Drills::kAtOnce}, [&] { return held->answer.has_value(); });
  const auto* outcome = std::get_if<lock::Outcome>(&*held->answer);
  require(outcome != nullptr, "drill: a free lock cannot be taken");
  const auto canceled = send({lock::Take{"left", "canceler", 1, kLongMs}});
  drills.await("an owner joins the queue", {0, Drills::kAtOnce}, [&] {
    return canceled->answer ||
           simulation.leader()->service<lock::Locks>().table().view("left").waiting == 1;
  });
  send({lock::Leave{"left", "canceler"}});
  drills.await("an owner that has left the queue stops waiting", {0, 2 * Drills::kAtOnce},
               [&] { return canceled->answer.has_value(); });
  for (const LockCall& call :
       {LockCall{lock::Take{"left", "waiter", 1, kLongMs}},
        LockCall{lock::Show{"left"}, kLongMs, outcome->locks.at(0).number}}) {
    const auto waiting = send(call);
    simulation.run_for(drills.random().below(kStaysMax));
    waiting->has_left = true;
    drills.await("a client that has left stops waiting",
                 {0, Drills::longest(kSecond) + 2 * Drills::kAtOnce}, [&] {
                   const lock::Table& table = simulation.leader()->service<lock::Locks>().table();
                   return waiting->answer && table.view("left").waiting == 0;
                 });
  }
}

void check_lock_timing(Simulation& simulation, Drills& drills, LockCalls& calls) {
  // Skip the drill if other clients are waiting, because the leader limits the number of waiters.
  if (simulation.leader()->service<lock::Locks>().table().waiting() > 0) return;
  const std::uint64_t ttl_ms = drills.random().between(100, 200);
  const std::uint64_t wait_ms = ttl_ms / 4;
  const auto take = [&](const char* owner, std::uint64_t wait, Drills::Window window,
                        lock::Verdict expected) {
    const auto call = std::make_shared<LockCall>();
    call->request = lock::Take{"drill", owner, ttl_ms, wait};
    calls.send(drills.random_process(), call);
    // A member refuses the wait immediately if other clients have used up its limit of long polls.
    if (wait > 0 && call->answer && std::holds_alternative<services::Refusal>(*call->answer)) {
      return;
    }
    drills.await(formatted("lock client \"{}\" is answered", owner), window,
                 [&call] { return call->answer.has_value(); });
    const auto* outcome = std::get_if<lock::Outcome>(&*call->answer);
    require(outcome != nullptr && outcome->verdict == expected, "drill: lock client \"", owner,
            "\" got a wrong answer");
  };
  const Micros taken = simulation.events.now();
  take("holder", 0, {0, Drills::kAtOnce}, lock::Verdict::kDone);
  take("first-waiter", wait_ms,
       {Drills::shortest(wait_ms * 1'000), Drills::longest(wait_ms * 1'000) + Drills::kAtOnce},
       lock::Verdict::kRefused);
  const Micros passed = simulation.events.now() - taken;
  const Micros ttl = ttl_ms * 1'000;
  take("second-waiter", 10 * ttl_ms,
       {Drills::shortest(ttl) - passed, Drills::longest(ttl) + Drills::kAtOnce - passed},
       lock::Verdict::kDone);
}

}  // namespace ticketd::sim
