#include "tests/sim/statistics.h"

#include <algorithm>
#include <cstdio>
#include <iterator>

#include "tests/sim/workload.h"

namespace ticketd::sim {

Statistics& Statistics::operator+=(const Statistics& other) {
  // All fields are 64-bit counters, including those in the arrays.
  static_assert(sizeof(Statistics) % sizeof(std::uint64_t) == 0);
  constexpr std::size_t kCounts = sizeof(Statistics) / sizeof(std::uint64_t);
  auto* mine = reinterpret_cast<std::uint64_t*>(this);
  const auto* theirs = reinterpret_cast<const std::uint64_t*>(&other);
  for (std::size_t i = 0; i < kCounts; ++i) mine[i] += theirs[i];
  return *this;
}

namespace {

class Text {
 public:
  template <class... Arguments>
  void line(const char* format, Arguments... arguments) {
    char buffer[512];
    std::snprintf(buffer, sizeof buffer, format, arguments...);
    line(buffer);
  }
  void line(const char* text) { text_.append(text) += '\n'; }
  std::string take() { return std::move(text_); }

 private:
  std::string text_;
};

unsigned long long number(std::uint64_t value) { return value; }

std::string report_of(const WorkloadType& type, const WorkloadCounts& counts) {
  std::string report(type.report);
  for (const std::uint64_t count : counts) {
    const std::size_t at = report.find("{}");
    if (at != std::string::npos) report.replace(at, 2, std::to_string(count));
  }
  return report;
}

/// Descriptions of the overlaps, in the order of enum Overlap.
constexpr const char* kOverlapNames[] = {
    "a snapshot is installed while an entry waits for its records",
    "entries are truncated while they are being saved",
    "a leader proposes a second entry at the same index",
    "a higher term is saved while a snapshot is installed",
    "a leader is elected with an uncommitted configuration",
    "a transfer begins with an uncommitted configuration",
    "the log is compacted during a read of the log or of a snapshot",
    "a snapshot is made while a member reads an earlier one",
    "a checkpoint leaves deferred changes"};
static_assert(std::size(kOverlapNames) == static_cast<std::size_t>(Overlap::kCount));

}  // namespace

std::string Statistics::describe(double seconds, double processor) const {
  Text text;
  constexpr std::uint64_t one = 1;
  const double rate = static_cast<double>(events()) / std::max(processor, 1e-9);
  const double virtual_seconds = static_cast<double>(simulated) / 1e6;
  text.line("runs %llu  events %llu  (simulated %.1f s in %.2f s, using %.2f s of processor time)",
            number(seeds), number(events()), virtual_seconds, seconds, processor);
  text.line("  %.0f events per second, %.0f times real time (both based on processor time)", rate,
            virtual_seconds / std::max(processor, 1e-9));
  text.line("  events: %llu deliveries, %llu disk completions, %llu timers, %llu requests",
            number(deliveries), number(completions), number(timers), number(requests));
  text.line("%llu operations: %llu changes (%llu replayed), %llu reads; %llu refused, %llu unknown",
            number(operations()), number(changes), number(replayed), number(reads),
            number(refused), number(unknown));
  text.line(
      "  %llu operations ran during faults; %llu runs hit the time limit "
      "(%llu with under %llu operations)",
      number(operations_under_faults), number(out_of_time), number(too_few_operations),
      number(kMinOperations));
  text.line(
      "  requests: %llu retried, %llu forwarded (%llu resent), %llu redirected, %llu given up, "
      "%llu never received",
      number(retries), number(forwarded), number(repeated), number(redirected), number(given_up),
      number(never_received));
  text.line(
      "idempotency keys: %llu reused, %llu refused because the parameters changed, "
      "%llu refused because the table was full",
      number(keys_again), number(keys_reused), number(keys_full));
  text.line("%llu elections, %llu commits, %llu log truncations", number(elections),
            number(commits), number(truncations));
  text.line(
      "messages: %llu lost, %llu duplicated, %llu late, %llu damaged (%llu detected), "
      "%llu dropped on cut links",
      number(lost), number(duplicated), number(delayed), number(damaged), number(damage_found),
      number(cut_off));
  text.line("%llu broken connections, %llu partitions (%llu flaps), %llu clogs", number(broken),
            number(partitions), number(flaps), number(clogs));
  text.line(
      "  %llu connections kept delivering after a crash (%llu frames); "
      "%llu requests arrived after their connection broke",
      number(drained), number(after_death), number(after_break));
  text.line("%llu crashes (%llu while saving), %llu stops, %llu restarts", number(crashes),
            number(crashes_in_writes), number(stops), number(starts));
  text.line("journal: %llu switches to its other half, %llu delayed saves, %llu oversized saves",
            number(journal_turns), number(saves_held_up), number(saves_too_large));
  text.line("  unsynced writes: %llu kept, %llu lost, %llu torn", number(writes_kept),
            number(writes_lost), number(writes_torn));
  text.line("  %llu flipped bits (%llu in acknowledged data, %llu detected)", number(rot),
            number(rot_in_promises), number(rot_found));
  text.line(
      "%llu damaged state tables (%llu noticed, %llu repairs), %llu damaged snapshot files, "
      "%llu verifications",
      number(damaged_tables), number(damage_met), number(repairs), number(damaged_snapshots),
      number(verifications));
  text.line("%llu power cuts at medium or low durability (%llu lost acknowledged data)",
            number(power_cuts), number(power_cuts_felt));
  text.line("%llu pauses, %llu clock jumps, %llu slow writes, %llu hung disks, %llu I/O errors, "
            "%llu full disks, %llu lost disks",
            number(pauses), number(jumps), number(slow_writes), number(hangs), number(io_errors),
            number(full), number(wipes));
  text.line(
      "%llu compactions, %llu fetches; snapshots: %llu requested, %llu made, %llu installed "
      "(%llu replaced a conflicting log), %llu corrupt",
      number(compactions), number(fetches), number(snapshot_requests), number(snapshots_made),
      number(snapshots_installed), number(branches_replaced), number(bad_snapshots));
  text.line(
      "%llu joins (%llu as permanent learners, %llu of them promoted), %llu removal requests, "
      "%llu nodes removed (%llu never notified), %llu moves, %llu leadership transfers",
      number(joins), number(learners), number(promotions), number(removals), number(removed),
      number(unaware_of_removal), number(moves), number(transfers));
  for (std::size_t i = 0; i < workload_types().size(); ++i) {
    text.line("%s", report_of(workload_types()[i], workloads[i]).c_str());
  }
  text.line("%llu log format upgrades, %llu nodes too old for the new format", number(upgrades),
            number(outdated_nodes));
  text.line("%llu liveness checks, %llu recovery checks", number(liveness_checks),
            number(recoveries));
  text.line(
      "after the faults: %llu nodes stayed faulty, %llu probe requests were sent, "
      "and electing a leader took %.3f s on average",
      number(troubled), number(probes),
      static_cast<double>(time_to_leader) / 1e6 / static_cast<double>(std::max(seeds, one)));
  text.line("  %llu requests had to succeed at their first attempt", number(steady_requests));
  text.line("  %llu drills in %llu runs", number(drills), number(drilled));
  text.line("%-12s %10s %14s %10s %10s %10s   %10s %10s", "fault", "follower", "pre-candidate",
            "candidate", "leader", "down", "saving", "installing");
  for (std::size_t i = 0; i < kFaults; ++i) {
    const FaultHits& row = fault_hits[i];
    if (row == FaultHits()) continue;
    text.line("%-12s %10llu %14llu %10llu %10llu %10llu   %10llu %10llu",
              to_string(static_cast<Fault>(i)), number(row.by_role[0]), number(row.by_role[1]),
              number(row.by_role[2]), number(row.by_role[3]), number(row.down), number(row.saving),
              number(row.installing));
  }
  text.line("coincidences:");
  for (std::size_t i = 0; i < overlaps.size(); ++i) {
    text.line("%12llu  %s", number(overlaps[i]), kOverlapNames[i]);
  }
  return text.take();
}

}  // namespace ticketd::sim
