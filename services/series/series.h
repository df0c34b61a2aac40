// The series service.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "services/behind_watch.h"
#include "services/leader_service.h"
#include "services/series/reads/scan.h"
#include "services/series/request.h"
#include "services/series/shut_watch.h"
#include "services/series/state_machine.h"

// Compiled once, in series.cpp, and not in every file that uses the service.
namespace ticketd::services {
extern template class Proposer<series::Request, series::Outcome>;
extern template class LeaderService<series::Request, series::Outcome>;
}  // namespace ticketd::services

namespace ticketd::series {

struct Options {
  /// Returns the number of milliseconds since 1970.
  std::function<std::uint64_t()> wall_clock_ms = [] { return std::uint64_t{0}; };
  /// What each take adds to the weight of its batch in the BulkGate. Only tests change it.
  std::size_t take_weight = 32;
};

/// Issues consecutive numbers, each to one reference, and stores them permanently. Clients may ask
/// any member. A request must have passed check(). ask_together() accepts only takes.
///
///   series.ask(Take{"invoices", uuid, "2026"}, [](Answer answer) { ... });
///
/// Only the totals are in memory, so the number of documents matters neither for the memory nor for
/// the time to start. Owned by replica::Services. Use only on the event loop's thread.
class Series final : public services::LeaderService<Request, Outcome> {
 public:
  explicit Series(Options options);
  /// Number of new numbers in the entries that this member has applied since it started.
  std::uint64_t numbers_applied() const { return numbers_applied_; }
  /// Returns the series that were behind their application in the last hour.
  std::vector<std::string> names_behind() const;
  /// Returns the series in which the current period or a coming one is shut.
  std::vector<std::string> names_shut() const { return shut_.names(); }

  /// Runs the scan on this member's state, which may be old, and asks it to end after `time_max`.
  /// All scans take turns, so other work never waits for more than one step. `done` gets an empty
  /// Outcome, or a Refusal.
  void run_scan(std::shared_ptr<Scan> scan, raft::Micros time_max, Done done);

  const services::StateMachine& machine() const override { return machine_; }
  void start(services::Host& host) override;
  void replaced(raft::Index index) override;
  services::Wakeup run(const services::Turn& turn) override;
  void write_metrics(metrics::Page& page) const override;
  /// Returns the encoded Totals, or nothing if there is neither a series nor a pause.
  std::string status() const override;

 private:
  struct RunningScan {
    std::shared_ptr<Scan> scan;
    raft::Time late;
    Done done;
  };

  services::Effect effect_of(const Request& request) const override;
  std::optional<std::size_t> size_in_group(const Request& request) const override;
  std::size_t bulk_weight(const Request& change) const override;
  bool is_complete(const Request& request, const Outcome& outcome) const override;
  bool hides_first_attempt(const Request& change, const Outcome& outcome) const override;
  std::optional<services::Refusal> refuse(const Request& change) const override;
  bool may_be_repetition(const Request& change) const override;
  services::Needs needs_of(const Request& read) const override;
  Answer read(const Request& request) override;
  Entry make_entry(Group& group, std::uint64_t time_us) override;
  void on_applied(services::LogPosition place, const services::Command& command) override;
  void watch_refusals(const EntryCommand& applied);
  void load_totals();
  void scan_for_watch(std::shared_ptr<Scan> scan, Done done);
  void step_first_scan();

  const Options options_;
  const StateMachine machine_{};
  /// A copy for the status and the metrics, which must not wait for the disk.
  Totals totals_;
  std::uint64_t numbers_applied_ = 0;
  services::BehindWatch behind_{"register_behind", "series"};
  ShutWatch shut_;
  /// shut_ waits until this time after one of its scans has failed.
  raft::Time no_watch_before_;
  /// The first one is taking a step.
  std::deque<RunningScan> scans_;
};

/// Returns true if the outcome has what request.h promises for the request. A client that gets it
/// from the network must check this.
bool has_promised_parts(const Request& request, const Outcome& outcome);

/// Turns the outcome of a FindNumber, or of a Find of one reference, into a refusal if the document
/// is void, or if a recovery may have lost it. A client must not take either for a valid answer.
Outcome as_lookup(Outcome found);

/// Returns the operation under which the metrics count the request.
const metrics::Operation* operation_of(const Request& request);
/// Returns the outcome under which the metrics count the answer.
metrics::Outcome counted_as(const Answer& answer);

}  // namespace ticketd::series
