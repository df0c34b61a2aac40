#include "cli/options/options.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/options/go_start_line.h"
#include "cli/options/help.h"
#include "cli/options/option_sources.h"
#include "cli/options/option_values.h"
#include "cli/options/options_series.h"
#include "cli/options/package_files.h"
#include "cli/options/protection.h"
#include "cli/options/values.h"
#include "net/access/file.h"
#include "raft/configuration.h"

namespace ticketd::cli {
namespace {

bool was_typed(const Given& given, Option option) {
  return given.has(option) && given.origin(option).source == Origin::Source::kCommandLine;
}

Directory directory(const Values& values) {
  const Given& given = values.given;
  const server::NodeOptions& node = values.fields.node;
  Directory directory{node.path, node.map_bytes, {}, SuggestedCommands(given)};
  if (given.has("path") && !was_typed(given, "path")) directory.origin = given.origin("path").place;
  return directory;
}

Target target(const Values& values) {
  const server::NodeOptions& node = values.fields.node;
  return {values.fields.peers, directory(values), node.cluster, node.raft_port, values.timeout()};
}

/// Checks the --cluster list for errors that are visible without contacting the nodes.
void check_cluster(const std::vector<std::string>& cluster, Values& values) {
  const std::string name = values.given.named("cluster");
  if (cluster.size() > raft::Configuration::kMaxFounders) {
    return values.wrong(formatted("{}: too many nodes: {} (limit: {})", name, cluster.size(),
                                  raft::Configuration::kMaxFounders));
  }
  for (const std::string& address : cluster) {
    if (std::count(cluster.begin(), cluster.end(), address) > 1) {
      values.wrong(
          formatted("{}: {} is listed twice; each node needs its own address", name, address));
    }
    if (is_any_address(parse_address(address).value().host)) {
      values.wrong(
          formatted("{}: {} is a wildcard address; use addresses that other machines can reach",
                    name, address));
    }
  }
  if (was_typed(values.given, "cluster") && values.given.command != CommandName::kRejoin) {
    values.wrong("--cluster starts or joins a cluster automatically, so omit the command " +
                 std::string(row_of(values.given.command).word));
  }
}

RunCommand run_command(Values& values) {
  const Given& given = values.given;
  RunCommand command = values.fields.run;
  command.node = values.fields.node;
  command.begin = values.fields.begin;
  command.log_format = values.fields.log.format;
  command.settings = settings_of(given);
  check_cluster(command.node.cluster, values);
  server::Begin& begin = command.begin;
  if (given.command == CommandName::kRejoin) {
    if (!command.node.cluster.empty()) begin.how = server::Begin::How::kByList;
    begin.advice = SuggestedCommands(given).beginning();
    return command;
  }
  begin.how = server::Begin::How::kStart;
  if (given.command == CommandName::kJoin) {
    begin.how = server::Begin::How::kJoin;
    command.next_start = SuggestedCommands(given).after_joining();
    if (given.argument.value_or("").empty()) {
      values.wrong("join needs the peer address of any member: ticketd join HOST:PORT --id ID");
    } else if (const auto contact = parse_peer(*given.argument)) {
      begin.contact = *contact;
    } else {
      values.wrong("join: " + contact.error().message);
    }
  }
  if (begin.how == server::Begin::How::kStart && begin.force && command.node.found == false) {
    values.wrong("--force would start a new cluster, which `found = no` forbids: add --found yes");
  }
  if (!given.has("id")) {
    values.wrong(std::string(row_of(given.command).word) +
                 " needs --id ID: a number that no other node in the cluster has");
  }
  return command;
}

raft::NodeId node_argument(Values& values) {
  const std::string word = row_of(values.given.command).word;
  const std::string text = values.given.argument.value_or("");
  if (text.empty()) {
    values.wrong(formatted("{} needs the id of a member: ticketd {} ID", word, word));
    return {};
  }
  const auto id = parse_number(text, 0, std::numeric_limits<std::uint64_t>::max());
  if (!id) values.wrong(formatted("{}: the id {}", word, id.error().message));
  return raft::NodeId(id ? *id : 0);
}

/// Returns the name of a sequence, or an empty string for the unnamed one. Refuses an empty
/// argument, which is probably an unset variable of a script.
std::string sequence_argument(Values& values) {
  const std::string name = values.given.argument.value_or("");
  if (values.given.argument && (name.empty() || name.size() > ticket::kMaxNameBytes)) {
    values.wrong(formatted("{}: KEY must be 1 to {} bytes long, not {}",
                           row_of(values.given.command).word, ticket::kMaxNameBytes, name.size()));
  }
  return name;
}

std::string file_argument(Values& values) {
  const std::string word = row_of(values.given.command).word;
  if (values.given.argument.value_or("").empty()) {
    values.wrong(formatted("{} needs the name of a file: ticketd {} FILE", word, word));
  }
  return values.given.argument.value_or("");
}

/// Returns nullopt for `clock`.
std::optional<std::uint64_t> forward_of(Values& values) {
  const std::string text = values.text("forward");
  if (text == "clock") return std::nullopt;
  const Result<std::uint64_t> numbers = parse_number(text, 0, ~std::uint64_t{0});
  if (numbers) return *numbers;
  const std::string word = row_of(values.given.command).word;
  values.wrong(
      (values.given.has("forward") ? formatted("{}: must be clock or a whole number, not '{}'",
                                               values.given.named("forward"), escaped(text))
                                   : word + " needs --forward clock or --forward N") +
      ". Nothing was changed.\n"
      "Sequences must skip the ids that were issued after this data. Choose how:\n"
      "  --forward clock  raises them to the microseconds since 1970, so that no id repeats,\n"
      "                   whatever was lost. Ids then have 16 digits, and that cannot be undone.\n"
      "                   Add --floor LIST with the last id of each narrow column, such as INT.\n"
      "  --forward N      adds the whole number N. Ids repeat if a sequence has moved further.\n"
      "With either, it first shows which limits ids would cross, and asks unless it has --yes.");
  return 0;
}

FloorFile floor_file(Values& values) {
  if (values.given.has("encoding") && !values.given.has("floor"))
    values.wrong("--encoding describes the file of --floor: add that option, or omit --encoding");
  return {values.text("floor"), values.text("encoding")};
}

RestoreCommand restore_command(Values& values) {
  const Given& given = values.given;
  RestoreCommand command = values.fields.restore;
  command.file = file_argument(values);
  command.directory = directory(values);
  command.node = values.fields.node;
  command.id = values.fields.begin.node;
  command.yes = given.flag("yes");
  if (!given.has("id")) {
    values.wrong("restore needs --id ID, the id to give to the restored node");
  }
  command.forward = forward_of(values);
  command.floor = floor_file(values);
  return command;
}

NextCommand next_command(Values& values) {
  NextCommand command = values.fields.next;
  command.target = target(values);
  command.sequence = sequence_argument(values);
  if (!values.text("highest").empty()) command.highest = values.number("highest");
  if (values.given.has("idempotency_key") && !ticket::is_key(command.idempotency_key)) {
    values.wrong(formatted("--idempotency-key: must be 1 to {} visible ASCII characters",
                           ticket::kMaxKeyBytes));
  }
  return command;
}

ListCommand list_command(Values& values) {
  ListCommand command = values.fields.list;
  command.target = target(values);
  command.json = values.is_json();
  for (const Option part : {Option("prefix"), Option("after")}) {
    if (values.text(part).size() > ticket::kMaxNameBytes) {
      values.wrong(
          formatted("{}: must be at most {} bytes long", spelled(part), ticket::kMaxNameBytes));
    }
  }
  return command;
}

Command status_command(Values& values) {
  const Given& given = values.given;
  if (!given.flag("live")) {
    return StatusCommand{target(values), values.is_json(), given.flag("check")};
  }
  for (const Option other : {Option("output"), Option("check")}) {
    if (given.has(other)) values.wrong("--live cannot be combined with " + spelled(other));
  }
  return LiveCommand{target(values), was_typed(given, "path")};
}

Command remove_command(Values& values) {
  const Given& given = values.given;
  if (!given.flag("unlisted")) return RemoveCommand{target(values), node_argument(values)};
  if (given.argument) values.wrong("--unlisted cannot be combined with an ID");
  if (!given.has("cluster"))
    values.wrong("--unlisted needs the --cluster list of the nodes to keep");
  return RemoveUnlistedCommand{target(values)};
}

TokenCommand token_command(Values& values) {
  const std::string name = values.given.argument.value_or("");
  const std::string fault = access::user_name_error(name);
  if (!fault.empty()) values.wrong("token needs the name of a user (ticketd token NAME): " + fault);
  return {name};
}

Command command_of(Values& values) {
  const Given& given = values.given;
  switch (given.command) {
    case CommandName::kRejoin:
    case CommandName::kStart:
    case CommandName::kJoin:
      return run_command(values);
    case CommandName::kFound:
      if (!given.has("cluster")) values.wrong("found needs the --cluster list of the nodes");
      return FoundCommand{values.fields.node.cluster};
    case CommandName::kLeave:
      return LeaveCommand{directory(values), values.timeout()};
    case CommandName::kDrop:
      return DropCommand{directory(values), given.flag("yes")};
    case CommandName::kRecover:
      return RecoverCommand{directory(values), forward_of(values), floor_file(values),
                            given.flag("yes"), values.fields.node.hold_format};
    case CommandName::kKeep:
      return KeepCommand{target(values), given.has("forward"),
                         given.has("forward") ? forward_of(values) : 0, floor_file(values),
                         given.flag("yes")};
    case CommandName::kVerify:
      return VerifyCommand{values.fields.node.path};
    case CommandName::kBackup:
      if (given.flag("verify")) return VerifyBackupCommand{file_argument(values)};
      return BackupCommand{target(values), file_argument(values)};
    case CommandName::kRestore:
      return restore_command(values);
    case CommandName::kExport:
      return ExportCommand{target(values)};
    case CommandName::kImport:
      return ImportCommand{target(values), file_argument(values), given.flag("dry_run"),
                           given.flag("never_used"), values.text("encoding")};
    case CommandName::kSeries:
      return series_command(values, target(values));
    case CommandName::kNext:
      return next_command(values);
    case CommandName::kTimestamp:
      return TimestampCommand{target(values), values.fields.next.count};
    case CommandName::kGet:
      return GetCommand{target(values), sequence_argument(values), given.flag("stale")};
    case CommandName::kList:
      return list_command(values);
    case CommandName::kStatus:
      return status_command(values);
    case CommandName::kRemove:
      return remove_command(values);
    case CommandName::kTransfer:
      return TransferCommand{target(values), node_argument(values)};
    case CommandName::kUpgrade:
      return UpgradeCommand{target(values)};
    case CommandName::kLock:
      return lock_command(values, target(values));
    case CommandName::kUnlock:
      return unlock_command(values, target(values));
    case CommandName::kBench:
      return bench_command(values);
    case CommandName::kCopyTree:
      return copy_tree_command(values);
    case CommandName::kToken:
      return token_command(values);
    case CommandName::kKey:
      return KeyCommand{};
    case CommandName::kConfig:
      return ConfigCommand{};
    case CommandName::kHelp:
      return HelpCommand{given.argument ? help(find_command(*given.argument)->name) : help()};
    case CommandName::kVersion:
      return VersionCommand{};
  }
  UNREACHABLE("unknown command");
}

/// Returns the files that the node must be able to read. The installed service's configuration file
/// is one of them. Any other configuration file is left out, because it may be just a draft.
std::vector<std::string> files_of(const Given& given) {
  std::vector<std::string> files;
  for (const OptionRow& row : kOptions) {
    const bool is_read = is_setting(row) && row.value != nullptr &&
                         std::string_view(row.value) == "FILE" && Option("pid_file") != row;
    if (is_read && given.has(row)) files.push_back(given.all(row).front());
  }
  if (SuggestedCommands(given).is_service()) files.push_back(given.service_file);
  return files;
}

}  // namespace

bool has_fault(const Given& given, const std::string& subject) {
  Values values(given);
  if (!values.fault()) command_of(values);
  return std::any_of(values.faults().begin(), values.faults().end(),
                     [&](const std::string& fault) { return fault.starts_with(subject); });
}

Result<Invocation> parse_arguments(const std::vector<std::string>& arguments,
                                   const Surroundings& surroundings) {
  // --print is used only to build packages, so the help does not mention it.
  if (arguments.size() == 2 && arguments.front() == "--print") {
    const Result<std::string> text = package_file(arguments.back());
    return text ? Result<Invocation>(Invocation{{}, HelpCommand{*text}}) : text.error();
  }
  Result<Given> given = read_arguments(arguments);
  // Our own reading goes first: `-dir`, for example, is short for `-d -i r`.
  std::optional<GoStartLine> go_line = GoStartLine::find(arguments);
  if (go_line && given && !Values(*given).fault()) go_line.reset();
  if (go_line) given = read_arguments(go_line->arguments());
  if (!given) return given.error();
  // Handle help and version first. They must work even if everything else is invalid, including the
  // configuration file.
  if (given->flag("help_all")) return Invocation{{}, HelpCommand{help_all()}};
  if (given->flag("help")) {
    const bool whole = given->command == CommandName::kRejoin;
    return Invocation{{}, HelpCommand{whole ? help() : help(given->command)}};
  }
  if (given->flag("version")) return Invocation{{}, VersionCommand{}};
  if (given->command == CommandName::kHelp || given->command == CommandName::kVersion) {
    Values values(*given);
    return Invocation{{}, command_of(values)};
  }
  const Result<std::vector<std::string>> ignored = add_sources(*given, surroundings);
  if (!ignored) return ignored.error();
  if (go_line) {
    if (Status translated = go_line->translate(*given); !translated) return translated.error();
  }

  // Validate even the options that the command does not need, to reveal errors in a shared
  // configuration.
  Values values(*given);
  if (values.fault()) return *values.fault();
  complete_node(values);
  const bool checks = given->flag("check_config");
  const bool shows = checks || given->command == CommandName::kConfig;
  const bool runs = (only(given->command) & kNodeCommands) != 0;
  if (shows || runs) check_node(values);
  Invocation invocation{values.fields.log, command_of(values), values.fields.node.security,
                        values.fields.token};
  if (given->flag("debug")) invocation.log.level = LogOptions::Level::kDebug;
  invocation.token.text = given->token;
  if (!given->has("config") && !given->has("cluster_key")) {
    invocation.keyed_file = given->service_file;
  }
  if (checks) check_files(surroundings, values);
  if (values.fault()) return *values.fault();
  if (checks || runs) {
    const Status safe = check_protection(values.fields.node, surroundings);
    if (!safe) return safe.error();
  }
  if (runs) std::get<RunCommand>(invocation.command).ignored = *ignored;
  if (go_line) go_line->complete(std::get<RunCommand>(invocation.command), *given);
  if (shows) {
    // `ticketd config` does not read key files, because the user may lack permission to read them.
    invocation.command =
        ConfigCommand{config_text(*given, *ignored), checks, directory(values), files_of(*given)};
  }
  return invocation;
}

}  // namespace ticketd::cli
