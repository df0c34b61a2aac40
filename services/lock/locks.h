// The lock service.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "services/leader_service.h"
#include "services/lock/draft.h"
#include "services/lock/request.h"
#include "services/lock/state_machine.h"
#include "services/lock/table.h"
#include "services/lock/waits.h"

// Compiled once, in locks.cpp, and not in every file that uses the service.
namespace ticketd::services {
extern template class Proposer<lock::Request, lock::Outcome>;
extern template class LeaderService<lock::Request, lock::Outcome>;
}  // namespace ticketd::services

namespace ticketd::lock {

struct Options {
  /// Returns the number of milliseconds since 1970.
  std::function<std::uint64_t()> wall_clock_ms = [] { return std::uint64_t{0}; };
  /// Maximum number of held locks. Also the maximum number of owners in all queues, and the maximum
  /// number of free locks that still have a record.
  std::size_t locks_max = 100'000;
  /// Maximum number of long polls on this member.
  std::size_t waits_max = 32'768;
  /// Number of records to load from the disk at a time.
  std::size_t records_at_once = 1'000;
};

/// Tells members and the command line whether they may repeat the request.
services::Effect effect_of(const Request& request);

/// Locks that expire, with fair queues and fencing numbers. Clients may ask any member, and need no
/// session: the owner and the number in a request identify the holder. `done` is called exactly
/// once, possibly before the function returns.
///
///   locks.take({"backup", "host-1", 30'000}, has_left, [](Answer answer) { ... });
///
/// Use ask() for a Renew, Release, Leave, Show or List. All requests must be within the limits in
/// request.h. Owned by replica::Services. Use only on the event loop's thread. The code that serves
/// clients is in locks.cpp. The leader's code is in locks_leader.cpp.
class Locks final : public services::LeaderService<Request, Outcome> {
 public:
  explicit Locks(Options options);

  // --- For clients -------------------------------------------------------------------------------
  /// Takes the lock, and waits in its queue for up to Take::wait_ms. The verdict is kRefused if the
  /// lock was not taken in that time.
  void take(Take take, HasLeft has_left, Done done);
  /// Waits until the lock's fencing number differs from `number`, but for at most `wait_ms`. Then
  /// answers like Show.
  void watch(std::string name, std::uint64_t number, std::uint64_t wait_ms, HasLeft has_left,
             Done done);
  /// Runs `attempt` and commits its changes. Runs `attempt` again if a lock that it read has
  /// changed in the meantime. If `done` receives an Outcome, the last attempt took effect
  /// atomically. If `attempt` returns false, the transaction ends without changes. If the commit
  /// replaces a number that `attempt` has read, `attempt` runs once more to read the new number.
  void transact(std::function<bool(Draft&)> attempt, Done done);
  /// This member's copy of the locks, which may lag behind the leader's.
  const Table& table() const { return table_; }
  /// The replicated time. A follower knows only the time of the last entry that it has applied.
  std::uint64_t time_us() const { return host().time_us(); }

  // --- services::Service -------------------------------------------------------------------------
  const services::StateMachine& machine() const override { return machine_; }
  void start(services::Host& host) override;
  services::Wakeup run(const services::Turn& turn) override;
  void replaced(raft::Index index) override;
  void fenced(const std::string& why) override { interrupt_waits(why); }
  void stop() override;
  void close() override;
  void write_metrics(metrics::Page& page) const override;
  bool holds_nothing() const override {
    return LeaderService::holds_nothing() && polls_ == 0 && waits_.empty();
  }

 private:
  // Defined in locks.cpp.
  services::Effect effect_of(const Request& request) const override;
  bool is_complete(const Request& request, const Outcome& outcome) const override;
  bool hides_first_attempt(const Request& change, const Outcome& outcome) const override;
  void on_applied(services::LogPosition place, const services::Command& command) override;
  void attempt(std::function<bool(Draft&)> run, const Outcome& refused, raft::Time deadline,
               Done done);
  /// Sends `request`. If `must_wait` returns true for the outcome, adds `wait` to waits_. Otherwise
  /// answers the client immediately.
  void begin_wait(const Request& request, Wait wait,
                  bool (*must_wait)(const Wait&, const Outcome&));
  bool has_missed_turn(const Wait& wait, const View& when_queued) const;
  void answer_fulfilled(const std::string& name);
  void answer_dequeued(const std::string& name);
  void answer_waits(std::vector<Wait> waits, Verdict verdict);
  void end_wait(Wait wait);
  void interrupt_waits(const std::string& why);
  void abandon(Wait wait);
  void load(std::string after);
  void finish_loading();

  // Defined in locks_leader.cpp.
  std::optional<services::Refusal> refuse(const Request& change) const override;
  Entry make_entry(Group& group, std::uint64_t time_us) override;
  Answer read(const Request& request) override;
  std::optional<raft::Time> sweep(raft::Time now);

  const Options options_;
  const StateMachine machine_{};

  Table table_;
  /// False while table_ is being loaded from the records.
  bool is_loaded_ = false;
  /// Incremented each time table_ starts loading. A load stops if this value changes, which happens
  /// when a snapshot is installed.
  std::uint64_t loads_ = 0;
  Waits waits_;
  /// Number of open long polls, including those still waiting for the leader's first reply.
  std::size_t polls_ = 0;
  /// Counters for the metrics, since this member started.
  std::uint64_t granted_ = 0;
  std::uint64_t expired_ = 0;

  // The following fields are used only while this member is the leader.
  bool is_sweeping_ = false;
  /// After a Sweep has failed or was refused, the next one waits until this time.
  raft::Time no_sweep_before_;
};

}  // namespace ticketd::lock
