// How much background work is done at a time.
#pragma once

#include <cstddef>

namespace ticketd::store {

/// Only tests change these sizes, so that little data takes many steps. A step with two limits
/// ends at the first that it reaches.
struct StepSizes {
  /// A verification reads this much of the file or of the log. A multiple of 4096.
  std::size_t scrubbed_bytes = 1 << 20;
  std::size_t scrubbed_pages = 512;
  /// A checkpoint adds segments for this many bytes of old records.
  std::size_t extended_bytes = 4 << 20;
  /// A checkpoint may compact this much of the log, however little it adds.
  std::size_t compacted_bytes = 1 << 20;
  /// A transaction loads this much of a snapshot.
  std::size_t loaded_records = 20'000;
  std::size_t loaded_bytes = 8 << 20;
  /// A transaction removes this much of an old generation.
  std::size_t cleared_records = 10'000;
  std::size_t cleared_bytes = 4 << 20;
};

}  // namespace ticketd::store
