#include "services/ticket/batching.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <utility>
#include <variant>
#include <vector>

#include "base/check.h"

namespace ticketd::ticket {

namespace {

static_assert(kMaxTimes <= Proposer::Queue::kMaxGroup);
static_assert(kMaxGroup <= Proposer::Queue::kMaxGroup);

/// Returns true if more requests of the same kind and sequence can be merged into the operation.
bool is_mergeable(const Operation& operation) {
  return takes_numbers(operation.kind) && operation.key.empty();
}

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

[[gnu::flatten]] Batch& BatchBuilder::build(Proposer::Group& group, std::uint64_t stamp_us,
                                            KeyLimits limits) {
  batch_.operations.clear();
  batch_.operations.reserve(group.requests.size());
  batch_.stamp_us = stamp_us;
  batch_.limits = {};
  batch_.keys_have_users = false;
  operation_of_.clear();
  for (std::size_t i = 0; i < group.requests.size(); ++i) {
    ENSURE_EQ(group.requests[i].times, group.waiters[i].times);
    if (!group.requests[i].key.empty()) {
      batch_.limits = limits;
      batch_.keys_have_users = true;
    }
    operation_of_.push_back(add(group.requests[i]));
  }
  if (!open_.empty()) open_.clear();  // clear() visits all buckets, even if they are empty
  if (!std::is_sorted(operation_of_.begin(), operation_of_.end())) sort(group.waiters);
  return batch_;
}

/// Returns the index of the request's operation.
std::size_t BatchBuilder::add(Request& request) {
  std::vector<Operation>& operations = batch_.operations;
  const auto merge_into = [&](std::size_t index) {
    operations[index].values.push_back(request.value, request.times);
    if (request.highest) {
      operations[index].highest.resize(operations[index].values.size(), *request.highest);
    }
    return index;
  };
  const auto fits = [&](std::size_t index) {
    return request.key.empty() && operations[index].kind == request.kind &&
           operations[index].highest.empty() == !request.highest;
  };
  const bool last_is_open = !operations.empty() && is_mergeable(operations.back());
  const bool continues_last = last_is_open && operations.back().sequence == request.sequence;
  if (continues_last && fits(operations.size() - 1)) return merge_into(operations.size() - 1);
  if (const auto open = open_.find(request.sequence); open != open_.end()) {
    if (fits(open->second)) return merge_into(open->second);
    // Stop merging into the earlier operation, so that later requests cannot overtake this one.
    open_.erase(open);
  }
  if (last_is_open && !continues_last) {
    open_.emplace(operations.back().sequence, operations.size() - 1);
  }
  Operation& operation = operations.emplace_back();
  operation.kind = request.kind;
  operation.sequence = std::move(request.sequence);
  operation.key = std::move(request.key);
  if (!operation.key.empty()) operation.user = request.user;
  return merge_into(operations.size() - 1);
}

/// A stable counting sort by operation.
void BatchBuilder::sort(Waiters& waiters) const {
  std::vector<std::size_t> next(batch_.operations.size() + 1);
  for (const std::size_t operation : operation_of_) ++next[operation + 1];
  std::partial_sum(next.begin(), next.end(), next.begin());
  Waiters sorted(waiters.size());
  for (std::size_t i = 0; i < waiters.size(); ++i) {
    sorted[next[operation_of_[i]]++] = std::move(waiters[i]);
  }
  waiters = std::move(sorted);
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
