#include "services/lock/state_machine.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <variant>

#include "base/check.h"
#include "base/hash.h"

namespace ticketd::lock {

namespace {

/// How far a recovery moves fencing numbers that are ahead of the clock.
constexpr std::uint64_t kSkipped = std::uint64_t{1} << 32;

/// Calls `visit` with the name of each lock that the request may change.
template <class Visit>
void for_each_name(const Request& request, Visit visit) {
  const auto visit_names = [&visit](const auto& typed) {
    if constexpr (requires { typed.name; }) {
      visit(typed.name);
    } else if constexpr (requires { typed.names; }) {
      for (const std::string& name : typed.names) visit(name);
    } else if constexpr (requires { typed.steps; }) {
      for (const Step& step : typed.steps) visit(step.name);
    }
  };
  std::visit(visit_names, request);
}

/// Applies one batch. Decodes each record once, and writes it once at the end.
class Execution {
 public:
  Execution(services::StateStore& state, const Batch& batch)
      : state_(state),
        batch_(batch),
        now_us_(state.position().time_us),
        index_(state.position().index.value + 1),
        stored_number_(state.find(kNumberKey)),
        number_before_(stored_number_ ? decode_number(*stored_number_).value() : clock_number()),
        last_number_(number_before_) {}

  Effects run() {
    effects_.outcomes.reserve(batch_.requests.size());
    for (const Request& request : batch_.requests) {
      Outcome outcome{.index = index_, .time_us = now_us_};
      outcome.verdict = std::visit([&](const auto& typed) { return apply(typed); }, request);
      for_each_name(request, [&](const std::string& name) {
        outcome.locks.push_back(view_of(name, find(name)));
      });
      effects_.outcomes.push_back(std::move(outcome));
    }
    write();
    return std::move(effects_);
  }

 private:
  struct Loaded {
    std::optional<std::string> stored;
    Lock lock;
    std::optional<Holder> holder_before;
  };

