#include "store/lmdb/page_ends.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "services/limits.h"
#include "services/records.h"
#include "store/records/change_format.h"
#include "store/records/key_order.h"

namespace ticketd::store {
namespace {

/// Only one of this many consecutive keys is examined.
constexpr unsigned kExaminedEvery = 16;
/// LMDB adds at least this much to a record.
constexpr std::size_t kNodeBytes = 10;
constexpr std::size_t kOffsetBytes = 2;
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

/// LMDB splits a full page in the middle, unless the new record is its last. So the lines of a
/// register would leave every page half empty, as long as any other record follows them on theirs.
///
/// Call this before `key` is written. If it continues half a page of consecutive keys, moves the
/// records after it to another page, where they stay. Changes no record.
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

std::size_t bytes_on_page(std::string_view key, std::string_view value) {
  return (key.size() + value.size() + kNodeBytes + 1) / 2 * 2;
}

/// LMDB gets the pages that it changes from malloc(). jemalloc aligns them, but not all others do.
bool are_pages_aligned(std::size_t page_bytes) {
  const std::vector samples(4, std::vector<char>(page_bytes));
  return std::ranges::all_of(samples, [page_bytes](const std::vector<char>& sample) {
    return reinterpret_cast<std::uintptr_t>(sample.data()) % page_bytes == 0;
  });
}

/// LMDB searches the whole tree for a key beyond the cursor's page, but only that page for a key
/// within it. So if the record that was just put is the last of its page, this takes the next
/// changes that fit there, and puts the highest first. Returns true if there were any.
[[gnu::flatten]] bool fill_page(Cursor& cursor, ByteReader& in, std::size_t page_bytes) {
  if (!cursor.current()) return false;
  const auto address = reinterpret_cast<std::uintptr_t>(cursor.key().data());
  // A page is filled from its end, and begins with a header and an offset for each record.
  const std::size_t end_of_room = address % page_bytes;
  const std::size_t records =
      (page_bytes - end_of_room) / (bytes_on_page(cursor.key(), cursor.value()) - kOffsetBytes);
  std::size_t used = kMarginBytes + records * kOffsetBytes;
  Change highest{cursor.key(), std::nullopt};
  if (!cursor.next() ||
      (reinterpret_cast<std::uintptr_t>(cursor.key().data()) ^ address) < page_bytes) {
    return false;
  }
  std::size_t count = 0;
  for (ByteReader ahead = in; const std::optional<Change> next = read_change(ahead); ++count) {
    if (!next->value || !kKeyLess(highest.key, next->key) || !kKeyLess(next->key, cursor.key()))
      break;
    used += bytes_on_page(next->key, *next->value);
    if (used > end_of_room) break;
    highest = *next;
  }
  if (count == 0) return false;
  cursor.put(highest.key, *highest.value);
  while (const std::optional<Change> next = read_change(in)) {
    if (--count == 0) break;
    cursor.put(next->key, *next->value);
  }
  return true;
}

}  // namespace

void put_changes(WriteTransaction& transaction, Table table, std::string_view changes) {
  const std::size_t page_bytes = transaction.stat(table).ms_psize;
  Cursor cursor(transaction, table);
  const bool may_fill = are_pages_aligned(page_bytes);
  std::size_t since_filled = 0;
  for (ByteReader in(changes); const std::optional<Change> change = read_change(in);) {
    if (!change->value) {
      transaction.remove(table, change->key);
      continue;
    }
    end_page_at(change->key, transaction, table);
    cursor.put(change->key, *change->value);
    ++since_filled;
    // After a filled page, the first or the second record begins the next one.
    const bool is_examined = since_filled <= 2 || since_filled % kExaminedEvery == 0;
    if (may_fill && is_examined && fill_page(cursor, in, page_bytes)) since_filled = 0;
  }
}

}  // namespace ticketd::store
