// The table of all commands, with their help texts.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace ticketd::cli {

enum class CommandName : std::uint8_t {
  kRejoin,
  kStart,
  kJoin,
  kFound,
  kLeave,
  kDrop,
  kRecover,
  kVerify,
  kBackup,
  kRestore,
  kKeep,
  kExport,
  kImport,
  kNext,
  kTimestamp,
  kGet,
  kList,
  kStatus,
  kRemove,
  kTransfer,
  kUpgrade,
  kLock,
  kUnlock,
  kBench,
  kCopyTree,
  kSeries,
  kToken,
  kKey,
  kConfig,
  kHelp,
  kVersion,
};

/// A set of commands, with one bit for each.
using CommandSet = std::uint32_t;
template <class... Names>
constexpr CommandSet only(Names... commands) {
  return ((CommandSet{1} << static_cast<unsigned>(commands)) | ...);
}
inline constexpr CommandSet kEveryCommand = ~CommandSet{0};
inline constexpr CommandSet kNodeCommands =
    only(CommandName::kRejoin, CommandName::kStart, CommandName::kJoin);
inline constexpr CommandSet kClientCommands =
    only(CommandName::kNext, CommandName::kGet, CommandName::kList, CommandName::kStatus,
         CommandName::kRemove, CommandName::kTransfer, CommandName::kUpgrade, CommandName::kBackup,
         CommandName::kExport, CommandName::kImport, CommandName::kLock, CommandName::kUnlock,
         CommandName::kSeries, CommandName::kKeep, CommandName::kTimestamp);

/// Commands that default to the node of the installed service. `leave` is not one of them, because
/// it destroys data without asking for confirmation.
inline constexpr CommandSet kInstalledServiceCommands =
    kClientCommands | only(CommandName::kDrop, CommandName::kRecover, CommandName::kVerify,
                           CommandName::kRestore, CommandName::kFound);

struct CommandRow {
  CommandName name;
  /// The name that the user types. Empty for the default command.
  const char* word;
  /// The argument, in brackets if it is optional. Empty if the command takes none.
  const char* argument;
  const char* text;
  /// Paragraphs and examples for the help of this command.
  const char* details;
  /// If the first argument selects an action: all actions, separated by spaces. Any number of
  /// arguments may follow.
  const char* actions = nullptr;
};

/// Returns the rows of all commands, in the order of CommandName.
std::span<const CommandRow> command_rows();
const CommandRow& row_of(CommandName name);
/// Returns the command that the user calls `word`, or null.
const CommandRow* find_command(std::string_view word);
/// Names of the commands in the set. Leaves out the default command, which has no name.
std::string words_of(CommandSet commands, const char* separator);

}  // namespace ticketd::cli
