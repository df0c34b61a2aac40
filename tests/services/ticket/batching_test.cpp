#include "services/ticket/batching.h"

#include <doctest/doctest.h>

#include <vector>

namespace ticketd::ticket {
namespace {

constexpr KeyLimits kKeyLimits{.age_us = 7, .keys = 8};

Request taking(std::string sequence, std::uint64_t count, std::string key = {}) {
  return {Kind::kTake, std::move(sequence), count, std::move(key)};
}

struct Batched {
  Batch batch;
  Waiters waiters;
};

/// A request queue whose next_group() returns the requests as a batch.
struct RequestQueue : Proposer::Queue {
  Batched next_group(std::uint64_t stamp_us, KeyLimits limits) {
    Group group = Proposer::Queue::next_group();
    const Batch& batch = builder.build(group, stamp_us, limits);
    return {batch, std::move(group.waiters)};
  }

  BatchBuilder builder;
};

Waiter waiter(std::vector<int>& answered, int name, std::uint64_t deadline = 100) {
  return {[&answered, name](const Answer&) { answered.push_back(name); }, raft::Time(deadline)};
}

TEST_CASE("ticket requests for the same sequence are merged into one operation") {
  RequestQueue queue;
  std::vector<int> answered;
  queue.add(taking("", 1), waiter(answered, 0));
  queue.add(taking("a", 5), waiter(answered, 1));
  queue.add(taking("", 3), waiter(answered, 2));
  Batched group = queue.next_group(42, kKeyLimits);
  CHECK(queue.empty());
  CHECK(group.batch == Batch{42, {}, {{Kind::kTake, "", {1, 3}, ""}, {Kind::kTake, "a", {5}, ""}}});
  for (Waiter& each : group.waiters) each.done(Done{});
  CHECK(answered == std::vector<int>{0, 2, 1});
}

TEST_CASE("the size of a group is limited, and the remaining requests stay in order") {
  RequestQueue queue;
  std::vector<int> answered;
  for (std::size_t i = 0; i < RequestQueue::kMaxGroup + 2; ++i) {
    queue.add(taking("", i + 1), waiter(answered, static_cast<int>(i)));
  }
  CHECK(queue.next_group(0, kKeyLimits).waiters.size() == RequestQueue::kMaxGroup);
  const Batched rest = queue.next_group(0, kKeyLimits);
  REQUIRE(rest.batch.operations.size() == 1);
  CHECK(rest.batch.operations[0].values ==
        std::vector<std::uint64_t>{RequestQueue::kMaxGroup + 1, RequestQueue::kMaxGroup + 2});
}

TEST_CASE("a request repeated N times counts as N requests, and is not split between entries") {
  RequestQueue queue;
  std::vector<int> answered;
  constexpr std::uint32_t kTimes = ticket::kMaxTimes;
  const auto run = [&](std::string sequence, std::uint64_t count, std::uint32_t times, int name) {
    Waiter each = waiter(answered, name);
    each.times = times;
    Request request = taking(std::move(sequence), count);
    request.times = times;
    queue.add(std::move(request), std::move(each));
  };
  run("", 7, 3, 0);
  queue.add(taking("", 1), waiter(answered, 1));
  run("", 2, 2, 2);
  CHECK(queue.size() == 6);
  CHECK(queue.room() == RequestQueue::kMaxWaiting - 6);
  const Batched group = queue.next_group(0, kKeyLimits);
  CHECK(queue.empty());
  REQUIRE(group.batch.operations.size() == 1);
  CHECK(group.batch.operations[0].values == std::vector<std::uint64_t>{7, 7, 7, 1, 2, 2});
  REQUIRE(group.waiters.size() == 3);
  CHECK(group.waiters[2].times == 2);
  // Identical requests that share a waiter are not split. If they do not all fit, they all wait for
  // the next entry.
  for (int i = 0; i < 5; ++i) run("a", 1, kTimes - 1, i);
  std::size_t requests = 0;
  const Batched whole = queue.next_group(0, kKeyLimits);
  for (const Waiter& each : whole.waiters) requests += each.times;
  CHECK(requests == RequestQueue::kMaxGroup / kTimes * (kTimes - 1));
  CHECK(queue.size() == kTimes - 1);
}

TEST_CASE("requests that must be atomic go into the same group, next to each other") {
  RequestQueue queue;
  std::vector<int> answered;
  const auto add = [&](std::size_t number) {
    for (std::size_t i = 0; i < number; ++i) queue.add(taking("a", 1), waiter(answered, 0));
  };
  const auto add_together = [&] {
    queue.add_together({taking("a", 2), taking("b", 2), taking("a", 2)},
                       {waiter(answered, 1), waiter(answered, 2), waiter(answered, 3)});
  };
  add(RequestQueue::kMaxGroup - 2);
  add_together();
  add(1);
  CHECK(queue.size() == RequestQueue::kMaxGroup + 2);
  // Only two of the three requests in the atomic group would fit, so all three move to the next
  // entry.
  CHECK(queue.next_group(0, kKeyLimits).waiters.size() == RequestQueue::kMaxGroup - 2);
  CHECK(queue.next_group(0, kKeyLimits).batch.operations ==
        std::vector<Operation>{{Kind::kTake, "a", {2, 2, 1}, ""}, {Kind::kTake, "b", {2}, ""}});
  CHECK(queue.empty());
  // The group also stays together after earlier requests have expired.
  for (int i = 0; i < 3; ++i) queue.add(taking("a", 1), waiter(answered, 0, 10));
  add(RequestQueue::kMaxGroup - 1);
  add_together();
  CHECK(queue.expire(raft::Time(10)).size() == 3);
  CHECK(queue.next_group(0, kKeyLimits).waiters.size() == RequestQueue::kMaxGroup - 1);
  CHECK(queue.next_group(0, kKeyLimits).waiters.size() == 3);
  add_together();
  CHECK(queue.expire(raft::Time(100)).size() == 3);
}

TEST_CASE("requests leave a full queue in order, without duplicates") {
  RequestQueue queue;
  std::vector<int> answered;
  for (std::size_t i = 0; i < RequestQueue::kMaxWaiting; ++i) {
    queue.add(taking("", i + 1), waiter(answered, static_cast<int>(i), 10 + i % 2));
  }
  CHECK(queue.room() == 0);
  CHECK(queue.next_group(0, kKeyLimits).batch.operations[0].values.back() ==
        RequestQueue::kMaxGroup);
  CHECK(queue.expire(raft::Time(10)).size() ==
        (RequestQueue::kMaxWaiting - RequestQueue::kMaxGroup) / 2);
  std::uint64_t last = RequestQueue::kMaxGroup;
  while (!queue.empty()) {
    const Batched group = queue.next_group(0, kKeyLimits);
    for (const std::uint64_t count : group.batch.operations[0].values) {
      CHECK(count == last + 2);
      last = count;
    }
  }
  CHECK(last == RequestQueue::kMaxWaiting);
  CHECK(queue.room() == RequestQueue::kMaxWaiting);
  CHECK_FALSE(queue.next_expiry());
}

TEST_CASE("requests expire at their deadlines") {
  RequestQueue queue;
  std::vector<int> answered;
  queue.add(taking("", 1), waiter(answered, 0, 10));
  queue.add(taking("", 1), waiter(answered, 1, 20));
  CHECK(queue.expire(raft::Time(9)).empty());
  CHECK(queue.expire(raft::Time(10)).size() == 1);
  CHECK(queue.next_expiry() == raft::Time(20));
}

TEST_CASE("queued requests expire in order of their deadlines, not in order of arrival") {
  RequestQueue queue;
  std::vector<int> answered;
  queue.add(taking("", 1), waiter(answered, 0, 50));
  queue.add(taking("", 1), waiter(answered, 1, 10));
  CHECK(queue.next_expiry() == raft::Time(10));
  Waiters expired = queue.expire(raft::Time(10));
  REQUIRE(expired.size() == 1);
  expired[0].done(Done{});
  CHECK(answered == std::vector<int>{1});
  CHECK(queue.next_group(0, kKeyLimits).waiters.size() == 1);
  CHECK_FALSE(queue.next_expiry());
}

TEST_CASE(
    "ticket requests are not merged across an idempotent request or a different kind of change") {
  RequestQueue queue;
  std::vector<int> answered;
  queue.add(taking("a", 1), waiter(answered, 0));
  queue.add(taking("b", 1), waiter(answered, 1));
  queue.add(taking("a", 2, "key"), waiter(answered, 2));
  queue.add(taking("a", 3), waiter(answered, 3));
  queue.add({Kind::kAdvance, "a", 9, ""}, waiter(answered, 4));
  queue.add(taking("a", 4), waiter(answered, 5));
  queue.add(taking("a", 5), waiter(answered, 6));
  queue.add(taking("b", 6), waiter(answered, 7));
  queue.add({Kind::kRemove, "a", 0, ""}, waiter(answered, 8));
  Batched group = queue.next_group(1, kKeyLimits);
  CHECK(group.batch == Batch{1,
                             kKeyLimits,
                             {{Kind::kTake, "a", {1}, ""},
                              {Kind::kTake, "b", {1, 6}, ""},
                              {Kind::kTake, "a", {2}, "key"},
                              {Kind::kTake, "a", {3}, ""},
                              {Kind::kAdvance, "a", {9}, ""},
                              {Kind::kTake, "a", {4, 5}, ""},
                              {Kind::kRemove, "a", {0}, ""}},
                             /*wall_clock_s=*/0,
                             /*keys_have_users=*/true});
  for (Waiter& each : group.waiters) each.done(Done{});
  CHECK(answered == std::vector<int>{0, 1, 7, 2, 3, 4, 5, 6, 8});
}

TEST_CASE("takes and increments of one sequence are merged only with their own kind") {
  RequestQueue queue;
  std::vector<int> answered;
  queue.add({Kind::kIncrement, "a", 1, ""}, waiter(answered, 0));
  queue.add({Kind::kIncrement, "a", 2, ""}, waiter(answered, 1));
  queue.add(taking("a", 3), waiter(answered, 2));
  queue.add(taking("b", 4), waiter(answered, 3));
  queue.add({Kind::kIncrement, "a", 5, ""}, waiter(answered, 4));
  CHECK(queue.next_group(1, kKeyLimits).batch.operations ==
        std::vector<Operation>{{Kind::kIncrement, "a", {1, 2}, ""},
                               {Kind::kTake, "a", {3}, ""},
                               {Kind::kTake, "b", {4}, ""},
                               {Kind::kIncrement, "a", {5}, ""}});
}

TEST_CASE("every short list of requests is merged as by a plain search, with one reused builder") {
  const std::vector<Request> kinds = {taking("a", 1),
                                      taking("b", 1),
                                      taking("c", 1),
                                      taking("a", 1, "key"),
                                      {Kind::kAdvance, "b", 1, ""}};
  constexpr int kLength = 5;
  constexpr std::size_t kLists = 3'125;  // kinds.size() to the power of kLength
  const auto is_plain = [](const auto& each) {
    return each.kind == Kind::kTake && each.key.empty();
  };
  RequestQueue queue;
  for (std::size_t list = 0; list < kLists; ++list) {
    std::vector<int> answered;
    std::vector<Operation> expected;
    std::vector<std::vector<int>> names;
    std::size_t digits = list;
    for (int name = 1; name <= kLength; ++name, digits /= kinds.size()) {
      Request request = kinds[digits % kinds.size()];
      request.value = static_cast<std::uint64_t>(name);
      std::size_t end = expected.size();
      while (end > 0 && expected[end - 1].sequence != request.sequence) --end;
      if (end == 0 || !is_plain(request) || !is_plain(expected[end - 1])) {
        expected.push_back({request.kind, request.sequence, {}, request.key});
        names.emplace_back();
        end = expected.size();
      }
      expected[end - 1].values.push_back(request.value);
      names[end - 1].push_back(name);
      queue.add(std::move(request), waiter(answered, name));
    }
    const Batched group = queue.next_group(0, kKeyLimits);
    REQUIRE(group.batch.operations == expected);
    for (const Waiter& each : group.waiters) each.done(Done{});
    std::vector<int> order;
    for (const auto& some : names) order.insert(order.end(), some.begin(), some.end());
    REQUIRE(answered == order);
  }
}

TEST_CASE("takes share an operation although each has its own highest") {
  RequestQueue queue;
  std::vector<int> answered;
  for (const std::uint32_t times : {2U, 1U}) {
    Waiter each = waiter(answered, 0);
    each.times = times;
    queue.add({.sequence = "a", .times = times, .highest = 10 * times}, std::move(each));
  }
  queue.add(taking("a", 5), waiter(answered, 1));
  CHECK(
      queue.next_group(0, kKeyLimits).batch ==
      Batch{0, {}, {{Kind::kTake, "a", {1, 1, 1}, "", {20, 20, 10}}, {Kind::kTake, "a", {5}, ""}}});
}

}  // namespace
}  // namespace ticketd::ticket
