// Checksums for the state table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "raft/log_format.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Divides the keys of the state table into consecutive ranges of about one page, and keeps a
/// checksum of all records in each. A segment is always read as a whole, so its checksum reveals a
/// record that is changed, missing or outdated.
///
/// All segments are in memory. The table has a row for each, which only a starting node reads.
/// Copies share most of their memory, so the checkpointer changes a copy while other threads read
/// the original. Functions that change segments append the changes of their rows to `rows`.
class Segments {
 public:
  /// The last key of the final segment. No record comes after it.
  static constexpr std::string_view kEnd = "\xff\xff";

  /// The keys after `after`, up to and including `last`. Valid as long as its Segments.
  struct Segment {
    std::string_view after;
    std::string_view last;
    std::uint64_t checksum = 0;

    /// Replaces `records` with the segment's records, encoded by write_change(). Fails if they do
    /// not match the checksum.
    Status read(const StateView& table, std::string& records) const;
  };

  /// Fails unless the rows in `table` have this checksum().
  static Result<Segments> load(const StateView& table, std::uint64_t checksum);

  /// A checksum of all segments. 0 if there is none.
  std::uint64_t checksum() const { return checksum_; }
  /// The last key that has a segment, or an empty string.
  std::string_view last() const;
  /// Returns true if every possible key has a segment.
  bool is_complete() const { return last() == kEnd; }
  /// Returns nullopt if `key` comes after last().
  std::optional<Segment> find(std::string_view key) const;
  std::optional<Segment> after(std::string_view key) const { return find(std::string(key) + '\0'); }
  /// See StateView::estimate_records(). Assumes that the records are small.
  std::size_t estimate_records(char kind) const;

  /// Adds segments for about `bytes` of the records after last(), which it cannot check.
  void extend(const StateView& table, std::size_t bytes, ByteWriter& rows);
  /// Adds segments for `records`, which come after last() and are encoded by write_change().
  /// Returns the last few of them, which have no segment yet.
  std::string_view append(std::string_view records, ByteWriter& rows);
  /// Adds the final segment, which has these records.
  void complete(std::string_view records, ByteWriter& rows) { set(kEnd, records, rows); }
  /// Returns the segments that `table` will have after `changes` (write_change()). Fails if a
  /// segment that changes is damaged.
  Result<Segments> changed(const StateView& table, std::string_view changes,
                           ByteWriter& rows) const;

 private:
  struct Row {
    std::string last;
    std::uint64_t checksum = 0;
  };
  using Block = std::vector<Row>;

  /// Returns the position of the first block that ends at or after `key`.
  std::size_t block_of(std::string_view key) const;
  void set(std::string_view last, std::string_view records, ByteWriter& rows);
  /// Sets or removes a row in memory.
  void put(std::string_view last, std::optional<std::uint64_t> checksum);

  /// Sorted, and none is empty.
  std::vector<std::shared_ptr<Block>> blocks_;
  std::uint64_t checksum_ = 0;
};

}  // namespace ticketd::store