  /// Returns the wall clock in microseconds. Fencing numbers start at this value. A cluster issues
  /// far fewer than a million numbers per second, so the clock stays ahead of the last number. If
  /// the last number is lost, the cluster can safely continue from the clock.
  std::uint64_t clock_number() const { return batch_.wall_clock_ms * 1'000; }
  std::uint64_t after(std::uint64_t duration_ms) const { return now_us_ + duration_ms * 1'000; }

  /// Returns the lock after removing its expired waiters.
  Lock& load(const std::string& name) {
    const auto [at, is_new] = loaded_.try_emplace(name);
    auto& [stored, lock, holder_before] = at->second;
    if (!is_new) return lock;
    stored = state_.find(key_of(name));
    if (stored) lock = decode_lock(*stored).value();
    holder_before = lock.holder;
    std::erase_if(lock.queue, [this](const Waiter& waiter) { return waiter.until_us <= now_us_; });
    return lock;
  }

  /// Like load(), but also removes an expired holder and passes the lock to the first waiter.
  Lock& find(const std::string& name) {
    Lock& lock = load(name);
    if (lock.holder && lock.holder->expires_us != 0 && lock.holder->expires_us <= now_us_) {
      ++effects_.expired;
      pass_on(lock);
    }
    return lock;
  }

  void grant(Lock& lock, std::string owner, std::string text, std::uint64_t expires_us) {
    // A holder from before a recovery gets a new number, but keeps its time to live.
    const std::uint64_t ttl_ms = holds(lock, owner) ? lock.holder->ttl_ms : 0;
    lock.holder = {std::move(owner), std::move(text), ++last_number_, batch_.wall_clock_ms,
                   expires_us};
    lock.holder->ttl_ms = ttl_ms;
    ++effects_.granted;
  }

  void store_ttl(Holder& holder, std::uint64_t ttl_ms) const {
    if (batch_.stores_ttl && ttl_ms > std::max(holder.ttl_ms, kTtlMsDefault))
      holder.ttl_ms = ttl_ms;
  }

  /// Removes the holder, and gives the lock to the first waiter.
  void pass_on(Lock& lock) {
    lock.holder.reset();
    if (lock.queue.empty()) return;
    Waiter next = std::move(lock.queue.front());
    lock.queue.erase(lock.queue.begin());
    grant(lock, std::move(next.owner), std::move(next.text), after(next.ttl_ms));
    lock.holder->only_take = next.has_repeated ? 0 : next.take_index;
    store_ttl(*lock.holder, next.ttl_ms);
  }

  void extend(Holder& holder, std::uint64_t ttl_ms, bool is_exact) const {
    ENSURE(!holder.is_revoked);
    if (ttl_ms == kTtlMsDefault && !is_exact) ttl_ms = std::max(ttl_ms, holder.ttl_ms);
    if (holder.expires_us != 0) holder.expires_us = std::max(holder.expires_us, after(ttl_ms));
    holder.only_take = 0;
  }

  static bool holds(const Lock& lock, const std::string& owner) {
    return lock.holder && lock.holder->owner == owner;
  }

  Verdict apply(const Take& take) {
    Lock& lock = find(take.name);
    if (!lock.holder) {
      grant(lock, take.owner, take.text, after(take.ttl_ms));
    } else if (holds(lock, take.owner)) {
      if (lock.holder->is_revoked) grant(lock, take.owner, take.text, lock.holder->expires_us);
      extend(*lock.holder, take.ttl_ms, take.is_ttl_exact);
    } else {
      return take.wait_ms == 0 ? Verdict::kRefused : enqueue(lock, take);
    }
    store_ttl(*lock.holder, take.ttl_ms);
    return Verdict::kDone;
  }

  Verdict enqueue(Lock& lock, const Take& take) {
    Waiter waiter{take.owner, take.text, take.ttl_ms, after(take.wait_ms), index_};
    // Two Takes in the same batch have the same log index, so Abandon cannot tell them apart. Set
    // has_repeated for the owner's second Take, so that abandoning the first does not undo it.
    waiter.has_repeated = !enqueued_.emplace(take.name, take.owner).second;
    waiter.poll = take.poll;
    const auto place = std::ranges::find(lock.queue, take.owner, &Waiter::owner);
    if (place != lock.queue.end()) {
      waiter.ttl_ms = place->ttl_ms = std::max(waiter.ttl_ms, place->ttl_ms);
      if (take.poll == 0) waiter.has_repeated = true;
      if (take.poll == 0 || take.poll >= place->poll) {
        *place = std::move(waiter);
      } else if (place->take_index == index_) {  // overtaken by a poll of this batch
        place->has_repeated = true;
      }
    } else if (lock.queue.size() < kQueueMax) {
      lock.queue.push_back(std::move(waiter));
    } else {
      return Verdict::kQueueFull;
    }
    return Verdict::kQueued;
  }

  Verdict apply(const Renew& renew) {
    Lock& lock = find(renew.name);
    if (!holds(lock, renew.owner) || lock.holder->number != renew.number) return Verdict::kRefused;
    if (lock.holder->is_revoked) return Verdict::kRefused;
    extend(*lock.holder, renew.ttl_ms, renew.is_ttl_exact);
    return Verdict::kDone;
  }

  Verdict apply(const Release& release) {
    Lock& lock = find(release.name);
    const Released released{release.number, hash64(release.owner)};
    if (!holds(lock, release.owner) || lock.holder->number != release.number) {
      const bool is_repeated = std::ranges::contains(lock.releases, released);
      return is_repeated ? Verdict::kDone : Verdict::kRefused;
    }
    if (lock.releases.size() == kReleasesKept) lock.releases.erase(lock.releases.begin());
    lock.releases.push_back(released);
    lock.released_us = now_us_;
    pass_on(lock);
    return Verdict::kDone;
  }

  Verdict apply(const Leave& leave) {
    Lock& lock = find(leave.name);
    if (holds(lock, leave.owner)) {
      // This reply tells the owner that it holds the lock, so its Take can no longer be abandoned.
      lock.holder->only_take = 0;
      return Verdict::kRefused;
    }
    std::erase_if(lock.queue, [&leave](const Waiter& waiter) {
      return waiter.owner == leave.owner &&
             (leave.take_index == 0 || leave.take_index == waiter.take_index);
    });
    return Verdict::kDone;
  }

  Verdict apply(const Abandon& abandon) {
    Lock& lock = find(abandon.name);
    std::erase_if(lock.queue, [&abandon](const Waiter& waiter) {
      return waiter.owner == abandon.owner && waiter.take_index == abandon.take_index &&
             !waiter.has_repeated;
    });
    if (holds(lock, abandon.owner) && abandon.take_index != 0 &&
        lock.holder->only_take == abandon.take_index) {
      pass_on(lock);
    }
    return Verdict::kDone;
  }

  Verdict apply(const Commit& commit) {
    for (const Step& step : commit.steps) {
      const std::optional<Holder>& holder = find(step.name).holder;
      if (step.number != (holder ? holder->number : 0)) return Verdict::kRefused;
      if (step.expires_us != (holder ? holder->expires_us : 0)) return Verdict::kRefused;
    }
    for (const Step& step : commit.steps) {
      Lock& lock = find(step.name);
      if (step.action == Step::Action::kRemove) pass_on(lock);
      if (step.action != Step::Action::kPut) continue;
      if (!holds(lock, step.owner) || lock.holder->is_revoked) {
        grant(lock, step.owner, "", 0);
        store_ttl(*lock.holder, step.ttl_ms);
      }
      std::erase_if(lock.queue, [&step](const Waiter& each) { return each.owner == step.owner; });
      lock.holder->expires_us = step.ttl_ms == 0 ? 0 : after(step.ttl_ms);
      lock.holder->only_take = 0;
    }
    return Verdict::kDone;
  }

  Verdict apply(const Sweep& sweep) {
    for (const std::string& name : sweep.names) {
      Lock& lock = find(name);
      if (!lock.holder && lock.released_us <= sweep.released_us) lock.releases.clear();
    }
    return Verdict::kDone;
  }

  Verdict apply(const Resume& /*resume*/) {
    // Fencing numbers normally continue from the wall clock. A clock that is behind the last number
    // must be wrong. In that case, skip a fixed number of values instead.
    last_number_ = clock_number() > last_number_ ? clock_number() : last_number_ + kSkipped;
    return Verdict::kDone;
  }

  Verdict apply(const Raise& /*raise*/) {
    last_number_ = std::max(last_number_, clock_number());
    is_raised_ = true;
    return Verdict::kDone;
  }

  Verdict apply(const Revoke& revoke) {
    for (const std::string& name : revoke.names) {
      // Use load(), because find() would pass an expired lock to a waiter.
      Lock& lock = load(name);
      lock.queue.clear();
      if (lock.holder) lock.holder->is_revoked = true;
    }
    return Verdict::kDone;
  }

  static Verdict apply(const Show& /*show*/) { UNREACHABLE("a read in the log"); }
  static Verdict apply(const List& /*list*/) { UNREACHABLE("a read in the log"); }

  /// A holder has either kept its number, or got one in this batch.
  void ensure_fenced(const Holder& holder, const std::optional<Holder>& before) const {
    ENSURE_LE(holder.number, last_number_);
    if (before && holder.number == before->number) {
      ENSURE(holder.owner == before->owner);
      ENSURE(holder.is_revoked || !before->is_revoked);
    } else {
      ENSURE_GT(holder.number, number_before_);
    }
  }

  void write() {
    ENSURE_GE(last_number_, number_before_ + effects_.granted);
    for (const auto& [name, loaded] : loaded_) {
      ENSURE(loaded.lock.holder || loaded.lock.queue.empty());
      if (loaded.lock.holder) ensure_fenced(*loaded.lock.holder, loaded.holder_before);
      Summary summary = summary_of(std::string(name), loaded.lock);
      auto record = summary.has_record ? std::optional(encode(loaded.lock)) : std::nullopt;
      if (record == loaded.stored) continue;
      state_.change(key_of(name), loaded.stored, record);
      effects_.changed.push_back(std::move(summary));
    }
    // Do not create the kNumberKey record until the first fencing number is issued, here or in the
    // other data that a Raise passes.
    if (!stored_number_ && effects_.granted == 0 && !is_raised_) return;
    std::string number = encode_number(last_number_);
    if (number != stored_number_) state_.change(kNumberKey, stored_number_, number);
  }

  services::StateStore& state_;
  const Batch& batch_;
  const std::uint64_t now_us_;
  const std::uint64_t index_;
  const std::optional<std::string> stored_number_;
  const std::uint64_t number_before_;
  std::uint64_t last_number_;
  bool is_raised_ = false;
  /// The keys point into batch_.
  std::map<std::string_view, Loaded> loaded_;
  /// The name and the owner of each Take that had to wait. The views point into batch_.
  std::set<std::pair<std::string_view, std::string_view>> enqueued_;
  Effects effects_;
};

}  // namespace

Summary summary_of(std::string name, const Lock& lock) {
  std::uint64_t due_us = lock.holder ? lock.holder->expires_us : 0;
  std::vector<std::uint64_t> queue;
  queue.reserve(lock.queue.size());
  for (const Waiter& waiter : lock.queue) {
    if (due_us == 0 || waiter.until_us < due_us) due_us = waiter.until_us;
    queue.push_back(hash64(waiter.owner));
  }
  return {view_of(std::move(name), lock),
          lock.holder ? lock.holder->only_take : 0,
          lock.holder || !lock.releases.empty(),
          lock.released_us,
          due_us,
          std::move(queue)};
}

bool BatchCommand::is_housekeeping() const {
  return std::ranges::all_of(
      batch_.requests, [](const Request& each) { return std::holds_alternative<Sweep>(each); });
}

void BatchCommand::missing(const services::StateStore& state,
                           std::vector<std::string>& keys) const {
  if (!state.is_cached(kNumberKey)) keys.emplace_back(kNumberKey);
  for (const Request& request : batch_.requests) {
    for_each_name(request, [&](const std::string& name) {
      if (std::string key = key_of(name); !state.is_cached(key)) keys.push_back(std::move(key));
    });
  }
}

void BatchCommand::apply(services::StateStore& state) { effects_ = Execution(state, batch_).run(); }

Result<std::unique_ptr<services::Command>> StateMachine::decode(std::string_view entry) const {
  auto batch = decode_batch(entry);
  if (!batch) return batch.error();
  return std::unique_ptr<services::Command>(std::make_unique<BatchCommand>(*std::move(batch)));
}

bool StateMachine::accepts(std::string_view key, std::string_view value) const {
  if (key == kNumberKey) return decode_number(value).has_value();
  return key.starts_with(kLockPrefix) && check_name(key.substr(kLockPrefix.size())) &&
         decode_lock(value);
}

std::vector<std::string> StateMachine::recovery(const std::vector<services::Record>& records,
                                                const services::Resumed& at) const {
  std::vector<std::string> entries;
  std::optional<std::uint64_t> last;
  for (const services::Record& record : records) {
    if (record.key == kNumberKey) last = std::max(last, decode_number(record.value));
  }
  // The numbers of this data, or of other data, may be ahead of the clock.
  const bool is_ahead = last && *last / 1'000 >= at.wall_clock_ms;
  const std::uint64_t clock_ms = is_ahead ? (*last + kSkipped) / 1'000 : at.wall_clock_ms;
  const auto write = [&](Request request) {
    entries.push_back(encode(Batch{at.time_us, clock_ms, {std::move(request)}}));
  };
  if (last) write(Raise{});  // otherwise the first number will come from the clock
  Revoke revoke;
  for (const services::Record& record : records) {
    if (!record.key.starts_with(kLockPrefix)) continue;
    revoke.names.push_back(record.key.substr(kLockPrefix.size()));
    if (revoke.names.size() == kPageMax) write(std::exchange(revoke, {}));
  }
  if (!revoke.names.empty()) write(std::move(revoke));
  return entries;
}

}  // namespace ticketd::lock
