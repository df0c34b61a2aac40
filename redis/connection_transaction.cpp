// MULTI, EXEC, and the commands between them.
//
// Redis Cluster clients expect a redirect when they queue a command, not at EXEC. So a follower
// answers a ticket command inside MULTI with a redirect instead of QUEUED, unless it forwards
// requests to the leader.
#include <utility>
#include <variant>

#include "redis/connection.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

namespace {

constexpr std::string_view kDiscarded =
    "EXECABORT Transaction discarded because of previous errors.";

}  // namespace

/// Returns true if the command must be queued in an open transaction. That applies to all commands
/// except the ones that end the transaction.
bool Connection::is_queued(const Command& command) const {
  if (transaction_ == nullptr) {
    return false;
  }
  switch (command.id) {
    case CommandId::kExec:
    case CommandId::kDiscard:
    case CommandId::kReset:
    case CommandId::kQuit:
      return false;
    default:
      return true;
  }
}

void Connection::queue(const Command& command, Arguments arguments) {
  if (const auto added = transaction_->add(command, arguments); !added) {
    return reply_error(added.error().message);
  }
  if (command.parse == nullptr || command.id == CommandId::kOfCounters) {
    return reply([](ReplyWriter& writer) { writer.simple("QUEUED"); });
  }
  const std::uint16_t slot = arguments.size() > 1 ? key_slot(arguments[1]) : std::uint16_t{0};
  ask(ParsedCommand{Queued{transaction_, slot}});
}

void Connection::begin_transaction() {
  TransactionLimits limits = owner_.options().transaction;
  if (principal_.has_access_file() && principal_.user() == nullptr) {
    // Keep unauthenticated clients from tying up memory with many open transactions.
    limits.commands /= 16;
    limits.bytes /= 16;
  }
  transaction_ = std::make_shared<Transaction>(limits, watches_ != nullptr);
  reply([](ReplyWriter& writer) { writer.ok(); });
}

void Connection::end_transaction(CommandId id) {
  const std::shared_ptr<Transaction> transaction = std::exchange(transaction_, nullptr);
  if (transaction == nullptr) {
    return reply_error(id == CommandId::kExec ? "ERR EXEC without MULTI"
                                              : "ERR DISCARD without MULTI");
  }
  std::shared_ptr<Watches> watches = std::exchange(watches_, nullptr);
  if (id == CommandId::kDiscard) {
    return reply([](ReplyWriter& writer) { writer.ok(); });
  }
  if (transaction->has_failed()) {
    return reply_error(kDiscarded);
  }
  if (const auto refusal = authorize(*transaction)) {
    reply_error(denied(*refusal));
    return end_if_guessing();
  }
  if (transaction->uses_locks()) {
    return ask_locks(transaction, std::move(watches));
  }
  if (transaction->uses_sequences()) {
    // The shape only selects the advice after an unknown outcome.
    const Shape shape = transaction->uses_counters() ? Shape::kLastTaken : Shape::kSimple;
    return ask(ParsedCommand{Exec{transaction}, shape});
  }
  reply([&](ReplyWriter& writer) { transaction->reply({}, {}, writer); });
}

/// Checks the permissions again at EXEC, because they may have changed since the commands were
/// queued.
std::optional<access::Refusal> Connection::authorize(const Transaction& transaction) {
  for (const ticket::Request& request : transaction.requests()) {
    if (auto refusal = principal_.authorize(permission_of(request), {request.sequence}))
      return refusal;
  }
  return std::nullopt;
}

void Connection::on_queued(std::uint64_t place, Transaction& transaction,
                           const services::Leader& leader) {
  const bool is_forwarded = if_follower_ == ticket::IfFollower::kForward &&
                            std::holds_alternative<services::LeaderThere>(leader);
  if (is_forwarded || std::holds_alternative<services::LeaderHere>(leader)) {
    return answer(place, [](ReplyWriter& writer) { writer.simple("QUEUED"); });
  }
  transaction.mark_failed();
  reply_leader(place, leader);
}

/// Answers a pending EXEC with an error, because its transaction failed while the EXEC was waiting.
void Connection::discard(std::uint64_t place) {
  pipeline_.end_as(place, metrics::Outcome::kRefused);
  answer(place, [](ReplyWriter& writer) { writer.error(kDiscarded); });
}

void Connection::execute(std::uint64_t place, const std::shared_ptr<Transaction>& transaction) {
  ask_together(owner_.service(), transaction->take_requests(), if_follower_,
               [this, place, transaction](const ticket::GroupAnswer& outcome) {
                 --(transaction->only_reads() ? reads_ : changes_);
                 on_group(place, outcome, [&](const auto& answers, ReplyWriter& writer) {
                   transaction->reply(answers, {}, writer);
                 });
               });
}

}  // namespace ticketd::redis
