#include "server/status/health.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "server/status/series.h"

namespace ticketd::status {

namespace {

/// A follower counts as up to date if it is missing fewer entries than this.
constexpr std::uint64_t kBehindMax = 1'000;
constexpr std::string_view kStepIfBehind = "wait until it has caught up, or read its log";

std::string disk_fault_of(const net::MemberView& view) {
  if (!view.status) return {};
  if (view.status->space_low) return name_of(view) + " is short of space";
  return view.status->disk_hangs ? name_of(view) + " has a disk that does not answer" : "";
}

raft::Configuration configuration_of(const net::StatusReply& node) {
  raft::Configuration configuration;
  for (const net::MemberView& view : node.members) configuration = configuration.with(view.member);
  return configuration;
}

/// Returns why the cluster cannot rely on that member. The sentence is empty if it can.
Fault fault_of(const net::MemberView& view, std::uint64_t last_index) {
  const std::uint64_t silent_us = view.last_heard_us.value_or(kSilentUs);
  if (!view.last_heard_us && view.unreachable.empty())
    return {name_of(view) + " has not been seen yet", kStepIfSilent};
  if (silent_us >= kSilentUs && view.last_heard_us) {
    return {formatted("{} silent for {} s", name_of(view), silent_us / 1'000'000),
            view.unreachable.empty() ? kStepIfSilent : ""};
  }
  if (!view.unreachable.empty()) return {name_of(view) + " cannot be reached"};
  if (!view.behind.empty()) return {name_of(view) + " " + escaped(view.behind), kStepIfBehind};
  const std::uint64_t match = view.match_index ? view.match_index->value : last_index;
  const std::uint64_t behind = last_index - std::min(last_index, match);
  if (behind < kBehindMax) return {disk_fault_of(view)};
  return {formatted("{} is {} entries behind", name_of(view), behind), kStepIfBehind};
}

/// Returns true if the leader has a recent report of that member.
bool is_current(const net::MemberView& view, const net::StatusReply& leader) {
  return view.status &&
         (view.member.id == leader.self || view.last_heard_us.value_or(kSilentUs) < kSilentUs);
}

std::string joined(const std::vector<std::string>& parts) {
  std::string text;
  for (const std::string& part : parts) text += (text.empty() ? "" : ", ") + part;
  return text;
}

bool is_fenced(const net::StatusReply& node) {
  return std::ranges::any_of(node.members, [&node](const net::MemberView& view) {
    return view.member.id == node.self && view.status && view.status->is_fenced();
  });
}

std::string without_leader(const net::StatusReply& node) {
  if (node.leader) {
    return formatted("the leader, node {}, does not respond", node.leader->node.value);
  }
  std::vector<std::string> unreachable;
  for (const net::MemberView& view : node.members) {
    if (view.member.voter && !view.unreachable.empty()) {
      unreachable.push_back(name_of(view) + " cannot be reached");
    }
  }
  return "no leader, so no numbers are issued" +
         (unreachable.empty() ? "" : ": " + joined(unreachable));
}

/// Returns the health of a cluster in which a running member has an unusable certificate.
std::optional<Health> without_certificates(const StatusView& view) {
  std::vector<std::string> faults;
  std::size_t running = 0;
  for (const net::MemberView& member : view.leader->members) {
    if (!is_current(member, *view.leader)) continue;
    ++running;
    const std::uint64_t end_s = member.status->certificate_end_s;
    if (member.status->is_certificate_rejected) {
      faults.push_back(name_of(member) + " has a certificate that they reject");
    } else if (end_s != 0 && end_s <= view.node.time_s) {
      faults.push_back(name_of(member) + " has an expired certificate");
    }
  }
  if (faults.empty()) return std::nullopt;
  if (faults.size() == running)
    return Health{Health::Level::kDown, "clients cannot connect: " + joined(faults)};
  return Health{Health::Level::kAtRisk, "some clients cannot connect: " + joined(faults)};
}

/// Describes the health of a cluster of `voters` voters. `faults` has one entry per failed voter.
std::string lacking(std::size_t voters, const std::vector<std::string>& faults) {
  const std::size_t present = voters - std::min(voters, faults.size());
  const std::size_t majority = voters / 2 + 1;
  if (present <= majority) return "at risk, one more failure stops the cluster: " + joined(faults);
  return formatted("{} of {} voters, may lose {} more: {}", present, voters, present - majority,
                   joined(faults));
}

}  // namespace

Health health_of(const StatusView& view) {
  using Level = Health::Level;
  if (is_fenced(view.node)) return {Level::kDown, view.node.closed};
  if (!view.leader) {
    return {view.node.leader ? Level::kAtRisk : Level::kDown, without_leader(view.node)};
  }
  const net::StatusReply& leader = *view.leader;
  if (!leader.closed.empty()) return {Level::kDown, "not open yet: " + leader.closed};
  const std::size_t voters = configuration_of(leader).voters_and_vacancies();
  std::vector<std::string> faults;
  for (const Fault& fault : voter_faults(leader)) faults.push_back(fault.sentence);
  std::vector<std::string> clocks;
  for (const net::MemberView& member : leader.members) {
    if (!member.member.voter || !is_current(member, leader)) continue;
    if (member.status->space_low && !leader.majority_has_space) {
      return {Level::kDown, formatted("issuing no numbers: {} is short of space", name_of(member))};
    }
    if (const std::uint64_t error_s = member.status->clock_error_s; error_s != 0) {
      clocks.push_back(formatted("the clock of {} is off by {}", name_of(member), span(error_s)));
    }
  }
  const std::optional<Health> refusing = without_certificates(view);
  if (refusing && refusing->level == Level::kDown) return *refusing;
  if (!view.node.fenced.empty()) return {Level::kPaused, view.node.fenced};
  const Level troubled = are_all_paused(leader) ? Level::kPaused : Level::kAtRisk;
  if (!faults.empty()) return {troubled, lacking(voters, faults)};
  if (std::string paused = pause_note(leader); !paused.empty()) {
    return {troubled, std::move(paused)};
  }
  if (refusing) return *refusing;
  if (!clocks.empty()) return {Level::kAtRisk, "at risk of wrong dates: " + joined(clocks)};
  const std::string of = std::to_string(voters);
  const std::size_t spare = voters == 0 ? 0 : (voters - 1) / 2;
  return {Level::kHealthy, formatted("healthy: {} of {} voters, may lose {}", of, of,
                                     spare == 0 ? "none" : std::to_string(spare))};
}

std::vector<Fault> voter_faults(const net::StatusReply& node) {
  std::vector<Fault> faults;
  const raft::Configuration configuration = configuration_of(node);
  for (const net::MemberView& view : node.members) {
    if (!view.member.voter && !configuration.has_vacancy_for(view.member)) continue;
    Fault fault = view.member.id == node.self ? Fault{disk_fault_of(view)}
                                              : fault_of(view, node.last_index.value);
    if (fault.sentence.empty() && !view.member.voter) {
      fault = {name_of(view) + " does not vote yet", kStepIfBehind};
    }
    if (!fault.sentence.empty()) faults.push_back(std::move(fault));
  }
  return faults;
}

std::vector<Fault> learner_faults(const net::StatusReply& leader) {
  std::vector<Fault> faults;
  for (const net::MemberView& view : leader.members) {
    if (!view.member.stays_learner()) continue;
    Fault fault = fault_of(view, leader.last_index.value);
    if (!fault.sentence.empty()) faults.push_back(std::move(fault));
  }
  return faults;
}

}  // namespace ticketd::status
