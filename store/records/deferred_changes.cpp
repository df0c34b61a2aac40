#include "store/records/deferred_changes.h"

#include <algorithm>
#include <bit>
#include <numeric>
#include <span>
#include <utility>

#include "base/hash.h"
#include "base/key_order.h"
#include "store/records/change_format.h"

namespace ticketd::store {
namespace {

/// Changes are dense if the table has at most this many records between them for each change.
constexpr std::size_t kRecordsPerDenseChange = 4;
/// Changes are judged in parts, because one kind may grow densely in several places.
constexpr std::size_t kJudgedTogether = 512;
/// A checkpoint may have one scattered change for this many of Policy::bytes_max, and still count
/// as quiet. Then writing is cheap, so merging begins.
constexpr std::uint64_t kBytesPerQuietChange = 1 << 20;
/// Merging takes at most about this many checkpoints. Fewer are faster, but delay saves.
constexpr std::uint64_t kSlices = 512, kEagerSlices = 128;
/// A full round merges this many bytes for each byte that is deferred meanwhile.
constexpr std::uint64_t kMergedPerDeferred = 2;
/// A merge may fall this many slices behind that pace. Then its slices grow.
constexpr std::uint64_t kBacklogSlicesMax = 16;
/// A small round has smaller slices than a full one, by at most this factor.
constexpr std::uint64_t kSliceDivisorMax = 16;
/// Runs are combined up to this size. Combining needs as much memory again.
constexpr std::size_t kCombinedBytesMax = 8 << 20;
constexpr std::size_t kSmallRunBytes = 256 << 10, kRunsPerCombination = 8;
/// Eight rows fill a page. Larger values would need adjacent free pages, which become rare.
constexpr std::size_t kRowBytes = 490;
constexpr std::string_view kProgressKey(&kReservedKind, 1);

std::string row_key(std::uint64_t row) {
  std::string key(kProgressKey);
  for (int shift = 56; shift >= 0; shift -= 8) key += static_cast<char>(row >> shift);
  return key;
}

std::string with_checksum(std::string_view bytes) {
  ByteWriter out;
  out.u64(hash64(bytes));
  out.string(bytes);
  return out.take();
}

/// Reads what with_checksum() returned, from the value of `first` and the following rows. Adds the
/// number of these further rows to `row`.
std::optional<std::string> read_checked(const Change& first, RecordWalk& rows, std::uint64_t& row) {
  ByteReader in(*first.value);
  const std::uint64_t checksum = in.u64();
  const std::uint64_t size = in.varint();
  std::string bytes(in.bytes(in.remaining()));
  while (bytes.size() < size) {
    const std::optional<Change> part = rows.next();
    if (!part || part->key != row_key(++row)) return std::nullopt;
    bytes += *part->value;
  }
  if (!in.ok() || bytes.size() != size || hash64(bytes) != checksum) return std::nullopt;
  return bytes;
}

/// Sorts by the first eight bytes in which the keys can differ, so that few comparisons read keys.
/// The first of these bits select a bucket, which leaves little to compare if keys are random.
/// With a plain sort, batches would cost about 3 % more processor time.
[[gnu::flatten]] std::vector<Changes::Entry> sorted_entries(const Changes::Kind& kind) {
  const auto shared = static_cast<std::size_t>(
      std::ranges::mismatch(kind.lowest, kind.highest).in1 - kind.lowest.begin());
  const auto rank = [&](const Changes::Entry& entry) { return rank_of(entry.key.substr(shared)); };
  const int shift = std::countl_zero(kind.entries.size());
  std::vector<std::uint32_t> places((UINT64_MAX >> shift) + 1);
  for (const Changes::Entry& entry : kind.entries) ++places[rank(entry) >> shift];
  std::exclusive_scan(places.begin(), places.end(), places.begin(), 0U);
  std::vector<std::pair<std::uint64_t, const Changes::Entry*>> order(kind.entries.size());
  for (const Changes::Entry& entry : kind.entries) {
    order[places[rank(entry) >> shift]++] = {rank(entry), &entry};
  }
  const auto is_less = [](const auto& left, const auto& right) {
    return left.first != right.first ? left.first < right.first
                                     : left.second->key < right.second->key;
  };
  for (std::uint32_t begin = 0; const std::uint32_t end : places) {
    if (end > begin + 1) std::sort(order.begin() + begin, order.begin() + end, is_less);
    begin = end;
  }
  std::vector<Changes::Entry> sorted(order.size());
  std::ranges::transform(order, sorted.begin(), [](const auto& each) { return *each.second; });
  return sorted;
}

/// Sorted entries point to random places in memory, which the processor cannot predict.
[[gnu::flatten]] void write_entries(std::span<const Changes::Entry> entries, ByteWriter& out) {
  constexpr std::size_t kLookahead = 16;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (i + kLookahead < entries.size()) __builtin_prefetch(entries[i + kLookahead].key.data());
    write_change(out, {entries[i].key, entries[i].value()});
  }
}

/// Returns true if the sorted changes share few pages, like the new lines of a register.
bool are_dense(std::span<const Changes::Entry> changes, const StateView& table) {
  const auto between = table.walk({{}, std::string(changes.front().key)});
  for (std::size_t seen = 0; seen <= kRecordsPerDenseChange * changes.size(); ++seen) {
    const std::optional<Change> record = between->next();
    if (!record || !kKeyLess(record->key, changes.back().key)) return true;
  }
  return false;
}

}  // namespace

