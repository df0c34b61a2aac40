// A consistent view of the records in a database.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "services/records.h"

namespace ticketd::store {

/// The first byte of the keys that the store uses for itself. No service may use it.
inline constexpr char kReservedKind = '\xff';
/// The rows of Segments have this reserved kind. They come first, because LMDB fills its pages only
/// if records are appended at the end.
inline constexpr std::string_view kSegmentRows("\0", 1);

/// A record, or its removal if `value` is unset.
struct Change {
  std::string_view key;
  std::optional<std::string_view> value;
};

/// Iterates over records or changes, in the order of their keys.
class RecordWalk {
 public:
  virtual ~RecordWalk() = default;
  /// Returns nullopt at the end. The views outlast one further call, but not this object or a
  /// change of its source (StateView::renew()).
  virtual std::optional<Change> next() = 0;
};

/// A consistent, read-only view of the state table. Not thread-safe. Damage is fatal_damage().
class StateView {
 public:
  virtual ~StateView() = default;
  /// The returned view is valid until the next call of get() or renew().
  virtual std::optional<std::string_view> get(std::string_view key) const = 0;
  /// `range.limit` is ignored.
  virtual std::unique_ptr<RecordWalk> walk(const services::Range& range) const = 0;
  /// Guesses how many keys begin with this byte, without reading them. 0 if that is not possible.
  virtual std::size_t estimate_records(char /*kind*/) const { return 0; }
  /// Switches to the newest state of that generation.
  virtual void renew(std::uint64_t generation) = 0;
  /// Returns MetaRecord::segments, or nullopt if the view's generation is not the current one.
  virtual std::optional<std::uint64_t> checksum() const = 0;
};

}  // namespace ticketd::store
