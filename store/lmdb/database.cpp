#include "store/lmdb/database.h"

#include <sys/resource.h>

#include <cerrno>
#include <cstring>
#include <new>

#include "base/check.h"
#include "base/key_order.h"
#include "store/files/durable.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/files/page_cache.h"
#include "store/files/seal.h"

namespace ticketd::store {
namespace {

/// LMDB's table of free pages. Each key is a transaction id, and each value is a count followed by
/// page numbers.
constexpr Table kFreeTable = 0;
constexpr unsigned kTablesMax = 8;
constexpr mdb_mode_t kFileMode = 0640;

[[noreturn, gnu::noinline]] void throw_error(int code, const char* what) {
  throw DatabaseError(code, what);
}

void check(int code, const char* what) {
  if (code != MDB_SUCCESS) throw_error(code, what);
}

bool is_for_want_of_space(int code) {
  return code == MDB_MAP_FULL || code == ENOSPC || code == EDQUOT;
}

bool has_file_size_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
}

/// LMDB's own errors are negative. Only damage can cause them, except for the limits. A damaged
/// page number or size also makes LMDB ask the kernel for an impossible write.
bool is_damage(int code) {
  if (code == EFAULT || code == EINVAL || (code == EFBIG && !has_file_size_limit())) return true;
  return code < 0 && code != MDB_MAP_FULL && code != MDB_READERS_FULL && code != MDB_TXN_FULL;
}

/// Called when an assertion in LMDB has failed.
void on_failed_assertion(MDB_env*, const char* what) {
  fatal_damage("the database is damaged: " + std::string(what));
}

MDB_val to_val(std::string_view bytes) {
  // LMDB does not write through this pointer.
  return {bytes.size(), const_cast<char*>(bytes.data())};
}

}  // namespace

DatabaseError::DatabaseError(int code, const std::string& what)
    : std::runtime_error(what + ": " + mdb_strerror(code)), code_(code) {}

void DatabaseError::end_process() const {
  if (code_ == MDB_SUCCESS) fatal_damage(what());
  if (is_damage(code_)) fatal_damage("the database is damaged: " + std::string(what()));
  fatal(what());
}

bool DatabaseError::is_full() const { return is_for_want_of_space(code_); }

std::optional<std::string_view> Transaction::get(Table table, std::string_view key) const {
  MDB_val wanted = to_val(key);
  MDB_val found{};
  const int code = mdb_get(transaction_, table, &wanted, &found);
  if (code == MDB_NOTFOUND) {
    return std::nullopt;
  }
  check(code, "reading the database");
  return view_of(found);
}

MDB_stat Transaction::stat(Table table) const {
  MDB_stat stat{};
  check(mdb_stat(transaction_, table, &stat), "reading the database");
  return stat;
}

std::uint64_t Transaction::bytes_of(Table table) const {
  const MDB_stat pages = stat(table);
  return (pages.ms_branch_pages + pages.ms_leaf_pages + pages.ms_overflow_pages) * pages.ms_psize;
}

ReadTransaction::ReadTransaction(const Environment& environment) {
  check(mdb_txn_begin(environment.handle(), nullptr, MDB_RDONLY, &transaction_),
        "starting to read the database");
}

ReadTransaction::~ReadTransaction() { mdb_txn_abort(transaction_); }

void ReadTransaction::reset() {
  if (live_) {
    mdb_txn_reset(transaction_);
    live_ = false;
  }
}

void ReadTransaction::renew() {
  reset();
  check(mdb_txn_renew(transaction_), "starting to read the database");
  live_ = true;
}

void ReadTransaction::commit() {
  check(mdb_txn_commit(std::exchange(transaction_, nullptr)), "opening the tables of the database");
}

WriteTransaction::WriteTransaction(const Environment& environment) : seal_(environment.seal()) {
  check(mdb_txn_begin(environment.handle(), nullptr, 0, &transaction_),
        "starting to write the database");
}

WriteTransaction::~WriteTransaction() {
  if (transaction_ != nullptr) {
    mdb_txn_abort(transaction_);
  }
}

Table WriteTransaction::open_table(const char* name) {
  Table table = 0;
  check(mdb_dbi_open(transaction_, name, MDB_CREATE, &table), "opening a table of the database");
  // LMDB's default order, so other readers need not set it. Its memcmp() would slow down batches.
  const auto compare = [](const MDB_val* left, const MDB_val* right) {
    return compare_keys(view_of(*left), view_of(*right));
  };
  check(mdb_set_compare(transaction_, table, compare), "opening a table of the database");
  return table;
}

void WriteTransaction::put(Table table, std::string_view key, std::string_view value) {
  MDB_val key_val = to_val(key);
  MDB_val value_val = to_val(value);
  check(mdb_put(transaction_, table, &key_val, &value_val, 0), "writing the database");
}

