// The columns of the table of options.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cli/options/command_table.h"
#include "cli/options/options.h"

namespace ticketd::cli {

/// Where an option may be set, and when a change takes effect.
enum class Scope : std::uint8_t {
  /// Allowed only on the command line. For options that affect a single run of a command.
  kCommandLine,
  /// Allowed on the command line and in the environment, but not in the configuration file.
  kEnvironment,
  /// On the command line, in the environment or in the configuration file. Used for node options. A
  /// change takes effect when the node is restarted.
  kSetting,
  /// Like kSetting, but a running node applies changes after SIGHUP.
  kReloaded,
};

/// The parsed values of all options. Each command uses the fields that it needs.
struct Fields {
  server::NodeOptions node;
  server::Begin begin;
  RunCommand run;
  LogOptions log;
  TokenOptions token;
  std::vector<std::string> peers;
  RestoreCommand restore;
  NextCommand next;
  ListCommand list;
  LockCommand lock;
  BenchCommand bench;
  CopyTreeCommand copy;
  LogOptions::Format output = LogOptions::Format::kText;
};

/// Points to the field for an option's value. The field's type determines how the text is parsed
/// (Values::read()).
using Field =
    std::variant<bool*, std::string*, std::vector<std::string>*, std::uint16_t*, std::uint64_t*,
                 std::chrono::seconds*, std::chrono::milliseconds*, std::optional<std::uint16_t>*,
                 std::optional<std::uint64_t>*, std::optional<Address>*, std::optional<bool>*,
                 Durability*, http::RedirectMode*, server::Tls*, LogOptions::Level*,
                 LogOptions::Format*>;

/// The values that an option accepts.
struct Accepted {
  /// The field for the value. Null if the command parses the text itself.
  Field (*field)(Fields&) = nullptr;
  /// Lower and upper limit of a number or a time, in the unit of a bare number. If the option
  /// accepts fractions of a second, the limits are in nanoseconds.
  std::uint64_t least = 0;
  std::uint64_t most = std::numeric_limits<std::uint64_t>::max();
  /// The field's value is the typed number times `unit`. For example, `unit` is 1000 if the user
  /// types seconds and the field has milliseconds.
  std::uint64_t unit = 1;
  /// The allowed values, separated by spaces. Null if any text is allowed.
  const char* choices = nullptr;
  /// True if the option may be repeated, to give it several values.
  bool repeats = false;
};

/// A section of the help, with the properties that all of its options share.
struct OptionGroup {
  const char* group;
  Scope scope;
  /// The commands that accept these options. Every command accepts the options of a node, so that
  /// one configuration file works for all commands.
  CommandSet commands;
};

struct OptionRow : OptionGroup {
  /// The long name without dashes. Words are separated by '_'.
  const char* name;
  /// The one-letter name, or 0.
  char letter;
  /// Placeholder for the value in the help. Null for a flag. Times and sizes accept units if the
  /// placeholder is TIME (whole seconds), S (fractions too), MS or MB.
  const char* value;
  /// The default, as shown in the help, or null.
  const char* fallback;
  Accepted accepts;
  const char* text;
};

constexpr bool is_setting(const OptionRow& row) { return row.scope >= Scope::kSetting; }
/// Returns true if the option's value is the path of a Unix socket.
constexpr bool is_socket(const OptionRow& row) {
  return std::string_view(row.name).ends_with("_socket");
}

}  // namespace ticketd::cli
