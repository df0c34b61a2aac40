// Status messages between members, and for the command line.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/durability.h"
#include "base/metrics/traffic.h"
#include "base/text/times.h"
#include "net/tls/mode.h"
#include "net/wire/protocol_version.h"
#include "raft/configuration.h"
#include "raft/role.h"
#include "raft/types.h"
#include "services/ticket/peak_rate.h"

namespace ticketd::net {

/// The TLS settings of a member for its connections to others.
struct TlsReport {
  tls::Mode mode = tls::Mode::kOff;
  /// The ids of the member's cluster keys. The first key is used for outgoing connections. The
  /// value is "certificate" if the member uses certificates, and empty if it has no credentials.
  std::string keys{};
  /// True if all outgoing connections of the member use the current settings.
  bool settled = true;

  bool operator==(const TlsReport&) const = default;
};

/// The sender's measurements of its link with one member.
struct LinkReport {
  raft::MemberId member;
  /// MemberStatus::sent_us of that member's last report, and the time since it arrived.
  std::uint64_t echo_us = 0;
  std::uint64_t echo_age_us = 0;
  /// The round trip without load. Unset until it was measured.
  std::optional<std::uint64_t> round_trip_us{};
  /// Total of the bytes from that member that have arrived as parts of incomplete messages.
  std::uint64_t streamed_bytes = 0;
  /// True if the sender no longer hears that member, or has lost its connection to it.
  bool is_down = false;

  bool operator==(const LinkReport&) const = default;
};

/// Why another voter would lead better.
enum class Trouble : std::uint8_t { kNone, kDisk, kProcessor, kSpace, kNetwork, kDistance };

/// The state of a member's replica::Fence. Has ages instead of times, so that clocks may differ.
struct FenceReport {
  /// True until the member has tried the address of each other member.
  bool is_searching = false;
  /// Time since the cluster first served a client.
  std::optional<std::uint64_t> served_for_us{};
  /// How long the cluster has been in service without a break.
  std::optional<std::uint64_t> in_service_for_us{};
  /// A peer address of the cluster that has replaced this one. Empty unless the member is fenced.
  std::string replacement{};
  /// Time since the replacement first served a client.
  std::uint64_t replaced_for_us = 0;
  /// The replacement's cluster id, or 0 if it is unknown.
  std::uint64_t replacement_id = 0;
  /// Time since the replacement last answered a member. Unset if the release does not report it.
  std::optional<std::uint64_t> replacement_silent_for_us{};
  /// Ids of the copies that never replace this cluster. At most kPrevailedOverMax.
  std::vector<std::uint64_t> prevailed_over{};
  /// A member's address at which a copy that has served clients answers the sender, or empty.
  std::string running_copy{};

