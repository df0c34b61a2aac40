#include "tests/sim/lock/lock_request_kinds.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "services/lock/encoding.h"
#include "services/lock/records.h"
#include "tests/sim/lock/lock_calls.h"
#include "tests/sim/lock/lock_model.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

/// Locks are taken for up to this long, so that they expire in another state of the cluster.
constexpr std::uint64_t kExampleTtlMsMax = 20'000;
/// Time limit for a cluster that accepts changes to free an expired lock.
constexpr Micros kOverdue = 1'000'000;

/// Returns the name of a lock that still has an expired holder or waiter, or that still remembers
/// releases of more than a minute ago.
std::optional<std::string> overdue_lock(const ReferenceLog& reference) {
  constexpr std::uint64_t kRememberedUs = 60'000'000;
  const auto is_over = [&](std::uint64_t due_us) {
    return due_us + kOverdue < reference.position().time_us;
  };
  for (const auto& [key, value] : reference.records()) {
    if (!key.starts_with(lock::kLockPrefix)) continue;
    const lock::Lock stored = lock::decode_lock(value).value();
    const bool is_overdue =
        stored.holder ? stored.holder->expires_us != 0 && is_over(stored.holder->expires_us)
                      : is_over(stored.released_us + kRememberedUs);
    if (is_overdue || std::ranges::any_of(stored.queue, is_over, &lock::Waiter::until_us)) {
      return key.substr(lock::kLockPrefix.size());
    }
  }
  return std::nullopt;
}

/// Returns a kind of request that sends a change, and then fails if a lock is overdue.
RequestKind with_expiry_check(Simulation& simulation, const RequestKind& change) {
  const auto check = [&simulation](const Response& response) -> Response {
    if (!is_served(response)) return response;
    const std::optional<std::string> name = overdue_lock(simulation.oracle.reference);
    return name ? services::Unknown{*name + " is overdue"} : response;
  };
  return {"the expiry of locks", change.need,
          [check, ask = change.ask](Process& process, const RequestKind::Done& done) {
            ask(process, [check, done](const Response& response) { done(check(response)); });
          },
          change.is_repeated};
}

/// A repeated release or wait may not show what became of the first attempt.
bool is_always_repeated(const LockCall& call) {
  if (call.attempt) return false;
  const auto* take = std::get_if<lock::Take>(&call.request);
  return take != nullptr ? take->wait_ms == 0
                         : !std::holds_alternative<lock::Release>(call.request);
}

}  // namespace

RequestKinds lock_request_kinds(Simulation& simulation, LockCalls& calls, const LockModel& model) {
  constexpr std::uint64_t kHourMs = 3'600'000;
  const auto number = [&simulation, &model] {
    return model.view(kExample, simulation.oracle.reference.last().value).number;
  };
  const auto unused = [&simulation] { return example_name(simulation.statistics.requests); };
  const auto transaction = [](std::function<void(lock::Draft&)> work) {
    return LockCall{.request = {}, .attempt = [work = std::move(work)](lock::Draft& draft) {
                      work(draft);
                      return true;
                    }};
  };
  RequestKinds kinds;
  const auto add = [&](std::string name, Need need, std::function<LockCall()> make) {
    const bool is_repeated = is_always_repeated(std::function(make)());
    const auto ask = [&calls, make = std::move(make)](Process& process,
                                                      const RequestKind::Done& done) {
      const auto call = std::make_shared<LockCall>(make());
      call->done = [done](const lock::Answer& answer) { done(response_of(answer)); };
      calls.send(process, call);
    };
    kinds.push_back({std::move(name), need, ask, is_repeated});
  };
  using enum Need;
  add("a take by the holder", kChange, [] { return LockCall{lock::Take{kExample, "a", kHourMs}}; });
  add("a wait by the holder", kChange, [] {
    return LockCall{lock::Take{kExample, "a", kHourMs, 1}};
  });
  add("a take of a held lock", kChange, [] { return LockCall{lock::Take{kExample, "b", 1}}; });
  add("a wait for a held lock", kSpace, [unused] {
    return LockCall{lock::Take{kExample, unused(), 1, 1}};
  });
  const auto taken_last = std::make_shared<std::string>();
  // A different label for the stream would change the run of a seed.
  add("a take of a free lock", kSpace,
      [unused, taken_last, random = stream(simulation.plan.seed, "ways of locks")]() mutable {
        *taken_last = unused();
        return LockCall{lock::Take{*taken_last, "a", random.between(1, kExampleTtlMsMax)}};
      });
  add("a release by the holder", kChange, [&simulation, &model, taken_last] {
    const auto view = model.view(*taken_last, simulation.oracle.reference.last().value);
    return LockCall{lock::Release{*taken_last, "a", std::max<std::uint64_t>(view.number, 1)}};
  });
  add("a renewal", kChange, [number] { return LockCall{lock::Renew{kExample, "a", number(), 1}}; });
  kinds.push_back(with_expiry_check(simulation, kinds.back()));
  add("a release", kChange, [] { return LockCall{lock::Release{kExample, "b", 1}}; });
  add("leaving a queue", kChange, [] { return LockCall{lock::Leave{kExample, "b"}}; });
  add("a transaction that takes a lock", kSpace, [=] {
    return transaction([name = unused()](lock::Draft& draft) { draft.put(name, "a", 1); });
  });
  add("a transaction that reads and then takes a lock", kSpace, [=] {
    return transaction([name = unused()](lock::Draft& draft) {
      draft.owner("free");
      draft.put(name, "a", 1);
    });
  });
  add("a transaction that keeps a lock", kChange,
      [=] { return transaction([](lock::Draft& draft) { draft.put("kept", "a", 0); }); });
  add("a transaction that reads a lock", kLeader,
      [=] { return transaction([](lock::Draft& draft) { draft.owner("free"); }); });
  add("a read of a lock", kLeader, [] { return LockCall{lock::Show{kExample}}; });
  add("a list of locks", kLeader, [] { return LockCall{lock::List{"w", "", 2}}; });
  add("a long poll", kLeader, [number] { return LockCall{lock::Show{kExample}, 1, number()}; });
  return kinds;
}

}  // namespace ticketd::sim
