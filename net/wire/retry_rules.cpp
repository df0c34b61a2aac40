#include "net/wire/retry_rules.h"

#include <variant>

namespace ticketd::net {

bool is_idempotent(const Call& call) {
  if (const auto* change = std::get_if<ChangeCall>(&call)) {
    return !change->key.empty();
  }
  return std::holds_alternative<StatusCall>(call) || std::holds_alternative<MembersCall>(call) ||
         std::holds_alternative<JoinCall>(call) || std::holds_alternative<QueryCall>(call) ||
         std::holds_alternative<UpgradeCall>(call);
}

bool is_verdict(const Reply& reply) {
  const auto* error = std::get_if<ErrorReply>(&reply);
  return error == nullptr || error->code == services::Reason::kOverflow ||
         error->code == services::Reason::kBehind || error->code == services::Reason::kKeyReused;
}

}  // namespace ticketd::net
