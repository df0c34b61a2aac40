// Checks the answers that clients received against the reference log.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "services/ticket/change.h"
#include "services/ticket/query.h"
#include "services/ticket/request.h"
#include "tests/sim/checks/reference_log.h"

namespace ticketd::sim {

/// A request, together with how and when the client sent it.
struct SentRequest {
  ticket::Request request;
  /// Last committed index when the request was sent. The request's effect must come later in the
  /// log.
  raft::Index committed;
  /// True if a member forwarded the request to the leader.
  bool forwarded = false;
};

struct SentQuery {
  ticket::Query query;
  bool stale = false;
  raft::Index committed;
};

/// Matches each answer with the log entry that produced it. Each request may be executed and
/// answered only once.
class Audit {
 public:
  explicit Audit(const ReferenceLog& reference) : reference_(reference) {}

  /// Records the effects of a newly committed entry.
  void committed(const std::vector<ExecutedRequest>& executed);
  /// Throws a Violation if the reference log does not explain the answer. Pass services::Unknown if
  /// the request was never answered.
  void answered(const SentRequest& asked, const ticket::Answer& answer);
  void answered(const SentQuery& asked, const ticket::QueryAnswer& answer) const;
  /// Accepts any number of copies of the request in the entries that follow its sending.
  void allow_copies(const SentRequest& asked);
  /// Call this at the end, when nothing more can be committed. Throws a Violation unless every
  /// effect in the log belongs to a request that was answered or has an unknown outcome. In
  /// particular, a refused request must have no effect.
  void finish() const;

 private:
  /// All fields of a request. The audit cannot tell apart requests with equal fields.
  using Fields = std::tuple<ticket::Kind, std::string, std::uint64_t, std::string>;
  struct Effect {
    raft::Index index;
    ticket::Outcome outcome;
  };

  static Fields fields_of(const ticket::Request& request) {
    return {request.kind, request.sequence, request.value, request.key};
  }
  void match(const SentRequest& asked, const ticket::Outcome& outcome);
  void check_lookup(const ticket::Lookup& lookup, const ticket::QueryResult& result) const;
  void check_listing(const ticket::Listing& listing, const ticket::QueryResult& result) const;

  const ReferenceLog& reference_;
  /// Effects in the log that have not been matched with an answer yet, in log order. Every applied
  /// request counts as an effect, even if it changed nothing.
  std::map<Fields, std::vector<Effect>> unmatched_;
  std::map<Fields, std::vector<raft::Index>> unknown_;
  /// Requests that may appear in the log more often than clients sent them. This happens when a
  /// member forwards a request with an idempotency key, and then retries it. Only requests that
  /// succeeded or have an unknown outcome are included. The value is the earliest
  /// SentRequest::committed, so a retry does not excuse an earlier attempt that was refused.
  std::map<Fields, raft::Index> repeated_;
};

}  // namespace ticketd::sim