// --- Reading -------------------------------------------------------------------------------------

Result<DeferredChanges> DeferredChanges::load(RecordWalk& rows) {
  const Error damaged{"its deferred changes are malformed"};
  DeferredChanges all;
  std::optional<Change> first = rows.next();
  if (!first) return all;
  if (first->key != kProgressKey) return damaged;
  std::uint64_t row = 0;
  const std::string progress = read_checked(*first, rows, row).value_or("");
  ByteReader in(progress);
  all.merging_.first_row = in.u64();
  all.collecting_.first_row = in.u64();
  all.next_row_ = in.u64();
  all.merged_until_ = in.bytes(in.remaining());
  if (!in.ok()) return damaged;
  for (row = all.merging_.first_row; (first = rows.next()); ++row) {
    Round& round = row < all.collecting_.first_row ? all.merging_ : all.collecting_;
    if (first->key != row_key(row)) return damaged;
    std::optional<std::string> bytes = read_checked(*first, rows, row);
    std::shared_ptr<const SortedRun> run = bytes ? SortedRun::of(*std::move(bytes)) : nullptr;
    if (run == nullptr) return damaged;
    round.add(std::move(run));
  }
  if (row != all.next_row_) return damaged;
  all.backlog_bytes_ = kBacklogSlicesMax * all.merging_.bytes / kSlices;  // assume the worst
  return all;
}

std::optional<Change> DeferredChanges::find(const HashedKey& key) const {
  for (const Round* round : {&collecting_, &merging_}) {
    for (auto run = round->runs.rbegin(); run != round->runs.rend(); ++run) {
      if (std::optional<Change> change = (*run)->find(key)) return change;
    }
  }
  return std::nullopt;
}

Walks DeferredChanges::on_top_of(std::unique_ptr<RecordWalk> table,
                                 const services::Range& range) const {
  Walks walks;
  walks.push_back(std::move(table));
  merging_.add_walks(range, walks);
  collecting_.add_walks(range, walks);
  return walks;
}

void DeferredChanges::Round::add_walks(const services::Range& range, Walks& walks) const {
  for (const auto& run : runs) walks.push_back(SortedRun::walk(run, range));
}

bool DeferredChanges::has_key_between(std::string_view first, std::string_view last) const {
  const auto has_one = [&](const auto& run) { return run->has_key_between(first, last); };
  return std::ranges::any_of(collecting_.runs, has_one) ||
         std::ranges::any_of(merging_.runs, has_one);
}

// --- Checkpoints ---------------------------------------------------------------------------------

/// Keeps the number of small runs logarithmic: the new run absorbs each preceding run that is at
/// most as large. Larger runs wait for several others, so that their changes are copied less often.
void DeferredChanges::Round::add(std::shared_ptr<const SortedRun> run) {
  std::size_t combined_bytes = run->bytes().size();
  bytes += combined_bytes;
  merged_after.reset();
  Round combined{{std::move(run)}};
  while (!runs.empty() && runs.back()->bytes().size() <= combined_bytes &&
         runs.back()->bytes().size() + combined_bytes <= kCombinedBytesMax) {
    combined_bytes += runs.back()->bytes().size();
    combined.runs.insert(combined.runs.begin(), std::move(runs.back()));
    runs.pop_back();
  }
  if (combined.runs.size() < (combined_bytes < kSmallRunBytes ? 2 : kRunsPerCombination)) {
    runs.insert(runs.end(), combined.runs.begin(), combined.runs.end());
    return;
  }
  Walks walks;
  combined.add_walks({}, walks);
  MergedWalk merged(std::move(walks));
  ByteWriter out;
  out.reserve(combined_bytes);
  while (const std::optional<Change> change = merged.next()) write_change(out, *change);
  runs.push_back(SortedRun::of(out.take()));
}

