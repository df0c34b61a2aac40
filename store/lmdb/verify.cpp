#include "store/lmdb/verify.h"

#include <sys/wait.h>

#include <cerrno>
#include <cstring>
#include <exception>
#include <new>

#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/files/page_cache.h"
#include "store/files/seal.h"
#include "store/files/subprocess.h"
#include "store/lmdb/pages.h"
#include "store/lmdb/schema.h"

namespace ticketd::store {
namespace {

/// Exit code 1 is not used, because a child can fail with it for other reasons.
constexpr int kRefusedExit = 2;
constexpr int kDamagedExit = 3;
constexpr int kUnfinishedExit = 4;

Error unfinished_error(const std::string& path, const std::string& why) {
  return Error{
      formatted("the check of {} did not finish: {}. This says nothing about the data: make sure "
                "that there is enough memory, and try again",
                path, why)};
}

Error refused_error(const std::string& path, const std::string& why) {
  return Error{formatted("the database {} cannot be used by this ticketd: {}", path, why)};
}

/// A report about a database, or nullopt if it lacks what was looked for or is unreadable.
using Finding = std::optional<std::string>;

/// Opens the database in a child process, and calls `look` there.
Finding look_into(const std::string& path, const std::function<Finding(const Transaction&)>& look) {
  const auto work = [&]() -> Verdict {
    try {
      const Result<Environment::Options> options = options_to_read(path);
      if (!options) return {kRefusedExit, {}};
      const Environment environment(*options);
      const Finding found = look(ReadTransaction(environment));
      return {found ? 0 : kRefusedExit, found.value_or("")};
    } catch (...) {
      return {kRefusedExit, {}};
    }
  };
  const Result<Ended> ended = run_in_child(work, path);
  if (!ended || !WIFEXITED(ended->status) || WEXITSTATUS(ended->status) != 0) return std::nullopt;
  return ended->report;
}

Finding look_for_schema(const Transaction& view) try {
  return verify_schema(view) ? Finding("") : std::nullopt;
} catch (const Refused&) {
  return "";  // the database was written by a different version of ticketd
}

/// Reports the encoded identity. A database without one has the default identity.
Finding look_for_identity(const Transaction& view) {
  Table meta = 0;
  if (!verify_schema(view) || mdb_dbi_open(view.handle(), "meta", 0, &meta) != MDB_SUCCESS) {
    return std::nullopt;
  }
  const auto value = get_value(view, meta, kIdentityKey);
  if (!value) return std::nullopt;
  Result<Identity> identity = *value ? decode_identity(**value) : Identity{};
  if (!identity) return std::nullopt;
  const auto stored = get_value(view, meta, kConfigurationKey);
  const auto applied = decode_configuration(stored ? stored->value_or("") : "");
  if (applied && !applied->configuration.empty()) {
    identity->contacts.clear();
    for (const raft::Member& each : applied->configuration.members()) {
      if (each.id.node != identity->node) identity->contacts.push_back(each.addresses.peer);
    }
  }
  constexpr std::size_t kContactsMax = 12;  // more may not fit into the report
  if (identity->contacts.size() > kContactsMax) identity->contacts.resize(kContactsMax);
  return encode_identity(*identity);
}

Verdict verify_in_this_process(const std::string& path, const services::StateMachines& machines,
                               const OnProgress& on_progress) {
  try {
    const Result<File> file = File::open(path, File::Mode::kRead);
    if (!file) return {kRefusedExit, file.error().message};
    evict_from_cache(path);
    const Status pages = verify_pages(*file, [&](std::uint64_t done, std::uint64_t all) {
      if (on_progress) on_progress("pages", done, all);
    });
    if (!pages && !verify_pages_except_log(*file)) return {kDamagedExit, pages.error().message};
    const Result<Verified> found = verify_records(path, machines, pages, on_progress);
    return found ? Verdict{0, found->log_damage} : Verdict{kDamagedExit, found.error().message};
  } catch (const std::bad_alloc&) {
    return {kUnfinishedExit, "out of memory"};
  } catch (const DatabaseError& error) {
    const int code = error.code();
    const bool lacks = code == ENOMEM || code == EMFILE || code == ENFILE || code == EAGAIN;
    return {lacks ? kUnfinishedExit : kDamagedExit, error.what()};
  } catch (const Refused& refused) {
    return {kRefusedExit, refused.why.message};
  } catch (const std::exception& error) {
    return {kDamagedExit, error.what()};
  }
}

Result<Verified> child_verdict(const std::string& path, int status, const std::string& report) {
  const std::string damaged = formatted("the database {} is damaged: ", path);
  if (WIFSIGNALED(status)) {
    const int number = WTERMSIG(status);
    const std::string signal = formatted("signal {} ({})", number, strsignal(number));
    return is_crash(number)
               ? damage_error(formatted("{}the check crashed with {}", damaged, signal))
               : unfinished_error(path, "it was killed by " + signal);
  }
  switch (WEXITSTATUS(status)) {
    case 0:
      return Verified{.log_damage = report.empty() ? "" : damaged + report};
    case kRefusedExit:
      return refused_error(path, report);
    case kDamagedExit:
      return damage_error(damaged + report);
    case kFatalExit:
      return damage_error(damaged + "the check failed");
    default:
      return unfinished_error(path, report.empty() ? "it ended without a result" : report);
  }
}

}  // namespace

Error damage_error(const std::string& what) {
  break_seal();
  return Error{.message = what, .is_damage = true};
}

Error missing_database_error(const std::string& path) {
  return damage_error(formatted("the database {} is missing, but its journal is there", path));
}

Status verify_schema(const Environment& environment, const std::string& path) {
  try {
    const ReadTransaction view(environment);
    const Status schema = verify_schema(view);
    return schema ? schema
                  : damage_error(
                        formatted("the database {} is damaged: {}", path, schema.error().message));
  } catch (const Refused& refused) {
    return refused_error(path, refused.why.message);
  }
}

Result<Verified> verify_database(const std::string& path, const services::StateMachines& machines,
                                 const OnProgress& on_progress) {
  const Result<Ended> ended =
      run_in_child([&] { return verify_in_this_process(path, machines, on_progress); }, path);
  return ended ? child_verdict(path, ended->status, ended->report) : ended.error();
}

Result<Verified> verify_directory(const std::string& directory,
                                  const services::StateMachines& machines,
                                  const OnProgress& on_progress) try {
  const std::string path = in_directory(directory, kDatabaseFile);
  if (!exists(path)) {
    return missing_database_error(path);
  }
  const Result<Verified> whole = verify_database(path, machines, on_progress);
  if (!whole || !whole->log_damage.empty()) {
    // Remove the seal, so that the next startup verifies the whole database too.
    (void)remove_file(in_directory(directory, kSealFile));
  }
  if (!whole) return whole.error();
  // The database is intact, so it is safe to open it in this process.
  const Result<Environment::Options> options = options_to_read(path);
  if (!options) {
    return options.error();
  }
  const Environment environment(*options);
  evict_from_cache(in_directory(directory, kJournalFile));
  return verify_journal(directory, environment, machines, *whole);
} catch (const std::bad_alloc&) {
  return unfinished_error(directory, "out of memory");
} catch (const DatabaseError& error) {
  return Error{formatted("cannot read the database in {}: {}", directory, error.what())};
}

bool holds_our_schema(const std::string& path) {
  return look_into(path, look_for_schema).has_value();
}

bool holds_tables(const std::string& path, std::initializer_list<const char*> names) {
  const auto look_for_tables = [&](const Transaction& view) -> Finding {
    for (Table table = 0; const char* name : names) {
      if (mdb_dbi_open(view.handle(), name, 0, &table) != MDB_SUCCESS) return std::nullopt;
    }
    return "";
  };
  return look_into(path, look_for_tables).has_value();
}

std::optional<Identity> identity_in(const std::string& path) {
  const Finding encoded = look_into(path, look_for_identity);
  if (!encoded) return std::nullopt;
  return decode_identity(*encoded).value();
}

}  // namespace ticketd::store
