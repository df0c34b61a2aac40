#include "store/lmdb/verify.h"

#include <sys/wait.h>

#include <cstring>
#include <exception>

#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/files/page_cache.h"
#include "store/files/seal.h"
#include "store/files/subprocess.h"
#include "store/lmdb/pages.h"
#include "store/lmdb/schema.h"

namespace ticketd::store {
namespace {

constexpr int kDamagedExit = 1;
constexpr int kRefusedExit = 2;

Error refused_error(const std::string& path, const std::string& why) {
  return Error{"the database " + path + " cannot be used by this ticketd: " + why};
}

Verdict look_for_schema(const std::string& path) {
  try {
    const Result<Environment::Options> options = options_to_read(path);
    if (!options) {
      return {kDamagedExit, options.error().message};
    }
    Environment environment(*options);
    ReadTransaction transaction(environment);
    const Status schema = verify_schema(transaction);
    return schema ? Verdict{} : Verdict{kDamagedExit, schema.error().message};
  } catch (const Refused&) {
    return {};  // the database was written by a different version of ticketd
  } catch (const std::exception& error) {
    return {kDamagedExit, error.what()};
  }
}

/// Reports the encoded identity. A database without one has the default identity.
Verdict look_for_identity(const std::string& path) {
  const Verdict kUnreadable{kRefusedExit, {}};
  try {
    const Result<Environment::Options> options = options_to_read(path);
    if (!options) return kUnreadable;
    Environment environment(*options);
    ReadTransaction transaction(environment);
    Table meta = 0;
    if (!verify_schema(transaction) ||
        mdb_dbi_open(transaction.handle(), "meta", 0, &meta) != MDB_SUCCESS) {
      return kUnreadable;
    }
    const auto value = get_value(transaction, meta, kIdentityKey);
    if (!value) return kUnreadable;
    Result<Identity> identity = *value ? decode_identity(**value) : Identity{};
    if (!identity) return kUnreadable;
    const auto stored = get_value(transaction, meta, kConfigurationKey);
    const auto applied = decode_configuration(stored ? stored->value_or("") : "");
    if (applied && !applied->configuration.empty()) {
      identity->contacts.clear();
      for (const raft::Member& each : applied->configuration.members()) {
        if (each.id.node != identity->node) identity->contacts.push_back(each.addresses.peer);
      }
    }
    constexpr std::size_t kContactsMax = 12;  // more may not fit into the report
    if (identity->contacts.size() > kContactsMax) identity->contacts.resize(kContactsMax);
    return {0, encode_identity(*identity)};
  } catch (...) {
    return kUnreadable;
  }
}

Verdict verify_in_this_process(const std::string& path, const services::StateMachines& machines,
                               const OnProgress& on_progress) {
  try {
    const Result<File> file = File::open(path, File::Mode::kRead);
    if (!file) return {kRefusedExit, file.error().message};
    evict_from_cache(path);
    Status verified = verify_pages(*file, [&](std::uint64_t done, std::uint64_t all) {
      if (on_progress) on_progress("pages", done, all);
    });
    if (verified.ok()) {
      verified = verify_records(path, machines, on_progress);
    }
    return verified ? Verdict{} : Verdict{kDamagedExit, verified.error().message};
  } catch (const Refused& refused) {
    return {kRefusedExit, refused.why.message};
  } catch (const std::exception& error) {
    return {kDamagedExit, error.what()};
  }
}

bool has_succeeded(const Result<Ended>& ended) {
  return ended && WIFEXITED(ended->status) && WEXITSTATUS(ended->status) == 0;
}

Status child_verdict(const std::string& path, int status, const std::string& report) {
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
    return {};
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == kRefusedExit) {
    return refused_error(path, report);
  }
  std::string what = report;
  if (what.empty()) {
    what = WIFSIGNALED(status)
               ? std::string("the check crashed with signal ") + std::to_string(WTERMSIG(status)) +
                     " (" + strsignal(WTERMSIG(status)) + ")"
               : std::string("the check failed");
  }
  return damage_error("the database " + path + " is damaged: " + what);
}

}  // namespace

Error damage_error(const std::string& what) {
  break_seal();
  return Error{.message = what, .is_damage = true};
}

Error missing_database_error(const std::string& path) {
  return damage_error("the database " + path + " is missing, but its journal is there");
}

Status verify_schema(const Environment& environment, const std::string& path) {
  try {
    const ReadTransaction view(environment);
    const Status schema = verify_schema(view);
    return schema ? schema
                  : damage_error("the database " + path + " is damaged: " + schema.error().message);
  } catch (const Refused& refused) {
    return refused_error(path, refused.why.message);
  }
}

Status verify_database(const std::string& path, const services::StateMachines& machines,
                       const OnProgress& on_progress) {
  const Result<Ended> ended =
      run_in_child([&] { return verify_in_this_process(path, machines, on_progress); }, path);
  return ended ? child_verdict(path, ended->status, ended->report) : ended.error();
}

Result<std::string> verify_directory(const std::string& directory,
                                     const services::StateMachines& machines,
                                     const OnProgress& on_progress) try {
  const std::string path = in_directory(directory, kDatabaseFile);
  if (!exists(path)) {
    return missing_database_error(path);
  }
  if (Status whole = verify_database(path, machines, on_progress); !whole) {
    // Remove the seal, so that the next startup verifies the whole database too.
    (void)remove_file(in_directory(directory, kSealFile));
    return whole.error();
  }
  // The database is intact, so it is safe to open it in this process.
  const Result<Environment::Options> options = options_to_read(path);
  if (!options) {
    return options.error();
  }
  const Environment environment(*options);
  evict_from_cache(in_directory(directory, kJournalFile));
  Result<std::string> held = verify_journal(directory, environment, machines);
  return held ? held : damage_error(held.error().message);
} catch (const DatabaseError& error) {
  return Error{"cannot read the database in " + directory + ": " + error.what()};
}

bool holds_our_schema(const std::string& path) {
  return has_succeeded(run_in_child([&] { return look_for_schema(path); }, path));
}

std::optional<Identity> identity_in(const std::string& path) {
  const Result<Ended> ended = run_in_child([&] { return look_for_identity(path); }, path);
  if (!has_succeeded(ended)) return std::nullopt;
  return decode_identity(ended->report).value();
}

}  // namespace ticketd::store
