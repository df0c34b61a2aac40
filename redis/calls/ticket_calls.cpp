// Calls of the ticket service, for commands that are not a single ticket::Request.
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "redis/calls/calls.h"
#include "redis/connection.h"
#include "redis/replies/replies.h"
#include "redis/server.h"
#include "redis/transaction.h"
#include "services/ticket/answers.h"

namespace ticketd::redis {

namespace {

/// Reads or changes several sequences atomically.
class SequencesCall final : public Call {
 public:
  /// `transaction` is null unless the command is EXEC. `change` counts a call that is not a read.
  SequencesCall(ParsedCommand&& asked, std::shared_ptr<Transaction> transaction,
                const metrics::Operation& change, std::size_t bytes)
      : Call(only_reads(asked) ? Order::kRead : Order::kChange,
             only_reads(asked) ? &metrics::kRead : &change, bytes),
        asked_(std::move(asked)),
        transaction_(std::move(transaction)) {}

  void start(Connection& connection) override {
    if (is_discarded()) {
      return connection.answer(*this, metrics::Outcome::kRefused,
                               [](ReplyWriter& reply) { reply.error(kExecAborted); });
    }
    auto& requests = std::get<Requests>(asked_.what);
    first_key_ = requests.front().sequence;
    ask_together(
        connection.server().tickets(), std::move(requests), connection.if_follower(),
        [this, &connection](const ticket::GroupAnswer& group) { on_answer(connection, group); });
  }

  std::optional<std::string_view> logged_sequence() const override {
    return is_discarded() ? std::nullopt : std::optional(std::string_view());
  }

 private:
  /// Returns true if a QueuedCall has failed while the EXEC was waiting.
  bool is_discarded() const { return transaction_ != nullptr && transaction_->has_failed(); }

  void on_answer(Connection& connection, const ticket::GroupAnswer& group) {
    if (const auto* answers = std::get_if<std::vector<ticket::Answer>>(&group)) {
      return connection.answer(*this, metrics::Outcome::kDone, [&](ReplyWriter& reply) {
        if (transaction_ != nullptr) return transaction_->reply(*answers, {}, reply);
        reply_answers(asked_.shape, *answers, reply);
      });
    }
    const ticket::Answer failure = ticket::answer_at(group, 0);
    connection.answer(*this, ticket::outcome_of(failure), [&](ReplyWriter& reply) {
      reply_failure(failure, asked_.shape, first_key_, reply);
    });
  }

  ParsedCommand asked_;
  const std::shared_ptr<Transaction> transaction_;
  std::string first_key_;
};

/// Redis Cluster clients expect a redirect when they queue a command, not at EXEC. So a follower
/// redirects instead of replying QUEUED, unless it forwards requests to the leader.
class QueuedCall final : public LeaderCall {
 public:
  QueuedCall(std::shared_ptr<Transaction> transaction, std::string_view key)
      : LeaderCall(Order::kChange, nullptr, kReplyBytes + ticket::kMaxNameBytes),
        transaction_(std::move(transaction)),
        key_slot_(key_slot(key)) {}

  void start(Connection& connection) override { connection.find_leader(*this); }
  void on_leader(Connection& connection, const services::Leader& leader) override {
    const bool is_served = std::holds_alternative<services::LeaderHere>(leader) ||
                           (std::holds_alternative<services::LeaderThere>(leader) &&
                            connection.if_follower() == ticket::IfFollower::kForward);
    if (!is_served) transaction_->mark_failed();
    connection.answer(*this, kNotCounted, [&](ReplyWriter& reply) {
      is_served ? reply.simple("QUEUED") : reply_elsewhere(leader, key_slot_, reply);
    });
  }

 private:
  const std::shared_ptr<Transaction> transaction_;
  const std::uint16_t key_slot_;
};

}  // namespace

std::unique_ptr<Call> sequences_call(ParsedCommand&& asked) {
  const std::size_t bytes = bytes_at_most(asked);
  return std::make_unique<SequencesCall>(std::move(asked), nullptr, metrics::kDelete, bytes);
}

std::unique_ptr<Call> queued_call(std::shared_ptr<Transaction> transaction, std::string_view key) {
  return std::make_unique<QueuedCall>(std::move(transaction), key);
}

std::unique_ptr<Call> exec_call(std::shared_ptr<Transaction> transaction) {
  // The shape only selects the advice after an unknown outcome.
  ParsedCommand asked{transaction->take_requests(),
                      transaction->uses_counters() ? Shape::kLastTaken : Shape::kSimple};
  const std::size_t bytes = transaction->reply_bytes_at_most();
  return std::make_unique<SequencesCall>(std::move(asked), std::move(transaction), metrics::kTake,
                                         bytes);
}

}  // namespace ticketd::redis
