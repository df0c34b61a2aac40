// Compares the gate for batches with a plain list, through many overloads and their ends.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "base/random.h"
#include "services/bulk_gate.h"
#include "tests/seed.h"

namespace ticketd::services {
namespace {

/// Weights and times are round, so that they often meet a limit exactly.
class GateModel {
 public:
  void step() {
    now_ = now_ + kTick * random_.below(2);
    const std::uint64_t action = random_.below(100);
    if (action < 25) add_burst();
    if (action >= 25 && action < 50) admit();
    if (action >= 50 && action < 75) finish(random_.below(admitted_.size() + 1));
    if (action >= 75 && action < 80) note_small_request();
    if (action >= 80 && action < 88) postpone();
    if (action >= 88 && action < 98) expire();
    if (action >= 98) refuse_all();
    REQUIRE(std::exchange(turns_, {}) == std::exchange(expected_, {}));
    REQUIRE(gate_.waiting() == waiting_.size());
    REQUIRE(gate_.holds_nothing() == (waiting_.empty() && admitted_.empty()));
    const raft::Time due = waiting_.empty() ? kNever : std::min(waiting_[0].deadline, retry_at_);
    REQUIRE(gate_.next_deadline().value_or(kNever) == due);
  }

  int overloads = 0, rests = 0, skipped_rests = 0;

 private:
  static constexpr raft::Micros kTick = BulkGate::kSharedFor / 25;
  static constexpr raft::Time kNever{UINT64_MAX};
  struct Batch {
    int id = 0;
    std::size_t weight = 0;
    raft::Time deadline;
  };

  void add_burst() {
    const std::size_t weight = BulkGate::kSharedWeightMax / 4 << random_.below(10);
    const raft::Time earliest = now_ + kTick * 25 * random_.below(8);
    for (std::uint64_t left = random_.below(8); left > 0; --left)
      add({++last_id_, weight, earliest + kTick * random_.below(8)});
  }
  void add(const Batch& batch) {
    gate_.add(batch.weight, batch.deadline,
              [this, id = batch.id](const std::optional<Refusal>& refusal) {
                turns_.push_back(refusal ? -id : id);
              });
    std::size_t weight = batch.weight;
    for (const Batch& each : waiting_) weight += each.weight;
    if (weight > BulkGate::kWaitingWeightMax) {
      ++overloads;
      return expected_.push_back(-batch.id);
    }
    retry_at_ = kNever;
    waiting_.insert(std::ranges::upper_bound(waiting_, batch.deadline, {}, &Batch::deadline),
                    batch);
  }
  void admit() {
    const bool has_backlog = random_.chance(1, 4);
    gate_.admit(now_, has_backlog);
    if (std::exchange(has_small_request_, false)) shared_until_ = now_ + BulkGate::kSharedFor;
    const bool is_rest_due =
        now_ < shared_until_ && (now_ < rests_until_ || (has_backlog && now_ < waits_until_));
    const bool is_urgent = std::ranges::any_of(waiting_, [this](const Batch& each) {
      return each.deadline <= now_ + 250'000 * waiting_.size();
    });
    if (is_rest_due && !waiting_.empty()) ++(is_urgent ? skipped_rests : rests);
    if (is_rest_due && !is_urgent) {
      retry_at_ = std::min(retry_at_, now_ + 2'000);
      return;
    }
    const std::size_t limit =
        now_ < shared_until_ ? BulkGate::kSharedWeightMax : BulkGate::kAdmittedWeightMax;
    for (; !waiting_.empty(); waiting_.erase(waiting_.begin())) {
      const Batch& next = waiting_.front();
      if (!admitted_.empty() &&
          std::accumulate(admitted_.begin(), admitted_.end(), next.weight) > limit)
        break;
      admitted_.push_back(next.weight);
      admitted_at_ = now_;
      expected_.push_back(next.id);
    }
    if (!waiting_.empty()) retry_at_ = std::min(retry_at_, now_ + 2'000);
  }
  void finish(std::size_t kept) {
    for (; admitted_.size() > kept; admitted_.pop_back()) {
      gate_.finished(admitted_.back(), now_);
      retry_at_ = kNever;
      if (admitted_.back() <= BulkGate::kSharedWeightMax) continue;
      rests_until_ = now_ + std::min<raft::Micros>(3 * (now_ - admitted_at_), 60'000);
      waits_until_ = now_ + 250'000;
    }
  }
  void note_small_request() {
    gate_.note_small_request();
    has_small_request_ = true;
  }
  void postpone() {
    gate_.postpone(now_);
    retry_at_ = std::min(retry_at_, now_ + 2'000);
  }
  void expire() {
    gate_.expire(now_);
    if (retry_at_ <= now_) retry_at_ = kNever;
    expect_refusals_until(now_);
  }
  void refuse_all() {
    gate_.refuse_all({});
    expect_refusals_until(kNever);
  }
  void expect_refusals_until(raft::Time time) {
    for (; !waiting_.empty() && waiting_[0].deadline <= time; waiting_.erase(waiting_.begin()))
      expected_.push_back(-waiting_[0].id);
  }

  Random random_{test_seed()};
  BulkGate gate_;
  raft::Time now_, admitted_at_, rests_until_, waits_until_, shared_until_, retry_at_ = kNever;
  bool has_small_request_ = false;
  int last_id_ = 0;
  std::vector<Batch> waiting_;
  std::vector<std::size_t> admitted_;
  /// The ids of the batches that had their turn in this step. Negative for a refusal.
  std::vector<int> turns_, expected_;
};

TEST_CASE("the gate admits and refuses the same batches as a model") {
  GateModel model;
  for (int step = 0; step < 50'000; ++step) model.step();
  CHECK(model.overloads > 100);
  CHECK(model.rests > 100);
  CHECK(model.skipped_rests > 100);
}

}  // namespace
}  // namespace ticketd::services
