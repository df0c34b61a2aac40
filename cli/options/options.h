// Parses the command line into typed values. Does not start processes, open files or print.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/result.h"
#include "cli/copy/options.h"
#include "cli/load/options.h"
#include "cli/options/list_options.h"
#include "cli/options/log_options.h"
#include "cli/options/suggested_commands.h"
#include "raft/types.h"
#include "server/run.h"
#include "services/series/request.h"
#include "services/ticket/change.h"

namespace ticketd::cli {

struct OptionRow;

/// An option that describes a node, with its values and their origin.
struct Setting {
  const OptionRow* option;
  /// The values as text. Empty if there is none.
  std::vector<std::string> values;
  /// "command line", the name of a variable, FILE:LINE, or "default".
  std::string origin;
  /// True if the option was set explicitly, not by default.
  bool given = false;
};

/// Runs a node: `start`, `join`, or no command (rejoin).
struct RunCommand {
  server::NodeOptions node;
  server::Begin begin;
  bool daemonize = false;
  /// Empty if no pid file is wanted.
  std::string pid_file;
  /// Empty if no configuration file is used.
  std::string config_file;
  /// A note about the start line, such as the one to use after `join`. May be empty.
  std::string next_start{};
  LogOptions::Format log_format = LogOptions::Format::kText;
  /// The settings from which the options above were parsed.
  std::vector<Setting> settings;
  /// Environment variables that look like options but are ignored, with the reason.
  std::vector<std::string> ignored;
};

/// The data directory on which a command works.
struct Directory {
  std::string path;
  std::uint64_t map_bytes = 0;
  /// Where the path was set: FILE:LINE or a variable. Empty for the command line or the default.
  std::string origin{};
  SuggestedCommands commands{};

