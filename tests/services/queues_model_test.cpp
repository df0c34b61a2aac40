// Compares the queue of requests and the requests in flight with plain lists. The requests are so
// large that they fill several entries, which no simulated client achieves.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <vector>

#include "base/random.h"
#include "services/in_flight.h"
#include "services/request_queue.h"
#include "tests/seed.h"

namespace ticketd::services {
namespace {

/// Requests and outcomes are numbers. The outcome of a request is the request itself.
class QueuesModel {
 public:
  /// Adds requests until no further group fits.
  void fill() {
    while (queue_.room() >= Queue::kMaxGroup) add();
  }

  void step() {
    now_ = now_ + random_.below(3);
    const std::uint64_t action = random_.below(100);
    if (action < 50) add();
    if (action >= 50 && action < 70) propose();
    if (action >= 70 && action < 85) apply();
    if (action >= 85) expire();
    REQUIRE(answers_ == expected_);
    answers_.clear();
    expected_.clear();
    std::size_t queued = 0, waiting = 0;
    bool wakes_in_time = true;
    for (const Asked& asked : queued_) {
      queued += asked.times;
      wakes_in_time &= queue_.next_expiry() && queue_.next_expiry() <= asked.deadline;
    }
    for (const auto& [id, asked] : proposed_) {
      waiting += asked.times;
      wakes_in_time &= in_flight_.next_expiry() && in_flight_.next_expiry() <= asked.deadline;
    }
    REQUIRE(wakes_in_time);
    REQUIRE(queue_.size() == queued);
    REQUIRE(in_flight_.waiting() == waiting);
    REQUIRE((waiting > 0 || in_flight_.room() == in_flight_.kMaxHeld));
  }

 private:
  using Queue = RequestQueue<int, Answer<int>>;
  /// In place of an outcome.
  static constexpr int kRefused = -1, kUnknown = -2;
  struct Asked {
    int id = 0, group = 0;
    std::uint32_t times = 0;
    raft::Time deadline;
    LogPosition place{};
  };

  /// Like a Proposer, adds nothing to a queue that is full.
  void add() {
    if (queue_.room() < Queue::kMaxGroup) return;
    const raft::Time deadline = now_ + random_.between(1, 60);
    const int group = last_id_;
    std::vector<int> requests;
    Queue::Waiters waiters;
    for (std::uint64_t i = random_.between(1, 4); i > 0; --i) {
      const int id = ++last_id_;
      const auto times = static_cast<std::uint32_t>(256 * random_.between(1, 4) - random_.below(2));
      const auto done = [this, id](const Answer<int>& answer) {
        const int failure = std::holds_alternative<Refusal>(answer) ? kRefused : kUnknown;
        answers_.emplace(id, answer.index() == 0 ? std::get<0>(answer) : failure);
      };
      requests.push_back(id);
      waiters.push_back({done, deadline, times});
      queued_.push_back({id, group, times, deadline});
    }
    if (requests.size() == 1) return queue_.add(group + 1, std::move(waiters.front()));
    queue_.add_together(std::move(requests), std::move(waiters));
  }

  /// An entry gets as many whole groups as fit. Sometimes a later term reuses the indexes.
  void propose() {
    if (queue_.empty() || in_flight_.room() < Queue::kMaxGroup) return;
    if (random_.chance(1, 6)) last_ = {applied_, raft::Term(last_.term.value + 1)};
    last_.index = std::max(last_.index, applied_) + 1;
    std::size_t end = 0;
    for (std::size_t i = 0, size = 0; i < queued_.size(); ++i) {
      size += queued_[i].times;
      const bool ends_group = i + 1 == queued_.size() || queued_[i + 1].group != queued_[i].group;
      if (size <= Queue::kMaxGroup && ends_group) end = i + 1;
    }
    std::vector<int> requests;
    for (; end > 0; --end, queued_.pop_front()) {
      Asked& asked = queued_.front();
      asked.place = last_;
      requests.push_back(asked.id);
      proposed_[asked.id] = asked;
      outcomes_[last_].insert(outcomes_[last_].end(), asked.times, asked.id);
    }
    Queue::Group group = queue_.next_group();
    REQUIRE(group.requests == requests);
    in_flight_.add(last_, std::move(group.waiters));
  }

  void apply() {
    const bool is_snapshot = random_.chance(1, 8);
    applied_ = applied_ + (is_snapshot ? random_.between(1, 3) : 1);
    const LogPosition place{applied_, raft::Term(last_.term.value - random_.below(2))};
    std::erase_if(proposed_, [&](const auto& each) {
      const Asked& asked = each.second;
      if (asked.place.index > applied_) return false;
      const int outcome = asked.place == place ? asked.id : kRefused;
      expected_.emplace(asked.id, is_snapshot ? kUnknown : outcome);
      return true;
    });
    if (is_snapshot) return in_flight_.skipped_to(applied_);
    in_flight_.applied(place, outcomes_[place],
                       [](std::span<const int> own) { return std::min(own.front(), own.back()); });
  }

  void expire() {
    const auto expires = [this](const Asked& asked, int answer) {
      if (asked.deadline <= now_) expected_.emplace(asked.id, answer);
      return asked.deadline <= now_;
    };
    std::erase_if(queued_, [&](const Asked& asked) { return expires(asked, kRefused); });
    std::erase_if(proposed_, [&](const auto& each) { return expires(each.second, kUnknown); });
    for (const Queue::Waiter& waiter : queue_.expire(now_)) waiter.done(Refusal{});
    in_flight_.expire(now_);
  }

  Random random_{test_seed()};
  Queue queue_;
  InFlight<Answer<int>> in_flight_;
  raft::Time now_;
  raft::Index applied_;
  LogPosition last_{raft::Index(0), raft::Term(1)};
  int last_id_ = 0;
  std::deque<Asked> queued_;
  std::map<int, Asked> proposed_;
  std::map<LogPosition, std::vector<int>> outcomes_;
  /// The answers of the current step, by request.
  std::multimap<int, int> answers_, expected_;
};

TEST_CASE("each queued request gets the answer of a model, whatever happens to its entry") {
  QueuesModel model;
  for (int step = 0; step < 5'000; ++step) {
    if (step % 500 == 0) model.fill();
    model.step();
  }
}

}  // namespace
}  // namespace ticketd::services
