// The base class of a service that writes requests into the log, and answers them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/answer.h"
#include "services/batch_delay.h"
#include "services/in_flight.h"
#include "services/limits.h"
#include "services/request_queue.h"
#include "services/service.h"

namespace ticketd::services {

/// Queues the requests of a service on the leader, writes them into log entries, and answers them
/// when their entry is applied. When an entry can be written, all queued requests go into it
/// together (group commit).
///
/// A subclass implements make_entry() and on_applied(). If it overrides a public function, it must
/// call this class's too. New services derive from LeaderService, which also carries requests to
/// the leader.
template <class Request, class Outcome>
class Proposer : public Service {
 public:
  using Answer = services::Answer<Outcome>;
  using Queue = RequestQueue<Request, Answer>;
  using Group = typename Queue::Group;

  void start(Host& its_host) override {
    host_ = &its_host;
    number_ = machine().number();
  }
  Wakeup run(const Turn& turn) override {
    // First, because a request that has timed out must not be written.
    refuse_all(queue_.expire(turn.now), Reason::kNoLeader,
               "the request timed out before it was written to the log");
    if (!in_flight_.empty()) in_flight_.passed(host_->state().position().index);
    in_flight_.expire(turn.now);
    turn.may_propose ? propose(turn.now) : batch_delay_.stop();
    Wakeup wakeup;
    if (!in_flight_.empty()) wakeup.index = in_flight_.first_index();
    return wakeup.by(queue_.next_expiry()).by(batch_delay_.until()).by(in_flight_.next_expiry());
  }
  void replaced(raft::Index index) override { in_flight_.skipped_to(index); }
  void leader_changed(Leadership leadership) override {
    if (leadership == Leadership::kHere) return;
    refuse_all(queue_.take_all(), Reason::kNoLeader, "leadership was lost; nothing was done");
  }
  void applied(LogPosition place, const Command& command) override { on_applied(place, command); }
  bool is_idle() const override { return in_flight_.waiting() == 0; }
  void close() override {
    refuse_all(queue_.take_all(), Reason::kNoLeader, "this node is shutting down");
    in_flight_.abandon();
  }
  RequestCounts request_counts() const final {
    return {applied_, queue_.size() + in_flight_.waiting()};
  }
  bool holds_nothing() const override {
    return queue_.holds_nothing() && in_flight_.holds_nothing() && !caching_;
  }
  void check_invariants() const override {
    ENSURE_LE(queue_.size(), Queue::kMaxWaiting);
    ENSURE_LE(in_flight_.waiting(), in_flight_.kMaxHeld - in_flight_.room());
  }

 protected:
  struct Entry {
    std::string bytes;
    /// The command that `bytes` decodes to. Its records are loaded during the replication. May be
    /// null if they are in memory.
    std::unique_ptr<const Command> command;
  };

  // --- For a subclass to implement ---------------------------------------------------------------
  /// Returns the entry for these requests, which it may move from. If the entry has them in a
  /// different order, must reorder the group's waiters likewise.
  virtual Entry make_entry(Group& group, std::uint64_t time_us) = 0;
  /// Called on every member with each command that machine() has decoded, after it was applied.
  /// Must call answer_entry().
  virtual void on_applied(LogPosition place, const Command& command) = 0;

