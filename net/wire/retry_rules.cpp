#include "net/wire/retry_rules.h"

#include <algorithm>
#include <variant>

namespace ticketd::net {

bool is_idempotent(const Call& call) {
  if (const auto* change = std::get_if<ChangeCall>(&call)) {
    return !change->key.empty();
  }
  if (const auto* forward = std::get_if<ForwardCall>(&call)) {
    return std::ranges::none_of(forward->requests,
                                [](const ticket::Request& each) { return each.key.empty(); });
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
