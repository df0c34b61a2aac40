#include "store/lmdb/page_ends.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/key_order.h"
#include "services/limits.h"
#include "services/records.h"
#include "store/records/change_format.h"

namespace ticketd::store {
namespace {

/// Only one of this many consecutive keys is examined.
constexpr unsigned kExaminedEvery = 16;
/// LMDB adds at least this much to a record.
constexpr std::size_t kNodeBytes = 10;
constexpr std::size_t kLeafHeaderBytes = 16;
/// Filling pages one by one wastes about one page at the start, so it needs this many.
constexpr std::size_t kFilledPagesMin = 24;
/// After a search for such pages has failed, this many more records are put before the next one.
constexpr std::size_t kPutBetweenSearches = 64;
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

/// Spares most keys the search of end_page_at(), because `cursor` is near them already.
bool may_end_page(std::string_view key, Cursor& cursor) {
  if (static_cast<unsigned char>(key.back()) % kExaminedEvery != kExaminedEvery / 2) return false;
  return cursor.seek(key) && cursor.previous() &&
         cursor.key().starts_with(key.substr(0, key.size() - 1));
}

std::size_t bytes_on_page(std::string_view key, std::string_view value) {
  return (key.size() + value.size() + kNodeBytes + 1) / 2 * 2;
}

/// The encoded changes for one page of LMDB, and the part of them that is the last change.
struct PageOfChanges {
  std::string_view all, last;
};

/// Cuts the first changes into pages, as long as they add small records in ascending order between
/// the keys `after` and `before`. Leaves out a last page that is not full.
[[gnu::flatten]] std::vector<PageOfChanges> full_pages(std::string_view changes,
                                                       std::string_view after,
                                                       std::string_view before,
                                                       std::size_t page_bytes) {
  std::vector<PageOfChanges> pages;
  const char *page = changes.data(), *previous = page;
  std::size_t used = kLeafHeaderBytes;
  for (ChangeCursor change(changes); change && !change.is_removal(); change.advance()) {
    const std::size_t bytes = bytes_on_page(change.key(), change.value());
    if (bytes > page_bytes / 16 || !kKeyLess(after, change.key())) break;
    if (!kKeyLess(change.key(), before)) break;
    if (used + bytes > page_bytes) {
      pages.push_back({change.since(page), change.since(previous)});
      page = change.position();
      used = kLeafHeaderBytes;
    }
    used += bytes;
    previous = change.position();
    after = change.key();
  }
  return pages;
}

[[gnu::flatten]] void put_all(Cursor& cursor, std::string_view changes) {
  for (ChangeCursor change(changes); change; change.advance()) {
    cursor.put(change.key(), change.value());
  }
}

/// LMDB copies all records of a page when it splits it, and searches the whole tree for a key that
/// is not between the first and the last one of the cursor's page. So each page first gets only
/// these two keys, and is split off before it is filled. A temporary value of half a page for each
/// first key forces that split.
void fill_pages(Cursor& cursor, const std::vector<PageOfChanges>& pages, std::size_t page_bytes) {
  const std::string half_page((page_bytes - kLeafHeaderBytes) / 2 - kNodeBytes, '\0');
  const auto begin = [&](const PageOfChanges& page) {
    const std::string_view key = ChangeCursor(page.all).key();
    cursor.put(key, std::string_view(half_page).substr(key.size()));
    put_all(cursor, page.last);
  };
  put_all(cursor, pages.back().last);  // LMDB splits elsewhere if no record follows
  begin(pages.front());
  for (std::size_t i = 0; i < pages.size(); ++i) {
    if (i + 1 < pages.size()) begin(pages[i + 1]);
    put_all(cursor, {pages[i].all.data(), pages[i].last.data()});
  }
}

}  // namespace

void put_changes(WriteTransaction& transaction, Table table, std::string_view changes) {
  const std::size_t page_bytes = transaction.stat(table).ms_psize;
  Cursor cursor(transaction, table);
  std::size_t until_search = kPutBetweenSearches;
  for (ChangeCursor change(changes); change;) {
    const std::string_view key = change.key();
    if (change.is_removal()) {
      transaction.remove(table, key);
    } else {
      if (may_end_page(key, cursor)) end_page_at(key, transaction, table);
      cursor.put(key, change.value());
      --until_search;
    }
    change.advance();
    if (until_search > 0) continue;
    // At the end of the table, LMDB appends quickly and fills its pages without help.
    const std::string_view next = cursor.next() ? cursor.key() : "";
    const std::vector<PageOfChanges> pages = full_pages(change.rest(), key, next, page_bytes);
    until_search = kPutBetweenSearches;
    if (pages.size() < kFilledPagesMin) {
      until_search *= 1 + pages.size();
    } else {
      fill_pages(cursor, pages, page_bytes);
      change = ChangeCursor({pages.back().all.end(), changes.end()});
    }
  }
}

}  // namespace ticketd::store
