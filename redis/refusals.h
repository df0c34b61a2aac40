// Error replies that carry the name of their refusal.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/metrics/requests.h"
#include "services/verdict.h"

namespace ticketd::redis {

using services::Verdict;

/// Returns text such as "CONFLICT period 2025 ... is closed, so it cannot change [period-closed]".
/// The name comes last, because programs match the beginning of released replies.
std::string error_text(Verdict verdict, std::string_view message);
/// Counts an encoded reply under its name, if it is a refusal.
void count_if_refusal(std::string_view reply, metrics::Requests& requests, std::uint32_t times = 1);

}  // namespace ticketd::redis
