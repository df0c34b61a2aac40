// drop and verify: commands for the data of a stopped node.
#include <unistd.h>

#include <string>

#include "base/text/format.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/progress.h"
#include "replica/contents.h"
#include "replica/services.h"
#include "server/join/repair.h"
#include "server/run.h"
#include "store/directory.h"
#include "store/files/permissions.h"
#include "store/lmdb/verify.h"
#include "store/offline/as_owner.h"

namespace ticketd::cli {
namespace {

std::string runs(const std::string& directory_in_words, const std::string& path,
                 const std::string& advice) {
  const auto holder = store::DirectoryLock::holder(path);
  return formatted("the node in {} is running{}: {}", directory_in_words,
                   holder ? formatted(" (pid {})", holder->pid) : "", advice);
}

std::string running(const Directory& directory) {
  return runs(
      directory.in_words(), directory.path,
      formatted("{}, or remove it from its cluster with `{}`", directory.commands.stop_first(),
                directory.commands.with_options("ticketd leave")));
}

Result<store::Verified> check(const std::string& path) {
  Progress progress;
  return store::verify_directory(path, replica::machines(),
                                 [&](const char* what, std::uint64_t done, std::uint64_t all) {
                                   progress.show("checked", done, all, what);
                                 });
}

}  // namespace

int drop(const DropCommand& command) {
  const std::string& path = command.directory.path;
  if (Status access = store::check_access(path); !access) return fail(access.error());
  if (store::DirectoryLock::holder(path)) return fail(running(command.directory));
  if (!store::holds_data(path)) {
    return fail(formatted("No database available in {}: there is nothing to drop{}",
                          command.directory.in_words(), command.directory.commands.for_service()));
  }
  if (command.yes) {
    print_note("destroying the data in " + command.directory.in_words());
  } else if (::isatty(STDIN_FILENO) == 0) {
    return fail(formatted("drop destroys the data in {}: add {} to confirm",
                          command.directory.in_words(), command.directory.commands.confirmation()));
  } else if (!agrees(formatted(
                 "Destroy all data of the node in {}? Its cluster will still count this node as a "
                 "member;\n"
                 "to remove the node from the cluster first, use `ticketd leave`. Continue?",
                 command.directory.in_words()))) {
    return fail("nothing was destroyed");
  }
  const store::AsOwner as_owner(path);
  Result<std::optional<store::DirectoryLock>> lock = store::DirectoryLock::acquire(path, false);
  if (!lock) return fail(lock.error());
  if (!*lock) return fail(running(command.directory));
  if (Status destroyed = store::destroy(std::move(**lock)); !destroyed) {
    return fail(formatted("'{}' was not destroyed: {}", path, destroyed.error().message));
  }
  print_note(command.directory.commands.after_drop());
  return print(formatted("the data in '{}' was destroyed\n", path));
}

int verify(const VerifyCommand& command) {
  const std::string& path = command.path;
  if (Status access = store::check_access(path); !access) return fail(access.error());
  if (!store::holds_data(path)) {
    return fail(formatted("No database available in '{}': there is nothing to verify", path));
  }
  if (store::is_half_restored(path)) {
    return fail(
        formatted("a restore into '{}' was interrupted, so there is no node to verify: run "
                  "`ticketd restore` again",
                  path));
  }
  const store::AsOwner as_owner(path);
  auto lock = store::DirectoryLock::acquire_to_read(path);
  if (!lock) return fail(lock.error());
  if (!*lock) return fail(runs("'" + path + "'", path, "stop it first"));
  const Result<store::Verified> found = check(path);
  if (!found && found.error().is_damage) {
    return fail(found.error().message + ". " + server::advice_on_damage(path));
  }
  if (!found) return fail(found.error());
  if (!found->journal_damage.empty()) {
    return fail(found->journal_damage +
                ". Start this node, and it rejoins its cluster. If no majority runs without it, "
                "see `ticketd recover --help`");
  }
  if (!found->log_damage.empty()) {
    print_note(found->log_damage +
               ". Only applied log entries are affected, and the next start drops them");
  }
  // If a newer ticketd wrote the last entries, only the database can be described.
  const Result<std::string> contents = replica::contents_of_directory(path);
  return print(
      formatted("the data in '{}' is intact: {}\n", path, contents ? *contents : found->contents));
}

}  // namespace ticketd::cli
