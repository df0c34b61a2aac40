#include "redis/counters/counter_guard.h"

#include <cstddef>
#include <set>
#include <variant>

#include "base/hash.h"
#include "base/text/format.h"
#include "redis/requests.h"
#include "services/ticket/answers.h"

namespace ticketd::redis {

namespace {

static_assert(lock::kStepsMax * ticket::kMaxNameBytes <= ticket::kMaxLookupBytes);

/// Returns true for the requests that create their counter if it is missing.
bool creates_counter(ticket::Kind kind) {
  using enum ticket::Kind;
  return kind == kIncrement || kind == kInitialize || kind == kExceed;
}

services::Refusal refusal_of_counter(const std::string& name) {
  return {services::Reason::kRefused,
          formatted("{}'{}'. If that lock was meant as the counter, store its last number with "
                    "`ticketd import`. Otherwise release it with `ticketd unlock`",
                    CounterGuard::kRefusal, name)};
}

services::Refusal refusal_at_shutdown() {
  return {services::Reason::kNoLeader, "this node is shutting down"};
}

}  // namespace

/// Requests that wait while their names are checked, in several parts at once.
struct CounterGuard::Group {
  /// Answers with the first failure of any part. The other parts then end without effect.
  void fail(const services::Refusal& refusal) {
    if (done != nullptr) std::exchange(done, nullptr)(refusal);
  }

  Requests requests;
  ticket::IfFollower if_follower;
  /// Null after a failure.
  std::function<void(ticket::GroupAnswer)> done;
  std::size_t open_parts = 0;
  /// The counters that must not begin.
  std::set<std::string> blocked{};
};

bool CounterGuard::may_create_counter(const ticket::Request& request) {
  if (!creates_counter(request.kind)) return false;
  const std::uint64_t hash = hash64(request.sequence);
  std::uint64_t& remembered = remembered_[hash % kRememberedCounters];
  if (remembered == hash) return false;
  if (!operations_.has_cached_sequence(request.sequence)) return true;
  if (!allow_delete_) remembered = hash;
  return false;
}

void CounterGuard::ask(ticket::Request&& request, ticket::IfFollower if_follower,
                       std::function<void(ticket::Answer)> done) {
  if (!may_create_counter(request))
    return service_.ask(std::move(request), if_follower, std::move(done));
  ask(Requests{std::move(request)}, if_follower,
      [done = std::move(done)](const ticket::GroupAnswer& group) {
        done(ticket::answer_at(group, 0));
      });
}

void CounterGuard::ask(Requests requests, ticket::IfFollower if_follower,
                       std::function<void(ticket::GroupAnswer)> done) {
  std::set<std::string_view> seen;
  std::vector<Names> parts;
  for (const ticket::Request& request : requests) {
    if (!may_create_counter(request) || !seen.insert(request.sequence).second) continue;
    if (parts.empty() || parts.back().size() == lock::kStepsMax) parts.emplace_back();
    parts.back().push_back(request.sequence);
  }
  if (parts.empty()) return service_.ask(std::move(requests), if_follower, std::move(done));
  const auto group =
      std::make_shared<Group>(std::move(requests), if_follower, std::move(done), parts.size());
  for (Names& part : parts) drop_stored_counters(group, std::move(part));
}

/// A stale read is enough to find a counter, and needs no message to the leader.
void CounterGuard::drop_stored_counters(const std::shared_ptr<Group>& group, Names names) {
  drop_existing(group, {.query = ticket::Lookup{std::move(names)}, .stale = true},
                &CounterGuard::drop_free_locks);
}

/// Uses a transaction, because this node's copy of the locks may be old, or not loaded yet.
void CounterGuard::drop_free_locks(const std::shared_ptr<Group>& group, Names names) {
  const auto held = std::make_shared<Names>();
  transact_(
      [held, names = std::move(names)](lock::Draft& draft) {
        *held = names;
        std::erase_if(*held, [&draft](const auto& name) { return draft.owner(name) == nullptr; });
        return true;
      },
      [this, alive = lifetime_.token(), group, held](const lock::Answer& answer) {
        if (!alive) return group->fail(refusal_at_shutdown());
        if (const auto* refusal = std::get_if<services::Refusal>(&answer))
          return group->fail(*refusal);
        if (const auto* unknown = std::get_if<services::Unknown>(&answer))
          return group->fail(refusal_of_read(*unknown));
        go_on(group, *held, &CounterGuard::drop_recent_counters);
      });
}

/// The stale read may have missed a counter that was just created.
void CounterGuard::drop_recent_counters(const std::shared_ptr<Group>& group, Names names) {
  drop_existing(group, {.query = ticket::Lookup{std::move(names)}}, &CounterGuard::block);
}

void CounterGuard::block(const std::shared_ptr<Group>& group, Names names) {
  group->blocked.insert(names.begin(), names.end());
  if (--group->open_parts == 0) carry_out(group);
}

void CounterGuard::drop_existing(const std::shared_ptr<Group>& group, ticket::Read read,
                                 Step next) {
  service_.ask(std::move(read), ticket::IfFollower::kForward,
               [this, alive = lifetime_.token(), group, next](const ticket::QueryAnswer& answer) {
                 if (!alive) return group->fail(refusal_at_shutdown());
                 if (const auto* refusal = std::get_if<services::Refusal>(&answer))
                   return group->fail(*refusal);
                 Names missing;
                 for (const ticket::Found& each : std::get<ticket::QueryResult>(answer).found) {
                   if (!each.last) missing.push_back(each.sequence);
                 }
                 go_on(group, std::move(missing), next);
               });
}

void CounterGuard::go_on(const std::shared_ptr<Group>& group, Names names, Step next) {
  if (group->done == nullptr) return;
  if (names.empty()) return block(group, {});
  (this->*next)(group, std::move(names));
}

void CounterGuard::carry_out(const std::shared_ptr<Group>& group) {
  if (group->blocked.empty())
    return service_.ask(std::move(group->requests), group->if_follower, std::move(group->done));
  std::vector<ticket::Answer> answers;
  Requests allowed;
  for (ticket::Request& request : group->requests) {
    if (creates_counter(request.kind) && group->blocked.contains(request.sequence)) {
      answers.emplace_back(refusal_of_counter(request.sequence));
    } else {
      answers.emplace_back(ticket::Done{});  // replaced below
      allowed.push_back(std::move(request));
    }
  }
  if (allowed.empty()) return group->done(std::move(answers));
  service_.ask(std::move(allowed), group->if_follower,
               [group, answers = std::move(answers)](const ticket::GroupAnswer& rest) mutable {
                 const auto* results = std::get_if<std::vector<ticket::Answer>>(&rest);
                 if (results == nullptr) return group->done(rest);
                 auto result = results->begin();
                 for (ticket::Answer& answer : answers) {
                   if (std::holds_alternative<ticket::Done>(answer)) answer = *result++;
                 }
                 group->done(std::move(answers));
               });
}

}  // namespace ticketd::redis
