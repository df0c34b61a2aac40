#include "tests/sim/lock/lock_clients.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "base/text/format.h"
#include "services/lock/state_machine.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

using lock::Verdict;

namespace {

constexpr std::uint64_t kTtlMsMin = 20, kTtlMsMax = 4'000;
constexpr std::uint64_t kWaitMsMax = 4'000;
/// Number of locks that are rarely taken, so that their records stay unchanged for a long time.
constexpr std::uint64_t kRareLocks = 16;
/// Number of locks that never expire. Only transactions use them. See configure() in
/// lock_workload.cpp.
constexpr std::uint64_t kKeys = 4;
constexpr Micros kRetryDelayMax = 500'000;
/// Maximum time for which a client pauses while it holds a lock. Most locks expire in less time.
constexpr Micros kPauseMax = 5'000'000;

}  // namespace

struct LockClients::Client {
  enum class State : std::uint8_t {
    kIdle,
    /// The client has asked for the lock, and does not know yet whether it is queued or holds it.
    kTaking,
    kHolding,
    kReleasing,
  };
  State state = State::kIdle;
  std::string name;
  /// The client's owner name. It is cleared if the client gives up on a release. That release may
  /// still arrive, and would free the client's next lock if the name stayed the same.
  std::string owner;
  std::uint64_t ttl_ms = 0;
  std::uint64_t number = 0;
  /// In State::kHolding, the client relies on the lock until now() reaches this time.
  Micros holds_until = 0;
  /// The state of a lock, as returned by the client's last read.
  lock::View seen;
};

LockClients::LockClients(Simulation& simulation, unsigned clients, LockCalls& calls,
                         const LockModel& model)
    : simulation_(simulation),
      calls_(calls),
      model_(model),
      random_(stream(simulation.plan.seed, "clients of locks")),
      clients_(clients) {}

LockClients::~LockClients() = default;

void LockClients::begin() {
  if (clients_.empty()) return;
  contended_locks_ = random_.between(1, 3);
  // Run at about the pace of the ticket clients, because their progress decides when the run ends.
  think_time_max_ = 2'000 + 4 * simulation_.knobs.think_time_max / simulation_.plan.clients;
  for (Client& client : clients_) sleep(client, random_.below(kRetryDelayMax));
}

Micros LockClients::now() const { return simulation_.events.now() + clock_jumps_; }

void LockClients::sleep(Client& client, Micros span) {
  simulation_.events.after(1 + span, [this, &client] { step(client); });
}

void LockClients::step(Client& client) {
  if (is_stopped_) return;
  switch (client.state) {
    case Client::State::kIdle:
      if (random_.chance(1, 4)) return read(client);
      if (random_.chance(1, 8)) return move_value(client);
      choose_lock(client);
      return take(client);
    case Client::State::kTaking:
      return random_.chance(1, 4) ? leave(client) : take(client);
    case Client::State::kHolding:
      return work(client);
    case Client::State::kReleasing:
      return release(client);
  }
}

/// Sends the call to a random member. The client takes its next step when it gets an answer or
/// gives up.
void LockClients::send(Client& client, LockCall call, Answered answered) {
  const auto& processes = simulation_.processes();
  Process& process = *processes[random_.below(processes.size())];
  if (!process.up()) {
    answered(nullptr);
    return sleep(client, random_.below(kRetryDelayMax));
  }
  call.done = [this, &client, answered](const lock::Answer& answer) {
    const auto* outcome = std::get_if<lock::Outcome>(&answer);
    has_answers_ = true;
    answered(outcome);
    sleep(client, random_.below(outcome != nullptr ? think_time_max_ : kRetryDelayMax));
  };
  const auto sent = std::make_shared<LockCall>(std::move(call));
  if (random_.chance(1, 4)) {
    const auto give_up = [this, &client, sent, answered = std::move(answered)] {
      if (!std::exchange(sent->done, nullptr)) return;
      sent->has_left = random_.chance(3, 4);
      answered(nullptr);
      sleep(client, log_uniform(random_, 1, kRetryDelayMax));
    };
    simulation_.events.after(log_uniform(random_, 100, 1'000'000), give_up);
  }
  calls_.send(process, sent);
}

// --- Holding a lock ------------------------------------------------------------------------------

std::string LockClients::draw_name() {
  if (random_.chance(1, 8)) return formatted("rare-{}", random_.below(kRareLocks));
  return formatted("job-{}", random_.below(contended_locks_));
}

