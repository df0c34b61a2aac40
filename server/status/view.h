// Formats the status of a cluster for `ticketd status` and /status. Does no I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/text/format.h"
#include "net/wire/status.h"
#include "raft/configuration.h"
#include "server/status/service_parts.h"

namespace ticketd::status {

/// The status as reported by the contacted node and by the leader. Only the leader knows the
/// progress of the other members.
struct StatusView {
  net::StatusReply node;
  /// The leader's status. Equal to `node` if the contacted node leads. Unset if no leader answered.
  std::optional<net::StatusReply> leader;
  std::vector<ServicePart> parts = service_parts();
};

/// A member, as described by the contacted node and the leader. `unlisted` is the leader's
/// verdict. So are `unreachable` and `behind`, if a leader has answered.
struct MemberRow : net::MemberView {
  /// Number of log entries that the member has not acknowledged to the leader. Unset, like
  /// `match_index`, until the member has acknowledged an entry to this leader.
  std::optional<std::uint64_t> lag{};
  /// Time since the leader last received a message from this member. If no message has arrived yet,
  /// the time since the leader started. 0 if unknown.
  std::uint64_t silent_us = 0;

  /// Returns true if the member cannot be reached, or has sent nothing for a few seconds.
  bool is_silent() const;
};

inline std::string name_of(const net::MemberView& view) {
  return formatted("node {}", view.member.id.node.value);
}

/// Returns the members that the contacted node knows. Values from the leader take precedence.
std::vector<MemberRow> merged_members(const StatusView& view);

/// Returns "leader", "follower", "candidate" or "learner".
std::string role_name(const net::StatusReply& node);

/// Returns the role of a member. This may also be "joining", or "silent" after a few seconds
/// without contact.
std::string role_of(const StatusView& view, const MemberRow& row);

/// Traffic of the cluster in the last minute.
inline const metrics::Traffic& last_minute(const StatusView& view) {
  return (view.leader ? *view.leader : view.node).last_minute;
}

/// Unix time of the last backup through any member, or 0 if it is not known.
std::uint64_t last_backup_s(const net::StatusReply& node);

/// Returns a message that says why a newer log format cannot be activated, or which member cannot
/// read the active format. May be empty.
std::string log_format_note(const StatusView& view);

/// Formats the status as text, with a table of members.
std::string status_text(const StatusView& view);
/// Formats the status as JSON. docs/reference/json.md describes the fields.
std::string status_json(const StatusView& view);
/// Formats a table. The first `texts` columns are left-aligned. The remaining columns hold numbers,
/// and are right-aligned.
std::string table(const std::vector<std::vector<std::string>>& rows, std::size_t texts);

}  // namespace ticketd::status
