// Iterates over several sorted sources as if they were one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/state_view.h"

namespace ticketd::store {

using Walks = std::vector<std::unique_ptr<RecordWalk>>;

struct RecordView {
  std::string_view key;
  std::string_view value;
};

/// Yields the newest change of each key. Ends at the first key without `prefix`, or of
/// kReservedKind. Skips the rows of segments.
class MergedWalk {
 public:
  /// `walks` has the oldest source first.
  explicit MergedWalk(Walks walks, std::string prefix = {});

  std::optional<Change> next();
  /// Like next(), but skips removals.
  std::optional<RecordView> next_record();
  std::size_t skipped_removals() const { return skipped_removals_; }

 private:
  struct Head {
    /// See rank_of().
    std::uint64_t rank = 0;
    std::size_t walk = 0;
  };

  void add_head(std::size_t walk);

  Walks walks_;
  std::string prefix_;
  /// The next change of each walk.
  std::vector<Change> changes_;
  /// The smallest key comes last, and of equal keys the newest.
  std::vector<Head> heads_;
  std::size_t skipped_removals_ = 0;
};

}  // namespace ticketd::store
