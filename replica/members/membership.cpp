#include "replica/members/membership.h"

#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "replica/members/founding.h"

namespace ticketd::replica {

using services::Reason;

namespace {

/// A permanent learner has caught up if it is at most this many entries behind. Promotions use the
/// same limit.
constexpr std::uint64_t kUnderWayMax = 64;
/// After a node is asked to leave, it treats its removal as expected for this long.
constexpr raft::Micros kLeaveTimeout = 120'000'000;

/// `named` is HOST:PORT, or :PORT for any host.
bool is_named(const std::string& address, const std::string& named) {
  return named.starts_with(':') ? address.ends_with(named) : address == named;
}

/// Returns what is wrong with the request, or an empty string.
std::string fault_of(const net::JoinCall& call, const raft::Configuration& configuration) {
  if (!parse_address(call.addresses.peer)) return "the joiner's peer address is not HOST:PORT";
  for (const raft::FrontEnd& front_end : call.addresses.front_ends) {
    if (!parse_address(front_end.address)) {
      return formatted("the joiner's {} address is not HOST:PORT", front_end.name);
    }
  }
  const raft::Member* known = configuration.find_node(call.node);
  if (call.is_member && (known == nullptr || known->join_token != call.join_token)) {
    return formatted("node {} was removed", call.node.value);
  }
  if (call.newest_format < configuration.log_format()) {
    return formatted(
        "this cluster uses log format {}, but the joiner's ticketd only reads formats up to {}; "
        "start it with the version of ticketd that the members run",
        configuration.log_format(), call.newest_format);
  }
  for (const raft::Member& member : configuration.members()) {
    if (member.addresses.peer == call.addresses.peer && member.id.node != call.node) {
      return formatted(
          "the peer address {} belongs to member {}; give the joiner another --raft-port or "
          "--advertise",
          call.addresses.peer, member.id.node.value);
    }
  }
  return {};
}

}  // namespace

void Membership::answer(const net::MembersCall&, net::Responder respond) {
  if (auto refusal = leader_.not_leading()) return respond(*refusal);
  if (waits_.refuse(respond)) return;
  constexpr const char* kLate = "the read was not confirmed in time; try again";
  const auto done =
      waits_.answer_in_time(std::move(respond), context_.options.request_timeout, kLate);
  context_.host.confirm_read([this, done](bool confirmed) {
    if (confirmed) return done(net::MembersReply{context_.node.committed_configuration()});
    const bool is_late = context_.host.leads() && !context_.has_ended();
    done(is_late ? error(Reason::kBusy, kLate)
                 : error(Reason::kNoLeader, "leadership was lost; try again"));
  });
}

void Membership::answer(const net::JoinCall& call, const net::Responder& respond) {
  if (auto refusal = leader_.not_leading()) return respond(*refusal);
  if (waits_.refuse(respond)) return;
  const std::string fault = fault_of(call, context_.members());
  if (!fault.empty()) return respond(error(Reason::kRefused, fault));
  const std::string obstacle = obstacle_to_joining(context_.node, context_.now(), call);
  if (!obstacle.empty()) return respond(error(Reason::kRefused, obstacle));
  raft::Member joiner;
  joiner.id.node = call.node;
  joiner.promote = !call.learner;
  joiner.join_token = call.join_token;
  joiner.addresses = call.addresses;
  const auto admitted = context_.node.add_learner(context_.now(), joiner, call.replace);
  if (!admitted) return respond(leader_.refusal(admitted.error(), call.node));
  const raft::MemberId id = admitted->id;
  const LogEvent event("member_joining", {{"peer", id.node.value}});
  logger::info("node {} joins as a {}learner, incarnation {}", id.node.value,
               call.learner ? "permanent " : "", id.incarnation.value);
  // The joiner's addresses may have changed since an earlier attempt to join.
  peers_.admitted(id, call.addresses);
  waits_.add(
      [this, respond, id, learner = call.learner] {
        const raft::ConfigurationAt& committed = context_.node.committed_configuration();
        const raft::Member* member = committed.configuration.find(id);
        if (member == nullptr || (member->stays_learner() && !learner)) return false;
        respond(net::JoinReply{context_.options.cluster_id, id, committed});
        return true;
      },
      context_.options.request_timeout,
      [respond] {
        respond(error(Reason::kUnknown, "joining was not confirmed in time; try again"));
      });
}

void Membership::answer(const net::RemoveCall& call, const net::Responder& respond) {
  if (auto refusal = leader_.not_leading()) return respond(*refusal);
  const raft::Configuration& configuration = context_.members();
  const raft::Member* member = call.incarnation ? configuration.find({call.node, *call.incarnation})
                                                : configuration.find_node(call.node);
  if (member == nullptr) {
    return respond(leader_.refusal(raft::Refusal::kNoSuchMember, call.node));
  }
  begin_removal(*member, raft::Index(0), respond);
}

void Membership::begin_removal(const raft::Member& member, raft::Index expected,
                               const net::Responder& respond) {
  ENSURE(context_.host.leads());
  if (waits_.refuse(respond)) return;
  const raft::Configuration& configuration = context_.members();
  if (!configuration.is_open()) {
    // Every initial member must stay a voter until the cluster opens for requests
    // (docs/internals/raft.md).
    return respond(error(
        Reason::kRefused,
        "cannot remove a member before the cluster is complete: " + context_.host.why_closed()));
  }
  if (member.id == context_.self() && configuration.voter_count() > 1) {
    return hand_over_before_removal(respond);
  }
  if (member.voter && configuration.voter_count() == 1) {
    return respond(leader_.refusal(raft::Refusal::kLastVoter, member.id.node));
  }
  // Wait until a majority of the remaining voters has been heard from again. A member that has just
  // died still looks alive, so removing another one now could leave no live majority.
  const raft::Configuration next = configuration.without(member.id);
  waits_.add(
      [this, respond, next, id = member.id, expected, asked = context_.now()] {
        const bool give_up = !context_.host.leads() || outdated(expected);
        if (!give_up && !heard_majority_since(next, asked)) return false;
        remove(id, expected, respond);
        return true;
      },
      context_.node.election_timeout(),
      [this, respond, node = member.id.node] {
        respond(leader_.refusal(raft::Refusal::kNoLiveQuorum, node));
      });
}

/// The caller will retry, and be redirected to the new leader. A removed member learns nothing
/// more, so the answer waits for the results of this leader's last entries, and of the requests
/// that it forwards to its successor.
void Membership::hand_over_before_removal(const net::Responder& respond) {
  const auto chosen = context_.node.transfer_leadership(context_.now(), std::nullopt);
  if (!chosen) return respond(leader_.refusal(chosen.error(), context_.self().node));
  LOG_DEBUG("transferring leadership, because an operator removes this node");
  const auto ask_again = [respond] {
    respond(error(Reason::kBusy,
                  "this node is the leader, and must transfer leadership first; try again"));
  };
  waits_.add(
      [this, ask_again, term = context_.node.current_term()] {
        if (context_.host.state().position().term <= term || !leader_.holds_nothing()) return false;
        ask_again();
        return true;
      },
      context_.options.raft.election_timeout_max + 2 * context_.node.margin(*chosen), ask_again);
}

bool Membership::heard_majority_since(const raft::Configuration& next, raft::Time since) const {
  const raft::Time now = context_.now();
  ENSURE(context_.host.leads());
  ENSURE_LE(since, now);
  std::size_t heard = next.is_voter(context_.self()) ? 1 : 0;
  for (const raft::FollowerStatus& follower : context_.node.followers(now)) {
    const bool voter = next.is_voter(follower.id);
    if (voter && follower.last_heard && *follower.last_heard < now - since) ++heard;
  }
  return heard >= next.quorum_size();
}

void Membership::remove(raft::MemberId member, raft::Index expected,
                        const net::Responder& respond) {
  if (auto refusal = leader_.not_leading()) return respond(*refusal);
  // The configuration may have changed in the meantime.
  if (auto refusal = outdated(expected)) return respond(*refusal);
  const auto proposed = context_.node.remove(context_.now(), member);
  if (!proposed) return respond(leader_.refusal(proposed.error(), member.node));
  const LogEvent event("member_removed", {{"peer", member.node.value}});
  logger::info("node {} is being removed", member.node.value);
  context_.wake();
  const auto is_gone = [this, member] {
    return context_.committed_members().find(member) == nullptr;
  };
  waits_.confirm(proposed->index, is_gone, formatted("node {} was removed", member.node.value),
                 "the removal", context_.options.request_timeout, respond);
}

void Membership::answer(const net::TransferCall& call, const net::Responder& respond) {
  if (auto refusal = leader_.not_leading()) return respond(*refusal);
  if (waits_.refuse(respond)) return;
  std::optional<raft::MemberId> target;
  if (call.target) {
    const raft::Member* member = context_.members().find_node(*call.target);
    if (member == nullptr)
      return respond(leader_.refusal(raft::Refusal::kNoSuchMember, *call.target));
    if (member->id == context_.self()) {
      context_.node.appoint();
      return respond(
          net::DoneReply{formatted("node {} is already the leader", call.target->value)});
    }
    target = member->id;
  }
  const auto chosen = context_.node.transfer_leadership(context_.now(), target, true);
  if (!chosen && chosen.error() == raft::Refusal::kNoLiveQuorum) {
    const std::string whom = target ? formatted("node {}", target->node.value) : "any other voter";
    return respond(
        error(Reason::kRefused,
              formatted("the leader cannot reach {}; `ticketd status` shows which members are up",
                        whom)));
  }
  if (!chosen) {
    return respond(leader_.refusal(chosen.error(), target ? target->node : context_.self().node));
  }
  LOG_DEBUG("transferring leadership, because an operator has asked for it");
  waits_.add(
      [this, respond] {
        const auto leader = context_.node.leader();
        if (context_.host.leads() || !leader) return false;
        respond(net::DoneReply{formatted("node {} is now the leader", leader->node.value)});
        return true;
      },
      2 * (context_.options.raft.election_timeout_max + context_.node.margin(*chosen)),
      [respond, node = chosen->node] {
        respond(error(Reason::kBusy, formatted("node {} did not take over in time; check with "
                                               "`ticketd status` that it is alive and up to date",
                                               node.value)));
      });
}

void Membership::answer(const net::LeaveCall&, const net::Responder& respond) {
  // Expect the removal only for a limited time, because the leader may refuse it. Otherwise, if an
  // operator removed this node much later, the node would think that it had asked to leave.
  leaving_until_ = context_.now() + kLeaveTimeout;
  respond(net::DoneReply{"this node will shut down once the cluster has removed it"});
}

// --- From other front ends -----------------------------------------------------------------------

void Membership::await_voter(raft::NodeId node, const std::string& address,
                             net::Responder respond) {
  if (context_.has_ended()) return respond(error(Reason::kNoLeader, "this node is shutting down"));
  if (auto refusal = leader_.not_leading()) return respond(*refusal);
  if (waits_.refuse(respond)) return;
  const raft::Member* waiting = context_.members().find_node(node);
  if (waiting == nullptr || !is_named(peers_.book().addresses(*waiting).peer, address)) {
    return respond(
        error(Reason::kRefused,
              formatted("no node is waiting to join at {}; start it with: ticketd join {} --id {}",
                        address, context_.options.addresses.peer, node.value)));
  }
  const raft::MemberId id = waiting->id;
  if (waiting->stays_learner()) {
    raft::Member wanted = *waiting;
    wanted.promote = true;
    const auto promoted = context_.node.add_learner(context_.now(), std::move(wanted), false);
    if (!promoted) return respond(leader_.refusal(promoted.error(), node));
  }
  const auto done = waits_.answer_in_time(std::move(respond), context_.options.request_timeout,
                                          "the node has not caught up yet; try again");
  waits_.add(
      [this, done, id] {
        const raft::Member* member = context_.committed_members().find(id);
        if (member == nullptr || !member->voter) return false;
        done(net::DoneReply{formatted("node {} is a voter", id.node.value)});
        return true;
      },
      context_.options.request_timeout, [] {});
}

std::optional<net::ErrorReply> Membership::outdated(raft::Index expected) const {
  const raft::Index newest = context_.node.configuration().index;
  if (expected == raft::Index(0) || expected == newest) return std::nullopt;
  return error(Reason::kRefused, formatted("configuration changed since {} (latest is {})",
                                           expected.value, newest.value));
}

void Membership::remove_server(raft::NodeId node, const std::string& address, raft::Index expected,
                               const net::Responder& respond) {
  if (context_.has_ended()) return respond(error(Reason::kNoLeader, "this node is shutting down"));
  if (auto refusal = leader_.not_leading()) return respond(*refusal);
  if (auto refusal = outdated(expected)) return respond(*refusal);
  const raft::Member* member = context_.members().find_node(node);
  if (member == nullptr) return respond(leader_.refusal(raft::Refusal::kNoSuchMember, node));
  const std::string& shown = peers_.book().addresses(*member).peer;
  if (!address.empty() && !is_named(shown, address)) {
    return respond(error(Reason::kRefused,
                         formatted("member {} is at {}, not at {}", node.value, shown, address)));
  }
  begin_removal(*member, expected, respond);
  context_.wake();
}

// --- This node -----------------------------------------------------------------------------------

void Membership::ask_to_vote() const {
  const raft::Member* self = context_.committed_members().find(context_.self());
  if (self == nullptr || !self->stays_learner()) return;
  net::JoinCall call;
  call.node = self->id.node;
  call.join_token = self->join_token;
  call.addresses = self->addresses;
  call.newest_format = raft::kNewestLogFormat;
  call.is_member = true;
  peers_.call_leader(call, context_.options.request_timeout, [](const net::CallResult& result) {
    const auto* error = reply_in<net::ErrorReply>(result);
    if (error != nullptr) logger::warn("waiting to be promoted: {}", error->message);
  });
}

std::string Membership::progress() const {
  const auto leader = context_.node.leader();
  if (!leader) {
    return formatted("waiting for the leader to connect to {}{}", context_.options.addresses.peer,
                     peers_.why_unreachable().empty() ? "" : ": " + peers_.why_unreachable());
  }
  if (context_.members().is_voter(context_.self())) {
    return "waiting for the promotion to a voter to be committed";
  }
  const raft::Member* self = context_.members().find(context_.self());
  if (self == nullptr || self->stays_learner()) {
    const net::MemberStatus* status = peers_.book().status(*leader);
    return formatted("waiting to catch up with the leader: this node has applied entry {}{}",
                     context_.host.state().position().index.value,
                     status != nullptr ? formatted(" of {}", status->applied_index.value) : "");
  }
  return formatted(
      "waiting to be promoted to a voter: this node's log ends at index {}; the commit index is {}",
      context_.node.last_index().value, context_.node.commit_index().value);
}

/// Returns true if this node is a permanent learner and lacks only entries that are in flight.
bool Membership::keeps_up_as_learner() const {
  const raft::Member* self = context_.committed_members().find(context_.self());
  if (self == nullptr || !self->stays_learner()) return false;
  const auto leader = peers_.leader();
  const net::MemberStatus* status = leader ? peers_.book().status(*leader) : nullptr;
  return status != nullptr &&
         context_.host.state().position().index + kUnderWayMax >= status->applied_index;
}

void Membership::follow() {
  if (context_.has_ended()) return;
  const raft::ConfigurationAt& committed = context_.node.committed_configuration();
  const raft::MemberId self = context_.self();
  if (!voting_ && committed.configuration.is_voter(self)) {
    voting_ = true;
    if (context_.callbacks.voting) context_.callbacks.voting();
  }
  if (!has_joined() && keeps_up_as_learner()) {
    learning_ = true;
    if (context_.callbacks.learning) context_.callbacks.learning();
  }
  if (!committed.configuration.empty() && committed.configuration.find(self) == nullptr &&
      committed.index.value > self.incarnation.value && !context_.host.leads()) {
    context_.end(End::kRemoved, "this node was removed from the cluster");
  }
}

}  // namespace ticketd::replica
