// Says which requests the log entries of older releases can contain.
#pragma once

#include <cstdint>
#include <variant>

#include "services/series/numbering/format.h"
#include "services/series/request.h"

namespace ticketd::series {

/// Returns the first LogEntry::version that leaders have written with such a change.
inline std::uint8_t first_version_with(const Request& change) {
  const auto has_generation = [](const auto& typed) {
    if constexpr (requires { typed.generation; }) return typed.generation != 0;
    return false;
  };
  if (std::visit(has_generation, change) || is_one_of<BeginReplacement, AwaitNumbers>(change))
    return 4;
  if (const auto* close = std::get_if<CloseUntil>(&change)) return close->may_wait ? 4 : 3;
  if (is_one_of<TakeMany>(change)) return 3;
  if (const auto* take = std::get_if<Take>(&change)) {
    if (!take->highest.empty()) return 3;
    return take->date.is_set() || !take->fingerprint.empty() ? 2 : 1;
  }
  if (const auto* voided = std::get_if<Void>(&change)) return voided->fingerprint.empty() ? 1 : 2;
  if (const auto* declare = std::get_if<Declare>(&change)) {
    const Definition& wanted = declare->definition;
    const bool is_plain = declare->omitted == Omitted{} && !declare->names_restart &&
                          !declare->names_dates && !Format::parse(wanted.format)->has_date() &&
                          wanted == Definition{wanted.format, wanted.start, wanted.max};
    return is_plain ? 1 : 2;
  }
  return is_one_of<VoidNumber, Reformat, Correct, SetOperatorPause, Insert, Close>(change) ? 2 : 1;
}

}  // namespace ticketd::series
