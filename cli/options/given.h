// The options that the user gave, as text that is not parsed yet.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/options/option_table.h"

namespace ticketd::cli {

/// Where an option was given.
struct Origin {
  enum class Source : std::uint8_t {
    kCommandLine,
    kEnvironment,
    kFile,
    /// In the installed service's configuration file, which is read by default.
    kService,
  };
  Source source = Source::kCommandLine;
  /// For messages: "command line", the name of the variable, or FILE:LINE. Empty for kService.
  std::string place = "command line";
};

struct Given {
  CommandName command = CommandName::kRejoin;
  /// The argument of the command: an address, an id or a key.
  std::optional<std::string> argument;
  /// The words after an action (CommandRow::actions), or after the "--" of `ticketd lock`.
  std::vector<std::string> further;
  /// The values of each option, in the order of the table. A flag such as --debug has the value
  /// "yes" or "no".
  std::vector<std::string> values[std::size(kOptions)];
  Origin origins[std::size(kOptions)];
  /// Configuration file of the installed service. Empty if no service is installed.
  std::string service_file;
  /// The token from the environment, or empty.
  std::string token;

  bool has(Option option) const { return !all(option).empty(); }
  bool flag(Option option) const { return has(option) && all(option).back() == "yes"; }
  const std::vector<std::string>& all(Option option) const { return values[option.index()]; }
  void set(Option option, std::vector<std::string> texts, Origin origin) {
    values[option.index()] = std::move(texts);
    origins[option.index()] = std::move(origin);
  }
  void add(Option option, std::string text, Origin origin) {
    values[option.index()].push_back(std::move(text));
    origins[option.index()] = std::move(origin);
  }
  const Origin& origin(Option option) const { return origins[option.index()]; }
  /// Returns true for `found = yes`. That value is for one start, so nothing may save or repeat it.
  bool permits_founding(Option option) const { return option == "found" && flag(option); }
  /// Returns the option as the user wrote it, such as "--raft-port", "TICKETD_RAFT_PORT" or
  /// "ticketd.conf:7: raft_port".
  std::string named(Option option) const;
};

/// Parses arguments into a command and options. Fails for unknown words, for missing or additional
/// values, and for options that the command does not accept.
Result<Given> read_arguments(const std::vector<std::string>& arguments);

/// Returns the words that the user may have meant by `typed`: first the only word that it
/// abbreviates, then the words with the fewest typos. A missing, additional or wrong letter counts
/// as one typo, and so do two swapped letters. Only long words may have two typos.
std::vector<std::string> nearest(std::string_view typed, const std::vector<std::string>& words);

/// Returns the option that a line of a file or a variable with the unknown `name` probably means.
/// Returns null unless that option has at least this scope, and accepts the value.
const OptionRow* meant_option(std::string_view name, const std::string& value, Scope scope);

}  // namespace ticketd::cli