void WriteTransaction::remove(Table table, std::string_view key) {
  MDB_val key_val = to_val(key);
  const int code = mdb_del(transaction_, table, &key_val, nullptr);
  check(code == MDB_NOTFOUND ? MDB_SUCCESS : code, "removing from the database");
}

void WriteTransaction::clear(Table table) {
  check(mdb_drop(transaction_, table, 0), "removing from the database");
}

void WriteTransaction::append(Table table, std::string_view key, std::string_view value) {
  MDB_val key_val = to_val(key);
  MDB_val value_val = to_val(value);
  check(mdb_put(transaction_, table, &key_val, &value_val, MDB_APPEND), "writing the database");
}

void WriteTransaction::commit() {
  MDB_txn* transaction = transaction_;
  transaction_ = nullptr;  // freed by mdb_txn_commit(), even on failure
  if (seal_ != nullptr) {
    seal_->before_write();
  }
  const int code = mdb_txn_commit(transaction);
  if (seal_ != nullptr && (code == MDB_SUCCESS || is_for_want_of_space(code))) {
    seal_->after_write();
  }
  check(code, "committing to the database");
}

Cursor::Cursor(const Transaction& transaction, Table table) {
  const int code = mdb_cursor_open(transaction.handle(), table, &cursor_);
  if (code == ENOMEM) throw std::bad_alloc();  // a check must not take this for a failed disk
  check(code, "reading the database");
}

Cursor::~Cursor() { mdb_cursor_close(cursor_); }

bool Cursor::move(MDB_cursor_op operation) {
  const int code = mdb_cursor_get(cursor_, &key_, &value_, operation);
  if (code == MDB_NOTFOUND) {
    return false;
  }
  check(code, "reading the database");
  return true;
}

bool Cursor::seek(std::string_view key) {
  key_ = to_val(key);
  return move(MDB_SET_RANGE);
}

void Cursor::put(std::string_view key, std::string_view value) {
  key_ = to_val(key);
  value_ = to_val(value);
  check(mdb_cursor_put(cursor_, &key_, &value_, 0), "writing the database");
}

void Cursor::remove() { check(mdb_cursor_del(cursor_, 0), "removing from the database"); }

Environment::Environment(const Options& options) {
  check(mdb_env_create(&environment_), "opening the database");
  try {
    check(mdb_env_set_maxdbs(environment_, kTablesMax), "opening the database");
    check(mdb_env_set_assert(environment_, on_failed_assertion), "opening the database");
    check(mdb_env_set_mapsize(environment_, options.map_bytes), "mapping the database");
    // Never use MDB_NOSYNC, MDB_NOMETASYNC or MDB_WRITEMAP: with them, a power cut can lose or
    // damage committed data. MDB_NOTLS ties a read transaction to its object instead of the thread
    // that began it.
    unsigned flags = MDB_NOTLS;
    flags |= options.read_only ? static_cast<unsigned>(MDB_RDONLY) : 0U;
    flags |= options.bare_file ? static_cast<unsigned>(MDB_NOSUBDIR | MDB_NOLOCK) : 0U;
    check(mdb_env_open(environment_, options.path.c_str(), flags, kFileMode),
          "opening the database");
    // LMDB keeps its mutexes in this file, where damage could block a thread forever. Other
    // processes open only the bare file.
    if (!options.bare_file) detach_mapping(in_directory(options.path, kReadersFile));
  } catch (...) {
    mdb_env_close(environment_);
    throw;
  }
}

Environment::~Environment() {
  seal_.reset();  // destroy the seal first, because it uses LMDB's file descriptor
  mdb_env_close(environment_);
}

void Environment::keep_seal(const std::string& path, const std::string& boot_id) {
  int descriptor = -1;
  check(mdb_env_get_fd(environment_, &descriptor), "opening the database");
  seal_ = std::make_unique<Seal>(path, descriptor, boot_id);
}

bool Environment::has_name() const {
  int descriptor = -1;
  return mdb_env_get_fd(environment_, &descriptor) != 0 || store::has_name(descriptor);
}

MapUse Environment::map_use(const Transaction& transaction) const {
  MDB_envinfo info{};
  check(mdb_env_info(environment_, &info), "reading the database");
  MapUse use;
  use.page_bytes = transaction.stat(kFreeTable).ms_psize;
  use.pages = info.me_last_pgno + 1;
  Cursor cursor(transaction, kFreeTable);
  for (bool more = cursor.first(); more; more = cursor.next()) {
    std::size_t count = 0;
    ENSURE_GE(cursor.value().size(), sizeof count);
    std::memcpy(&count, cursor.value().data(), sizeof count);
    use.free_pages += count;
  }
  ENSURE_LE(use.free_pages, use.pages);
  constexpr Table kTableOfTables = 1;
  use.own_bytes =
      2 * use.page_bytes + transaction.bytes_of(kFreeTable) + transaction.bytes_of(kTableOfTables);
  return use;
}

}  // namespace ticketd::store
