// C++ wrappers for LMDB, with RAII and exceptions. Only used in store/.
#pragma once

#include <lmdb.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

namespace ticketd::store {

class Seal;

inline std::string_view view_of(const MDB_val& value) {
  return {static_cast<const char*>(value.mv_data), value.mv_size};
}

/// Thrown if an LMDB call fails. Never escapes from store/.
class DatabaseError : public std::runtime_error {
 public:
  DatabaseError(int code, const std::string& what);

  int code() const { return code_; }
  /// Returns true if the map or the disk is full. In this case the failed call has changed nothing,
  /// and may be retried.
  bool is_full() const;
  /// Calls fatal_damage() or fatal(), whichever fits the error.
  [[noreturn]] void end_process() const;

 protected:
  /// For damage that ticketd has found itself. `message` is complete.
  explicit DatabaseError(const std::string& message) : std::runtime_error(message), code_(0) {}

 private:
  int code_;
};

class Environment;

/// The handle of a named database in the file. Valid as long as its Environment exists.
using Table = MDB_dbi;

/// The read functions of ReadTransaction and WriteTransaction. The returned views point into LMDB's
/// memory map, and are valid until the next write or the end of the transaction.
class Transaction {
 public:
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  std::optional<std::string_view> get(Table table, std::string_view key) const;
  MDB_stat stat(Table table) const;
  /// Total size of the table's pages.
  std::uint64_t bytes_of(Table table) const;
  MDB_txn* handle() const { return transaction_; }

 protected:
  Transaction() = default;
  ~Transaction() = default;

  MDB_txn* transaction_ = nullptr;
};

/// A consistent view of the database. LMDB cannot reuse pages while a view is open, so never keep
/// one open while waiting for anything slower than the disk. May be used on any thread, but only on
/// one at a time.
class ReadTransaction : public Transaction {
 public:
  explicit ReadTransaction(const Environment& environment);
  ~ReadTransaction();

  /// Closes the view.
  void reset();
  /// Opens a view of the newest state.
  void renew();
  /// Ends the transaction, and keeps the tables that it has opened open for other transactions.
  void commit();

 private:
  bool live_ = true;
};

/// A write transaction. Only one can be open at a time. It is aborted unless commit() is called.
/// Use it only on the thread that created it.
class WriteTransaction : public Transaction {
 public:
  explicit WriteTransaction(const Environment& environment);
  ~WriteTransaction();

  Table open_table(const char* name);
  void put(Table table, std::string_view key, std::string_view value);
  /// Does nothing if there is no such record.
  void remove(Table table, std::string_view key);
  /// Removes all records. Trusts the branch pages. Unless the table has overflow pages, it reads
  /// nothing of the leaves but the type of the first.
  void clear(Table table);
  /// Requires a key that sorts after all others in the table.
  void append(Table table, std::string_view key, std::string_view value);
  /// When this returns, data and metadata are durable.
  void commit();

 private:
  Seal* seal_;
};

class Cursor {
 public:
  Cursor(const Transaction& transaction, Table table);
  ~Cursor();
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  /// These functions return false at the end of the table.
  bool first() { return move(MDB_FIRST); }
  bool last() { return move(MDB_LAST); }
  bool next() { return move(MDB_NEXT); }
  bool previous() { return move(MDB_PREV); }
  /// Moves to the first record whose key is at least `key`.
  bool seek(std::string_view key);

  std::string_view key() const { return view_of(key_); }
  std::string_view value() const { return view_of(value_); }
  /// Like WriteTransaction::put(), but faster if the key is on the same page as the previous one.
  void put(std::string_view key, std::string_view value);
  /// Removes the current record. The next call of next() moves to the record after it.
  void remove();

 private:
  bool move(MDB_cursor_op operation);

  MDB_cursor* cursor_ = nullptr;
  MDB_val key_{};
  MDB_val value_{};
};

struct MapUse {
  std::uint64_t page_bytes = 0;
  /// `pages` counts all pages that were ever allocated in the file. `free_pages` of them can be
  /// reused.
  std::uint64_t pages = 0;
  std::uint64_t free_pages = 0;
  /// Size of the used pages that belong to no named table.
  std::uint64_t own_bytes = 0;

  std::uint64_t used_bytes() const { return (pages - free_pages) * page_bytes; }
};

class Environment {
 public:
  struct Options {
    std::string path;
    std::uint64_t map_bytes = 0;
    bool read_only = false;
    /// True if `path` is the path of the database file instead of its directory. LMDB then uses no
    /// lock file. Set this when creating a database, or only reading it.
    bool bare_file = false;
  };

  explicit Environment(const Options& options);
  ~Environment();
  Environment(const Environment&) = delete;
  Environment& operator=(const Environment&) = delete;

  MapUse map_use(const Transaction& transaction) const;
  MDB_env* handle() const { return environment_; }
  /// Maintains a seal in the file `path`, so that the next start can detect changes by other
  /// programs (seal.h).
  void keep_seal(const std::string& path, const std::string& boot_id);
  /// Null if there is no seal.
  Seal* seal() const { return seal_.get(); }
  /// Returns false if the file was deleted, so that its data is lost when this object is closed.
  bool has_name() const;

 private:
  MDB_env* environment_ = nullptr;
  std::unique_ptr<Seal> seal_;
};

}  // namespace ticketd::store