  // --- For a subclass to call --------------------------------------------------------------------
  Host& host() const { return *host_; }
  void wake() { host_->wake(number_); }
  /// Returns a refusal if this member does not lead or is shutting down, and nullopt otherwise.
  std::optional<Refusal> not_serving() const {
    if (host_->life() >= Life::kStopping) {
      return Refusal{Reason::kNoLeader, "this node is shutting down"};
    }
    if (!host_->leads()) return Refusal{Reason::kNoLeader, "this node is not the leader"};
    return std::nullopt;
  }
  /// Returns the reason if this member cannot write entries now, or nullopt if it can.
  std::optional<Refusal> closed() const {
    if (auto refusal = not_serving()) return refusal;
    if (std::string why = host_->why_closed_for(machine().number()); !why.empty()) {
      return Refusal{Reason::kBusy, std::move(why)};
    }
    return std::nullopt;
  }
  /// Returns a refusal if there is no room for this many requests, and nullopt otherwise. Set
  /// `grows` to false for requests that need no new space: they are accepted even if space is low.
  std::optional<Refusal> full(std::size_t requests, bool grows = true) const {
    if (requests > queue_.room()) {
      return Refusal{Reason::kBusy, "too many pending requests; try again"};
    }
    if (!grows) return std::nullopt;
    if (std::string lack = host_->lack_of_space(); !lack.empty()) {
      return Refusal{Reason::kNoSpace, std::move(lack)};
    }
    return std::nullopt;
  }
  /// Requires that closed() and full() return nullopt.
  void enqueue(raft::Time now, Request&& request, Waiter<Answer>&& waiter) {
    batch_delay_.arrived(now, waiter.times);
    queue_.add(std::move(request), std::move(waiter));
    wake();
  }
  /// Queues requests that must share one entry, without requests of other clients in between.
  void enqueue_together(std::vector<Request> requests, std::vector<Waiter<Answer>> waiters) {
    std::size_t size = 0;
    for (const Waiter<Answer>& waiter : waiters) size += waiter.times;
    batch_delay_.arrived(host_->now(), size);
    queue_.add_together(std::move(requests), std::move(waiters));
    wake();
  }
  /// Answers the requests of the entry at `place`, if they wait on this member.
  void answer_entry(LogPosition place, const std::vector<Outcome>& outcomes) {
    answer_entry(place, outcomes, [](std::span<const Outcome> own) { return own.front(); });
  }
  /// For a service whose waiters may stand for several requests (Waiter::times). `to_answer` gets a
  /// span with the results of one waiter.
  template <class Results, class ToAnswer>
  void answer_entry(LogPosition place, const Results& results, ToAnswer to_answer) {
    applied_ += results.size();
    const std::size_t waited = in_flight_.waiting();
    in_flight_.applied(place, results, to_answer);
    batch_delay_.answered(waited - in_flight_.waiting());
  }

 private:
  /// Proposes entries for the queued requests, unless it is better to wait for more requests.
  void propose(raft::Time now) {
    if (queue_.empty() || in_flight_.room() < Queue::kMaxGroup) return batch_delay_.stop();
    if (batch_delay_.wait(now)) return;
    batch_delay_.proposed();
    while (!queue_.empty() && in_flight_.room() >= Queue::kMaxGroup) {
      Group group = queue_.next_group(std::exchange(spare_group_, {}));
      Entry entry = make_entry(group, host_->time_us());
      const Result<LogPosition> place = host_->propose(std::move(entry.bytes));
      if (place) {
        group.requests.clear();
        spare_group_ = {std::move(group.requests),
                        in_flight_.add(*place, std::move(group.waiters))};
        if (entry.command) cache_records(*entry.command);
      } else {
        refuse_all(group.waiters, Reason::kBusy, place.error().message);
      }
    }
  }
  static void refuse_all(const std::vector<Waiter<Answer>>& waiters, Reason why,
                         std::string_view message) {
    for (const Waiter<Answer>& waiter : waiters) waiter.done(Refusal{why, std::string(message)});
  }
  /// Prefetches the records that an entry needs during its replication, so that the entry can be
  /// applied without waiting for the disk.
  void cache_records(const Command& command) {
    if (caching_) return;
    std::vector<std::string> keys;
    command.missing(host_->state(), keys);
    if (keys.empty()) return;
    keys.resize(std::min(keys.size(), kLoadedPerStep));
    caching_ = true;
    host_->cache(std::move(keys), [this] { caching_ = false; });
  }

  Host* host_ = nullptr;
  std::uint8_t number_ = 0;
  Queue queue_;
  /// Empty. Kept to reuse its memory.
  Group spare_group_;
  BatchDelay batch_delay_;
  InFlight<Answer> in_flight_;
  std::uint64_t applied_ = 0;
  bool caching_ = false;
};

}  // namespace ticketd::services
