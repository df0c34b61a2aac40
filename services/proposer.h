// Writes the requests of a service into the log, and answers them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "services/answer.h"
#include "services/batch_delay.h"
#include "services/in_flight.h"
#include "services/request_queue.h"
#include "services/service.h"

namespace ticketd::services {

/// Queues the requests of a service on the leader, writes them into log entries, and answers them
/// when their entry is applied. When an entry can be written, all queued requests go into it
/// together (group commit).
///
/// Each service owns a Proposer. The service implements services::Service by calling the Proposer's
/// functions of the same names, and describes its requests with `Traits`:
///
///   struct Traits {
///     using Request = ...;
///     using Outcome = ...;  // of one request in an entry that was applied
///     using Answer = ...;   // an outcome, or how the request ended without one
///     static Answer done(std::span<const Outcome> run);  // see Waiter::times
///     // For forward() and serve(): between members.
///     static std::string encode(const Request& request);
///     static std::optional<Request> decode_request(std::string_view bytes);
///     static std::string encode(const Outcome& outcome);
///     static std::optional<Outcome> decode_outcome(std::string_view bytes);
///   };
///
/// See tests/counter for a minimal service.
template <class Traits>
class Proposer {
 public:
  using Request = typename Traits::Request;
  using Outcome = typename Traits::Outcome;
  using Answer = typename Traits::Answer;
  using Done = std::function<void(Answer)>;
  using Queue = RequestQueue<Request, Answer>;
  using Waiter = typename Queue::Waiter;
  using Waiters = typename Queue::Waiters;
  using Group = typename Queue::Group;
  struct Entry {
    std::string bytes;
    /// The command that was decoded from `bytes`.
    std::unique_ptr<const Command> command;
    /// The waiters, in the order of the entry's outcomes.
    Waiters waiters;
  };

  void start(Host& host) { host_ = &host; }

  // --- At the leader -----------------------------------------------------------------------------
  /// Returns the reason if this member cannot write entries now, or nullopt if it can.
  std::optional<Refusal> closed() const {
    if (host_->life() >= Life::kStopping)
      return Refusal{Reason::kNoLeader, "this node is shutting down"};
    if (!host_->leads()) return Refusal{Reason::kNoLeader, "this node is not the leader"};
    if (std::string closed = host_->why_closed(); !closed.empty()) {
      return Refusal{Reason::kBusy, std::move(closed)};
    }
    return std::nullopt;
  }
  /// Returns a refusal if there is no room for this many requests, and nullopt otherwise. Set
  /// `grows` to false for requests that need no new space: they are accepted even if space is low.
  std::optional<Refusal> full(std::size_t requests, bool grows = true) const {
    if (requests > queue_.room()) {
      return Refusal{Reason::kBusy, "too many pending requests; try again"};
    }
    if (std::string lack = grows ? host_->lack_of_space() : ""; !lack.empty()) {
      return Refusal{Reason::kNoSpace, std::move(lack)};
    }
    return std::nullopt;
  }
  /// Requires that closed() and full() return nullopt.
  void add(raft::Time now, Request&& request, Waiter&& waiter) {
    batch_delay_.arrived(now, waiter.times);
    queue_.add(std::move(request), std::move(waiter));
    host_->wake();
  }
  /// Adds requests that must share one entry, without requests of other clients in between.
  void add_together(std::vector<Request> requests, Waiters waiters) {
    std::size_t size = 0;
    for (const Waiter& waiter : waiters) size += waiter.times;
    batch_delay_.arrived(host_->now(), size);
    queue_.add_together(std::move(requests), std::move(waiters));
    host_->wake();
  }

  // --- At any member -----------------------------------------------------------------------------
  /// Sends the request to the leader, which may be this member. `machine` is the service's state
  /// machine.
  void forward(const StateMachine& machine, Request request, Done done) {
    if (host_->leads()) return ask(std::move(request), host_->timeout(), std::move(done));
    host_->ask_leader(
        machine, Traits::encode(request), host_->timeout(), false,
        [done = std::move(done)](const LeaderReply& reply) { done(to_answer(reply)); });
  }

  /// Encodes the leader's answer for the member that has sent the request.
  static LeaderReply to_reply(const Answer& answer) {
    if (const auto* outcome = std::get_if<Outcome>(&answer)) {
      return kOutcome + Traits::encode(*outcome);
    }
    const auto* refusal = std::get_if<Refusal>(&answer);
    if (refusal == nullptr) return NoReply::kUnknown;
    // The member that sent the request will retry it with the next leader.
    if (refusal->why == Reason::kNoLeader) return NoReply::kNotDone;
    return (refusal->why == Reason::kBusy ? kBusy : kNoSpace) + refusal->message;
  }
  /// Reverses to_reply().
  static Answer to_answer(const LeaderReply& reply) {
    if (const auto* none = std::get_if<NoReply>(&reply)) {
      if (*none == NoReply::kUnknown) return Unknown{"the leader did not answer in time"};
      return Refusal{Reason::kNoLeader, "no leader accepted the request in time"};
    }
    const std::string_view bytes = std::get<std::string>(reply);
    const char first = bytes.empty() ? kOutcome : bytes.front();
    const std::string_view rest = bytes.substr(bytes.empty() ? 0 : 1);
    if (first == kBusy) return Refusal{Reason::kBusy, std::string(rest)};
    if (first == kNoSpace) return Refusal{Reason::kNoSpace, std::string(rest)};
    const auto outcome = Traits::decode_outcome(rest);
    return outcome ? Traits::done({&*outcome, 1})
                   : Answer(Unknown{"cannot decode the leader's reply"});
  }

