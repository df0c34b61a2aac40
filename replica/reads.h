// Linearizable reads at the leader.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <iterator>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "raft/node.h"

namespace ticketd::replica {

/// The queue behind services::Host::confirm_read(). All callers of one turn share a read of
/// raft::Node. They wait until a majority has confirmed the leader, and then until the entries that
/// they must see are applied. Owned by a Replica, which calls it in its turns.
class Reads {
 public:
  using Done = std::function<void(bool confirmed)>;

  explicit Reads(raft::Node& node) : node_(node) {}

  /// Deadlines must not decrease from call to call.
  void add(raft::Time deadline, Done done) {
    if (callers_.size() >= kMax) return done(false);
    callers_.push_back({std::move(done), deadline});
  }
  bool has_new_callers() const { return !callers_.empty() && callers_.back().read == kNotBegun; }
  /// Starts one read for all new callers. If the node is busy, they wait for the next call.
  void begin(raft::Time now) {
    if (const auto read = node_.read(now)) {
      for (auto [each, end] = callers_of(kNotBegun); each != end; ++each) each->read = *read;
    }
  }
  /// Call this with Ready::reads.
  void answered(const std::vector<raft::ReadAnswer>& answers) {
    for (const raft::ReadAnswer& answer : answers) {
      for (auto [each, end] = callers_of(answer.id); each != end; ++each)
        each->index = answer.index;
      if (!answer.index) refuse(answer.id);
    }
  }
  /// Call this when everything up to `applied` is applied.
  void serve(raft::Index applied) {
    while (!callers_.empty() && callers_.front().index && *callers_.front().index <= applied) {
      finish_first(true);
    }
  }
  void not_leading() { refuse(kNotBegun); }
  std::optional<raft::Time> next_deadline() const {
    return callers_.empty() ? std::nullopt : std::optional(callers_.front().deadline);
  }
  void expire(raft::Time now) {
    while (!callers_.empty() && callers_.front().deadline <= now) finish_first(false);
  }
  void close() {
    while (!callers_.empty()) finish_first(false);
  }
  void check_invariants() const {
    ENSURE_LE(callers_.size(), kMax);
    ENSURE(std::ranges::is_sorted(callers_, {}, &Caller::read));
  }
  bool holds_nothing() const { return callers_.empty(); }

 private:
  /// Far above the limits of the services, so that a flood of reads of one service cannot keep
  /// another one from reading.
  static constexpr std::size_t kMax = std::size_t{1} << 18;
  static constexpr raft::ReadId kNotBegun{std::numeric_limits<std::uint64_t>::max()};
  struct Caller {
    Done done;
    raft::Time deadline;
    raft::ReadId read = kNotBegun;
    /// The index that must be applied first. Unset until the leader is confirmed.
    std::optional<raft::Index> index{};
  };

  using Iterator = std::deque<Caller>::iterator;
  std::pair<Iterator, Iterator> callers_of(raft::ReadId read) {
    return {std::ranges::lower_bound(callers_, read, {}, &Caller::read),
            std::ranges::upper_bound(callers_, read, {}, &Caller::read)};
  }
  // A caller is removed before its callback runs, because the callback may add more.
  void finish_first(bool confirmed) {
    const Done done = std::move(callers_.front().done);
    callers_.pop_front();
    done(confirmed);
  }
  void refuse(raft::ReadId read) {
    const auto [first, last] = callers_of(read);
    const std::vector<Caller> refused(std::move_iterator{first}, std::move_iterator{last});
    callers_.erase(first, last);
    for (const Caller& caller : refused) caller.done(false);
  }

  raft::Node& node_;
  /// In order of arrival, which is also the order of their deadlines and of their reads.
  std::deque<Caller> callers_;
};

}  // namespace ticketd::replica
