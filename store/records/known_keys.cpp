#include "store/records/known_keys.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "services/new_records.h"
#include "services/records.h"
#include "store/records/merged_walk.h"

namespace ticketd::store {
namespace {

/// A new filter has room for this many times as many keys. Less would need more scans.
constexpr std::size_t kGrowth = 3;

}  // namespace

bool KnownKeys::Scan::step(const StateView& table, std::size_t limit) {
  std::vector<std::uint64_t> hashes;
  while (kind_ < kinds_.size() && hashes.size() < limit) {
    if (!kinds_[kind_] || read_kind(table, limit, hashes)) ++kind_;
  }
  if (!filter_) filter_.emplace(capacity_ + 2 * estimate_new_keys(table));
  filter_->add_all(hashes);
  keys_ += hashes.size();
  return kind_ == kinds_.size();
}

/// If the result is far too low, the filter is full at once, and is built again.
std::size_t KnownKeys::Scan::estimate_new_keys(const StateView& table) const {
  constexpr std::size_t kUsualChangeBytes = 25;
  std::size_t keys = new_kinds_.any() ? deferred_.bytes() / kUsualChangeBytes : 0;
  for (std::size_t kind = 0; kind < new_kinds_.size(); ++kind) {
    if (new_kinds_[kind]) keys += table.estimate_records(static_cast<char>(kind));
  }
  return keys;
}

bool KnownKeys::Scan::read_kind(const StateView& table, std::size_t limit,
                                std::vector<std::uint64_t>& hashes) {
  const std::string prefix(1, static_cast<char>(kind_));
  if (walks_.empty()) walks_ = deferred_.on_top_of(nullptr, {prefix, {}});
  for (; !walks_.empty(); walks_.pop_back()) {
    const bool has_ended = walks_.back() != nullptr
                               ? read(*walks_.back(), limit, hashes)
                               : read(*table.walk({prefix, last_key_}), limit, hashes);
    if (!has_ended) return false;
    last_key_.clear();
  }
  return true;
}

bool KnownKeys::Scan::read(RecordWalk& walk, std::size_t limit,
                           std::vector<std::uint64_t>& hashes) {
  while (const std::optional<Change> change = walk.next()) {
    if (kind_of(change->key) != kind_) break;
    hashes.push_back(HashedKey(change->key).hash());
    if (hashes.size() == limit) {
      last_key_ = change->key;
      return false;
    }
  }
  return true;
}

std::vector<std::size_t> KnownKeys::select_possible(std::span<const std::string_view> keys) const {
  std::vector<std::size_t> possible;
  if (keys.empty() || !covered_[kind_of(keys.front())]) {
    possible.resize(keys.size());
    std::iota(possible.begin(), possible.end(), 0);
    return possible;
  }
  // While the next keys are hashed, the processor loads their parts of the filter.
  constexpr std::size_t kLookahead = KeyFilter::kLookahead;
  std::array<std::uint64_t, kLookahead> hashes{};
  for (std::size_t i = 0; i < keys.size() + kLookahead; ++i) {
    std::uint64_t& hash = hashes[i % kLookahead];
    if (i >= kLookahead && filter_.may_contain(hash)) possible.push_back(i - kLookahead);
    if (i >= keys.size()) continue;
    hash = HashedKey(keys[i]).hash();
    __builtin_prefetch(filter_.address_of(hash));
  }
  return possible;
}

void KnownKeys::add(const HashedKey& key) {
  if (scan_ != nullptr && scan_->kinds_[kind_of(key.text)]) added_.push_back(key.hash());
  if (is_absent(key)) {
    filter_.add(key.hash());
    ++keys_;
  }
}

void KnownKeys::add_all(const services::NewRecords& records) {
  const bool is_covered = covered_[records.first_byte()];
  const bool is_scanned = scan_ != nullptr && scan_->kinds_[records.first_byte()];
  if (!is_covered && !is_scanned) return;
  std::vector<std::uint64_t> hashes;
  hashes.reserve(records.places().size());
  for (const auto& at : records.places()) hashes.push_back(HashedKey(records.key(at)).hash());
  if (is_scanned) added_.insert(added_.end(), hashes.begin(), hashes.end());
  if (!is_covered) return;
  filter_.add_all(hashes);
  keys_ += hashes.size();
}

void KnownKeys::missed(std::string_view key) {
  if (!covered_[kind_of(key)]) misses_max_ = std::max(misses_max_, ++misses_[kind_of(key)]);
}

bool KnownKeys::needs_scan(std::uint64_t misses) const {
  return scan_ == nullptr && (keys_ > filter_.capacity() || misses_max_ > misses);
}

std::shared_ptr<KnownKeys::Scan> KnownKeys::begin_scan(std::uint64_t misses,
                                                       const DeferredChanges& deferred) {
  Kinds kinds = covered_;
  for (std::size_t kind = 0; kind < kinds.size(); ++kind) {
    if (misses_[kind] > misses) kinds.set(kind);
  }
  const std::size_t expected = std::max<std::size_t>(keys_ - std::min(keys_, removed_), misses);
  scan_ = std::make_shared<Scan>(kinds, kinds & ~covered_, kGrowth * expected, deferred);
  removed_ = 0;
  return scan_;
}

void KnownKeys::end_scan(Scan& scan) {
  if (&scan != scan_.get()) return;
  covered_ = scan.kinds_;
  filter_ = std::move(scan.filter_).value();
  keys_ = scan.keys_ + added_.size();
  filter_.add_all(std::exchange(added_, {}));
  misses_ = {};
  misses_max_ = 0;
  scan_ = nullptr;
}

}  // namespace ticketd::store
