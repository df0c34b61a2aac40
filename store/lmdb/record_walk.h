// Iterators over the records in LMDB.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "services/records.h"
#include "store/lmdb/database.h"
#include "store/records/merged_walk.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Iterates over a table. An error in the constructor throws DatabaseError, and later errors end
/// the process. `range.limit` is ignored.
class StoredWalk final : public RecordWalk {
 public:
  StoredWalk(const Transaction& transaction, Table table, const services::Range& range);

  std::optional<Change> next() override;

 private:
  const std::string prefix_;
  Cursor cursor_;
  bool more_ = false;
};

/// Returns a walk over the state in this table, including its deferred changes. Fails if those are
/// damaged.
Result<MergedWalk> walk_state(const Transaction& transaction, Table table);

}  // namespace ticketd::store
