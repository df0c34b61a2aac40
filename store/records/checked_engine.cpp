#include "store/records/checked_engine.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "base/key_order.h"
#include "store/files/durable.h"
#include "store/files/restart.h"
#include "store/records/change_format.h"
#include "store/records/deferred_changes.h"

namespace ticketd::store {
namespace {

void read_checked(const Segments::Segment& segment, const StateView& table, std::string& records) {
  const RestartOnCrash guard;
  require_intact(segment.read(table, records));
}

Engine::Checksums checksums_of(const Segments& segments, bool are_allowed) {
  using enum Engine::Checksums;
  return segments.is_complete() ? kComplete : are_allowed ? kBeingAdded : kNone;
}

bool allows_segments(const AppliedState& state) {
  return state.configuration.configuration.log_format() >= raft::kSegmentsSince;
}

class CheckedWalk final : public RecordWalk {
 public:
  CheckedWalk(const StateView& table, const Segments& segments, services::Range range)
      : table_(table),
        segments_(segments),
        range_(std::move(range)),
        next_(range_.after < range_.prefix ? segments.find(range_.prefix)
                                           : segments.after(range_.after)) {}

  std::optional<Change> next() override {
    if (is_rest_in_range_ && in_.remaining() > 0) return read_change(in_);
    std::optional<Change> record = next_checked();
    while (record && (record->key <= range_.after || record->key < range_.prefix)) {
      record = next_checked();
    }
    is_rest_in_range_ = next_ && next_->after.starts_with(range_.prefix);
    if (record) return record->key.starts_with(range_.prefix) ? record : std::nullopt;
    if (segments_.is_complete()) return std::nullopt;
    if (unchecked_ == nullptr) {
      const std::string_view after = std::max<std::string_view>(range_.after, segments_.last());
      unchecked_ = table_.walk({range_.prefix, std::string(after)});
    }
    return unchecked_->next();
  }

 private:
  std::optional<Change> next_checked() {
    if (in_.remaining() == 0) records_.swap(previous_records_);
    while (in_.remaining() == 0 && next_) {
      read_checked(*next_, table_, *records_);
      in_ = ByteReader(*records_);
      next_ = segments_.after(next_->last);
    }
    return read_change(in_);
  }

  const StateView& table_;
  const Segments& segments_;
  const services::Range range_;
  std::optional<Segments::Segment> next_;
  std::unique_ptr<std::string> records_ = std::make_unique<std::string>();
  /// Keeps the previous result valid.
  std::unique_ptr<std::string> previous_records_ = std::make_unique<std::string>();
  ByteReader in_{{}};
  /// True if the records in in_ need not be compared with the range.
  bool is_rest_in_range_ = false;
  std::unique_ptr<RecordWalk> unchecked_;
};

}  // namespace

class CheckedEngine::View final : public StateView {
 public:
  View(CheckedEngine& engine, std::uint64_t generation) : engine_(engine) { renew(generation); }

  std::optional<std::string_view> get(std::string_view key) const override {
    if (!segment_ || key <= segment_->after || key > segment_->last) {
      segment_ = segments_->find(key);
      if (!segment_) return table_->get(key);
      read_checked(*segment_, *table_, records_);
      found_end_ = 0;
    }
    // Keys are often read in order, so begin after the last result if possible.
    if (found_end_ > 0 && key <= found_key_) found_end_ = 0;
    for (ByteReader in(std::string_view(records_).substr(found_end_));
         const std::optional<Change> record = read_change(in);) {
      const int order = compare_keys(record->key, key);
      if (order < 0) continue;
      if (order > 0) break;
      found_end_ = records_.size() - in.remaining();
      found_key_ = record->key;
      return record->value;
    }
    return std::nullopt;
  }

  std::unique_ptr<RecordWalk> walk(const services::Range& range) const override {
    return std::make_unique<CheckedWalk>(*table_, *segments_, range);
  }

  std::size_t estimate_records(char kind) const override {
    return segments_->estimate_records(kind);
  }

  void renew(std::uint64_t generation) override {
    const RestartOnCrash guard;
    const std::lock_guard lock(engine_.mutex_);
    table_ != nullptr ? table_->renew(generation) : void(table_ = engine_.inner_.view(generation));
    segment_.reset();
    // A snapshot may just have replaced the generation. Then the old table is unchanged until this
    // view is renewed again, and the results of a new view are ignored.
    if (table_->checksum()) segments_ = engine_.segments_of(*table_);
  }

