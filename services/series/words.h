// Texts that the state machine and all front ends share. Each is one line, with users' text
// escaped.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "services/series/request.h"

namespace ticketd::series {

/// Part of the refusal of a void that names a number.
inline constexpr std::string_view kVoidNeedsReference =
    "a void needs the reference of the document";

/// Returns the text in single quotes.
std::string in_single_quotes(std::string_view text);
/// Returns the first twenty names in single quotes, and the number of the others.
std::string some_names(const std::set<std::string>& names);
/// Returns the text as one word for a shell. A control character needs the $'...' of Bash or Zsh.
std::string shell_word(std::string_view text);
/// Returns " --period 2026", or an empty string for no period.
std::string period_option(const std::string& period);
/// Returns a command to type, such as "`ticketd series resume invoices FILE --yes`". Each argument
/// and each option begins with a space.
std::string command_for(std::string_view action, std::string_view series,
                        std::string_view arguments, std::string_view options = "");

/// Returns text such as "format INV-{number}, start 1, max 999".
std::string text_of(const Definition& definition);
/// Returns text such as "12 issued, 1 void". Mentions lost numbers only if there are any.
std::string text_of(const Counts& counts);
/// Says that the series is paused, and how to resume it.
std::string pause_text(const Summary& series);
/// Returns text such as "INV-00042 of '6f1c...' is void: payment failed".
std::string void_text(const Document& document);

}  // namespace ticketd::series
