#include "store/lmdb/record_walk.h"

#include <algorithm>
#include <memory>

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
  try {
    more_ = cursor_.next();
  } catch (const DatabaseError& error) {
    error.end_process();
  }
  return record;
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
