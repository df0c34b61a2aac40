// A consistent view of the records in a database.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "services/records.h"

namespace ticketd::store {

/// Iterates over sorted records within a range.
class RecordWalk {
 public:
  virtual ~RecordWalk() = default;
  virtual bool more() const = 0;
  /// key() and value() require more(). The returned views are valid until StateView::renew().
  virtual std::string_view key() const = 0;
  virtual std::string_view value() const = 0;
  virtual void next() = 0;
};

/// A consistent, read-only view of the records. Not thread-safe. A read error calls fatal().
class StateView {
 public:
  virtual ~StateView() = default;
  /// The returned view is valid until renew().
  virtual std::optional<std::string_view> get(std::string_view key) const = 0;
  /// `range` must outlive the returned iterator. `range.limit` is ignored.
  virtual std::unique_ptr<RecordWalk> walk(const services::Range& range) const = 0;
  /// Switches to the newest state of that generation.
  virtual void renew(std::uint64_t generation) = 0;
};

}  // namespace ticketd::store
