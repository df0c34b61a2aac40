#include "server/status/warnings.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "base/durability.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/hex.h"
#include "base/text/times.h"
#include "server/status/health.h"
#include "server/status/sequences.h"
#include "server/status/series.h"
#include "server/status/timestamps.h"
#include "server/status/units.h"

namespace ticketd::status {

namespace {

/// Warn if the last backup is older than this. The alerts in contrib/prometheus use the same age.
constexpr std::uint64_t kBackupAgeMaxS = 2UL * 86'400;
/// Warn if a certificate expires within this time. The first warning in the log appears at the same
/// threshold.
constexpr std::uint64_t kCertificateNearS = 14UL * 86'400;

/// A member that is silent for this long counts as permanently gone. A reboot takes less time.
constexpr std::uint64_t kReplacedUs = 60'000'000;

/// Returns text such as "nodes 1 and 2 run 1.2.0, node 3 runs 1.1.0", followed by `step`. Returns
/// an empty string if all nodes have the same value.
std::string differences(const std::map<std::string, std::vector<std::string>>& nodes_by_value,
                        const std::string& one_does, const std::string& several_do,
                        const std::string& step) {
  if (nodes_by_value.size() < 2) return {};
  std::string text;
  for (const auto& [value, nodes] : nodes_by_value) {
    text += text.empty() ? "" : ", ";
    text += nodes.size() == 1 ? "node " : "nodes ";
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      text += (i == 0 ? "" : i + 1 == nodes.size() ? " and " : ", ") + nodes[i];
    }
    text += " " + (nodes.size() == 1 ? one_does : several_do) + " " + value;
  }
  return text + ": " + step;
}

std::string backup_note(const net::StatusReply& node, std::uint64_t now_s) {
  const std::string advice = ": run `ticketd backup FILE`";
  const std::uint64_t last_s = last_backup_s(node);
  if (last_s == 0) {
    // After a restart, a node learns of earlier backups only from another member's status.
    const auto known = std::ranges::count_if(
        node.members, [](const net::MemberView& each) { return each.status.has_value(); });
    return known == 1 && node.members.size() > 1 ? "" : "no backup so far" + advice;
  }
  const std::uint64_t age_s = now_s - std::min(now_s, last_s);
  return age_s < kBackupAgeMaxS
             ? std::string()
             : formatted("the last backup was made {} ago{}", span(age_s), advice);
}

/// Returns an empty string if no certificate expires soon.
std::string certificate_note(const std::string& node, const net::MemberStatus& status,
                             std::uint64_t now_s) {
  const std::uint64_t end_s = status.certificate_end_s;
  if (status.is_certificate_rejected && !status.certificate_misfits) {
    return formatted("a certificate of node {} is not valid yet: replace it, or set the clock",
                     node);
  }
  if (end_s == 0 || end_s > now_s + kCertificateNearS) return {};
  const std::string when = end_s > now_s ? "expires in " + span(end_s - now_s)
                                         : formatted("expired {} ago", span(now_s - end_s));
  return formatted("a certificate of node {} {}: renew it", node, when);
}

std::string access_note(const std::vector<MemberRow>& members) {
  std::map<std::string, std::vector<std::string>> files;
  for (const MemberRow& row : members) {
    if (!row.status || row.status->access.empty()) continue;
    const std::string file = escaped(row.status->access);
    files[file == "none" ? "no access file" : "access file " + file].push_back(
        number(row.member.id.node));
  }
  return differences(files, "has", "have", "start all nodes with the same --access FILE");
}

std::string counters_note(const std::vector<MemberRow>& members) {
  std::map<std::string, std::vector<std::string>> lists;
  for (const MemberRow& row : members) {
    if (!row.status) continue;
    const std::uint64_t hash = row.status->counters_hash;
    if (hash == 0 && row.member.addresses.of("redis").empty()) continue;
    lists[hash == 0 ? "no Redis counters" : "Redis counters " + hex(hash).substr(0, 8)].push_back(
        number(row.member.id.node));
  }
  return differences(lists, "has", "have", "start all nodes with the same --redis-counters");
}

/// Names the silent voters that the leader's --cluster list lacks, which seem to be gone for good.
std::string replaced_note(const std::vector<MemberRow>& members) {
  std::string text;
  for (const MemberRow& row : members) {
    if (!row.unlisted || !row.member.voter || row.silent_us < kReplacedUs) continue;
    const std::string id = number(row.member.id.node);
    text += (text.empty() ? "node " : "; node ") + id;
    text += " has been silent for " + span(row.silent_us / 1'000'000);
    text += ", and the --cluster list does not contain " + escaped(row.member.addresses.peer);
    text += formatted(": if it does not come back, run `ticketd remove {}`", id);
  }
  return text;
}

/// Names the members that were repaired in the last week, whose verification is overdue, or whose
/// machine is in trouble.
std::vector<std::string> machine_notes(const std::vector<MemberRow>& members, std::uint64_t now_s) {
  std::vector<std::string> notes;
  for (const MemberRow& row : members) {
    if (!row.status) continue;
    const net::MemberStatus& status = *row.status;
    const std::string node = name_of(row);
    std::string times;
    for (const std::uint64_t at : status.repaired_s) times += (times.empty() ? "" : ", ") + utc(at);
    if (!times.empty()) {
      std::string& note = notes.emplace_back(node + " repaired itself at ");
      note += times;
      note += ", because its disk returned damaged data: check or replace that disk";
    }
    if (status.clock_error_s != 0) {
      notes.push_back(formatted(
          "the clock of {} differs by {} from the other voters' clocks: set it, and turn on NTP",
          node, span(status.clock_error_s)));
    }
    if (status.disk_hangs)
      notes.push_back(formatted("the disk of {} does not answer: check it", node));
    if (status.is_starved) {
      notes.push_back(node + " is starved of processor time: check its limits and its machine");
    }
    // Count only the time since the member's start, because it cannot verify while it is down.
    const std::uint64_t waited_s = std::min(now_s - std::min(now_s, status.verified_s),
                                            status.uptime_us.value_or(0) / 1'000'000);
    if (status.verify_interval_s > 0 && waited_s > 2 * status.verify_interval_s) {
      notes.push_back(
          formatted("{} has not verified its data for at least {}, so damage may go unnoticed: "
                    "check its log and its disk",
                    node, span(waited_s)));
    }
  }
  return notes;
}

std::vector<std::string> copy_notes(const std::vector<MemberRow>& members) {
  std::map<std::uint64_t, std::string> notes;
  for (const MemberRow& row : members) {
    const bool is_current = row.status && row.last_heard_us.value_or(kSilentUs) < kSilentUs;
    if (!is_current || !row.status->fence) continue;
    const net::FenceReport& report = *row.status->fence;
    for (const fence::OtherCluster& other : report.others) {
      // The message of a fence names the other cluster already.
      if (!report.is_running(other.id) || other.stop() != fence::Stop::kNothing) continue;
      notes.emplace(other.id, formatted("a fenced copy of this cluster runs at {}: back it up, "
                                        "stop its nodes, and run `ticketd drop` on each",
                                        escaped(other.address)));
    }
  }
  const auto texts = std::views::values(notes);
  return {texts.begin(), texts.end()};
}

std::vector<std::string> learner_notes(const StatusView& view) {
  if (!view.leader) return {};
  std::vector<std::string> notes;
  for (const auto& [sentence, step] : learner_faults(*view.leader)) {
    notes.push_back(formatted("{}: this learner's copy of the data is out of date{}", sentence,
                              step.empty() ? "" : "; " + std::string(step)));
  }
  return notes;
}

std::string leader_note(const StatusView& view) {
  if (view.leader) return {};
  if (view.node.leader) {
    return formatted("the leader's status is missing: try again, or ask node {} itself",
                     number(view.node.leader->node));
  }
  return "only a majority of the voters can elect a leader: start the missing ones again. If they "
         "run, check the network, and ask them for their status, because this node may be cut off";
}

/// Says what to do if missing members cannot start again. Only a leader can replace a member.
std::vector<std::string> lost_disk_notes(const StatusView& view,
                                         const std::vector<MemberRow>& members) {
  if (!view.leader) {
    if (view.node.leader) return {};
    return {
        "if fewer than half of the voters have lost their disks, start the others first. Once "
        "there is a leader, this status says how to replace the lost ones",
        "if half of the voters or more have lost their disks, the cluster needs a recovery: read "
        "`ticketd recover --help`, and \"Continue with one node\" in docs/operating/recovery.md"};
  }
  const auto leader = std::ranges::find(members, view.leader->self,
                                        [](const MemberRow& row) { return row.member.id; });
  if (leader == members.end()) return {};
  std::vector<std::string> notes;
  for (const MemberRow& row : members) {
    const raft::Member& member = row.member;
    const bool has_successor = std::ranges::any_of(members, [&member](const MemberRow& other) {
      return other.member.id.node == member.id.node && other.member.promote && !other.member.voter;
    });
    if (!row.is_silent() || has_successor || member.id == leader->member.id) continue;
    notes.push_back(formatted(
        "if {} has lost its disk, replace it: {}run `ticketd join {} --id {} --replace{}` there, "
        "with its usual options. For a new machine, see \"Replace a machine\" in "
        "docs/operating/running.md",
        name_of(row),
        member.voter ? "start it on an empty directory if it has a --cluster list, or else " : "",
        escaped(leader->member.addresses.peer), number(member.id.node),
        member.voter ? "" : " --learner"));
  }
  return notes;
}

/// Names the members that have failed, and how to get them back. No step needs a missing leader.
std::vector<std::string> outage_notes(const StatusView& view,
                                      const std::vector<MemberRow>& members) {
  std::vector<std::string> notes{view.node.fenced, leader_note(view)};
  for (const auto& [sentence, step] : voter_faults(view.leader ? *view.leader : view.node)) {
    if (!step.empty()) notes.push_back(sentence + ": " + std::string(step));
  }
  for (const MemberRow& row : members) {
    if (row.unreachable.empty()) continue;
    notes.push_back(formatted("{} cannot be reached at {}: {}; {}", name_of(row),
                              escaped(row.member.addresses.peer), row.unreachable, kStepIfSilent));
  }
  notes.append_range(learner_notes(view));
  notes.append_range(lost_disk_notes(view, members));
  notes.append_range(copy_notes(members));
  return notes;
}

/// Names all other problems, with steps that assume a leader.
std::vector<std::string> upkeep_notes(const StatusView& view, const std::vector<MemberRow>& members,
                                      std::uint64_t now_s) {
  std::map<std::string, std::vector<std::string>> versions, levels;
  const net::StatusReply& best = view.leader ? *view.leader : view.node;
  std::vector<std::string> notes{pause_note(best)};
  if (std::string note = operator_pause_note(best); note != notes.back()) {
    notes.push_back(std::move(note));
  }
  for (std::string& note : machine_notes(members, now_s)) notes.push_back(std::move(note));
  for (const MemberRow& row : members) {
    const std::string node = number(row.member.id.node);
    if (!row.status) continue;
    if (row.status->space_low) {
      notes.push_back(formatted(
          "node {} has {} of free space left: {}", node, mebibytes(row.status->free_bytes),
          row.status->disk_short.value_or(false) ? "make room on its disk"
                                                 : "start it with a larger --db-size"));
    }
    notes.push_back(certificate_note(node, *row.status, now_s));
    if (row.status->certificate_misfits) {
      notes.push_back(formatted(
          "node {} redirects clients to {}, but its certificate is for a different host: set "
          "--advertise to a host in the certificate, or get a certificate for the advertised host",
          node, escaped(row.member.addresses.of("http"))));
    }
    if (row.status->is_at_connection_limit) {
      notes.push_back(
          formatted("node {} has reached its limit of client connections: close idle ones, use the "
                    "other nodes too, or check its `ulimit -n`",
                    node));
    }
    if (!row.status->version.empty()) versions[row.status->version].push_back(node);
    levels[to_string(row.status->durability)].push_back(node);
  }
  notes.insert(notes.end(),
               {replaced_note(members),
                differences(versions, "runs", "run", "upgrade the older nodes, one by one"),
                differences(levels, "has durability", "have durability",
                            "start all nodes with the same --durability"),
                access_note(members), counters_note(members), log_format_note(view)});
  for (std::string& note : sequence_notes(view)) notes.push_back(std::move(note));
  notes.insert(notes.end(),
               {timestamps_note(view.node), behind_note(view.node), shut_note(view.node),
                open_pause_note(view.node), range_note(view.node), growth_note(view.node, now_s),
                backup_note(view.node, now_s)});
  return notes;
}

}  // namespace

std::vector<std::string> warnings_of(const StatusView& view, std::uint64_t now_s) {
  const std::vector<MemberRow> members = merged_members(view);
  std::vector<std::string> notes = outage_notes(view, members);
  for (std::string& note : upkeep_notes(view, members, now_s)) {
    notes.push_back(without_impossible_step(view, std::move(note)));
  }
  std::erase(notes, "");
  std::erase(notes, health_of(view).sentence);
  return notes;
}

std::string without_impossible_step(const StatusView& view, std::string note) {
  const std::size_t command = note.find("`ticketd ");
  if (view.leader || command == std::string::npos) return note;
  return note.substr(0, note.rfind(": ", command));
}

}  // namespace ticketd::status
