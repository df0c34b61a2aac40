// Iterators over sorted records within a range.
#pragma once

#include <string_view>

#include "services/records.h"
#include "store/changes.h"
#include "store/lmdb/database.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Iterates over a table. An error in the constructor throws DatabaseError, and later errors are
/// fatal(). `range` must outlive this object. `range.limit` is ignored.
class StoredWalk final : public RecordWalk {
 public:
  StoredWalk(const Transaction& transaction, Table table, const services::Range& range);

  bool more() const override { return more_; }
  std::string_view key() const override { return cursor_.key(); }
  std::string_view value() const override { return cursor_.value(); }
  void next() override;

 private:
  bool in_range() const { return cursor_.key().starts_with(range_.prefix); }

  const services::Range& range_;
  Cursor cursor_;
  bool more_ = false;
};

/// Iterates over two sets of changes as if they were merged. If both contain a key, the newer
/// change wins.
class ChangesWalk {
 public:
  ChangesWalk(const Changes& newer, const Changes& older, const services::Range& range);

  /// Returns the current change, or null at the end.
  const Changes::value_type* change() const;
  /// Requires that change() is not null.
  void next();

 private:
  /// Returns the change at this position, or null at the end of the set or range.
  const Changes::value_type* at(const Changes& set, Changes::const_iterator position) const;

  const services::Range& range_;
  const Changes& newer_;
  const Changes& older_;
  Changes::const_iterator in_newer_;
  Changes::const_iterator in_older_;
};

}  // namespace ticketd::store
