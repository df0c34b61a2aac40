// The commands between MULTI and EXEC.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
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

/// Collects commands, combines them into one request to the service, and writes the replies as an
/// array. A transaction either takes tickets or reads, because the service cannot do both
/// atomically.
class Transaction {
 public:
  explicit Transaction(const TransactionLimits& limits) : limits_(limits) {}

  /// Adds a command. The caller must have checked the number of arguments. On error, the
  /// transaction has failed, and the error message is the reply to send.
  Status add(const Command& command, Arguments arguments);

  /// Marks the transaction as failed, because one of its commands was refused. Frees its memory.
  void mark_failed();
  bool has_failed() const { return failed_; }

  // --- Only for transactions that have not failed ------------------------------------------------
  bool takes() const { return !requests_.empty(); }
  bool reads() const { return !lookup_.sequences.empty(); }
  /// Slot of the first key, for redirects. 0 if there is none.
  std::uint16_t key_slot() const { return key_slot_; }
  /// Upper bound for the size of the reply.
  std::size_t reply_bytes_at_most() const { return reply_bytes_; }

  /// Move the combined request out of this object. Call take_requests() if takes() is true, or
  /// take_lookup() if reads() is true.
  std::vector<ticket::Request> take_requests();
  ticket::Lookup take_lookup();
  const std::vector<ticket::Request>& requests() const { return requests_; }
  const ticket::Lookup& lookup() const { return lookup_; }

  /// Writes the replies, given the answer to each request.
  void reply(const std::vector<ticket::Answer>& answers, ReplyWriter& writer) const;
  void reply(const ticket::QueryResult& result, ReplyWriter& writer) const;
  /// Writes the replies of a transaction that neither takes nor reads tickets.
  void reply(ReplyWriter& writer) const;

 private:
  /// One command, or several consecutive identical commands.
  struct Part {
    /// Writes the reply to a command that does not need the service. Null for other commands.
    using Reply = void(const Part& part, ReplyWriter& writer);
    Reply* reply = nullptr;
    /// Format of the reply, for commands that the service answers.
    Shape shape = Shape::kSimple;
    /// For a part that takes tickets, the number of commands. For a read, the number of sequences.
    std::uint32_t size = 1;
    /// The argument of a command that is answered without the service.
    std::optional<std::string> text{};
  };

  /// Returns the function that writes the reply to a command. Null for commands that need the
  /// service or cannot be part of a transaction.
  static Part::Reply* reply_of(CommandId id);
  Status add_parsed(ParsedCommand asked);
  void add_request(ticket::Request request, Shape shape);

  const TransactionLimits limits_;
  bool failed_ = false;
  std::vector<Part> parts_;
  /// Number of commands in all parts.
  std::size_t commands_ = 0;
  /// Total size of the arguments.
  std::size_t bytes_ = 0;
  std::size_t reply_bytes_ = 0;
  std::uint16_t key_slot_ = 0;
  /// One request for each part that takes tickets.
  std::vector<ticket::Request> requests_;
  /// The names of all sequences that the transaction reads, in command order.
  ticket::Lookup lookup_;
};

}  // namespace ticketd::redis
