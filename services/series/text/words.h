// Texts that the state machine and all front ends share. Each is one line, with users' text
// escaped.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "services/series/request.h"

namespace ticketd::series {

inline constexpr std::string_view kNumberRunsIntoPeriod =
    "two numbers could print alike in this format: put a character such as - between {period} and "
    "{number}, or pad the number and set a max that fits, such as {number:5} with 99999";
inline constexpr std::string_view kPeriodExcludesRestart =
    "a format with {period} cannot have a restart: the client sends the period";

/// What the register says about an issued number that `resume` has added.
inline constexpr std::string_view kRecoveredReason = "added after a recovery";
/// Indexed by State.
inline constexpr std::array<std::string_view, 5> kStateWords{"issued", "void", "lost", "before",
                                                             "gap"};
inline std::string_view word_for(State state) {
  return kStateWords.at(static_cast<std::size_t>(state));
}
/// The values of `restart`, indexed by Restart.
inline constexpr std::array<std::string_view, 4> kRestartWords{"never", "yearly", "monthly",
                                                               "daily"};
inline std::string_view word_for(Restart restart) {
  return kRestartWords.at(static_cast<std::size_t>(restart));
}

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

/// Returns true if the format allows a restart, so that users need to know it.
bool shows_restart(const Definition& definition);
/// Returns text such as "format INV-{number}, start 1, max 999".
std::string text_of(const Definition& definition);
/// Returns text such as "4,698".
std::string grouped(std::uint64_t count);
/// Returns text such as "12 issued, 1 void". Mentions lost numbers only if there are any.
std::string text_of(const Counts& counts);
/// Says that the series is paused, and how to resume it.
std::string pause_text(const Summary& series);
/// Explains why no document has the number with this text.
std::string no_number_text(std::string_view text, const Summary& series);
/// Returns text such as "INV-00042 of '6f1c...' is void: payment failed".
std::string void_text(const Document& document);

}  // namespace ticketd::series
