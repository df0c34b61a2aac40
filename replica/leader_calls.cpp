#include "replica/leader_calls.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "base/check.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "net/wire/retry_rules.h"
#include "services/service.h"

namespace ticketd::replica {

using services::Reason;

namespace {

net::Reply no_leader(std::string why) { return error(Reason::kNoLeader, std::move(why)); }
net::Reply unknown(std::string why) { return error(Reason::kUnknown, std::move(why)); }

void set_timeout(net::Call& call, raft::Micros timeout) {
  std::visit(
      [timeout](auto& typed) {
        if constexpr (requires { typed.timeout_us; }) typed.timeout_us = timeout;
      },
      call);
}

const char* call_name(const net::Call& call) {
  return std::holds_alternative<net::ForwardCall>(call) ? "a forwarded change"
                                                        : "a call to the leader";
}

constexpr const char* kAnswerLost = "the connection to the leader broke before the reply arrived";
constexpr const char* kLeaderChanged = "the leader changed before a reply arrived";

}  // namespace

// --- Finding the leader --------------------------------------------------------------------------

raft::Micros LeaderCalls::search_time() const {
  return std::min(context_.options.raft.election_timeout_max, context_.options.request_timeout / 2);
}

std::optional<services::Leader> LeaderCalls::leader() const {
  if (context_.host.leads()) {
    // A leader that is shutting down reports no leader, so that callers wait for its successor.
    if (context_.host.life() == services::Life::kStopping) return std::nullopt;
    return services::LeaderHere{};
  }
  if (auto leader = peers_.other_leader())
    return services::LeaderThere{std::move(leader->addresses)};
  return std::nullopt;
}

void LeaderCalls::find(std::function<void(services::Leader)> done) {
  if (context_.has_ended()) return done(services::NoLeader{});
  // If other callers are waiting, join the queue to preserve the order.
  const auto found = leader();
  if (found && searches_.empty()) return done(*found);
  if ((!found && is_leaderless()) || searches_.size() >= kMax) return done(services::NoLeader{});
  const raft::Time hope_ends = election_expected_since() + context_.node.election_timeout();
  const raft::Time deadline = context_.now() + context_.options.request_timeout / 2;
  searches_.push_back({std::move(done), std::min(hope_ends, deadline)});
  context_.wake();
}

/// Returns the time at which this member began to expect an election, or the current time if it
/// still knows a leader. The result never decreases.
raft::Time LeaderCalls::election_expected_since() const {
  return has_leader_ ? context_.now() : election_expected_since_;
}

/// Returns true if there has been no leader for longer than an election takes. Then requests are
/// refused immediately.
bool LeaderCalls::is_leaderless() const {
  return election_expected_since() + context_.node.election_timeout() <= context_.now();
}

/// Restarts the wait for an election when a majority becomes reachable again, because a leader
/// should then be elected within one election timeout.
void LeaderCalls::watch_majority() {
  const raft::Configuration& members = context_.members();
  std::size_t present = 0;
  for (const raft::Member& member : members.members()) {
    present += member.voter && peers_.is_present(member.id) ? 1U : 0U;
  }
  const bool majority = present >= members.quorum_size();
  if (majority && !majority_present_ && !has_leader_) election_expected_since_ = context_.now();
  majority_present_ = majority;
}

void LeaderCalls::leader_changed() {
  const bool has_leader = context_.node.leader().has_value();
  if (has_leader_ && !has_leader) election_expected_since_ = context_.now();
  has_leader_ = has_leader;
  gives_up_at_.reset();
  if (!has_leader_) return;
  if (!sent_.empty()) {
    gives_up_at_ = context_.now() + context_.options.raft.election_timeout_min +
                   context_.node.margin(sent_.begin()->second.to);
  }
  try_again();
}

/// A healthy former leader replies as soon as it hears from its successor. One that is frozen, or
/// whose disk hangs, would keep the calls until they time out.
void LeaderCalls::give_up_on_former_leaders() {
  gives_up_at_.reset();
  std::vector<std::shared_ptr<PendingCall>> lost;
  std::erase_if(sent_, [&](const auto& each) {
    if (each.second.to == context_.node.leader()) return false;
    each.second.pending->awaited = 0;
    lost.push_back(each.second.pending);
    return true;
  });
  for (const auto& pending : lost) attempted(pending, unknown(kLeaderChanged));
}

void LeaderCalls::answer_searches() {
  while (!searches_.empty()) {
    const auto found = leader();
    if (!found) return;
    // Pop the search before running its callback, which may call find() and change the queue.
    const Search search = std::move(searches_.front());
    searches_.pop_front();
    search.done(*found);
  }
}

// --- Refusals ------------------------------------------------------------------------------------

std::optional<net::ErrorReply> LeaderCalls::not_leading() const {
  if (context_.node.role() == raft::Role::kLeader) return std::nullopt;
  if (const auto leader = peers_.other_leader()) {
    return net::ErrorReply{Reason::kNotLeader, formatted("member {} leads", leader->id.node.value),
                           leader->addresses.peer};
  }
  net::ErrorReply none = error(Reason::kNoLeader, "no leader is known");
  none.leaderless = is_leaderless();
  return none;
}

net::ErrorReply LeaderCalls::refusal(raft::Refusal why, raft::NodeId node) const {
  switch (why) {
    case raft::Refusal::kNotLeader:
      return not_leading().value_or(error(Reason::kNoLeader, "no leader is known"));
    case raft::Refusal::kTransferring:
      return error(Reason::kBusy, "leadership is being transferred; try again");
    case raft::Refusal::kBusy:
      return error(Reason::kBusy, "too many uncommitted entries; try again");
    case raft::Refusal::kNotReady:
      return error(Reason::kBusy, "the leader is not ready yet; try again");
    case raft::Refusal::kOldFormat:
      return error(Reason::kBusy,
                   "the data of an older release needs space for its upgrade: raise --db-size or "
                   "free up disk space, then try again");
    case raft::Refusal::kChangePending:
      return error(Reason::kBusy, "another membership change is in progress; try again");
    case raft::Refusal::kNoSuchMember:
      return error(Reason::kRefused, formatted("node {} is not a member, or is not eligible for "
                                               "this operation; `ticketd status` lists the members",
                                               node.value));
    case raft::Refusal::kIdInUse:
      return error(Reason::kRefused,
                   formatted("id {} belongs to an existing member; choose another --id or, if that "
                             "member's data is lost for good, join with --replace",
                             node.value));
    case raft::Refusal::kVotes:
      return error(Reason::kRefused,
                   formatted("node {} is a voter, or about to become one, and cannot become a "
                             "learner: remove it from the cluster first",
                             node.value));
    case raft::Refusal::kNoLiveQuorum:
      return error(Reason::kRefused,
                   "the leader cannot reach a majority of the new membership; bring the missing "
                   "members back first (`ticketd status` shows them)");
    case raft::Refusal::kLastVoter:
      return error(Reason::kRefused,
                   "the last voter cannot leave; to delete the cluster, stop the node and run "
                   "`ticketd drop`");
    case raft::Refusal::kTooManyMembers:
      return error(Reason::kRefused, "the cluster is full; remove a member first");
  }
  UNREACHABLE("unknown refusal");
}

// --- Calls ---------------------------------------------------------------------------------------

void LeaderCalls::ask(net::Call call, raft::Micros timeout, bool idempotent, net::Responder done) {
  attempt(std::make_shared<PendingCall>(
      PendingCall{std::move(call), context_.now() + timeout, idempotent, std::move(done)}));
}

void LeaderCalls::attempt(const std::shared_ptr<PendingCall>& pending) {
  const raft::Time now = context_.now();
  if (context_.has_ended()) return finish(*pending, no_leader("this node is shutting down"));
  if (now >= pending->deadline)
    return finish(*pending, no_leader("no leader accepted the request in time"));
  const auto leader = peers_.other_leader();
  if (auto* forward = std::get_if<net::ForwardCall>(&pending->call)) {
    const raft::Term term = context_.node.current_term();
    // A copy keeps its id, so that the same leader answers it with the lost reply.
    if (!pending->has_lost_reply || forward->id.term != term) {
      if (pending->may_be_done && !pending->idempotent) {
        return finish(*pending, unknown(kLeaderChanged));
      }
      forward->id = {context_.options.raft.seed, ++last_call_, term};
    }
  }
  const raft::Micros left = pending->deadline - now;
  set_timeout(pending->call,
              left - left / 8);  // the leader must answer before this member gives up
  if (context_.host.leads() && context_.host.life() == services::Life::kServing) {
    return serve_(pending->call, when_answered(pending));
  }
  if (leader) return send(pending, leader->id, left);
  if (is_leaderless()) return finish(*pending, no_leader("no leader is known"));
  attempted(pending, no_leader("no leader is known"));
}

/// Returns the callback for the leader's answer. The callback is safe to call after close().
net::Responder LeaderCalls::when_answered(const std::shared_ptr<PendingCall>& pending) {
  return [this, alive = context_.lifetime.token(), pending](net::Reply reply) {
    alive ? attempted(pending, std::move(reply)) : finish(*pending, std::move(reply));
  };
}

void LeaderCalls::send(const std::shared_ptr<PendingCall>& pending, raft::MemberId leader,
                       raft::Micros left) {
  sent_.emplace_hint(sent_.end(), ++last_sent_, Sent{pending, leader});
  pending->awaited = last_sent_;
  const auto ended = [this, alive = context_.lifetime.token(), pending, left, number = last_sent_,
                      answered = when_answered(pending)](const net::CallResult& result) {
    if (pending->awaited != number) return;
    if (alive) sent_.erase(number);
    if (const auto* reply = std::get_if<net::Reply>(&result)) return answered(*reply);
    if (std::get<net::CallFailure>(result) == net::CallFailure::kNotSent) {
      return answered(no_leader("the leader is not connected"));
    }
    if (!alive) return finish(*pending, unknown("this node shut down"));
    if (context_.now() < pending->deadline) return attempted(pending, unknown(kAnswerLost), true);
    attempted(pending, unknown(formatted("no reply from the leader within {} ms", left / 1'000)));
  };
  context_.transport.call(leader, pending->call, left, ended);
}

/// Handles the result of one attempt: passes the reply to the caller, or schedules a retry.
/// `is_lost` is true if the connection broke, so that the leader's reply may have been lost.
void LeaderCalls::attempted(const std::shared_ptr<PendingCall>& pending, net::Reply reply,
                            bool is_lost) {
  const auto* error = std::get_if<net::ErrorReply>(&reply);
  const bool is_unknown = error && error->code == Reason::kUnknown;
  const bool lacks_leader =
      error && (error->code == Reason::kNotLeader || error->code == Reason::kNoLeader);
  const bool may_be_repeated =
      pending->idempotent || (is_lost && std::holds_alternative<net::ForwardCall>(pending->call));
  const bool repeats = lacks_leader || (is_unknown && may_be_repeated);
  const raft::Time now = context_.now();
  if (!repeats || context_.has_ended() || now >= pending->deadline || retries_.size() >= kMax) {
    return finish(*pending, std::move(reply));
  }
  if (logger::is_debugging() && pending->logged_reason != error->message) {
    pending->logged_reason = error->message;
    logger::debug("retrying {}: {}; {}", call_name(pending->call), error->message,
                  !is_unknown           ? "this attempt did nothing"
                  : pending->idempotent ? "it is safe to do twice"
                                        : "the same leader would recognize the copy");
  }
  if (is_unknown) {
    pending->may_be_done = true;
    pending->has_lost_reply = is_lost;
  }
  if (retries_.empty()) next_attempt_ = now + kBetweenAttempts;
  retries_.push_back(pending);
  context_.wake();
}

void LeaderCalls::try_again() {
  for (const auto& pending : std::exchange(retries_, {})) attempt(pending);
}

/// Passes the reply to the caller. If the last attempt failed but an earlier one may have been
/// carried out, reports the outcome as unknown.
void LeaderCalls::finish(const PendingCall& pending, net::Reply reply) {
  const auto doubt = [](net::ErrorReply* refusal) {
    if (refusal == nullptr || net::is_verdict(*refusal)) return;
    *refusal = error(Reason::kUnknown, std::move(refusal->message));
  };
  if (pending.may_be_done) doubt(std::get_if<net::ErrorReply>(&reply));
  // An idempotent call may have run twice. Any other one has got the answers to its only run.
  auto* forwarded = std::get_if<net::ForwardReply>(&reply);
  if (pending.may_be_done && pending.idempotent && forwarded != nullptr) {
    for (auto& answer : forwarded->answers) doubt(std::get_if<net::ErrorReply>(&answer));
  }
  const auto* error = std::get_if<net::ErrorReply>(&reply);
  if (error != nullptr && (error->code == Reason::kUnknown || error->code == Reason::kNoLeader)) {
    LOG_DEBUG("giving up {}: {}; {}", call_name(pending.call), error->message,
              error->code == Reason::kUnknown ? "it may have been done" : "it was not done");
  }
  pending.done(std::move(reply));
}

void LeaderCalls::expire(raft::Time now) {
  while (!searches_.empty() && searches_.front().deadline <= now) {
    const auto done = std::move(searches_.front().done);
    searches_.pop_front();
    LOG_DEBUG("a request has timed out while waiting for an election");
    done(services::NoLeader{});
  }
  if (gives_up_at_ && *gives_up_at_ <= now) give_up_on_former_leaders();
  if (next_attempt_ <= now) try_again();
}

std::optional<raft::Time> LeaderCalls::next_deadline() const {
  std::optional<raft::Time> next = gives_up_at_;
  if (!searches_.empty()) next = services::earliest({next, searches_.front().deadline});
  return retries_.empty() ? next : services::earliest({next, next_attempt_});
}

void LeaderCalls::close() {
  for (const Search& search : std::exchange(searches_, {})) search.done(services::NoLeader{});
  try_again();
}

void LeaderCalls::check_invariants() const {
  ENSURE_LE(searches_.size(), kMax);
  ENSURE_LE(retries_.size(), kMax);
}

}  // namespace ticketd::replica