  std::optional<std::uint64_t> checksum() const override { return table_->checksum(); }

 private:
  CheckedEngine& engine_;
  std::unique_ptr<StateView> table_;
  std::shared_ptr<const Segments> segments_ = std::make_shared<Segments>();
  /// The segment of the last get(), and its records.
  mutable std::optional<Segments::Segment> segment_;
  mutable std::string records_;
  /// Where the last record that was found ends in records_, or 0. If not 0, also its key.
  mutable std::size_t found_end_ = 0;
  mutable std::string_view found_key_;
};

CheckedEngine::CheckedEngine(Engine& inner, const MetaRecord& record, raft::LogFormat log_format,
                             const StepSizes& steps)
    : inner_(inner),
      steps_(steps),
      generation_(record.generation),
      stored_(std::make_shared<Segments>(
          require_intact(Segments::load(*inner.view(record.generation), record.segments)))),
      storing_(stored_) {
  checksums_ = checksums_of(*stored_, log_format >= raft::kSegmentsSince);
}

std::unique_ptr<StateView> CheckedEngine::view(std::uint64_t generation) {
  return std::make_unique<View>(*this, generation);
}

std::shared_ptr<const Segments> CheckedEngine::segments_of(const StateView& table) const {
  if (table.checksum() == stored_->checksum()) return stored_;
  if (table.checksum() == storing_->checksum()) return storing_;
  fatal_damage("the database has lost a checkpoint");
}

CommitResult CheckedEngine::store(Batch& batch) {
  ByteWriter rows;
  const auto next = std::make_shared<const Segments>(
      batch.switch_to ? after_switch(*batch.switch_to, rows) : after_changes(batch, rows));
  {
    const std::lock_guard lock(mutex_);
    storing_ = next;
  }
  const bool covers_unchecked = checksums_ == Checksums::kBeingAdded && !batch.switch_to &&
                                inner_.view(generation_)->walk({})->next().has_value();
  batch.segments = {rows.take(), next->checksum(), covers_unchecked};
  CommitResult committed = inner_.store(batch);
  generation_ = committed.record.generation;
  checksums_ = checksums_of(*next, checksums_ != Checksums::kNone);
  const std::lock_guard lock(mutex_);
  stored_ = next;
  return committed;
}

Segments CheckedEngine::after_switch(const Switch& to, ByteWriter& rows) const {
  if (!allows_segments(to.state)) return {};
  Segments next = loading_.segments;
  rows.bytes(loading_.rows.view());
  next.complete(loading_.rest, rows);
  return next;
}

Segments CheckedEngine::after_changes(const Batch& batch, ByteWriter& rows) {
  if (checksums_ == Checksums::kNone && batch.applied && allows_segments(*batch.applied)) {
    checksums_ = Checksums::kBeingAdded;
  }
  const std::unique_ptr<StateView> table = inner_.view(generation_);
  const std::shared_ptr<const Segments> before = segments_of(*table);
  if (checksums_ != Checksums::kBeingAdded) {
    return require_intact(before->changed(*table, batch.changes, rows));
  }
  Segments extended = *before;
  extended.extend(*table, steps_.extended_bytes, rows);
  return require_intact(extended.changed(*table, batch.changes, rows));
}

bool CheckedEngine::clear_other_generation() {
  loading_ = {};
  return inner_.clear_other_generation();
}

void CheckedEngine::load(const Records& records) {
  inner_.load(records);
  ByteWriter encoded;
  encoded.bytes(loading_.rest);
  for (const services::Record& record : records) write_change(encoded, {record.key, record.value});
  loading_.rest = loading_.segments.append(encoded.view(), loading_.rows);
}

/// The last step checks the rows that only a starting node would read.
bool CheckedEngine::verify_step() {
  if (!inner_.verify_step()) return false;
  require_intact(Segments::load(*inner_.view(generation_), stored_->checksum()));
  require_intact(DeferredChanges::load(*view(generation_)->walk(DeferredChanges::rows())));
  return true;
}

}  // namespace ticketd::store
