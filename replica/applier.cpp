#include "replica/applier.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "services/limits.h"

namespace ticketd::replica {

namespace {

/// Maximum number of records to prefetch for entries further back in the queue.
constexpr std::size_t kCachedAhead = services::kLoadedPerStep;
/// Maximum number of prefetch rounds for one entry. Each round follows references from the records
/// loaded so far: for example a session, then its ephemeral nodes, then their parents. An entry
/// that needs more rounds than this is applied with blocking reads, because the cache is probably
/// too small to hold its records.
constexpr int kRoundsMax = 6;
/// Queued entries are decoded ahead of time to find the records that they need. A budget limits
/// this work, and grows by kDecodedPerEntry with each applied entry. Without the budget, a long
/// queue would be decoded again each time its first entry has to wait for the disk.
constexpr std::size_t kDecodedPerEntry = 24, kDecodedMax = kDecodedPerEntry * kCachedAhead;
constexpr std::size_t kDecodedBytesMax = 128 << 10;
/// If the queued entries exceed this size, they are applied with blocking reads, which slows
/// clients down.
constexpr std::size_t kWaitingBytesMax = 32 << 20;

}  // namespace

Applier::Applier(const services::StateMachines& machines, store::Disk& disk, Loop& loop,
                 const store::AppliedState& from, std::size_t bytes_per_turn, Owner& owner)
    : machines_(machines),
      disk_(disk),
      loop_(loop),
      owner_(owner),
      bytes_per_turn_(bytes_per_turn),
      state_store_(disk.state(), from.position),
      configuration_(from.configuration),
      may_decode_(kDecodedMax) {}

std::optional<raft::Time> Applier::caching_since() const {
  return stage_ == Stage::kCaching && !after_save_ ? std::optional(caching_since_) : std::nullopt;
}

void Applier::add(const raft::Entries& committed) {
  for (const raft::Entry& entry : committed) {
    bytes_ += entry.charge();
    entries_.push_back(entry);
  }
  run();
}

void Applier::begin_save(const raft::Entries& saved) {
  std::size_t bytes = 0;
  for (const raft::Entry& entry : saved) bytes += entry.charge();
  is_saving_little_ = bytes <= bytes_per_turn_;
}

void Applier::end_save() {
  is_saving_little_ = false;
  if (!after_save_) return;
  // Wait twice, because a busy loop sends the acknowledgment only in its next round.
  loop_.defer(
      lifetime_.guard([this, next = std::exchange(after_save_, {})] { loop_.defer(next); }));
}

void Applier::begin_install() {
  if (stage_ != Stage::kStopped) stage_ = Stage::kInstalling;
}

void Applier::installed(const store::AppliedState& state) {
  ENSURE(entries_.empty() || entries_.back().index <= state.position.index);
  entries_.clear();
  bytes_ = 0;
  forget_next();
  state_store_.reset(state.position);
  configuration_ = state.configuration;
  if (stage_ != Stage::kStopped) stage_ = Stage::kReady;
}

void Applier::install_failed() {
  if (stage_ == Stage::kStopped) return;
  stage_ = Stage::kReady;
  run();
}

void Applier::run() {
  std::size_t applied_bytes = 0;
  while (!entries_.empty() && may_apply()) {
    const bool fits = applied_bytes + entries_.front().charge() <= bytes_per_turn_;
    if (!fits && applied_bytes > 0 && bytes_ <= kWaitingBytesMax) {
      loop_.defer(lifetime_.guard(begin_caching()));
      break;
    }
    // On a full disk the save may never end, and reads must go on.
    const bool yields = !fits && !decoded_ && is_saving_little_ && !disk_.space().low;
    if (!decode_next()) break;
    if (yields && next_ != nullptr && bytes_ <= kWaitingBytesMax) {
      after_save_ = lifetime_.guard(begin_caching());
      break;
    }
    if (cache_first()) break;
    applied_bytes += entries_.front().charge();
    apply_next();
  }
  if (applied_bytes == 0) return;
  disk_.applied({state_store_.position(), configuration_});
  owner_.on_settled();
}

bool Applier::may_apply() const {
  return stage_ == Stage::kReady || (stage_ == Stage::kCaching && bytes_ > kWaitingBytesMax);
}

void Applier::forget_next() {
  decoded_ = false;
  next_.reset();
  rounds_ = 0;
  needs_many_records_ = false;
  keys_.clear();
  ranges_.clear();
}

/// Decodes the command of the first entry. Returns false, and stops applying, if that fails.
bool Applier::decode_next() {
  const raft::Entry& entry = entries_.front();
  if (decoded_ || entry.type != raft::EntryType::kCommand) return true;
  auto command = machines_.decode(entry.payload.view());
  if (!command) {
    stage_ = Stage::kStopped;
    owner_.on_failed(
        formatted("entry {} cannot be applied: {}; run the same version of ticketd as the leader",
                  entry.index.value, command.error().message));
    return false;
  }
  decoded_ = true;
  next_ = *std::move(command);
  return true;
}

/// Starts to load the records that the first entry needs and that are not cached. Returns false if
/// the entry can be applied now.
bool Applier::cache_first() {
  if (next_ == nullptr || bytes_ > kWaitingBytesMax) return false;
  if (!keys_.empty()) {
    std::vector<std::string> step;
    for (; !keys_.empty() && step.size() < services::kLoadedPerStep; keys_.pop_front()) {
      step.push_back(std::move(keys_.front()));
    }
    owner_.cache(std::move(step), begin_caching());
    return true;
  }
  if (!ranges_.empty()) {
    services::Range range = std::move(ranges_.back());
    ranges_.pop_back();
    owner_.cache(std::move(range), begin_caching());
    return true;
  }
  if (rounds_ == kRoundsMax) return false;
  std::vector<std::string> keys;
  if (disk_.is_behind()) {
    owner_.cache(std::move(keys), begin_caching());  // ends when the disk has caught up
    return true;
  }
  next_->missing(state_store_, keys);
  if (keys.empty()) {
    // Ranges come last, because they may depend on the other records.
    ranges_ = next_->ranges();
    rounds_ = kRoundsMax;
    if (!needs_many_records_) return cache_first();
    loop_.defer(lifetime_.guard(begin_caching()));  // checking them was enough for this turn
    return true;
  }
  needs_many_records_ = needs_many_records_ || keys.size() > services::kLoadedPerStep;
  std::size_t bytes_ahead = 0;
  for (std::size_t i = 1; i < entries_.size() && keys.size() < kCachedAhead && may_decode_ > 0;
       ++i) {
    bytes_ahead += entries_[i].charge();
    if (bytes_ahead > kDecodedBytesMax) break;
    --may_decode_;
    if (entries_[i].type != raft::EntryType::kCommand) continue;
    if (const auto ahead = machines_.decode(entries_[i].payload.view())) {
      (*ahead)->missing(state_store_, keys);
    }
  }
  ++rounds_;
  std::ranges::move(keys, std::back_inserter(keys_));
  return cache_first();
}

/// Returns the callback that continues with the first entry.
std::function<void()> Applier::begin_caching() {
  stage_ = Stage::kCaching;
  caching_since_ = loop_.now();
  return [this, number = ++asked_] {
    // Ignore an outdated callback: a snapshot may have been installed during the read.
    if (stage_ != Stage::kCaching || number != asked_) return;
    stage_ = Stage::kReady;
    run();
    owner_.on_resumed();
  };
}

void Applier::apply_next() {
  const raft::Entry entry = std::move(entries_.front());
  entries_.pop_front();
  may_decode_ = std::min(kDecodedMax, may_decode_ + kDecodedPerEntry);
  bytes_ -= entry.charge();
  const std::unique_ptr<services::Command> command = std::move(next_);
  forget_next();
  state_store_.apply(entry.index, entry.term, command.get());
  if (entry.type == raft::EntryType::kConfiguration) {
    configuration_ = {entry.index, entry.payload.configuration()};
  }
  owner_.on_applied(entry, command.get());
}

void Applier::check_invariants() const {
  std::size_t bytes = 0;
  raft::Index before = state_store_.position().index;
  for (const raft::Entry& entry : entries_) {
    ENSURE_EQ(entry.index, before + 1);
    before = entry.index;
    bytes += entry.charge();
  }
  ENSURE_EQ(bytes, bytes_);
  // An idle Applier must have an empty queue, or the queued entries would never be applied.
  ENSURE(entries_.empty() || stage_ != Stage::kReady);
  ENSURE(decoded_ || next_ == nullptr);
}

}  // namespace ticketd::replica
