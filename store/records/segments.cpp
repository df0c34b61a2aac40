#include "store/records/segments.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/hash.h"
#include "base/key_order.h"
#include "base/text/format.h"
#include "base/text/hex.h"
#include "services/limits.h"
#include "store/records/change_format.h"

namespace ticketd::store {
namespace {

/// A segment is cut into parts of this weight once it has half as much again. The weight of a
/// record is its size plus kRecordWeight, because reading takes time for each record too.
constexpr std::size_t kSegmentWeight = 4'096;
constexpr std::size_t kSegmentWeightMax = kSegmentWeight * 3 / 2;
constexpr std::size_t kRecordWeight = 32;
/// No segment is larger, so more bytes mean damage.
constexpr std::size_t kSegmentBytesMax = services::kMaxValueBytes + 2 * kSegmentWeight;
constexpr std::size_t kBlockRowsMax = 256;
/// The key of a row has at most this much of the segment's last key, and its value has the rest.
constexpr std::size_t kRowKeyBytes = 500;

std::string key_of_row(std::string_view last) {
  ByteWriter key;
  key.bytes(kSegmentRows);
  key.bytes(last.substr(0, kRowKeyBytes));
  if (last.size() > kRowKeyBytes) key.u64(hash64(last));
  return key.take();
}

/// Returns a short key that is at least `low`, and below `high`.
std::string_view key_between(std::string_view low, std::string_view high) {
  const auto common = static_cast<std::size_t>(std::ranges::mismatch(low, high).in1 - low.begin());
  return common + 1 < high.size() ? high.substr(0, common + 1) : low;
}

/// Cuts encoded changes into lists with ascending keys. A checkpoint has only a few.
[[gnu::flatten]] std::vector<std::string_view> sorted_lists(std::string_view changes) {
  std::vector<std::string_view> lists;
  std::string_view previous;
  for (ChangeCursor change(changes); change; change.advance()) {
    if (kKeyLess(std::exchange(previous, change.key()), change.key())) continue;
    lists.push_back(change.since(changes.data()));
    changes = change.rest();
  }
  if (!changes.empty()) lists.push_back(changes);
  return lists;
}

std::string_view first_key(std::string_view changes) { return ChangeCursor(changes).key(); }

[[gnu::flatten]] bool is_too_heavy(std::string_view records) {
  std::size_t weight = records.size();
  for (ChangeCursor record(records); record && weight <= kSegmentWeightMax; record.advance()) {
    weight += kRecordWeight;
  }
  return weight > kSegmentWeightMax;
}

/// Copies changes up to the first removal, or the first key that is not below `bound`.
void copy_below(std::string_view bound, ChangeCursor& change, ByteWriter& out) {
  const char* const first = change.position();
  while (change && !change.is_removal() && kKeyLess(change.key(), bound)) change.advance();
  out.bytes(change.since(first));
}

/// Removes the changes up to the key `last` from the sorted list, and writes the records that
/// result from applying them.
[[gnu::flatten]] void write_changed(std::string_view records, std::string_view& list,
                                    std::string_view last, ByteWriter& out) {
  ChangeCursor record(records), change(list);
  while (change && !kKeyLess(last, change.key())) {
    copy_below(change.key(), record, out);
    if (record && compare_keys(record.key(), change.key()) == 0) record.advance();
    if (!change.is_removal()) out.bytes(change.encoded());
    change.advance();
    copy_below(record ? record.key() : last, change, out);
  }
  out.bytes(record.rest());
  list = change.rest();
}

/// Writes the records after `after` and up to `last`. Returns false if it stopped at `bytes_max`.
[[gnu::flatten]] bool write_records(const StateView& table, std::string_view after,
                                    std::string_view last, std::size_t bytes_max, ByteWriter& out) {
  constexpr std::string_view kAfterRows("\0\xff\xff\xff", 4);
  const auto walk = table.walk({{}, std::string(std::max(after, kAfterRows))});
  while (const std::optional<Change> record = walk->next()) {
    if (kKeyLess(last, record->key)) break;
    if (out.size() + record->value->size() > bytes_max) return false;
    write_change(out, *record);
  }
  return true;
}

}  // namespace

// --- Reading -------------------------------------------------------------------------------------

Status Segments::Segment::read(const StateView& table, std::string& records) const {
  // Check a copy, because the kernel may read a mapped page from the disk again at any time.
  ByteWriter out(std::move(records));
  const bool is_whole = write_records(table, after, last, kSegmentBytesMax, out);
  records = out.take();
  if (is_whole && hash64(records) == checksum) return {};
  return Error{
      formatted("the records of segment {} do not match their checksum", hex(hash64(last)))};
}

Result<Segments> Segments::load(const StateView& table, std::uint64_t checksum) {
  Segments all;
  const std::unique_ptr<RecordWalk> walk = table.walk({std::string(kSegmentRows), {}});
  while (const std::optional<Change> row = walk->next()) {
    ByteReader in(row->value->substr(0, services::kMaxKeyBytes));
    const std::uint64_t of_records = in.u64();
    std::string last(row->key.substr(kSegmentRows.size(), kRowKeyBytes));
    last += in.bytes(in.remaining());
    all.put(last, of_records);
  }
  if (all.checksum_ != checksum) return Error{"its list of segments does not match its checksum"};
  return all;
}

std::string_view Segments::last() const {
  return blocks_.empty() ? std::string_view() : blocks_.back()->back().last;
}

std::size_t Segments::block_of(std::string_view key) const {
  const auto found = std::ranges::partition_point(
      blocks_,
      [key](const std::shared_ptr<Block>& block) { return kKeyLess(block->back().last, key); });
  return static_cast<std::size_t>(found - blocks_.begin());
}

std::optional<Segments::Segment> Segments::find(std::string_view key) const {
  const std::size_t at = block_of(key);
  if (at == blocks_.size()) return std::nullopt;
  const Block& block = *blocks_[at];
  const auto row = std::ranges::lower_bound(block, key, kKeyLess, &Row::last);
  Segment segment{{}, row->last, row->checksum};
  if (row != block.begin()) {
    segment.after = std::prev(row)->last;
  } else if (at > 0) {
    segment.after = blocks_[at - 1]->back().last;
  }
  return segment;
}

std::size_t Segments::estimate_records(char kind) const {
  std::size_t segments = 0;
  for (const std::shared_ptr<Block>& block : blocks_) {
    for (const Row& row : *block) segments += row.last.starts_with(kind) ? 1U : 0U;
  }
  return segments * kSegmentWeight / (2 * kRecordWeight);
}

// --- Changing ------------------------------------------------------------------------------------

void Segments::extend(const StateView& table, std::size_t bytes, ByteWriter& rows) {
  // Too few bytes make no segment, for instance if a large record follows them.
  for (const std::string before(last()); last() == before; bytes *= 2) {
    ByteWriter records;
    const bool ends = write_records(table, before, kEnd, bytes, records);
    const std::string_view rest = append(records.view(), rows);
    if (ends) return complete(rest, rows);
  }
}

std::string_view Segments::append(std::string_view records, ByteWriter& rows) {
  if (!is_too_heavy(records)) return records;
  std::size_t weight = 0;
  std::string_view previous;
  for (ChangeCursor record(records); record; record.advance()) {
    const std::size_t added = record.encoded().size() + kRecordWeight;
    if (weight > 0 && weight + added > kSegmentWeight) {
      set(key_between(previous, record.key()), record.since(records.data()), rows);
      records = record.rest();
      if (!is_too_heavy(records)) break;
      weight = 0;
    }
    weight += added;
    previous = record.key();
  }
  return records;
}

Result<Segments> Segments::changed(const StateView& table, std::string_view changes,
                                   ByteWriter& rows) const {
  Segments next = *this;
  std::string records;
  ByteWriter after;
  for (std::vector<std::string_view> lists = sorted_lists(changes); !lists.empty();
       std::erase(lists, std::string_view())) {
    const std::optional<Segment> segment = find(first_key(std::ranges::min(lists, {}, first_key)));
    if (!segment) break;
    if (Status intact = segment->read(table, records); !intact) return intact.error();
    for (std::string_view& list : lists) {
      if (first_key(list) > segment->last) continue;
      write_changed(records, list, segment->last, after);
      after = ByteWriter(std::exchange(records, after.take()));
    }
    if (!records.empty() || segment->last == kEnd) {
      next.set(segment->last, next.append(records, rows), rows);
    } else {  // the next segment takes over its keys
      next.put(segment->last, std::nullopt);
      write_change(rows, {key_of_row(segment->last), std::nullopt});
    }
  }
  return next;
}

void Segments::set(std::string_view last, std::string_view records, ByteWriter& rows) {
  const std::uint64_t checksum = hash64(records);
  ByteWriter value;
  value.u64(checksum);
  value.bytes(last.substr(std::min(last.size(), kRowKeyBytes)));
  write_change(rows, {key_of_row(last), value.view()});
  put(last, checksum);
}

void Segments::put(std::string_view last, std::optional<std::uint64_t> checksum) {
  if (blocks_.empty()) blocks_.push_back(std::make_shared<Block>(1, Row{std::string(last), 0}));
  const auto place =
      blocks_.begin() + static_cast<std::ptrdiff_t>(std::min(block_of(last), blocks_.size() - 1));
  if (place->use_count() > 1) *place = std::make_shared<Block>(**place);
  Block& block = **place;
  auto row = std::ranges::lower_bound(block, last, kKeyLess, &Row::last);
  if (row == block.end() || row->last != last) row = block.insert(row, {std::string(last), 0});
  const auto hash_of = [last](std::uint64_t value) { return value == 0 ? 0 : hash64(last, value); };
  checksum_ += hash_of(checksum.value_or(0)) - hash_of(row->checksum);
  row->checksum = checksum.value_or(0);
  if (!checksum) block.erase(row);
  if (block.empty()) {
    blocks_.erase(place);
  } else if (block.size() == kBlockRowsMax) {
    const auto middle = block.begin() + kBlockRowsMax / 2;
    auto upper = std::make_shared<Block>(middle, block.end());
    block.erase(middle, block.end());
    block.shrink_to_fit();
    blocks_.insert(place + 1, std::move(upper));
  }
}

}  // namespace ticketd::store
