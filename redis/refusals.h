// Error replies that carry the name of their refusal.
#pragma once

#include <string>
#include <string_view>

#include "services/verdict.h"

namespace ticketd::redis {

using services::Verdict;

/// Returns text such as "CONFLICT period 2025 ... is closed, so it cannot change [period-closed]".
/// The name comes last, because programs match the beginning of released replies.
std::string error_text(Verdict verdict, std::string_view message);
/// Returns the name of an error reply by the rule of docs/errors.md. The reply may be encoded.
std::string_view name_in(std::string_view error);

}  // namespace ticketd::redis