  // --- From services::Service --------------------------------------------------------------------
  bool serve(std::string_view bytes, raft::Micros timeout, std::function<void(LeaderReply)> reply) {
    auto request = Traits::decode_request(bytes);
    if (!request) return false;
    ask(*std::move(request), timeout,
        [reply = std::move(reply)](const Answer& answer) { reply(to_reply(answer)); });
    return true;
  }
  /// Proposes entries for the queued requests, unless it is better to wait for more requests.
  /// `make(group, time_us)` must return the Entry for a group of requests.
  template <class Make>
  void propose(Make make) {
    tick(host_->now());  // a request that has timed out must not be written
    if (queue_.empty() || in_flight_.room() < Queue::kMaxGroup) return batch_delay_.stop();
    if (batch_delay_.wait(host_->now())) return;
    batch_delay_.proposed();
    while (!queue_.empty() && in_flight_.room() >= Queue::kMaxGroup) {
      Entry entry = make(queue_.next_group(), host_->time_us());
      const Result<LogPosition> log_position = host_->propose(std::move(entry.bytes));
      if (log_position) {
        in_flight_.add(*log_position, std::move(entry.waiters));
        cache_records(*entry.command);
        continue;
      }
      for (const Waiter& waiter : entry.waiters) {
        waiter.done(Refusal{Reason::kBusy, log_position.error().message});
      }
    }
  }
  void hold_back() { batch_delay_.stop(); }
  /// Call this after each entry is applied. Pass no `outcomes` if the entry belongs to a different
  /// service.
  void applied(LogPosition log_position, std::span<const Outcome> outcomes) {
    const std::size_t waited = in_flight_.waiting();
    in_flight_.applied(log_position, outcomes);
    batch_delay_.answered(waited - in_flight_.waiting());
  }
  void replaced(raft::Index index) { in_flight_.skipped_to(index); }
  void not_leading() { refuse_waiting("leadership was lost; nothing was done"); }
  std::optional<raft::Time> next_deadline() const {
    std::optional<raft::Time> next;
    for (const auto& each :
         {queue_.next_expiry(), batch_delay_.until(), in_flight_.next_expiry()}) {
      if (each && (!next || *each < *next)) next = each;
    }
    return next;
  }
  void tick(raft::Time now) {
    for (const Waiter& waiter : queue_.expire(now)) {
      waiter.done(
          Refusal{Reason::kNoLeader, "the request timed out before it was written to the log"});
    }
    in_flight_.expire(now);
  }
  bool is_idle() const { return in_flight_.waiting() == 0; }
  void close() {
    refuse_waiting("this node is shutting down");
    in_flight_.abandon();
  }

  /// Number of unanswered requests.
  std::size_t waiting() const { return queue_.size() + in_flight_.waiting(); }
  void check_invariants() const {
    ENSURE_LE(queue_.size(), Queue::kMaxWaiting);
    ENSURE_LE(in_flight_.waiting(), in_flight_.kMaxHeld - in_flight_.room());
  }

 private:
  // First byte of the replies that serve() sends to another member.
  static constexpr char kOutcome = 0, kBusy = 1, kNoSpace = 2;

  void ask(Request request, raft::Micros timeout, Done done) {
    auto refusal = closed();
    if (!refusal) refusal = full(1);
    if (refusal) return done(*std::move(refusal));
    const raft::Time now = host_->now();
    add(now, std::move(request), {std::move(done), now + timeout});
  }
  void refuse_waiting(std::string_view message) {
    for (const Waiter& waiter : queue_.take_all()) {
      waiter.done(Refusal{Reason::kNoLeader, std::string(message)});
    }
  }
  /// Prefetches the records that an entry needs during its replication, so that the entry can be
  /// applied without waiting for the disk.
  void cache_records(const Command& command) {
    if (caching_) return;
    std::vector<std::string> keys;
    command.missing(host_->state(), keys);
    if (keys.empty()) return;
    caching_ = true;
    host_->cache(std::move(keys), [this] { caching_ = false; });
  }

  Host* host_ = nullptr;
  Queue queue_;
  BatchDelay batch_delay_;
  InFlight<Traits> in_flight_;
  bool caching_ = false;
};

}  // namespace ticketd::services
