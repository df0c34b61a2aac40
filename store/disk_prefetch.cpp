// Loads records before they are needed.
//
// The prefetcher reads a range only to bring its pages into memory. The event loop then lists the
// records from its own view, so it never sees outdated values.
#include <utility>

#include "base/check.h"
#include "store/journaled_disk.h"

namespace ticketd::store {
namespace {

/// Reads for followers wait for at most one step of a scan.
constexpr std::size_t kScannedPerStep = 8'192;
/// The fixed cost of a scan, so that a small database is not scanned all the time.
constexpr std::uint64_t kScanCostBytes = 256 << 20;

/// Touches each page of a long value, so that all of them are read from the disk.
void bring_into_memory(std::string_view value) {
  constexpr std::size_t kPageBytes = 4096;
  for (std::size_t at = 0; at < value.size(); at += kPageBytes) {
    (void)*static_cast<const volatile char*>(&value[at]);
  }
  if (!value.empty()) (void)*static_cast<const volatile char*>(&value.back());
}

void page_in(const StateView& table, const std::optional<services::Range>& range) {
  if (!range) return;
  const std::unique_ptr<RecordWalk> walk = table.walk(*range);
  for (std::size_t count = 0, bytes = 0; count < range->limit && bytes < range->bytes_max;
       ++count) {
    const std::optional<Change> record = walk->next();
    if (!record) break;
    bring_into_memory(*record->value);
    bytes += record->value->size();
  }
}

}  // namespace

void JournaledDisk::prefetch(std::vector<std::string> keys, Done done) {
  start_prefetch({.keys = std::move(keys), .range = std::nullopt, .done = std::move(done)});
}

void JournaledDisk::prefetch(services::Range range, Done done) {
  start_prefetch({.keys = {}, .range = std::move(range), .done = std::move(done)});
}

void JournaledDisk::start_prefetch(Prefetch prefetch) {
  ENSURE(!lifetime_.has_ended());
  waiting_prefetches_.push_back(std::move(prefetch));
  post_prefetch();
}

void JournaledDisk::post_prefetch() {
  if (prefetching_ || waiting_prefetches_.empty() || is_behind()) {
    return;
  }
  prefetching_ = true;
  const auto all = std::make_shared<std::vector<Prefetch>>(std::exchange(waiting_prefetches_, {}));
  for (Prefetch& each : *all) each.lookup = overlay_->begin_lookup(std::move(each.keys));
  // If a snapshot is installed in the meantime, the event loop loads the records itself.
  prefetcher_.post([this, all, generation = overlay_->generation()] {
    for (Prefetch& prefetch : *all) {
      const std::unique_ptr<StateView> table = engine_.view(generation);
      if (!table->checksum()) break;
      prefetch.lookup.run(*table);
      page_in(*table, prefetch.range);
    }
    post_to_loop([this, all] { prefetched(*all); });
  });
}

void JournaledDisk::prefetched(std::vector<Prefetch>& all) {
  const auto open = lifetime_.token();
  prefetching_ = false;
  for (Prefetch& prefetch : all) {
    overlay_->hold();
    overlay_->end_lookup(std::move(prefetch.lookup));
    prefetch.done();
    if (!open) {
      return;
    }
    overlay_->let_go();
  }
  post_prefetch();
  scan_if_due();
}

void JournaledDisk::scan_if_due() {
  const std::uint64_t misses =
      (space_.used_bytes + kScanCostBytes) / options_.scanned_bytes_per_miss;
  if (auto scan = overlay_->begin_scan(misses)) {
    post_scan_step(std::move(scan), overlay_->generation());
  }
}

/// If a snapshot is installed in the meantime, the scan reads the wrong table, and is ignored.
void JournaledDisk::post_scan_step(std::shared_ptr<KnownKeys::Scan> scan,
                                   std::uint64_t generation) {
  reader_.post([this, scan = std::move(scan), generation] {
    if (!scan->step(*engine_.view(generation), kScannedPerStep)) {
      return post_scan_step(scan, generation);
    }
    post_to_loop([this, scan] { overlay_->end_scan(*scan); });
  });
}

}  // namespace ticketd::store
