#include "tests/sim/checks/totals_checks.h"

#include <algorithm>
#include <utility>

#include "base/metrics/page.h"
#include "base/text/format.h"
#include "replica/replica.h"
#include "services/ticket/issuer.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

MemberReport::MemberReport(Process& member)
    : process(member), status(member.replica().report().status()) {
  metrics::Page page;
  for (const services::Service* service : member.all_services()) service->write_metrics(page);
  metrics = page.take();
}

Total MemberReport::metric(std::string_view name, std::uint64_t expected, Total::Kind kind) const {
  const std::string start = '\n' + std::string(name) + ' ';
  const std::size_t at = metrics.find(start);
  require(at != std::string::npos, "process ", process.index(), " lacks the metric ", name);
  return {name, std::stoull(metrics.substr(at + start.size(), 20)), expected, kind};
}

/// The status reads records, so the process may meet damage here.
bool TotalsChecks::read_if_current(Process& process, Totals& totals) const {
  return process.up() && !process.durable().has_met_damage &&
         !simulation_.oracle.is_replacing_log(process.index()) &&
         process.replica().position().index == simulation_.oracle.reference.last() &&
         process.until_damage([&] { totals = totals_of(process); });
}

Totals TotalsChecks::totals_of(Process& process) const {
  using enum Total::Kind;
  const ReferenceLog& reference = simulation_.oracle.reference;
  const TicketModel& model = reference.model();
  const auto sequences = static_cast<std::uint64_t>(std::ranges::count_if(
      model.sequences(),
      [&model](std::string_view name) { return model.value(name).has_value(); }));
  const MemberReport report(process);
  Totals totals{
      report.metric("ticketd_sequences", sequences),
      report.metric("ticketd_idempotency_keys", model.keys()),
      report.metric("ticketd_tickets_total", reference.tickets(), kLeaderCounter),
      {"the traffic of tickets", process.issuer().numbers_applied(), reference.tickets(), kCounter},
      {"sequences in the status", report.status.sequences, sequences},
      {"keys in the status", report.status.keys, model.keys()},
      {"the applied index", report.status.applied_index.value, reference.last().value},
      {"the commit index", report.status.commit_index.value, reference.last().value},
      {"the digest", report.status.digest, reference.digest(reference.last())}};
  add_members(report, totals);
  for (const auto& workload : simulation_.workloads) workload->add_totals(report, totals);
  return totals;
}

/// Each member must list all members as they are now, whatever has happened to them before.
void TotalsChecks::add_members(const MemberReport& report, Totals& totals) const {
  const ReferenceLog& reference = simulation_.oracle.reference;
  const raft::ConfigurationAt& committed = reference.configuration(reference.last());
  const std::size_t members = committed.configuration.members().size();
  const auto add = [&](std::string_view name, const auto& holds) {
    const auto count = std::ranges::count_if(report.status.members, holds);
    totals.push_back({name, static_cast<std::uint64_t>(count), members});
  };
  totals.push_back({"the configuration's index", report.status.configuration_index.value,
                    committed.index.value});
  add("members with the right role", [&](const net::MemberView& view) {
    return view.member.voter == committed.configuration.is_voter(view.member.id);
  });
  add("reachable members", [&](const net::MemberView& view) {
    return view.unreachable.empty() && view.last_heard_us && *view.last_heard_us <= kSecond;
  });
  add("members that are up to date", [&](const net::MemberView& view) {
    return view.status && view.status->applied_index == reference.last() &&
           (report.status.role != raft::Role::kLeader || view.match_index == reference.last());
  });
  add("members that keep up", [&](const net::MemberView& view) { return view.behind.empty(); });
  add("members with enough space",
      [&](const net::MemberView& view) { return view.status && !view.status->space_low; });
}

void TotalsChecks::check_counters() {
  for (const auto& process : simulation_.processes()) {
    Totals totals;
    if (!read_if_current(*process, totals)) continue;
    const replica::Replica& member = process->replica();
    Sample now{process->life(),
               member.position().index.value - member.counters().entries_applied,
               member.node().current_term(),
               member.node().leader().has_value(),
               member.leads(),
               std::move(totals)};
    const auto [before, is_first] = samples_.try_emplace(process->index());
    if (!is_first) compare(*process, before->second, now);
    before->second = std::move(now);
  }
}

void TotalsChecks::compare(const Process& process, const Sample& before, const Sample& now) {
  if (before.life != now.life || before.skipped != now.skipped) return;
  const bool has_same_role = before.term == now.term && before.knows_leader && now.knows_leader;
  for (std::size_t i = 0; i < now.totals.size(); ++i) {
    const Total& total = now.totals[i];
    const bool needs_role = total.kind == Total::Kind::kLeaderCounter;
    if (total.kind == Total::Kind::kGauge || (needs_role && !has_same_role)) continue;
    const std::uint64_t growth = total.shown - before.totals[i].shown;
    const std::uint64_t expected =
        needs_role && !now.leads ? 0 : total.expected - before.totals[i].expected;
    require(growth == expected, "at process ", process.index(), ", ", total.name, " has grown by ",
            growth, ", expected ", expected);
  }
}

std::string TotalsChecks::wrong_gauge() const {
  for (const auto& process : simulation_.processes()) {
    if (!process->up()) continue;
    const std::string who = formatted("process {}", process->index());
    Totals totals;
    if (!read_if_current(*process, totals)) return who + " lags";
    for (const Total& total : totals) {
      if (total.kind != Total::Kind::kGauge || total.shown == total.expected) continue;
      return formatted("{} shows {} for {}, expected {}", who, total.shown, total.name,
                       total.expected);
    }
  }
  return {};
}

}  // namespace ticketd::sim