void LockClients::choose_lock(Client& client) {
  client.state = Client::State::kTaking;
  client.name = draw_name();
  if (!client.owner.empty() && random_.chance(3, 4)) return;
  client.owner = formatted("owner-{}", ++last_id_);
  client.ttl_ms = log_uniform(random_, kTtlMsMin, kTtlMsMax);
}

void LockClients::take(Client& client) {
  LockCall call;
  if (random_.chance(1, 5)) {
    // This transaction takes the lock only if a second, random lock is free as well.
    call.attempt = [client, other = draw_name()](lock::Draft& draft) {
      const bool is_free = draft.owner(client.name) == nullptr;
      draft.put(client.name, client.owner, client.ttl_ms);
      return is_free && (other == client.name || draft.owner(other) == nullptr);
    };
  } else {
    const std::uint64_t wait_ms = random_.chance(1, 4) ? 0 : log_uniform(random_, 1, kWaitMsMax);
    lock::Take take{client.name, client.owner, client.ttl_ms, wait_ms, std::to_string(++last_id_)};
    if (client.ttl_ms % 2 == 0) take.poll = last_id_;  // half of the owners count their requests
    if (take.poll != 0 && wait_ms != 0 && random_.chance(1, 3)) send_closed_poll(take);
    call.request = std::move(take);
  }
  ask_to_hold(client, std::move(call), client.ttl_ms);
}

/// Soon sends the poll that follows `take` to a random member, and closes it. That member then
/// abandons the owner's place or lock, while the client may still believe the answer to `take`.
void LockClients::send_closed_poll(lock::Take take) {
  take.poll = ++last_id_;
  const auto call = std::make_shared<LockCall>(LockCall{.request = take, .has_left = true});
  simulation_.events.after(log_uniform(random_, 1, take.wait_ms * 500), [this, call] {
    const auto& processes = simulation_.processes();
    Process& process = *processes[random_.below(processes.size())];
    if (process.up() && !is_stopped_) calls_.send(process, call);
  });
}

/// Leaves the lock's queue. If the client was granted the lock in the meantime, it later repeats
/// its request for the lock, to learn the expiry time.
void LockClients::leave(Client& client) {
  send(client, {lock::Leave{client.name, client.owner}}, [&client](const lock::Outcome* outcome) {
    if (outcome != nullptr && outcome->verdict == Verdict::kDone) {
      client.state = Client::State::kIdle;
    }
  });
}

