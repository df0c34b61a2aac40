#include "cli/commands/commands.h"

#include <unistd.h>

#include <exception>
#include <string>
#include <system_error>
#include <utility>

#include "base/text/format.h"
#include "base/text/text_file.h"
#include "base/version.h"
#include "cli/commands/command_line.h"
#include "cli/console.h"
#include "cli/options/installed_service.h"
#include "cli/options/option_table.h"
#include "cli/rpc/credentials.h"
#include "cli/series/commands_series.h"
#include "net/access/file.h"
#include "net/access/token.h"
#include "net/tls/cluster_key.h"
#include "server/join/host_advice.h"
#include "server/run.h"
#include "server/security/peer_security.h"
#include "server/security/security_check.h"
#include "store/files/file_system.h"

namespace ticketd::cli {
namespace {

/// Returns the time limit for a change of the membership: twice the timeout, because the command
/// also reads the members before and after the change.
std::chrono::milliseconds change_time(std::chrono::milliseconds timeout) { return 2 * timeout; }

int key() {
  const Status printed = print_secret(tls::new_cluster_key() + "\n");
  return printed ? server::kExitOk : fail(printed.error());
}

int token(const TokenCommand& command) {
  const std::string token = access::new_token();
  const std::string line = access::line_for(command.name, token);
  if (const Status printed = print_secret(token + "\n" + line + "\n"); !printed) {
    return fail(printed.error());
  }
  print_note(
      "The first line is the token, which is not shown again. Add the second line to the --access "
      "file.");
  return server::kExitOk;
}

struct Runner {
  ReadAgain read_again;
  const server::SecurityOptions& security;
  const TokenOptions& given_token;
  const std::string& keyed_file;

  /// Like ask(), but never uses a token. Use this for member-to-member requests, which require
  /// a cluster key or certificate.
  template <class Command>
  int as_member(const Command& command,
                int (*carry_out)(const Command&, const net::Security&)) const {
    const Result<net::Security> read = server::read_peer_security(security);
    return read ? carry_out(command, *read) : fail(read.error());
  }
  void suggest_key() const {
    if (keyed_file.empty()) return;
    print_note("To authenticate with the local node's cluster key, add --config " + keyed_file);
  }
  /// Contacts members with the user's credentials: a key, certificate or token.
  template <class Command, class Client>
  int ask(const Command& command, std::chrono::milliseconds time,
          int (*carry_out)(const Command&, Client&)) const {
    Result<net::Security> read = read_security(security, given_token);
    if (!read) return fail(read.error());
    PeerRpcClient rpc(time, *std::move(read));
    const int code = carry_out(command, rpc);
    if (rpc.was_barred()) suggest_key();
    return code;
  }

  template <class Command, class Client>
  int ask(const Command& command, int (*carry_out)(const Command&, Client&)) const {
    return ask(command, command.target.timeout, carry_out);
  }

