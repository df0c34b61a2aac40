#include "services/ticket/batching.h"

#include <iterator>
#include <memory>
#include <unordered_map>
#include <variant>
#include <vector>

#include "base/check.h"

namespace ticketd::ticket {

namespace {

static_assert(kMaxTimes <= Proposer::Queue::kMaxGroup);
static_assert(kMaxGroup <= Proposer::Queue::kMaxGroup);

/// Adds requests to a batch one by one.
class BatchBuilder {
 public:
  void add(Request request, Waiter waiter) {
    const bool plain = request.kind == Kind::kTake && request.key.empty();
    const auto open = open_.find(request.sequence);
    if (plain && open != open_.end()) {
      auto& values = operations_[open->second].values;
      values.insert(values.end(), request.times, request.value);
      waiters_[open->second].push_back(std::move(waiter));
      return;
    }
    if (plain) {
      open_.emplace(request.sequence, operations_.size());
    } else if (open != open_.end()) {
      // Stop merging into the earlier operation, so that later requests cannot overtake this one.
      open_.erase(open);
    }
    keyed_ = keyed_ || !request.key.empty();
    operations_.push_back({request.kind, std::move(request.sequence),
                           std::vector<std::uint64_t>(request.times, request.value),
                           std::move(request.key)});
    waiters_.emplace_back().push_back(std::move(waiter));
  }

  Batched finish(std::uint64_t stamp_us, KeyLimits limits) {
    Batched batched;
    batched.batch.stamp_us = stamp_us;
    if (keyed_) batched.batch.limits = limits;
    batched.batch.operations = std::move(operations_);
    // Avoids a copy if there is only one sequence, which is the usual case.
    batched.waiters = std::move(waiters_.front());
    for (auto more = waiters_.begin() + 1; more != waiters_.end(); ++more) {
      std::move(more->begin(), more->end(), std::back_inserter(batched.waiters));
    }
    return batched;
  }

 private:
  std::vector<Operation> operations_;
  std::vector<Waiters> waiters_;  // one list for each operation
  /// For each sequence, the index of the operation that later kTake requests can be merged into.
  std::unordered_map<std::string, std::size_t> open_;
  bool keyed_ = false;
};

struct PendingGroup {
  std::vector<Answer> answers;
  std::size_t missing = 0;
  GroupDone done;
};

/// A refusal before the log applies to the whole group.
GroupAnswer as_one(std::vector<Answer> answers) {
  if (auto* unknown = std::get_if<Unknown>(&answers.front())) return std::move(*unknown);
  auto* not_done = std::get_if<Refusal>(&answers.front());
  if (not_done != nullptr && !arises_when_applied(not_done->why)) return std::move(*not_done);
  return answers;
}

}  // namespace

Batched to_batch(Proposer::Group group, std::uint64_t stamp_us, KeyLimits limits) {
  BatchBuilder builder;
  for (std::size_t i = 0; i < group.requests.size(); ++i) {
    ENSURE_EQ(group.requests[i].times, group.waiters[i].times);
    builder.add(std::move(group.requests[i]), std::move(group.waiters[i]));
  }
  return builder.finish(stamp_us, limits);
}

std::size_t count(std::span<const Request> requests) {
  std::size_t all = 0;
  for (const Request& request : requests) all += request.times;
  return all;
}

Waiters wait_for_group(std::span<const Request> requests, raft::Time deadline, GroupDone done) {
  ENSURE(!requests.empty());
  auto group = std::make_shared<PendingGroup>();
  group->answers.resize(requests.size());
  group->missing = requests.size();
  group->done = std::move(done);
  Waiters waiters;
  waiters.reserve(requests.size());
  for (std::size_t i = 0; i < requests.size(); ++i) {
    const auto answered = [group, i](Answer answer) {
      group->answers[i] = std::move(answer);
      if (--group->missing == 0) group->done(as_one(std::move(group->answers)));
    };
    waiters.push_back({answered, deadline, requests[i].times});
  }
  return waiters;
}

}  // namespace ticketd::ticket
