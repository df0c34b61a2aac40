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
  if (command.parse == nullptr) {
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
  transaction_ = std::make_shared<Transaction>(limits);
  reply([](ReplyWriter& writer) { writer.ok(); });
}

void Connection::end_transaction(CommandId id) {
  const std::shared_ptr<Transaction> transaction = std::exchange(transaction_, nullptr);
  if (transaction == nullptr) {
    return reply_error(id == CommandId::kExec ? "ERR EXEC without MULTI"
                                              : "ERR DISCARD without MULTI");
  }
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
  if (transaction->takes() || transaction->reads()) {
    return ask(ParsedCommand{Exec{transaction}});
  }
  reply([&](ReplyWriter& writer) { transaction->reply(writer); });
}

/// Checks the permissions again at EXEC, because they may have changed since the commands were
/// queued.
std::optional<access::Refusal> Connection::authorize(const Transaction& transaction) {
  for (const ticket::Request& request : transaction.requests()) {
    if (auto refusal = principal_.authorize(access::Permission::kTake, {request.sequence}))
      return refusal;
  }
  for (const std::string& name : transaction.lookup().sequences) {
    if (auto refusal = principal_.authorize(access::Permission::kRead, {name})) return refusal;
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
  if (transaction->reads()) {
    return owner_.service().ask(
        ticket::Read{transaction->take_lookup()}, if_follower_,
        [this, place, transaction](const ticket::QueryAnswer& outcome) {
          on_found(place, outcome, [&](const ticket::QueryResult& result, ReplyWriter& writer) {
            transaction->reply(result, writer);
          });
        });
  }
  owner_.service().ask(transaction->take_requests(), if_follower_,
                       [this, place, transaction](const ticket::GroupAnswer& outcome) {
                         on_executed(place, *transaction, outcome);
                       });
}

void Connection::on_executed(std::uint64_t place, const Transaction& transaction,
                             const ticket::GroupAnswer& outcome) {
  --changes_;
  if (serving()) {
    tell_if_slow(place);
    if (const auto* answers = std::get_if<std::vector<ticket::Answer>>(&outcome)) {
      answer(place, [&](ReplyWriter& writer) { transaction.reply(*answers, writer); });
    } else if (const auto* unknown = std::get_if<services::Unknown>(&outcome)) {
      pipeline_.end_as(place, metrics::Outcome::kUnknown);
      answer(place, [&](ReplyWriter& writer) { reply_unknown(*unknown, writer); });
    } else {
      on_not_done(place, std::get<services::Refusal>(outcome));
    }
    ask_next();
  }
  call_ended();
}

}  // namespace ticketd::redis
