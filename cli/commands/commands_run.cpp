// start, join, and rejoin: the commands that run a node.
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <optional>

#include "base/log/logger.h"
#include "base/text/format.h"
#include "cli/commands/commands.h"
#include "cli/commands/foreign_data.h"
#include "cli/commands/redis_contact.h"
#include "cli/console.h"
#include "cli/daemon/daemon.h"
#include "cli/daemon/node_log.h"
#include "cli/daemon/pid_file.h"
#include "server/run.h"
#include "server/signals.h"
#include "store/directory.h"
#include "store/files/durable.h"
#include "store/files/permissions.h"
#include "store/files/restart.h"

namespace ticketd::cli {
namespace {

/// Runs the node in this process. Publishes the pid file just before the node reports that it is
/// serving, and removes it afterwards. Fails if the pid file cannot be written, because a service
/// manager would then consider the node stopped. `log_file` is the file to which standard error was
/// redirected, or empty.
int run_here(const RunCommand& command, const ReadAgain& read_again,
             std::optional<PidFile> pid_file, const std::string& log_file,
             const server::Serving& tell) {
  server::hold_signals();
  store::prepare_restart();
  NodeLog log(log_file, command.log_format);
  Configuration configuration(command, read_again);
  configuration.log();
  if (pid_file) {
    if (Status written = pid_file->write(); !written) return fail(written.error());
  }
  const auto leave = [&] {
    pid_file.reset();
    log.flush();
  };
  server::Signals signals({leave, [&] {
                             log.reopen();
                             return configuration.reload();
                           }});
  server::Begin begin = command.begin;
  begin.follows_damage = store::was_restarted();
  begin.force = begin.force && !begin.follows_damage;
  if (begin.is_go_line) {
    begin.find_contact = [&] { return wait_for_leader_at(begin.contact, begin.advice); };
  }
  bool published = true;
  const int code = server::run_node(command.node, begin, signals, [&](const std::string& caveat) {
    if (pid_file) {
      if (Status placed = pid_file->publish(); !placed) {
        logger::error("{}; shutting down", placed.error().message);
        published = false;
        ::kill(::getpid(), SIGTERM);  // shut down gracefully
        return;
      }
    }
    if (!command.next_start.empty()) logger::info("{}", command.next_start);
    tell(caveat);
  });
  return published ? code : server::kExitError;
}

/// Returns true if the node cannot start. The caller then stays in the foreground, so that the user
/// sees the error and no directory or log file is created.
bool cannot_run(const RunCommand& command) {
  const bool nothing =
      command.begin.how == server::Begin::How::kRejoin && !store::holds_data(command.node.path);
  return nothing || !store::check_access(command.node.path);
}

}  // namespace

int run(const RunCommand& command, const ReadAgain& read_again) {
  const bool is_first_program = !store::was_restarted();
  // With --daemonize, this process must still receive signals, to forward them to the daemon.
  const bool forks = command.daemonize && is_first_program;
  if (!forks) server::hold_signals();
  if (is_first_program) {
    if (Status checked = check_for_foreign_data(command); !checked) return fail(checked.error());
  }
  std::optional<PidFile> pid_file;
  if (!command.pid_file.empty()) {
    Result<PidFile> reserved = PidFile::reserve(command.pid_file);
    if (!reserved) return fail(reserved.error());
    pid_file.emplace(*std::move(reserved));
  }
  const std::string& path = command.node.path;
  const std::string log_file = path + "/ticketd.log";
  if (!forks || cannot_run(command)) {
    store::allow_restart(is_first_program);  // MemberDisk must count the last one first
    const bool is_daemon = command.daemonize && !forks;
    return run_here(command, read_again, std::move(pid_file), is_daemon ? log_file : "",
                    [](const std::string& /*caveat*/) {});
  }
  const bool may_wait = command.begin.how == server::Begin::How::kByList &&
                        !command.node.found.has_value() && !store::holds_data(path);
  std::error_code fault;
  std::filesystem::create_directories(path, fault);
  if (fault) {
    return fail(
        Error{formatted("cannot create the data directory '{}': {}", path, fault.message())});
  }
  // A restarted program could not tell its parent that it serves. So a child that finds damage
  // before that exits, and the parent starts a second one, which checks everything.
  const DaemonBody child = [&](const server::Serving& serving) {
    return run_here(command, read_again, std::move(pid_file), log_file, [&](const auto& caveat) {
      store::allow_restart(true);
      serving(caveat);
    });
  };
  Result<int> code = run_in_background(log_file, child);
  if (code && *code == store::kFatalExit) code = run_in_background(log_file, child);
  if (!code) return fail(code.error());
  if (*code == server::kExitOk && !command.next_start.empty()) print_note(command.next_start);
  if (*code == server::kExitOk && may_wait) {
    print_note("this empty node waits for its cluster. A new cluster needs `ticketd found` once");
  }
  return *code;
}

}  // namespace ticketd::cli
