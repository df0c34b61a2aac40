#include "replica/forwarding/tickets.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "base/log/logger.h"
#include "replica/forwarding/reply_conversion.h"

namespace ticketd::replica {

// --- From other members --------------------------------------------------------------------------

void Tickets::answer(const net::Call& call, net::Responder respond) {
  if (const auto* change = std::get_if<net::ChangeCall>(&call)) {
    return answer(*change, std::move(respond));
  }
  if (const auto* forward = std::get_if<net::ForwardCall>(&call)) {
    return answer(*forward, std::move(respond));
  }
  answer(std::get<net::QueryCall>(call), std::move(respond));
}

void Tickets::answer(const net::ChangeCall& call, net::Responder respond) {
  if (auto refusal = replica_.not_leading()) return respond(*refusal);
  issuer_.change(
      replica_.now(), {call.kind, call.sequence, call.value, call.key, 1, call.highest, call.user},
      std::min<raft::Micros>(call.timeout_us, replica_.timeout()),
      [respond = std::move(respond)](const ticket::Answer& answer) { respond(to_reply(answer)); });
}

void Tickets::answer(const net::ForwardCall& call, net::Responder respond) {
  if (auto refusal = replica_.not_leading()) return respond(*refusal);
  if (call.id.term != replica_.node().current_term()) {
    const std::string why = "the request was addressed to the leader of a different term";
    return respond(net::ErrorReply{services::Reason::kNoLeader, why, {}});
  }
  if (!duplicate_filter_->begin(call, respond)) return;
  auto answered = [forwarded = duplicate_filter_, id = call.id,
                   respond = std::move(respond)](const ticket::GroupAnswer& answer) {
    net::Reply reply = to_reply(answer);
    forwarded->finish(id, reply);
    respond(std::move(reply));
  };
  const raft::Micros timeout = std::min<raft::Micros>(call.timeout_us, replica_.timeout());
  issuer_.change(replica_.now(), std::vector(call.requests), timeout, std::move(answered));
}

void Tickets::answer(const net::QueryCall& call, net::Responder respond) {
  const auto refusal = call.stale ? std::nullopt : replica_.not_leading();
  if (refusal) return respond(*refusal);
  ticket::QueryDone done = [respond = std::move(respond)](const ticket::QueryAnswer& answer) {
    respond(to_reply(answer));
  };
  if (call.stale) return issuer_.queries().read_stale(call.query, std::move(done));
  issuer_.queries().read(call.query, std::min<raft::Micros>(call.timeout_us, replica_.timeout()),
                         std::move(done));
}

// --- From front ends -----------------------------------------------------------------------------

namespace {

services::Refusal no_leader(const services::Leader& leader) {
  services::Refusal refusal{services::Reason::kNoLeader, "this node is not the leader"};
  if (const auto* there = std::get_if<services::LeaderThere>(&leader)) {
    refusal.leader = there->addresses;
  }
  return refusal;
}

template <class Answer>
bool lacks_leader(const Answer& answer) {
  const auto* refused = std::get_if<services::Refusal>(&answer);
  return refused != nullptr && refused->why == services::Reason::kNoLeader;
}

}  // namespace

/// Calls `go_on(attempt, done)` once a leader is known. If the leader is another member and
/// `if_follower` is kRefuse, refuses the request instead.
template <class Answer, class GoOn>
void Tickets::find_leader(ticket::IfFollower if_follower, std::function<void(Answer)>&& done,
                          GoOn& go_on) {
  const raft::Time began = replica_.now();
  if (leads() && finding_leader_ == 0) {
    return go_on(Attempt{if_follower, began, began, replica_.timeout()}, std::move(done));
  }
  ++finding_leader_;
  replica_.find_leader([this, alive = lifetime_.token(), if_follower, began, done = std::move(done),
                        go_on = std::move(go_on)](const services::Leader& leader) mutable {
    ENSURE(!alive || finding_leader_ > 0);
    if (alive) --finding_leader_;
    const bool is_here = std::holds_alternative<services::LeaderHere>(leader);
    const bool is_forwarded = std::holds_alternative<services::LeaderThere>(leader) &&
                              if_follower == ticket::IfFollower::kForward;
    if (!alive || (!is_here && !is_forwarded)) return done(no_leader(leader));
    // Between far members, the search may take up to half of the request's time.
    const raft::Time found = replica_.now();
    const raft::Micros whole = replica_.request_timeout();
    const raft::Micros left = whole - std::min(found - began, whole / 2);
    go_on(Attempt{if_follower, began, found, std::min(left, replica_.timeout())}, std::move(done));
  });
}

template <class Change, class Answer>
void Tickets::change(Change& asked, ticket::IfFollower if_follower,
                     std::function<void(Answer)>&& done) {
  auto go_on = [this, asked = std::move(asked)](const Attempt& attempt,
                                                std::function<void(Answer)>&& then) mutable {
    if (replica_.leads()) return issue(asked, attempt, std::move(then));
    forwarder_.add(std::move(asked), attempt.timeout, std::move(then));
  };
  find_leader(if_follower, std::move(done), go_on);
}

/// Passes a change to the local Issuer, and keeps what is needed if this member loses leadership.
template <class Change, class Answer>
void Tickets::issue(Change& asked, const Attempt& attempt, std::function<void(Answer)>&& done) {
  auto& slots = std::get<PendingSlots<Change, Answer>>(pending_);
  const std::size_t slot = slots.acquire();
  Pending<Change, Answer>& pending = slots[slot];
  if (attempt.if_follower == ticket::IfFollower::kForward) pending.asked = asked;
  ENSURE_MSG(pending.done == nullptr, "the slot belongs to an unanswered change");
  pending.done.swap(done);
  pending.attempt = attempt;
  issuer_.change(attempt.found, std::move(asked), attempt.timeout,
                 [this, slot](Answer&& answer) { on_answer<Change>(slot, answer); });
}

/// Passes on the Issuer's answer. If this member has lost leadership, it forwards the change like
/// any follower.
template <class Change, class Answer>
void Tickets::on_answer(std::size_t slot, Answer& answer) {
  auto& slots = std::get<PendingSlots<Change, Answer>>(pending_);
  Pending<Change, Answer>& pending = slots[slot];
  std::function<void(Answer)> done;
  done.swap(pending.done);
  ENSURE_MSG(done != nullptr, "the issuer has answered a change twice");
  const Attempt attempt = pending.attempt;
  if (attempt.if_follower == ticket::IfFollower::kForward && lacks_leader(answer)) {
    LOG_DEBUG("forwarding a change: this node has lost leadership, and has not carried it out");
    Change asked = std::move(pending.asked);
    slots.release(slot);
    const raft::Micros waited = std::min(replica_.now() - attempt.found, attempt.timeout);
    return forwarder_.add(std::move(asked), attempt.timeout - waited, std::move(done));
  }
  // A group may be large, so do not keep its memory for the next one.
  if constexpr (!std::is_same_v<Change, ticket::Request>) pending.asked = Change();
  slots.release(slot);
  answer_or_name_leader(attempt, std::move(answer), std::move(done));
}

/// If the request has failed because this member no longer leads, looks up the new leader and names
/// it in the refusal. Skips the search if it could outlast the request's timeout.
template <class Answer>
void Tickets::answer_or_name_leader(const Attempt& attempt, Answer answer,
                                    std::function<void(Answer)> done) {
  if (!lacks_leader(answer)) return done(std::move(answer));
  const raft::Micros whole = replica_.request_timeout();
  const raft::Micros longest = std::min(replica_.node().election_timeout(), whole / 2);
  if (replica_.now() + longest > attempt.began + whole) return done(std::move(answer));
  replica_.find_leader(
      [done = std::move(done)](const services::Leader& leader) { done(no_leader(leader)); });
}

void Tickets::ask(ticket::Request&& request, ticket::IfFollower if_follower,
                  ticket::AnswerDone done) {
  change(request, if_follower, std::move(done));
}

void Tickets::ask(std::vector<ticket::Request> requests, ticket::IfFollower if_follower,
                  ticket::GroupDone done) {
  change(requests, if_follower, std::move(done));
}

void Tickets::ask(ticket::Read read, ticket::IfFollower if_follower, ticket::QueryDone done) {
  if (read.at_least) return await(std::move(read), std::move(done));
  if (read.stale) return issuer_.queries().read_stale(std::move(read.query), std::move(done));
  this->read(std::move(read.query), if_follower, std::move(done));
}

void Tickets::read(ticket::Query query, ticket::IfFollower if_follower, ticket::QueryDone done) {
  auto go_on = [this, query = std::move(query)](const Attempt& attempt,
                                                ticket::QueryDone then) mutable {
    if (attempt.if_follower == ticket::IfFollower::kRefuse) {
      auto answered = [this, alive = lifetime_.token(), attempt,
                       then = std::move(then)](ticket::QueryAnswer answer) {
        alive ? answer_or_name_leader(attempt, std::move(answer), then) : then(std::move(answer));
      };
      return issuer_.queries().read(std::move(query), attempt.timeout, std::move(answered));
    }
    const auto* lookup = std::get_if<ticket::Lookup>(&query);
    const auto names = lookup != nullptr ? std::optional(lookup->sequences.size()) : std::nullopt;
    replica_.ask_leader(net::QueryCall{std::move(query), false, 0}, attempt.timeout,
                        [names, then = std::move(then)](const net::Reply& reply) {
                          then(to_query_answer(reply, names));
                        });
  };
  find_leader(if_follower, std::move(done), go_on);
}

/// Waits until a sequence has reached a number. Does a normal read first. If the number has not
/// been issued yet, waits for the log entry that issues it.
void Tickets::await(ticket::Read read, ticket::QueryDone done) {
  const raft::Time deadline = replica_.now() + replica_.request_timeout();
  const ticket::Read first{read.query, read.stale};
  ask(first, ticket::IfFollower::kForward,
      [this, alive = lifetime_.token(), deadline, read = std::move(read),
       done = std::move(done)](const ticket::QueryAnswer& answer) {
        if (!alive) return done(answer);
        const auto* result = std::get_if<ticket::QueryResult>(&answer);
        if (result == nullptr || result->found[0].last >= read.at_least) return done(answer);
        issuer_.queries().await(read, raft::Index(result->applied_index), deadline, done);
      });
}

}  // namespace ticketd::replica