void LockClients::work(Client& client) {
  write(client);
  if (random_.chance(1, 16)) return sleep(client, log_uniform(random_, 1'000, kPauseMax));
  if (random_.chance(1, 2)) return renew(client);
  if (random_.chance(1, 8)) {
    // The client forgets the lock, which then expires.
    client.state = Client::State::kIdle;
    return sleep(client, random_.below(think_time_max_));
  }
  client.state = Client::State::kReleasing;
  release(client);
}

void LockClients::renew(Client& client) {
  if (random_.chance(1, 4)) return take(client);
  const std::uint64_t ttl_ms = log_uniform(random_, kTtlMsMin, kTtlMsMax);
  LockCall call{lock::Renew{client.name, client.owner, client.number, ttl_ms}};
  if (random_.chance(1, 4)) {
    // Read the remaining time first, so that the transaction never shortens the time to live.
    call.attempt = [client, ttl_ms](lock::Draft& draft) {
      if (draft.number(client.name) != client.number) return false;
      const std::uint64_t left_ms = draft.remaining_ms(client.name).value_or(0) + 1;
      draft.put(client.name, client.owner, std::clamp(left_ms, ttl_ms, kTtlMsMax));
      return true;
    };
  }
  ask_to_hold(client, std::move(call), ttl_ms);
}

/// Sends a call that takes or renews the client's lock for `ttl_ms`.
void LockClients::ask_to_hold(Client& client, LockCall call, std::uint64_t ttl_ms) {
  const auto succeeded = std::make_shared<bool>(true);
  const bool is_transaction = call.attempt != nullptr;
  if (is_transaction) {
    call.attempt = [succeeded, attempt = std::move(call.attempt)](lock::Draft& draft) {
      return *succeeded = attempt(draft);
    };
  }
  // The client relies on the lock for only 90% of its time to live, to allow for clock drift.
  // Simulate the worst case, a client whose clock runs at 95% of real time.
  const Micros until = now() + ttl_ms * 1'000 * 90 / 95;
  const auto answered = [&client, succeeded, is_transaction, until,
                         fence = fences_[client.name]](const lock::Outcome* outcome) {
    if (outcome == nullptr) return;
    const bool held = client.state == Client::State::kHolding;
    if (outcome->verdict != Verdict::kDone || !*succeeded) {
      // A transaction takes only free locks, so it fails if this client is already the holder. The
      // client keeps its lock in that case.
      if (!held || !is_transaction) client.state = Client::State::kIdle;
      return;
    }
    const std::uint64_t number =
        std::ranges::find(outcome->locks, client.name, &lock::View::name)->number;
    require(number >= fence, "the cluster returned the outdated number ", number, " for lock ",
            client.name, " (number ", fence, " was already in use when the request was sent)");
    const bool is_same = held && number == client.number;
    client.holds_until = is_same ? std::max(client.holds_until, until) : until;
    client.number = number;
    client.state = Client::State::kHolding;
  };
  send(client, std::move(call), answered);
}

/// Releases the lock. If the outcome is unknown, the client either retries or switches to a new
/// owner name.
void LockClients::release(Client& client) {
  LockCall call{lock::Release{client.name, client.owner, client.number}};
  const bool is_transaction = random_.chance(1, 5);
  if (is_transaction) {
    call.attempt = [client](lock::Draft& draft) {
      if (draft.number(client.name) == client.number) draft.remove(client.name);
      return true;
    };
  }
  send(client, std::move(call), [this, &client](const lock::Outcome* outcome) {
    // Repeat some releases although they were answered, as if the answer was lost.
    if (random_.chance(outcome == nullptr ? 3 : 1, 4)) return;
    if (outcome == nullptr) client.owner.clear();
    client.state = Client::State::kIdle;
  });
}

// --- Other requests ------------------------------------------------------------------------------

void LockClients::read(Client& client) {
  LockCall call{lock::Show{draw_name()}};
  if (random_.chance(1, 4)) {
    const std::string prefix = random_.chance(1, 2) ? "" : "key-";
    call.request = lock::List{prefix, random_.chance(1, 2) ? "" : "key-0", random_.between(1, 8)};
  } else if (!client.seen.name.empty() && random_.chance(2, 3)) {
    call = {lock::Show{client.seen.name}, log_uniform(random_, 1, kWaitMsMax), client.seen.number};
  }
  send(client, std::move(call), [&client](const lock::Outcome* outcome) {
    if (outcome != nullptr && !outcome->locks.empty()) client.seen = outcome->locks.front();
  });
}

/// Uses locks that never expire as a key-value store, with the owner as the value. Moves a value
/// from one random key to another. If the source key is empty, stores a new value.
void LockClients::move_value(Client& client) {
  const std::string from = formatted("key-{}", random_.below(kKeys));
  const std::string to = formatted("key-{}", random_.below(kKeys));
  LockCall call;
  call.attempt = [from, to, fresh = formatted("value-{}", ++last_id_)](lock::Draft& draft) {
    const std::string* owner = draft.owner(from);
    const std::string moved = owner != nullptr ? *owner : fresh;
    draft.remove(from);
    draft.put(to, moved, 0);
    return true;
  };
  send(client, std::move(call), [](const lock::Outcome*) {});
}

// --- Checks --------------------------------------------------------------------------------------

void LockClients::write(const Client& client) {
  std::uint64_t& fence = fences_[client.name];
  if (client.number >= fence) {
    ++writes;
    fence = client.number;
    return;
  }
  ++fenced_writes;
  require(now() >= client.holds_until, "a holder of lock ", client.name, " was fenced off ",
          client.holds_until - now(), " us too early (it has number ", client.number,
          ", and the resource has seen number ", fence, ")");
}

/// Checks that a client relies on a lock only while the committed log shows it as the holder.
/// Another client may use the lock as soon as its grant is committed.
void LockClients::check_holders() {
  const ReferenceLog& reference = simulation_.oracle.reference;
  const bool has_answers = std::exchange(has_answers_, false);
  if (std::exchange(checked_index_, reference.last()) == reference.last() && !has_answers) return;
  for (const Client& client : clients_) {
    if (client.state != Client::State::kHolding || now() >= client.holds_until) continue;
    const lock::View view = model_.view(client.name, checked_index_.value);
    if (view.number == client.number) continue;
    fail(client.owner, " lost its lock (number ", client.number, ") ", client.holds_until - now(),
         " us too early; the lock after entry ", checked_index_, " is ", text_of(view));
  }
}

}  // namespace ticketd::sim