  bool operator==(const FenceReport&) const = default;
};
inline constexpr std::size_t kPrevailedOverMax = 256;

/// Sent to every member a few times a second.
struct MemberStatus {
  raft::Index applied_index;
  std::uint64_t digest = 0;  // digest of the state at applied_index
  std::uint64_t sequences = 0;
  std::uint64_t free_bytes = 0;  // space left until the database map or the disk is full
  bool space_low = false;        // true if free_bytes is below the reserve
  /// The newest log format that the sender can read.
  raft::LogFormat newest_format = 0;
  Durability durability = Durability::kHigh;
  /// Addresses of the sender. The handshake carries them too, but a member may have missed the
  /// sender's latest handshake, or received handshakes out of order.
  raft::Addresses addresses{};
  /// Time since the sender started. Unset if the sender's release does not report it.
  std::optional<std::uint64_t> uptime_us{};
  /// If space_low is set: true if the disk is nearly full, false if the database (--db-size) is.
  /// Unset if the sender's release does not report this.
  std::optional<bool> disk_short{};
  /// Version of ticketd that the sender runs. Empty if the sender's release does not report it.
  std::string version{};
  /// Unix time of the last backup through any member, or 0 if it is not known. This field and
  /// peak_rate are not stored on disk, so a restarted member learns them from the other members.
  std::uint64_t last_backup_s = 0;
  /// The number of tickets in the busiest minute of the current day, and of the day before.
  ticket::PeakRate peak_rate{};
  /// The sender's TLS settings. Unset if the sender's release does not report them.
  std::optional<TlsReport> tls{};
  /// Counts of the sender's answers to clients since it started. Zeros if the sender's release does
  /// not report them.
  metrics::Answers answers{};
  /// Fingerprint of the sender's access file: 8 hexadecimal digits, or "none" without such a file.
  /// Empty if the sender's release does not report it.
  std::string access{};
  /// Earliest expiration time of the sender's certificates, as Unix time. 0 if the sender has no
  /// certificate, or does not report the time.
  std::uint64_t certificate_end_s = 0;
  /// True if the sender's certificate does not match the host name that it advertises to clients.
  bool certificate_misfits = false;
  /// Fingerprint of the sender's --redis-counters. 0 if it has none.
  std::uint64_t counters_hash = 0;
  /// The name of a held lock that a Redis client of the sender probably meant as a counter.
  std::string mistaken_counter{};
  /// Unix time at which the sender last finished verifying all of its data. 0 if it never has, or
  /// does not report the time.
  std::uint64_t verified_s = 0;
  /// The sender's --verify-interval. 0 if it never verifies its data, or does not report this.
  std::uint64_t verify_interval_s = 0;
  /// Number of times that the sender's data directory has ever been repaired.
  std::uint64_t repairs = 0;
  /// Unix times of the repairs in the last week, oldest first. At most kRepairsShownMax.
  std::vector<std::uint64_t> repaired_s{};
  /// The sender's --db-size, and how much of it is in use. 0 if it does not report them.
  std::uint64_t map_bytes = 0;
  std::uint64_t used_bytes = 0;
  /// Unix time by the sender's own clock. 0 if it does not report the time.
  std::uint64_t clock_ms = 0;
  /// How far that clock is from the other voters' clocks. 0 if it is close enough.
  std::uint64_t clock_error_s = 0;
  bool disk_hangs = false;
  /// True if the sender's machine often keeps it from running.
  bool is_starved = false;
  /// The time of this report on the sender's monotonic clock. 0 if it does not measure its links.
  std::uint64_t sent_us = 0;
  std::vector<LinkReport> links{};
  /// Duration of the sender's slowest recent checkpoint. Unset if its release does not report it.
  std::optional<std::uint64_t> checkpoint_us{};
  /// The trouble that has recently ended the sender's leadership.
  Trouble rests_after = Trouble::kNone;
  /// The term whose leader has failed the sender's replica::LinkTrial, or 0.
  raft::Term doubted_term{};
  /// Unset if the sender's release cannot be fenced.
  std::optional<FenceReport> fence{};
  bool is_stopping = false;

  /// Missing fields do not show the release: a report that waits for a connection has the oldest
  /// form.
  bool release_supports(std::uint8_t protocol_version) const {
    return protocol_version_of(std::max(newest_format, raft::kOldestLogFormat)) >= protocol_version;
  }
  bool is_fenced() const { return fence && !fence->replacement.empty(); }
  const LinkReport* link_with(raft::MemberId member) const {
    const auto found = std::ranges::find(links, member, &LinkReport::member);
    return found == links.end() ? nullptr : &*found;
  }
  bool operator==(const MemberStatus&) const = default;
};
inline constexpr std::size_t kRepairsShownMax = 32;

/// What the answering node knows about one member.
struct MemberView {
  raft::Member member;
  /// Index of the last entry that the member is known to have. The leader knows this index for
  /// every member; any other node knows only its own.
  std::optional<raft::Index> match_index;
  /// Microseconds since the answering node last heard from the member.
  std::optional<std::uint64_t> last_heard_us;
  std::optional<MemberStatus> status;
  /// Why the answering node cannot connect to the member's peer address. Empty if it can connect,
  /// has not tried, or does not report the reason.
  std::string unreachable{};
  /// True if this member is missing from the answering node's --cluster list. Set only if that list
  /// contains the answering node itself.
  bool unlisted = false;
  /// Why the leader cannot rely on the member to store entries, such as "is receiving a snapshot".
  /// Empty if the member keeps up, or if the answering node does not lead or does not report this.
  std::string behind{};

