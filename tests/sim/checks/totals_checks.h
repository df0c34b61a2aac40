// Compares the numbers in each member's status and metrics with the models.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "net/wire/status.h"
#include "raft/types.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// A number that a member shows, and the number that the committed log gives.
struct Total {
  enum class Kind : std::uint8_t {
    kGauge,
    /// Counts from the member's start, so only its growth is compared.
    kCounter,
    /// Like kCounter, but grows only while the member leads.
    kLeaderCounter,
  };

  std::string_view name;
  std::uint64_t shown = 0, expected = 0;
  Kind kind = Kind::kGauge;
};
using Totals = std::vector<Total>;

/// The status and the metrics of a member that has applied all committed entries.
struct MemberReport {
  explicit MemberReport(Process& member);

  /// Looks up a metric. `name` includes the labels, and must outlive the result.
  Total metric(std::string_view name, std::uint64_t expected,
               Total::Kind kind = Total::Kind::kGauge) const;

  Process& process;
  net::StatusReply status;
  std::string metrics;
};

/// Members keep these numbers in memory, where no digest covers them. Workloads add theirs with
/// Workload::add_totals(). Owned by the Simulation.
class TotalsChecks {
 public:
  explicit TotalsChecks(Simulation& simulation) : simulation_(simulation) {}

  /// Throws a Violation if a member's counter has grown by the wrong amount since an earlier call.
  /// Call this between events, at any time.
  void check_counters();
  /// Describes a gauge that is wrong at some member, or returns an empty string. Gauges may lag
  /// while a member loads its records or waits for reports, so call this on a healthy cluster.
  std::string wrong_gauge() const;

 private:
  struct Sample {
    std::uint32_t life = 0;
    /// Number of entries that the member has not applied itself since its start.
    std::uint64_t skipped = 0;
    raft::Term term;
    bool knows_leader = false, leads = false;
    Totals totals;
  };

  bool read_if_current(Process& process, Totals& totals) const;
  Totals totals_of(Process& process) const;
  void add_members(const MemberReport& report, Totals& totals) const;
  static void compare(const Process& process, const Sample& before, const Sample& now);

  Simulation& simulation_;
  /// The last sample of each process, by its index.
  std::map<std::uint32_t, Sample> samples_;
};

}  // namespace ticketd::sim
