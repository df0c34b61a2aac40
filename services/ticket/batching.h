// Combines requests of the ticket service into log entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "services/proposer.h"
#include "services/ticket/answers.h"
#include "services/ticket/command.h"
#include "services/ticket/records.h"
#include "services/ticket/request.h"

namespace ticketd::ticket {

using Proposer = services::Proposer<Request, Done>;
using Waiter = services::Waiter<Answer>;
using Waiters = std::vector<Waiter>;
using AnswerDone = std::function<void(Answer)>;

/// Merges all requests that take numbers from the same sequence into one operation. The size of an
/// entry then depends on the number of sequences, not of requests. Requests with an idempotency key
/// are not merged, and requests with `highest` only with each other. The requests for each sequence
/// keep their order.
///
/// Keeps its memory from one entry to the next. Owned by the Issuer.
class BatchBuilder {
 public:
  /// Moves from the group's requests, and sorts its waiters into the order of the batch's outcomes.
  /// The caller may move from the result, which is valid until the next call.
  Batch& build(Proposer::Group& group, std::uint64_t stamp_us, KeyLimits limits);

 private:
  std::size_t add(Request& request);
  void sort(Waiters& waiters) const;

  Batch batch_;
  /// For each request, the index of its operation.
  std::vector<std::size_t> operation_of_;
  /// For each sequence, the index of the operation that later requests can be merged into. The last
  /// operation is not listed until another one follows, so a single sequence needs no hashing.
  std::unordered_map<std::string, std::size_t> open_;
};

using GroupDone = std::function<void(GroupAnswer)>;

/// Returns the total number of client requests, which is the sum of Request::times.
std::size_t count(std::span<const Request> requests);

/// Returns a waiter for each request, in order. Calls `done` once, when all requests have been
/// answered. `requests` must not be empty, and all requests must go into the same log entry.
Waiters wait_for_group(std::span<const Request> requests, raft::Time deadline, GroupDone done);

}  // namespace ticketd::ticket