  bool operator==(const MemberView&) const = default;
};

/// A lock that has a holder. See lock::View.
struct HeldLock {
  std::string name;
  std::string owner;
  std::string text;
  std::uint64_t number = 0;
  std::uint64_t since_ms = 0;
  std::uint64_t waiting = 0;
  /// The time that is left. Unset if the lock never expires, or if the node's release does not
  /// report the time.
  std::optional<std::uint64_t> expires_in_ms{};
  bool never_expires = false;

  bool operator==(const HeldLock&) const = default;
};
inline constexpr std::size_t kLocksShownMax = 20;

/// The result of services::Service::status().
struct ServiceStatus {
  std::uint8_t service = 0;
  std::string bytes;
  /// Service::added_status(). Since protocol version 6.
  std::string added{};

  bool operator==(const ServiceStatus&) const = default;
};
inline constexpr std::size_t kServicesMax = 16;

struct StatusReply {
  std::uint64_t cluster_id = 0;
  raft::MemberId self;
  raft::Role role = raft::Role::kFollower;
  raft::Term term;
  std::optional<raft::MemberId> leader;
  raft::Index commit_index;
  raft::Index applied_index;
  raft::Index last_index;
  raft::Index compacted_index;  // the log begins after this index
  raft::Index configuration_index;
  std::uint64_t digest = 0;
  std::uint64_t sequences = 0;
  /// Number of remembered idempotency keys.
  std::uint64_t keys = 0;
  /// The first number of new named sequences (see ticket::Counters::beginning).
  std::uint64_t beginning = 0;
  std::uint64_t map_bytes = 0;
  std::uint64_t used_bytes = 0;
  std::uint64_t free_bytes = 0;
  bool space_low = false;
  /// Disk activity since the node started.
  std::uint64_t journal_flushes = 0;
  std::uint64_t checkpoints = 0;
  std::uint64_t checkpoint_bytes = 0;
  std::uint64_t last_checkpoint_bytes = 0;
  std::uint64_t snapshots_made = 0;
  std::uint64_t snapshots_installed = 0;
  std::string version;
  std::vector<MemberView> members;
  /// Log format of the committed configuration.
  raft::LogFormat log_format = raft::kOldestLogFormat;
  /// Size of the tree that ZooKeeper clients use. Zeros if the node's release does not report it.
  std::uint64_t tree_nodes = 0;
  std::uint64_t tree_sessions = 0;
  std::uint64_t tree_data_bytes = 0;
  /// Why the cluster does not issue numbers yet, for instance because founding members are missing.
  /// Empty if the cluster is open.
  std::string closed{};
  /// Traffic of the whole cluster. Its `seconds` field is 0 if the node's release does not report
  /// traffic.
  metrics::Traffic last_minute{};
  /// Numbers of held locks and of waiters. Both are 0 if the node's release has no locks.
  std::uint64_t locks_held = 0;
  std::uint64_t lock_waiters = 0;
  /// Up to kLocksShownMax held locks, sorted by name.
  std::vector<HeldLock> locks{};
  /// The services that have no fields above, so that a new service does not change this message.
  std::vector<ServiceStatus> services{};
  /// True if a majority of the voters runs and has space, so that the others may be short of it.
  /// Earlier releases stop for any voter, and do not report this.
  bool majority_has_space = false;
  /// The cluster's time, in seconds since 1970. 0 if the node's release does not report it.
  std::uint64_t time_s = 0;

  /// Returns the time with which to compare the times in this reply.
  std::uint64_t now_s() const { return time_s != 0 ? time_s : ticketd::now_s(); }
  /// Returns an empty string if the service reports nothing, or if the node's release lacks it.
  std::string status_of(std::uint8_t service) const {
    const auto found = std::ranges::find(services, service, &ServiceStatus::service);
    return found == services.end() ? "" : found->bytes + found->added;
  }
  bool operator==(const StatusReply&) const = default;
};

}  // namespace ticketd::net
