// The ticket service of this member, for front ends and other members.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <tuple>
#include <vector>

#include "base/lifetime.h"
#include "net/transport.h"
#include "net/wire/call.h"
#include "replica/forwarding/duplicate_filter.h"
#include "replica/forwarding/forwarder.h"
#include "replica/forwarding/slot_pool.h"
#include "replica/replica.h"
#include "services/ticket/api.h"
#include "services/ticket/issuer.h"

namespace ticketd::replica {

/// Passes each request to the leader: to the local Issuer if this member leads, or over the peer
/// protocol. Owned by LocalMember. Use only on the event loop's thread.
class Tickets final : public ticket::Api {
 public:
  /// `issuer` is one of the replica's services. `replica` and `issuer` must outlive this object.
  Tickets(Replica& replica, ticket::Issuer& issuer) : replica_(replica), issuer_(issuer) {}

  /// Answers a ChangeCall, ForwardCall or QueryCall of another member or of the command line.
  void answer(const net::Call& call, net::Responder respond);
  /// See ReplicaCallbacks::send_batched.
  void send_batched() { forwarder_.send(); }
  bool holds_nothing() const {
    return finding_leader_ == 0 && forwarder_.holds_nothing() &&
           duplicate_filter_->holds_nothing() && std::get<0>(pending_).holds_nothing() &&
           std::get<1>(pending_).holds_nothing();
  }

  // --- ticket::Api -------------------------------------------------------------------------------
  /// Also returns false while this member is shutting down, because the next leader can answer.
  bool leads() const override {
    return replica_.leads() && replica_.life() == services::Life::kServing;
  }
  void ask(ticket::Request&& request, ticket::IfFollower if_follower,
           ticket::AnswerDone done) override;
  void ask(std::vector<ticket::Request> requests, ticket::IfFollower if_follower,
           ticket::GroupDone done) override;
  void ask(ticket::Read read, ticket::IfFollower if_follower, ticket::QueryDone done) override;

 private:
  /// A request whose leader is known.
  struct Attempt {
    ticket::IfFollower if_follower = ticket::IfFollower::kForward;
    /// When the request arrived, and when its leader was found.
    raft::Time began, found;
    /// Counts from `found`.
    raft::Micros timeout = 0;
  };
  /// A change that waits for the local Issuer. `Change` is a ticket::Request, or a vector of them.
  template <class Change, class Answer>
  struct Pending {
    /// A copy, in case this member loses leadership. Only set for IfFollower::kForward.
    Change asked;
    std::function<void(Answer)> done;
    Attempt attempt;
  };
  template <class Change, class Answer>
  using PendingSlots = SlotPool<Pending<Change, Answer>>;

  void answer(const net::ChangeCall& call, net::Responder respond);
  void answer(const net::ForwardCall& call, net::Responder respond);
  void answer(const net::QueryCall& call, net::Responder respond);

  /// find_leader(), change() and issue() move from their arguments.
  template <class Answer, class GoOn>
  void find_leader(ticket::IfFollower if_follower, std::function<void(Answer)>&& done, GoOn& go_on);
  template <class Change, class Answer>
  void change(Change& asked, ticket::IfFollower if_follower, std::function<void(Answer)>&& done);
  template <class Change, class Answer>
  void issue(Change& asked, const Attempt& attempt, std::function<void(Answer)>&& done);
  template <class Change, class Answer>
  void on_answer(std::size_t slot, Answer& answer);
  template <class Answer>
  void answer_or_name_leader(const Attempt& attempt, Answer answer,
                             std::function<void(Answer)> done);
  void read(ticket::Query query, ticket::IfFollower if_follower, ticket::QueryDone done);
  void await(ticket::Read read, ticket::QueryDone done);

  Replica& replica_;
  ticket::Issuer& issuer_;
  Forwarder forwarder_{replica_};
  /// The Issuer answers only when the replica calls it, and so never after this object is gone.
  std::tuple<PendingSlots<ticket::Request, ticket::Answer>,
             PendingSlots<std::vector<ticket::Request>, ticket::GroupAnswer>>
      pending_;
  /// Number of requests that are waiting for a leader. Later requests wait as well, so that the
  /// order is kept.
  std::size_t finding_leader_ = 0;
  /// Shared with pending changes, whose answers may arrive after this object is destroyed.
  std::shared_ptr<DuplicateFilter> duplicate_filter_ = std::make_shared<DuplicateFilter>();
  Lifetime lifetime_;
};

}  // namespace ticketd::replica
