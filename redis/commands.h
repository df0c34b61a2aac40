// The table of all commands. Parsing, error messages and the reply to COMMAND are based on it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <ranges>
#include <span>
#include <string_view>

#include "base/permission.h"
#include "base/text/ascii.h"
#include "redis/call.h"
#include "redis/requests.h"

namespace ticketd::redis {

enum class CommandId : std::uint8_t {
  kTicket,
  kTicketGet,
  kTicketMget,
  kTicketTimestamp,
  /// Any command that reads or changes counters.
  kOfCounters,
  /// EXPIRE and its relatives on a counter. They do nothing.
  kCounterExpiry,
  kSet,
  kSetNx,
  kSetEx,
  kPsetEx,
  kGetSet,
  kMset,
  kMsetNx,
  kGet,
  kMget,
  kGetRange,
  kExists,
  kDel,
  kUnlink,
  kPersist,
  kPexpire,
  kExpire,
  kPexpireAt,
  kExpireAt,
  kPttl,
  kTtl,
  kLockNumber,
  kSrem,
  kEval,
  kEvalSha,
  kScript,
  kMulti,
  kExec,
  kDiscard,
  kWatch,
  kUnwatch,
  kPing,
  kEcho,
  kQuit,
  kReset,
  kHello,
  kAuth,
  kInfo,
  kRole,
  kDbSize,
  kLatency,
  kSlowLog,
  kCommand,
  kClient,
  kConfig,
  kSelect,
  kReadOnly,
  kReadWrite,
  kTime,
  kCluster,
  kRaftLeader,
  kRaftStats,
  kRaftLastContact,
  kRaftConfiguration,
  kRaftAddVoter,
  kRaftRemoveServer,
  kRaftSnapshot,
  /// Any command for series.
  kOfSeries,
};

struct Command {
  CommandId id = CommandId::kTicket;
  /// The name in upper case.
  std::string_view name;
  /// The permission that the command requires. Unset if it requires none.
  std::optional<access::Permission> needs;
  /// Minimum and maximum number of arguments, including the name.
  std::size_t least = 1;
  std::size_t most = 1;
  /// Flags for the reply to COMMAND, separated by spaces.
  std::string_view flags;
  /// Parses a command for the ticket service. Null for all other commands.
  ParseCommand* parse = nullptr;
  /// kCounted means that the second argument gives the number of keys, and the keys follow, as in
  /// EVAL. kPairs means that each key is followed by a value, as in MSET.
  enum class Keys : std::uint8_t { kNone, kFirst, kAll, kPairs, kCounted };
  /// Specifies which of the command's arguments are keys.
  Keys keys = Keys::kNone;
  /// Parses a command for timestamps, series or the cluster. Null for all other commands.
  ParseCall* parse_call = nullptr;
  /// How the metrics count a command that is refused before it becomes a call.
  const metrics::Operation* counted = nullptr;
};

/// All commands. The most frequent ones are first, because the table is searched linearly. Some
/// commands for locks have a second meaning for counters (see command_for_keys()).
std::span<const Command> commands();

/// Returns the permission that is needed to run the command. It may depend on the subcommand.
std::optional<access::Permission> needed(const Command& command, Arguments arguments);

/// Returns true if the command reveals information about the nodes, or loads a script. A client may
/// use such a command if it has at least one permission of any kind.
bool is_for_clients(const Command& command, Arguments arguments);

/// Returns true for the commands that run_lock_command() carries out.
bool is_lock_command(const Command& command);

/// Returns the operation under which the metrics count the command.
const metrics::Operation* operation_of(const Command& command);

/// Returns a view of the first word, and of every `step`-th one after it.
inline auto every(std::size_t step, Arguments words) {
  const auto count = static_cast<unsigned>((words.size() + step - 1) / step);
  return std::views::iota(0U, count) |
         std::views::transform([step, words](unsigned index) { return words[index * step]; });
}
using KeyList = decltype(every(1, {}));

/// Returns the arguments that are keys. The result is empty if the command specifies an invalid
/// number of keys. The caller must have checked the number of arguments.
KeyList keys_of(const Command& command, Arguments arguments);

/// Returns false if the command has too few or too many arguments.
bool accepts_count(const Command& command, Arguments arguments);

/// Returns nullopt unless the text is a decimal integer.
inline auto parse_integer(std::string_view text) { return whole_number<std::int64_t>(text); }

/// Finds a command by its name, ignoring case. Returns nullptr if there is no such command.
const Command* find_command(std::string_view name);

}  // namespace ticketd::redis
