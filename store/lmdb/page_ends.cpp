#include "store/lmdb/page_ends.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "services/limits.h"
#include "services/records.h"

namespace ticketd::store {
namespace {

/// Only one of this many consecutive keys is examined.
constexpr unsigned kExaminedEvery = 16;
/// LMDB adds at least this much to a record.
constexpr std::size_t kNodeBytes = 10;
/// Covers the headers of a page and of a record.
constexpr std::size_t kMarginBytes = 32;

/// Subtracts one from the key, as a big-endian number.
void decrement(std::string& key) {
  for (auto byte = key.rbegin(); byte != key.rend(); ++byte) {
    *byte = static_cast<char>(static_cast<unsigned char>(*byte) - 1);
    if (*byte != '\xff') return;
  }
}

/// Returns the records that would follow `key` on its page. Returns none unless the records before
/// it have consecutive keys, and fill more than half of the page.
std::vector<services::Record> followers(std::string_view key, const Transaction& transaction,
                                        Table table, std::size_t page_bytes) {
  Cursor cursor(transaction, table);
  if (!cursor.seek(key) || cursor.key().starts_with(key.substr(0, key.size() - 1))) return {};
  // Without jemalloc, a page that was just changed may be misaligned. That can only waste space.
  const auto page_of_cursor = [&] {
    return reinterpret_cast<std::uintptr_t>(cursor.key().data()) / page_bytes;
  };
  const auto is_small = [&] { return cursor.value().size() <= page_bytes / 4; };
  const std::uintptr_t page = page_of_cursor();
  std::string expected(key);
  for (std::size_t bytes = 0; bytes < page_bytes / 2 + kMarginBytes;
       bytes += expected.size() + cursor.value().size() + kNodeBytes) {
    decrement(expected);
    if (!cursor.previous() || cursor.key() != expected || page_of_cursor() != page || !is_small()) {
      return {};
    }
  }
  std::vector<services::Record> records;
  for (bool more = cursor.seek(key); more && page_of_cursor() == page; more = cursor.next()) {
    if (!is_small()) return {};
    records.push_back({std::string(cursor.key()), std::string(cursor.value())});
  }
  return records;
}

}  // namespace

void end_page_at(std::string_view key, WriteTransaction& transaction, Table table) {
  if (static_cast<unsigned char>(key.back()) % kExaminedEvery != kExaminedEvery / 2) return;
  const std::size_t page_bytes = transaction.stat(table).ms_psize;
  const std::vector<services::Record> moved = followers(key, transaction, table, page_bytes);
  if (moved.empty()) return;
  const std::string& first = moved.front().key;
  const std::string filler = first + '\0';
  if (filler.size() > services::kMaxKeyBytes || transaction.get(table, filler)) return;
  for (std::size_t i = 1; i < moved.size(); ++i) transaction.remove(table, moved[i].key);
  // The filler does not fit. LMDB puts it on a new page, together with the record before it.
  transaction.put(table, filler, std::string(page_bytes / 2 - kMarginBytes - filler.size(), '\0'));
  // A removal that leaves less than a quarter of a page would pull a record from the old page.
  transaction.put(table, first, std::string(page_bytes / 4 + kMarginBytes, '\0'));
  transaction.remove(table, filler);
  for (const services::Record& record : moved) transaction.put(table, record.key, record.value);
}

}  // namespace ticketd::store