  /// Returns the path and its origin for messages, such as "'/var/lib/ticketd'
  /// (/etc/ticketd/ticketd.conf:5)".
  std::string in_words() const {
    return "'" + path + "'" + (origin.empty() ? "" : " (" + origin + ")");
  }
};

struct LeaveCommand {
  Directory directory;
  std::chrono::milliseconds timeout{};
};

/// The file of --floor. The path is empty without that option.
struct FloorFile {
  std::string path, encoding;
};

struct RecoverCommand {
  Directory directory;
  /// How far to move each sequence. Unset for --forward clock.
  std::optional<std::uint64_t> forward;
  FloorFile floor;
  bool yes = false;
  bool hold_format = false;
};

struct DropCommand {
  Directory directory;
  bool yes = false;
};

struct VerifyCommand {
  std::string path;
};

/// Tells a client command which nodes to contact.
struct Target {
  /// The addresses given with --peer, each as HOST:PORT. If there are none, the command looks for a
  /// node in `directory`, then in `cluster`, then on this machine at `raft_port`.
  std::vector<std::string> peers;
  Directory directory;
  /// The --cluster list, if there is one.
  std::vector<std::string> cluster;
  std::uint16_t raft_port = 0;
  std::chrono::milliseconds timeout{};
};

struct BackupCommand {
  Target target;
  /// "-" means standard output.
  std::string file;
};

struct KeepCommand {
  Target target;
  /// False without --forward. `forward` is then 0.
  bool has_forward = false;
  /// Unset for --forward clock.
  std::optional<std::uint64_t> forward;
  FloorFile floor;
  bool yes = false;
};

struct VerifyBackupCommand {
  std::string file;
};

struct RestoreCommand {
  std::string file;
  Directory directory;
  /// Options of the new node: its directory and addresses.
  server::NodeOptions node;
  raft::NodeId id;
  /// How far to move each sequence. Unset for --forward clock.
  std::optional<std::uint64_t> forward;
  FloorFile floor;
  bool yes = false;
};

struct ExportCommand {
  Target target;
};

struct ImportCommand {
  Target target;
  /// "-" means standard input.
  std::string file;
  bool dry_run = false;
  bool never_used = false;
  std::string encoding;
};

enum class SeriesAction : std::uint8_t {
  kCreate,
  kTake,
  kGet,
  kVoid,
  kList,
  kCheck,
  kReformat,
  kClose,
  kPause,
  kResume,
  kContinue,
  kImport,
  kDelete
};

struct SeriesCommand {
  Target target;
  SeriesAction action = SeriesAction::kList;
  /// Empty for all series, and for all periods.
  std::string name{}, period{};
  /// Unset for `list`, `check`, `resume` and `import`, which send many. For `take` with a file,
  /// a Take without a reference, whose values apply to all lines. For `import --replace`, a
  /// Declare with the parts of the definition that change.
  std::optional<series::Request> request{};
  /// The list for `take`, `check`, `resume` and `import`, or the CSV for `close`. Only `check` and
  /// `resume` may have several files. "-" means standard input.
  std::vector<std::string> files{};
  ListOptions list{};
  /// For `resume`: the shell command that checks the same list.
  std::string check_command{};
  /// The LAST of `continue`, as typed. Only the series can tell the counter in a whole number.
  std::string last{};
  std::chrono::seconds ignore_last{};
  bool nearly_full = false;
  bool json = false;
  /// Set for CSV.
  std::optional<char> csv_separator{};
  bool dry_run = false;
  bool yes = false;
  /// For `resume`: the numbers that a series awaits may be issued again.
  bool never_used = false;
};

struct NextCommand {
  Target target;
  std::uint64_t count = 1;
  /// Empty for the unnamed sequence.
  std::string sequence;
  /// Empty if the request has no idempotency key.
  std::string idempotency_key;
  std::optional<std::uint64_t> highest{};
};

struct TimestampCommand {
  Target target;
  std::uint64_t count = 1;
};

struct GetCommand {
  Target target;
  /// Empty for the unnamed sequence.
  std::string sequence;
  bool stale = false;
};

struct ListCommand {
  Target target;
  std::string prefix;
  std::string after;
  /// Unset to list all sequences.
  std::optional<std::uint64_t> limit;
  bool json = false;
};

struct StatusCommand {
  Target target;
  bool json = false;
  /// Only check whether the cluster is healthy. The exit code shows the result.
  bool check = false;
};

/// The command `status --live`.
struct LiveCommand {
  Target target;
  /// True if --path was given on the command line. In that case, `status --live` fails unless a
  /// node is running in that directory.
  bool path_typed = false;
};

struct RemoveCommand {
  Target target;
  raft::NodeId node;
};

/// Shrinks the cluster to Target::cluster.
struct RemoveUnlistedCommand {
  Target target;
};

struct FoundCommand {
  std::vector<std::string> cluster;
};

struct TransferCommand {
  Target target;
  raft::NodeId node;
};

struct UpgradeCommand {
  Target target;
};

struct LockCommand {
  Target target;
  std::string name;
  /// The program to run, and its arguments. Not empty.
  std::vector<std::string> words;
  /// Unset to wait without a limit.
  std::optional<std::chrono::seconds> wait;
  std::chrono::seconds ttl{};
  /// Minimum time to keep the lock.
  std::chrono::seconds hold{};
  std::string text;
  bool quiet = false;
};

struct UnlockCommand {
  Target target;
  std::string name;
  /// If set, the lock is released only if its holder has this fencing number.
  std::optional<std::uint64_t> number;
};

struct BenchCommand {
  /// The parser leaves `stop`, `tls` and the token unset. They are filled in when the command runs.
  load::Options load;
  bool tls = false;
  bool json = false;
};

struct CopyTreeCommand {
  /// The parser leaves `stop` and the credentials unset. The credentials are read later from the
  /// optional files below.
  copy::Options copy;
  std::string from_auth;
  std::string to_auth;
  /// TLS files for the source and the target. A connection uses TLS if `ca` is set.
  tls::CertificateFiles from_tls;
  tls::CertificateFiles to_tls;
  bool json = false;
};

struct TokenCommand {
  /// Name of the user.
  std::string name;
};

struct HelpCommand {
  std::string text;
};

struct VersionCommand {};

struct KeyCommand {};

struct ConfigCommand {
  /// All options of the node, as a configuration file.
  std::string text;
  /// Also read keys and certificates.
  bool reads_files = false;
  Directory directory{};
  /// Files that the node has to read.
  std::vector<std::string> files{};
};

using Command =
    std::variant<RunCommand, LeaveCommand, DropCommand, RecoverCommand, VerifyCommand,
                 BackupCommand, VerifyBackupCommand, RestoreCommand, ExportCommand, ImportCommand,
                 NextCommand, GetCommand, ListCommand, StatusCommand, LiveCommand, RemoveCommand,
                 TransferCommand, UpgradeCommand, BenchCommand, CopyTreeCommand, TokenCommand,
                 HelpCommand, VersionCommand, ConfigCommand, KeyCommand, LockCommand, UnlockCommand,
                 SeriesCommand, RemoveUnlistedCommand, FoundCommand, KeepCommand, TimestampCommand>;

/// The token with which the user of a client command authenticates, instead of a cluster key.
struct TokenOptions {
  /// File with the token, which takes precedence over a cluster key. May be empty.
  std::string file;
  /// The token from the environment. May be empty.
  std::string text;
  /// File with the CA certificates for verifying the nodes. If empty, the system's CAs are used.
  std::string authorities;
};

struct Invocation {
  LogOptions log;
  Command command;
  /// Credentials of client commands for the peer port.
  server::SecurityOptions security{};
  TokenOptions token{};
  /// Path of the installed service's configuration file. If a member requires a cluster key, the
  /// error message suggests this file. Empty if the user already gave a key or a configuration
  /// file.
  std::string keyed_file{};
};

/// Sources of options besides the command line.
struct Surroundings {
  /// NAME=VALUE for each variable.
  std::vector<std::string> environment;
  /// Reads the configuration file.
  std::function<Result<std::string>(const std::string& path)> read_file =
      [](const std::string&) -> Result<std::string> { return Error{"cannot read files here"}; };
  /// Configuration file of the installed service. Empty if no service is installed.
  std::string service_file{};
  /// True if the default data directory contains a node, which takes precedence over the service.
  bool has_default_node = false;
  /// Resolves --host. Returns an empty list if that fails.
  std::function<std::vector<std::string>(const std::string& host)> addresses_of =
      [](const std::string&) { return std::vector<std::string>(); };
  /// Returns true if the data directory is in memory.
  std::function<bool(const std::string& path)> is_in_memory = [](const std::string&) {
    return false;
  };
};

/// `arguments` does not contain the program's name. All errors are usage errors.
Result<Invocation> parse_arguments(const std::vector<std::string>& arguments,
                                   const Surroundings& surroundings = {});

}  // namespace ticketd::cli
