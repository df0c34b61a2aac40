#include "server/status/view.h"

#include <algorithm>
#include <map>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/hex.h"
#include "base/text/json.h"
#include "base/text/times.h"
#include "server/status/health.h"
#include "server/status/round_trips.h"
#include "server/status/sequences.h"
#include "server/status/tls_steps.h"
#include "server/status/units.h"
#include "server/status/warnings.h"

namespace ticketd::status {
namespace {

const net::MemberView* find_member(const net::StatusReply& reply, raft::MemberId id) {
  const auto found =
      std::find_if(reply.members.begin(), reply.members.end(),
                   [&](const net::MemberView& view) { return view.member.id == id; });
  return found == reply.members.end() ? nullptr : &*found;
}

/// Copies values from `view` that `row` does not have yet.
void fill(MemberRow& row, const net::MemberView& view) {
  if (!row.last_heard_us) row.last_heard_us = view.last_heard_us;
  if (!row.status) row.status = view.status;
}

}  // namespace

/// Members tell each other the time of the last backup, so this node's value also covers backups
/// that were made on other members.
std::uint64_t last_backup_s(const net::StatusReply& node) {
  const net::MemberView* self = find_member(node, node.self);
  return self != nullptr && self->status ? self->status->last_backup_s : 0;
}

std::string role_name(const net::StatusReply& node) {
  switch (node.role) {
    case raft::Role::kLeader:
      return "leader";
    case raft::Role::kPreCandidate:
    case raft::Role::kCandidate:
      return "candidate";
    case raft::Role::kFollower:
      break;
  }
  const net::MemberView* self = find_member(node, node.self);
  return self != nullptr && self->member.voter ? "follower" : "learner";
}

bool MemberRow::is_silent() const {
  return !unreachable.empty() || last_heard_us.value_or(kSilentUs) >= kSilentUs;
}

std::vector<MemberRow> merged_members(const StatusView& view) {
  std::vector<MemberRow> rows;
  const net::MemberView* leader =
      view.leader ? find_member(*view.leader, view.leader->self) : nullptr;
  const std::uint64_t leader_uptime_us =
      leader != nullptr && leader->status ? leader->status->uptime_us.value_or(0) : 0;
  for (const net::MemberView& seen : view.node.members) {
    MemberRow row;
    row.member = seen.member;
    // The node's own status is the most recent one.
    if (seen.member.id == view.node.self) row.status = seen.status;
    const net::MemberView* led = view.leader ? find_member(*view.leader, row.member.id) : nullptr;
    if (led != nullptr) {
      fill(row, *led);
      row.silent_us = led->last_heard_us.value_or(leader_uptime_us);
      row.unlisted = led->unlisted;
    }
    fill(row, seen);
    row.match_index = (led != nullptr ? *led : seen).match_index;
    // A new leader begins with 0 for each member, whatever that member's log holds.
    if (row.match_index == raft::Index(0)) row.match_index.reset();
    row.unreachable = (led != nullptr ? *led : seen).unreachable;
    row.behind = (led != nullptr ? *led : seen).behind;
    if (view.leader && row.match_index) {
      const std::uint64_t last = view.leader->last_index.value;
      row.lag = last - std::min(last, row.match_index->value);
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

std::string role_of(const StatusView& view, const MemberRow& row) {
  const raft::Member& member = row.member;
  const bool answers =
      member.id == view.node.self || (view.leader && member.id == view.leader->self);
  const bool may_be_new = member.promote && !row.last_heard_us;
  if (!answers && !may_be_new && row.last_heard_us.value_or(kSilentUs) >= kSilentUs) {
    return "silent";
  }
  if (member.id == (view.leader ? view.leader->self : view.node.leader)) return "leader";
  if (!member.voter) return member.promote ? "joining" : "learner";
  const bool is_asked = member.id == view.node.self && view.node.role != raft::Role::kLeader;
  return is_asked ? role_name(view.node) : "follower";
}

// --- Members -------------------------------------------------------------------------------------

namespace {

template <class T>
std::string or_dash(const std::optional<T>& value, std::string (*text)(T)) {
  return value ? text(*value) : "-";
}

std::string address_or_dash(const std::string& address) {
  return address.empty() ? "-" : escaped(address);
}

/// A property of a member: a column in the table, and a field in JSON.
struct Cell {
  /// Column heading in the table. Empty if the table has no such column.
  std::string_view heading;
  std::string text;
  /// Field name in JSON. Empty if the JSON has no such field.
  std::string_view name;
  Json json;
};

/// Number of text columns. They come first and are aligned left; the others are aligned right.
constexpr std::size_t kTextColumns = 10;

std::vector<Cell> cells_of(const StatusView& view, const MemberRow& row) {
  const raft::Member& member = row.member;
  const std::string suffrage = member.voter ? "voter" : "learner";
  const std::string& http = member.addresses.of("http");
  const std::string& redis = member.addresses.of("redis");
  std::optional<std::uint64_t> match, heard_ms, applied, uptime_s, newest_format, certificate_end_s;
  std::optional<std::string> digest, durability, version, tls, access;
  std::optional<std::uint64_t> verified_s, verify_interval_s;
  Json repaired_s = Json::array();
  if (row.match_index) match = row.match_index->value;
  if (row.last_heard_us) heard_ms = *row.last_heard_us / 1000;
  if (row.status) {
    applied = row.status->applied_index.value;
    digest = hex(row.status->digest);
    durability = to_string(row.status->durability);
    if (row.status->uptime_us) uptime_s = *row.status->uptime_us / 1'000'000;
    if (!row.status->version.empty()) version = row.status->version;
    if (!row.status->access.empty()) access = row.status->access;
    newest_format = row.status->newest_format;
    if (row.status->certificate_end_s > 0) certificate_end_s = row.status->certificate_end_s;
    if (row.status->tls) tls = to_string(row.status->tls->mode);
    if (row.status->verified_s > 0) verified_s = row.status->verified_s;
    if (row.status->verify_interval_s > 0) verify_interval_s = row.status->verify_interval_s;
    for (const std::uint64_t at : row.status->repaired_s) repaired_s.push_back(at);
  }
  const std::string star = member.id == view.node.self ? "*" : "";
  return {
      {"ID", number(member.id.node) + star, "id", member.id.node.value},
      {"", "", "incarnation", member.id.incarnation.value},
      {"ROLE", role_of(view, row), "", nullptr},
      {"SUFFRAGE", suffrage, "suffrage", suffrage},
      {"", "", "joining", member.promote && !member.voter},
      {"PEER", escaped(member.addresses.peer), "peer", member.addresses.peer},
      {"HTTP", escaped(http), "http", http},
      {"REDIS", address_or_dash(redis), "redis", redis},
      {"DURABILITY", durability.value_or("-"), "durability", durability},
      {"VERSION", escaped(version.value_or("-")), "version", version},
      {"FORMAT", or_dash(newest_format, number), "newest_log_format", newest_format},
      {"TLS", tls.value_or("-"), "tls", tls},
      {"MATCH", or_dash(match, number), "match_index", match},
      {"LAG", or_dash(row.lag, number), "lag", row.lag},
      {"LAST HEARD", or_dash(heard_ms, format_age), "last_heard_ms", heard_ms},
      {"APPLIED", or_dash(applied, number), "applied_index", applied},
      {"", "", "digest", digest},
      {"", "", "access", access},
      {"", "", "certificate_end_s", certificate_end_s},
      {"UPTIME", or_dash(uptime_s, span), "uptime_s", uptime_s},
      {"VERIFIED", or_dash(verified_s, utc), "verified_s", verified_s},
      {"", "", "verify_interval_s", verify_interval_s},
      {"", "", "repaired_s", repaired_s},
  };
}

}  // namespace

// --- JSON ----------------------------------------------------------------------------------------

namespace {

Json space_json(const net::StatusReply& node) {
  return {{"map_bytes", node.map_bytes},
          {"used_bytes", node.used_bytes},
          {"free_bytes", node.free_bytes},
          {"low", node.space_low}};
}

Json traffic_json(const metrics::Traffic& traffic) {
  const bool known = traffic.seconds > 0;
  return {{"tickets_per_second", known ? Json(traffic.tickets_per_second()) : Json()},
          {"p99_ms", traffic.p99_us ? Json(static_cast<double>(*traffic.p99_us) / 1000) : Json()},
          {"failed", known ? Json(traffic.failed) : Json()}};
}

Json disk_json(const net::StatusReply& node) {
  return {{"journal_flushes", node.journal_flushes},
          {"checkpoints", node.checkpoints},
          {"checkpoint_bytes", node.checkpoint_bytes},
          {"last_checkpoint_bytes", node.last_checkpoint_bytes},
          {"snapshots_made", node.snapshots_made},
          {"snapshots_installed", node.snapshots_installed}};
}

}  // namespace

std::string status_json(const StatusView& view) {
  const net::StatusReply& node = view.node;
  Json json = Json::object();
  json.add("cluster_id", hex(node.cluster_id));
  json.add("id", node.self.node.value);
  json.add("incarnation", node.self.incarnation.value);
  json.add("role", role_name(node));
  json.add("term", node.term.value);
  const Health health = health_of(view);
  json.add("healthy", health.is_healthy());
  json.add("health", health.sentence);
  json.add("warnings", Json::array(warnings_of(view, node.time_s)));
  json.add("leader", node.leader ? Json(node.leader->node.value) : Json());
  json.add("commit_index", node.commit_index.value);
  json.add("applied_index", node.applied_index.value);
  json.add("last_index", node.last_index.value);
  json.add("compacted_index", node.compacted_index.value);
  json.add("configuration_index", node.configuration_index.value);
  json.add("digest", hex(node.digest));
  json.add("sequences", node.sequences);
  json.add("keys", node.keys);
  json.add("beginning", node.beginning);
  for (const ServicePart& part : view.parts) json.add(part.name, part.json(node));
  add_sequence_troubles(view, json);
  json.add("space", space_json(node));
  json.add("disk", disk_json(node));
  const std::uint64_t last_backup = last_backup_s(node);
  json.add("last_backup", last_backup == 0 ? Json() : Json(last_backup));
  json.add("last_minute", traffic_json(last_minute(view)));
  json.add("version", node.version);
  json.add("log_format", node.log_format);
  const std::string steps = tls_steps(merged_members(view));
  json.add("tls", steps.empty() ? Json() : Json(steps));
  Json members = Json::array();
  for (const MemberRow& row : merged_members(view)) {
    Json member = Json::object();
    for (const Cell& cell : cells_of(view, row)) {
      if (!cell.name.empty()) member.add(cell.name, cell.json);
    }
    members.push_back(member);
  }
  json.add("members", members);
  json.add("round_trips_ms", round_trips_json(round_trips_of(view)));
  return json.indented() + "\n";
}

// --- Text ----------------------------------------------------------------------------------------

namespace {

using Line = std::vector<std::string>;

std::string traffic_text(const metrics::Traffic& traffic) {
  return formatted("{} tickets/s, p99 {} in the last minute",
                   traffic.seconds > 0 ? rate(traffic.tickets_per_second()) : "-",
                   or_dash(traffic.p99_us, latency));
}

/// Describes the active log format, and what prevents a newer one.
std::string format_text(const StatusView& view) {
  const std::string news = without_impossible_step(view, log_format_note(view));
  return formatted("log format {}{}", number(view.node.log_format),
                   news.empty() ? "" : "; " + news);
}

}  // namespace

std::string log_format_note(const StatusView& view) {
  const raft::LogFormat active = view.node.log_format;
  std::optional<raft::LogFormat> oldest, newest;
  for (const MemberRow& row : merged_members(view)) {
    if (row.status && row.status->newest_format < active) {
      return formatted("node {} cannot read the active log format: upgrade ticketd on that node",
                       number(row.member.id.node));
    }
    const raft::LogFormat reads = row.status ? row.status->newest_format : raft::kOldestLogFormat;
    oldest = std::min(oldest.value_or(reads), reads);
    newest = std::max(newest.value_or(reads), reads);
  }
  if (!newest || *newest <= active) return {};
  if (oldest < newest) {
    return formatted("some members cannot read format {} yet: upgrade ticketd on them",
                     number(*newest));
  }
  return formatted("all members support log format {}: run `ticketd upgrade` to activate it",
                   number(*newest));
}

namespace {

/// Describes the access files of the members. Empty if none reports one.
std::string access_text(const StatusView& view) {
  std::map<std::string, std::string> nodes_by_file;
  for (const MemberRow& row : merged_members(view)) {
    if (!row.status || row.status->access.empty()) continue;
    std::string& nodes = nodes_by_file[escaped(row.status->access)];
    nodes += (nodes.empty() ? "" : ", ") + number(row.member.id.node);
  }
  std::string text;
  for (const auto& [file, nodes] : nodes_by_file) {
    text += (text.empty() ? "" : "; ") + (file == "none" ? "no file" : "file " + file);
    if (nodes_by_file.size() > 1) text += " on " + nodes;
  }
  return (nodes_by_file.size() > 1 ? "DIFFERS: " : "") + text;
}

/// Describes when the first certificate expires. Empty if there is none.
std::string certificate_text(const StatusView& view) {
  std::uint64_t first = 0;
  std::string text;
  for (const MemberRow& row : merged_members(view)) {
    const std::uint64_t end = row.status ? row.status->certificate_end_s : 0;
    if (end == 0 || (first != 0 && first <= end)) continue;
    first = end;
    text = formatted("the first certificate expires at {}, on node {}", utc(end),
                     number(row.member.id.node));
  }
  return text;
}

std::string header(const StatusView& view) {
  const net::StatusReply& node = view.node;
  std::vector<Line> lines = {
      {"cluster", hex(node.cluster_id)},
      {"node", formatted("{}, incarnation {}, ticketd {}", number(node.self.node),
                         number(node.self.incarnation), escaped(node.version))},
      {"role", formatted("{} in term {}", role_name(node), number(node.term))},
      {"leader", node.leader ? "node " + number(node.leader->node) : "unknown"},
      {"health", health_of(view).sentence},
      {"log",
       formatted("commit {}, applied {}, last {}, compacted {}, configuration {}",
                 number(node.commit_index), number(node.applied_index), number(node.last_index),
                 number(node.compacted_index), number(node.configuration_index))},
      {"format", format_text(view)},
      {"state",
       number(node.sequences) + (node.sequences == 1 ? " sequence, " : " sequences, ") +
           (node.beginning == 0 ? ""
                                : formatted("new ones start at {}, ", number(node.beginning))) +
           number(node.keys) +
           (node.keys == 1 ? " idempotency key, digest " : " idempotency keys, digest ") +
           hex(node.digest)},
      {"space", formatted("{} of {} used, {} free{}", mebibytes(node.used_bytes),
                          mebibytes(node.map_bytes), mebibytes(node.free_bytes),
                          node.space_low ? ", LOW: requests that need space are refused" : "")},
      {"load", traffic_text(last_minute(view))},
      {"disk",
       formatted("{} flushes, {} checkpoints ({}, the last {}), snapshots: {} made, {} installed",
                 number(node.journal_flushes), number(node.checkpoints),
                 mebibytes(node.checkpoint_bytes), mebibytes(node.last_checkpoint_bytes),
                 number(node.snapshots_made), number(node.snapshots_installed))},
  };
  const auto add = [&lines](const std::string& name, const std::string& text) {
    if (!text.empty()) lines.push_back({name, text});
  };
  add("tls", tls_steps(merged_members(view)));
  if (const std::uint64_t at = last_backup_s(node); at > 0) add("backup", "last one at " + utc(at));
  add("certificates", certificate_text(view));
  add("access", access_text(view));
  for (const ServicePart& part : view.parts) {
    add(part.name, without_impossible_step(view, part.summary(node)));
  }
  for (const std::string& text : round_trips_text(round_trips_of(view))) add("network", text);
  return table(lines, 2);
}

std::string note(const StatusView& view) {
  if (view.leader) return "";
  if (view.node.leader) {
    return formatted(
        "\n"
        "The leader, node {}, did not respond, so this status is incomplete.\n",
        number(view.node.leader->node));
  }
  return "\nThis node knows no leader, so this status is incomplete.\n";
}

}  // namespace

std::string table(const std::vector<Line>& rows, std::size_t texts) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const Line& cells : rows) {
    for (std::size_t i = 0; i < cells.size(); ++i) {
      widths[i] = std::max(widths[i], cells[i].size());
    }
  }
  std::string out;
  for (const Line& cells : rows) {
    std::string line;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      const std::string gap(widths[i] - cells[i].size(), ' ');
      line += (i == 0 ? "" : "  ") + (i < texts ? cells[i] + gap : gap + cells[i]);
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + "\n";
  }
  return out;
}

std::string status_text(const StatusView& view) {
  std::vector<Line> lines(1);
  for (const Cell& cell : cells_of(view, MemberRow{})) {
    if (!cell.heading.empty()) lines[0].emplace_back(cell.heading);
  }
  for (const MemberRow& row : merged_members(view)) {
    Line& line = lines.emplace_back();
    for (Cell& cell : cells_of(view, row)) {
      if (!cell.heading.empty()) line.push_back(std::move(cell.text));
    }
  }
  std::string text = header(view) + "\n" + table(lines, kTextColumns);
  for (const ServicePart& part : view.parts) {
    if (part.details != nullptr) text += part.details(view.node);
  }
  return text + note(view);
}

}  // namespace ticketd::status
