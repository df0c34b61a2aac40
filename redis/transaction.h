// The commands between MULTI and EXEC.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "redis/commands.h"
#include "redis/limits.h"
#include "redis/parser.h"
#include "redis/reply.h"
#include "redis/requests.h"
#include "services/ticket/query.h"
#include "services/ticket/request.h"

namespace ticketd::redis {

/// Collects commands, and writes their replies as an array. The commands are either for sequences
/// or for locks, because these are two services, which cannot make one atomic change.
class Transaction {
 public:
  /// A command's name and its arguments.
  using Words = std::vector<std::string>;
  using Clock = std::function<std::uint64_t()>;

  /// `watches` must be true if the connection watches locks.
  Transaction(const TransactionLimits& limits, Clock wall_clock_ms, bool watches)
      : limits_(limits), wall_clock_ms_(std::move(wall_clock_ms)), uses_locks_(watches) {}

  /// Adds a command. The caller must have checked the number of arguments. On error, the
  /// transaction has failed, and the error message is the reply to send.
  Status add(const Command& command, Arguments arguments);

  /// Marks the transaction as failed, because one of its commands was refused. Frees its memory.
  void mark_failed();
  bool has_failed() const { return failed_; }

  // --- Only for transactions that have not failed ------------------------------------------------
  bool uses_sequences() const { return requested_ > 0; }
  bool uses_locks() const { return uses_locks_; }
  bool uses_counters() const { return uses_counters_; }
  /// Upper bound for the memory of the commands and their reply.
  std::size_t reply_bytes_at_most() const { return reply_bytes_; }

  /// Sets ticket::Request::user in the requests that have an idempotency key.
  void give_keys_to(std::uint64_t user) {
    for (ticket::Request& request : requests_) request.user = request.key.empty() ? 0 : user;
  }
  /// Moves the requests for sequences out of this object.
  Requests take_requests() { return std::exchange(requests_, {}); }
  const Requests& requests() const { return requests_; }
  const std::vector<Words>& lock_commands() const { return lock_commands_; }

  /// Writes the replies, given the answer to each request, or the result of each lock command.
  void reply(std::span<const ticket::Answer> answers, std::span<const Value> lock_results,
             ReplyWriter& writer) const;

 private:
  /// One command, or several consecutive identical commands.
  struct Part {
    /// Writes the reply to a command that does not need the service. Null for other commands.
    using Reply = void(const Part& part, const Clock& wall_clock_ms, ReplyWriter& writer);
    Reply* reply = nullptr;
    /// Format of the reply, for commands that the service answers.
    Shape shape = Shape::kSimple;
    /// Number of identical commands.
    std::uint32_t times = 1;
    /// Number of elements of requests_ that belong to this part. 0 for a lock command.
    std::uint32_t requests = 0;
    /// The argument of a command that is answered without the service.
    std::optional<std::string> text{};
  };

  /// Returns the function that writes the reply to a command. Null for commands that need the
  /// service or cannot be part of a transaction.
  static Part::Reply* reply_of(CommandId id);
  Status add_parsed(ParsedCommand asked);
  Status add_lock_command(const Command& command, Arguments arguments);

  const TransactionLimits limits_;
  const Clock wall_clock_ms_;
  bool failed_ = false;
  std::vector<Part> parts_;
  /// Number of commands in all parts.
  std::size_t commands_ = 0;
  /// Total size of the arguments.
  std::size_t bytes_ = 0;
  std::size_t reply_bytes_ = 0;
  Requests requests_;
  /// Number of requests before identical ones were combined.
  std::size_t requested_ = 0;
  /// Total size of the names of the sequences that are read.
  std::size_t read_bytes_ = 0;
  bool changes_ = false;
  bool uses_counters_ = false;
  bool uses_locks_;
  std::vector<Words> lock_commands_;
  /// Number of keys in lock_commands_, including repeated ones.
  std::size_t lock_keys_ = 0;
};

}  // namespace ticketd::redis
