#include "store/lmdb/record_walk.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "services/limits.h"
#include "store/records/deferred_changes.h"

namespace ticketd::store {

StoredWalk::StoredWalk(const Transaction& transaction, Table table, const services::Range& range)
    : prefix_(range.prefix), cursor_(transaction, table) {
  // LMDB rejects a seek to an empty or overlong key. So truncate the start key, and let the loop
  // below skip any records before the range.
  const std::string_view start =
      std::string_view(std::max(range.prefix, range.after)).substr(0, services::kMaxKeyBytes);
  more_ = start.empty() ? cursor_.first() : cursor_.seek(start);
  while (more_ && cursor_.key() <= range.after) {
    more_ = cursor_.next();
  }
}

[[gnu::flatten]] std::optional<Change> StoredWalk::next() {
  std::optional<Change> record;  // built in place, because a copy would wait for its stores
  if (!more_ || !cursor_.key().starts_with(prefix_)) return record;
  record.emplace().key = cursor_.key();
  record->value = cursor_.value();
  load_page_of(record->key.data());
  try {
    more_ = cursor_.next();
  } catch (const DatabaseError& error) {
    error.end_process();
  }
  return record;
}

/// The records of a page are in the order of their arrival, so the processor cannot predict a walk.
void StoredWalk::load_page_of(const char* byte) {
  constexpr std::size_t kUsualPageBytes = 4096, kCacheLineBytes = 64;
  const char* const page = byte - reinterpret_cast<std::uintptr_t>(byte) % kUsualPageBytes;
  if (std::exchange(page_, page) == page) return;
  for (std::size_t at = 0; at < kUsualPageBytes; at += kCacheLineBytes) load_early(page + at);
}

Result<MergedWalk> walk_state(const Transaction& transaction, Table table) {
  StoredWalk rows(transaction, table, DeferredChanges::rows());
  const Result<DeferredChanges> deferred = DeferredChanges::load(rows);
  if (!deferred) return deferred.error();
  const services::Range all;
  return MergedWalk(
      deferred->on_top_of(std::make_unique<StoredWalk>(transaction, table, all), all));
}

}  // namespace ticketd::store
