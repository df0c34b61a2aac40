// Reads the journal after a crash.
#include <algorithm>
#include <limits>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "store/journaling/journal.h"

namespace ticketd::store {
namespace {

struct Found {
  RecordHeader header;
  unsigned half = 0;
  std::uint64_t offset = 0;  // from the start of the file
  std::uint64_t end = 0;
  std::string payload;  // left empty if a checkpoint has already stored this record
};

/// The highest sequence numbers of this epoch outside of valid records.
struct Traces {
  std::uint64_t header = 0;
  std::uint64_t receipt = 0;
};

/// Reads a region of the file through a small buffer. One large buffer would be slower, because its
/// page faults would cost more than the extra reads.
class Window {
 public:
  Window(const BlockFile& file, std::uint64_t start, std::uint64_t size)
      : file_(file), start_(start), size_(size) {}

  /// Returns at least `bytes` bytes from offset `at`, or fewer if the region ends first. The result
  /// is valid until the next call.
  Result<std::string_view> from(std::uint64_t at, std::uint64_t bytes) {
    const std::uint64_t left = size_ - at;
    if (at < begin_ || at + std::min(bytes, left) > begin_ + held_.size()) {
      held_.resize(std::min(std::max(bytes, kWindowBytes), left));
      begin_ = at;
      if (Status read = file_.read(start_ + at, held_); !read) {
        return read.error();
      }
    }
    return std::string_view(held_).substr(at - begin_);
  }

 private:
  static constexpr std::uint64_t kWindowBytes = 256 * 1024;

  const BlockFile& file_;
  std::uint64_t start_;
  std::uint64_t size_;
  std::uint64_t begin_ = 0;
  std::string held_;
};

/// Adds all valid records in a half, except those of earlier epochs. Skips invalid bytes between
/// records, and does not search inside valid records.
Status find_records(const BlockFile& file, unsigned half, const JournalShape& shape,
                    const JournalMark& mark, std::vector<Found>& found, Traces& traces) {
  const std::uint64_t start = shape.half_start(half);
  Window window(file, start, shape.half_bytes);
  std::uint64_t at = 0;
  while (at < shape.half_bytes) {
    Result<std::string_view> bytes = window.from(at, kBlockBytes);
    const std::optional<RecordHeader> claimed = bytes ? claimed_header(*bytes) : std::nullopt;
    if (claimed) {
      bytes = window.from(at, Record{*claimed, {}}.file_bytes());
    }
    if (!bytes) {
      return bytes.error();
    }
    const std::optional<Record> record = find_record(*bytes, shape.id);
    if (!record) {
      if (claimed && claimed->epoch == mark.epoch) {
        traces.header = std::max(traces.header, claimed->sequence);
      }
      traces.receipt = std::max(traces.receipt, find_receipt(*bytes, mark.epoch, shape.id));
      at += kBlockBytes;
      continue;
    }
    const std::uint64_t end = at + record->file_bytes();
    if (record->header.epoch >= mark.epoch) {
      const bool stored = record->header.sequence <= mark.sequence;
      found.push_back({record->header, half, start + at, start + end,
                       stored ? std::string() : std::string(record->payload)});
    }
    at = end;
  }
  return {};
}

Error damaged(const BlockFile& file, std::uint64_t offset, const std::string& what) {
  return Error{formatted("the journal {} is damaged at byte {}: {}", file.name(), offset, what)};
}

/// Returns the offset at which the missing record should be. `previous` and `next` are the valid
/// records on either side of the gap.
std::uint64_t expected_offset(const JournalShape& shape, const Found* previous, const Found& next) {
  const std::uint64_t start = shape.half_start(next.half);
  if (next.offset > start && (previous == nullptr || previous->half != next.half)) {
    return start;
  }
  return previous == nullptr ? start : previous->end;
}

Error lost_checkpoints(const BlockFile& file, const Found& record, const JournalMark& mark) {
  return Error{
      formatted("the database is older than its journal: the record at byte {} of {} requires "
                "checkpoint {} of epoch {}, but the database is at checkpoint {} of epoch {}",
                record.offset, file.name(), record.header.checkpoint, record.header.epoch,
                mark.checkpoint, mark.epoch)};
}

/// Appends the record to `replayed`. Fails if it does not directly follow the previous one.
Status take(const BlockFile& file, const JournalShape& shape, const Found& record,
            const Found* previous, Replayed& replayed) {
  if (record.header.sequence != replayed.last_sequence + 1) {
    return damaged(
        file, expected_offset(shape, previous, record),
        formatted(
            "record {} is missing or does not match its hash, but record {} follows at byte {}",
            replayed.last_sequence + 1, record.header.sequence, record.offset));
  }
  std::optional<raft::Save> save = decode_save(record.payload);
  if (!save) {
    return damaged(file, record.offset,
                   formatted("record {} is malformed", record.header.sequence));
  }
  replayed.saves.push_back(std::move(*save));
  replayed.last_sequence = record.header.sequence;
  return {};
}

/// Returns the highest sequence number that was certainly flushed before the power cut, according
/// to the headers of the surviving records.
std::uint64_t last_flushed(const std::vector<Found>& found) {
  std::uint64_t flushed = 0;
  for (const Found& record : found) {
    flushed = std::max(flushed, record.header.sequence - 1 - record.header.unflushed);
  }
  return flushed;
}

}  // namespace

Result<Replayed> replay_journal(const BlockFile& file, const JournalShape& shape,
                                const JournalMark& mark, Ending ending) {
  std::vector<Found> found;
  Traces traces;
  for (unsigned half = 0; half < 2; ++half) {
    if (Status read = find_records(file, half, shape, mark, found, traces); !read) {
      return read.error();
    }
  }
  std::sort(found.begin(), found.end(),
            [](const Found& a, const Found& b) { return a.header.sequence < b.header.sequence; });

  const std::uint64_t flushed =
      ending == Ending::kPower ? last_flushed(found) : std::numeric_limits<std::uint64_t>::max();
  Replayed replayed;
  replayed.last_sequence = mark.sequence;
  const Found* previous = nullptr;
  for (const Found& record : found) {
    if (record.header.checkpoint > mark.checkpoint || record.header.epoch > mark.epoch) {
      return lost_checkpoints(file, record, mark);
    }
    const std::uint64_t next = replayed.last_sequence + 1;
    if (record.header.sequence > next && next > flushed) {
      break;
    }
    if (record.header.sequence > mark.sequence) {
      if (Status taken = take(file, shape, record, previous, replayed); !taken) {
        return taken.error();
      }
    }
    previous = &record;
  }
  // A receipt for an unflushed record may reach the disk before the record does.
  if (ending == Ending::kProcess && traces.receipt > replayed.last_sequence) {
    replayed.end = JournalEnd::kLost;
  } else if (traces.header > replayed.last_sequence) {
    replayed.end = JournalEnd::kUnfinished;
  }
  return replayed;
}

}  // namespace ticketd::store