std::string DeferredChanges::advance(const Changes& changes, const StateView& table,
                                     const Policy& policy) {
  const bool had_rows = bytes() > 0;
  ByteWriter writes;
  writes.reserve(2 * changes.bytes());
  ByteWriter run;
  std::uint64_t scattered = 0;
  for (const auto& [first_byte, kind] : changes.kinds()) {
    const auto sorted = kind.is_sorted ? std::vector<Changes::Entry>() : sorted_entries(kind);
    for (std::span rest(kind.is_sorted ? kind.entries : sorted); !rest.empty();) {
      const auto part = rest.size() < 2 * kJudgedTogether ? rest : rest.first(kJudgedTogether);
      rest = rest.subspan(part.size());
      // A change must not overtake a deferred change of its key.
      const bool defers =
          has_key_between(part.front().key, part.back().key) || !are_dense(part, table);
      write_entries(part, defers ? run : writes);
      scattered += defers ? part.size() : 0;
    }
  }
  if (run.size() > 0) collecting_.add(SortedRun::of(std::string(run.view())));

  // A single quiet checkpoint may be only the pause between two batches.
  const bool is_quiet = scattered <= policy.bytes_max / kBytesPerQuietChange && !has_backlog();
  const bool stays_quiet = std::exchange(was_quiet_, is_quiet) && is_quiet;
  const bool is_eager = stays_quiet || policy.hurry || policy.bytes_max == 0;
  const bool begins = !is_merging() && (is_eager || collecting_.bytes >= policy.bytes_max);
  if (begins) merging_ = std::exchange(collecting_, {.runs = {}, .first_row = next_row_});
  if (stays_quiet && scattered == 0 && !collecting_.runs.empty() && !collecting_.merged_after) {
    collecting_.merged_after = merged_until_;
  }
  if (merge_slice(plan_slice(run.size(), policy.bytes_max, is_eager), writes)) {
    for (std::uint64_t row = merging_.first_row; row < collecting_.first_row; ++row) {
      write_change(writes, {row_key(row), std::nullopt});
    }
    merging_ = {.runs = {}, .first_row = collecting_.first_row};
    merged_until_.clear();
    backlog_bytes_ = 0;
  }
  if (bytes() == 0) {
    if (had_rows) write_change(writes, {kProgressKey, std::nullopt});
    return writes.take();
  }

  if (run.size() > 0) write_run(run.view(), writes);
  if (begins) collecting_.first_row = next_row_;
  ByteWriter progress;
  for (const auto row : {merging_.first_row, collecting_.first_row, next_row_}) progress.u64(row);
  progress.bytes(merged_until_);
  write_change(writes, {kProgressKey, with_checksum(progress.view())});
  return writes.take();
}

/// The journal's flushes wait for a checkpoint's, so under load each slice should write few pages.
/// A large run is therefore paid for in several slices. The slices of a small round are smaller,
/// because fewer of its changes share a page.
std::uint64_t DeferredChanges::plan_slice(std::uint64_t run_bytes, std::uint64_t bytes_max,
                                          bool is_eager) {
  std::uint64_t due = kMergedPerDeferred * run_bytes;
  if (is_eager) return std::max(bytes_max / kEagerSlices, due + std::exchange(backlog_bytes_, 0));
  const std::uint64_t round = std::clamp(merging_.bytes, bytes_max / kSliceDivisorMax, bytes_max);
  const std::uint64_t slice = round / kSlices;
  due = std::max(slice, due * round / bytes_max + backlog_bytes_);
  backlog_bytes_ = std::min(due - slice, kBacklogSlicesMax * slice);
  return due - backlog_bytes_;
}

/// Writes a little more than `bytes` of merging_ into the table. Returns true if nothing remains.
[[gnu::flatten]] bool DeferredChanges::merge_slice(std::uint64_t bytes, ByteWriter& writes) {
  Walks walks;
  merging_.add_walks({{}, merged_until_}, walks);
  if (collecting_.merged_after) collecting_.add_walks({{}, merged_until_}, walks);
  MergedWalk rest(std::move(walks));
  const std::uint64_t end = writes.size() + bytes;
  while (const std::optional<Change> change = rest.next()) {
    if (merging_.merged_after && !collecting_.merged_after &&
        kKeyLess(*merging_.merged_after, change->key)) {
      break;
    }
    write_change(writes, *change);
    if (writes.size() > end) {
      merged_until_ = change->key;
      return false;
    }
  }
  return true;
}

void DeferredChanges::write_run(std::string_view run, ByteWriter& writes) {
  const std::string checked = with_checksum(run);
  for (std::size_t at = 0; at < checked.size(); at += kRowBytes) {
    write_change(writes, {row_key(next_row_++), std::string_view(checked).substr(at, kRowBytes)});
  }
}

}  // namespace ticketd::store