  int operator()(const RunCommand& command) const { return run(command, read_again); }
  int operator()(const DropCommand& command) const { return drop(command); }
  int operator()(const RecoverCommand& command) const { return as_member(command, recover); }
  int operator()(const VerifyCommand& command) const { return verify(command); }
  int operator()(const VerifyBackupCommand& command) const { return verify_backup(command); }
  int operator()(const RestoreCommand& command) const { return as_member(command, restore); }
  int operator()(const BenchCommand& command) const {
    const Result<BenchCommand> proven = with_credentials(command, given_token);
    if (proven) return bench(*proven);
    return fail(proven.error());
  }
  int operator()(const CopyTreeCommand& command) const { return copy_tree(command); }
  int operator()(const TokenCommand& command) const { return token(command); }
  int operator()(const HelpCommand& command) const { return print(command.text); }
  int operator()(const ConfigCommand& command) const {
    if (!command.reads_files) return print(command.text);
    const auto warnings = server::check_security_files(security);
    if (!warnings) {
      print_error(warnings.error().message);
      return server::kExitUsage;
    }
    for (const std::string& warning : *warnings) print_error("warning: " + warning);
    if (Status usable = check_as_node_user(command.directory, command.files); !usable) {
      print_error(usable.error().message);
      return server::kExitUsage;
    }
    return print(command.text);
  }
  int operator()(const KeyCommand&) const { return key(); }
  int operator()(const VersionCommand&) const {
    return print(formatted("ticketd {}\n", version()));
  }
  int operator()(const LeaveCommand& command) const {
    return ask(command, change_time(command.timeout), leave);
  }
  int operator()(const SeriesCommand& command) const { return ask(command, run_series); }
  int operator()(const NextCommand& command) const { return ask(command, next); }
  int operator()(const TimestampCommand& command) const { return ask(command, take_timestamps); }
  int operator()(const GetCommand& command) const { return ask(command, get); }
  int operator()(const ListCommand& command) const { return ask(command, list); }
  int operator()(const BackupCommand& command) const { return ask(command, backup); }
  int operator()(const KeepCommand& command) const { return ask(command, keep); }
  int operator()(const ExportCommand& command) const { return ask(command, export_numbers); }
  int operator()(const ImportCommand& command) const { return ask(command, import_numbers); }
  int operator()(const LiveCommand& command) const { return live(command); }
  int operator()(const StatusCommand& command) const { return ask(command, status); }
  int operator()(const RemoveCommand& command) const {
    return ask(command, change_time(command.target.timeout), remove);
  }
  int operator()(const RemoveUnlistedCommand& command) const {
    return ask(command, change_time(command.target.timeout), remove_unlisted);
  }
  int operator()(const FoundCommand& command) const { return as_member(command, found); }
  int operator()(const TransferCommand& command) const {
    return ask(command, change_time(command.target.timeout), transfer);
  }
  int operator()(const UpgradeCommand& command) const { return ask(command, upgrade); }
  int operator()(const LockCommand& command) const {
    return run_with_lock(command, read_security(security, given_token), [this] { suggest_key(); });
  }
  int operator()(const UnlockCommand& command) const {
    const Result<net::Security> read = read_security(security, given_token);
    return read ? unlock(command, *read, [this] { suggest_key(); }) : fail(read.error());
  }
};

std::string describe(const std::exception& fault) {
  const auto* const error = dynamic_cast<const std::system_error*>(&fault);
  if (error != nullptr && error->code() == std::errc::resource_unavailable_try_again) {
    return "cannot start a thread: raise the thread limit (`ulimit -u`, systemd's TasksMax=, or "
           "the container's pids limit)";
  }
  if (dynamic_cast<const std::bad_alloc*>(&fault) != nullptr) {
    return "out of memory: raise the memory limit (`ulimit -v`, `ulimit -d`), or run the command "
           "on a machine with more memory";
  }
  return std::string("unexpected: ") + fault.what();
}

}  // namespace

int run_command_line(int argument_count, const char* const* arguments) try {
  set_up_log({});
  Surroundings surroundings;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    surroundings.environment.emplace_back(*variable);
  }
  surroundings.read_file = [](const std::string& path) { return read_text_file(path); };
  surroundings.addresses_of = server::look_up;
  surroundings.is_in_memory = store::is_in_memory;
  surroundings.service_file = service_configuration();
  surroundings.has_default_node =
      !surroundings.service_file.empty() && holds_node(Option("path")->fallback);
  const ReadAgain read = [given =
                              std::vector<std::string>(arguments + 1, arguments + argument_count),
                          surroundings] { return parse_arguments(given, surroundings); };
  const Result<Invocation> invocation = read();
  if (!invocation) return fail_usage(invocation.error().message);
  set_up_log(invocation->log);
  return std::visit(Runner{read, invocation->security, invocation->token, invocation->keyed_file},
                    invocation->command);
} catch (const std::exception& fault) {
  return fail(describe(fault));
}

}  // namespace ticketd::cli
