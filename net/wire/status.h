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
#include "net/tls/mode.h"
#include "raft/configuration.h"
#include "raft/role.h"
#include "raft/types.h"
#include "services/marks.h"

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

/// The state of a member's replica::Fence.
struct FenceReport {
  /// See replica::Search.
  bool is_searching = false;
  bool is_open = false;
  /// The member's own mark. Every report has it, so unset stands for a missing report.
  std::optional<fence::Mark> mark{};
  /// At most fence::kOthersMax.
  std::vector<fence::OtherCluster> others{};
  /// What would be stopped after a restart of the member.
  fence::Stop stored_stop = fence::Stop::kNothing;
  /// Ids of the `others` from which the member has heard in the last few seconds.
  std::vector<std::uint64_t> running{};

  fence::Stop stop() const { return fence::stop_for(others); }
  bool is_running(std::uint64_t cluster_id) const {
    return std::ranges::contains(running, cluster_id);
  }
  bool operator==(const FenceReport&) const = default;
};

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
  /// Time since the sender started.
  std::optional<std::uint64_t> uptime_us{};
  /// If space_low is set: true if the disk is nearly full, false if the database (--db-size) is.
  std::optional<bool> disk_short{};
  /// Version of ticketd that the sender runs.
  std::string version{};
  /// Unix time of the last backup through any member, or 0 if it is not known. It is not stored on
  /// disk, so a restarted member learns it from the other members.
  std::uint64_t last_backup_s = 0;
  /// The sender's TLS settings. Unset if its transport has no TLS, as in the simulator.
  std::optional<TlsReport> tls{};
  /// Counts of the sender's answers to clients since it started.
  metrics::Answers answers{};
  /// Fingerprint of the sender's access file: 8 hexadecimal digits, or "none" without such a file.
  std::string access{};
  /// Earliest expiration time of the sender's certificates, as Unix time. 0 if the sender has no
  /// certificate.
  std::uint64_t certificate_end_s = 0;
  /// True if the sender's certificate does not match the host name that it advertises to clients.
  /// That alone stops no client, because the members may forward all requests.
  bool certificate_misfits = false;
  /// Fingerprint of the sender's --redis-counters. 0 if it has none.
  std::uint64_t counters_hash = 0;
  /// Unix time at which the sender last finished verifying all of its data. 0 if it never has.
  std::uint64_t verified_s = 0;
  /// The sender's --verify-interval. 0 if it never verifies its data.
  std::uint64_t verify_interval_s = 0;
  /// Number of times that the sender's data directory has ever been repaired.
  std::uint64_t repairs = 0;
  /// Unix times of the repairs in the last week, oldest first. At most kRepairsShownMax.
  std::vector<std::uint64_t> repaired_s{};
  /// The sender's --db-size, and how much of it is in use.
  std::uint64_t map_bytes = 0;
  std::uint64_t used_bytes = 0;
  /// Unix time by the sender's own clock.
  std::uint64_t clock_ms = 0;
  /// How far that clock is from the other voters' clocks. 0 if it is close enough.
  std::uint64_t clock_error_s = 0;
  bool disk_hangs = false;
  /// True if the sender's machine often keeps it from running.
  bool is_starved = false;
  /// The time of this report on the sender's monotonic clock.
  std::uint64_t sent_us = 0;
  std::vector<LinkReport> links{};
  /// Duration of the sender's slowest recent checkpoint.
  std::optional<std::uint64_t> checkpoint_us{};
  /// The trouble that has recently ended the sender's leadership.
  Trouble rests_after = Trouble::kNone;
  /// The term whose leader has failed the sender's replica::LinkTrial, or 0.
  raft::Term doubted_term{};
  std::optional<FenceReport> fence{};
  bool is_stopping = false;
  /// True if a certificate of the sender is not valid yet, or does not match the host to which the
  /// other members redirect clients.
  bool is_certificate_rejected = false;
  /// True if a port of the sender has as many client connections as it accepts.
  bool is_at_connection_limit = false;

  bool is_fenced() const { return fence && fence->stop() == fence::Stop::kEverything; }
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
  /// or has not tried.
  std::string unreachable{};
  /// True if this member is missing from the answering node's --cluster list. Set only if that list
  /// contains the answering node itself.
  bool unlisted = false;
  /// Why the leader cannot rely on the member to store entries, such as "is receiving a snapshot".
  /// Empty if the member keeps up, or if the answering node does not lead.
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
  /// The time that is left. Unset if the lock never expires.
  std::optional<std::uint64_t> expires_in_ms{};
  bool never_expires = false;

  bool operator==(const HeldLock&) const = default;
};
inline constexpr std::size_t kLocksShownMax = 20;

/// The result of services::Service::status().
struct ServiceStatus {
  std::uint8_t service = 0;
  std::string bytes;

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
  /// Size of the tree that ZooKeeper clients use.
  std::uint64_t tree_nodes = 0;
  std::uint64_t tree_sessions = 0;
  std::uint64_t tree_data_bytes = 0;
  /// Why the cluster does not issue numbers yet, for instance because founding members are missing.
  /// Empty if the cluster is open.
  std::string closed{};
  /// Traffic of the whole cluster.
  metrics::Traffic last_minute{};
  /// Numbers of held locks and of waiters.
  std::uint64_t locks_held = 0;
  std::uint64_t lock_waiters = 0;
  /// Up to kLocksShownMax held locks, sorted by name.
  std::vector<HeldLock> locks{};
  /// The services that have no fields above, so that a new service does not change this message.
  std::vector<ServiceStatus> services{};
  /// True if a majority of the voters runs and has space, so that the others may be short of it.
  bool majority_has_space = false;
  /// The cluster's time, in seconds since 1970. Compare the times in this reply with it.
  std::uint64_t time_s = 0;
  /// The node's message if it is fenced, even if that stops only the series.
  std::string fenced{};

  /// Returns an empty string if the service reports nothing.
  std::string status_of(std::uint8_t service) const {
    const auto found = std::ranges::find(services, service, &ServiceStatus::service);
    return found == services.end() ? "" : found->bytes;
  }
  bool operator==(const StatusReply&) const = default;
};

}  // namespace ticketd::net
