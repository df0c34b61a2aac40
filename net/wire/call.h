// Requests that members and command-line tools send to the peer port, and their replies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "net/wire/status.h"
#include "raft/configuration.h"
#include "raft/snapshot.h"
#include "raft/types.h"
#include "services/answer.h"
#include "services/ticket/change.h"
#include "services/ticket/query.h"
#include "services/ticket/request.h"

namespace ticketd::net {

// --- Requests, answered by the leader unless the comment names another member --------------------

/// Changes a sequence (see ticket::Request). Followers answer kNotLeader.
struct ChangeCall {
  ticket::Kind kind = ticket::Kind::kTake;
  std::string sequence;
  std::uint64_t value = 1;
  /// Idempotency key, or empty.
  std::string key;
  /// How long the caller waits for the reply, in microseconds.
  std::uint64_t timeout_us = 0;
  std::optional<std::uint64_t> highest{};
  std::uint64_t user = 0;

  bool operator==(const ChangeCall&) const = default;
};

/// Reads sequences (see ticket::Query). Linearizable reads need the leader; stale ones work on any
/// member.
struct QueryCall {
  ticket::Query query;
  bool stale = false;
  /// How long the caller waits for the reply, in microseconds.
  std::uint64_t timeout_us = 0;

  bool operator==(const QueryCall&) const = default;
};

/// Requests the status of the contacted member.
struct StatusCall {
  bool operator==(const StatusCall&) const = default;
};

/// Requests the committed configuration, with a linearizable read.
struct MembersCall {
  bool operator==(const MembersCall&) const = default;
};

/// Asks the leader to add a node to the cluster (see raft::Node::add_learner).
struct JoinCall {
  raft::NodeId node;
  std::uint64_t join_token = 0;  // random, so that a repeated request admits the node only once
  /// True if `node` has lost its data, and replaces the existing member with the same id.
  bool replace = false;
  raft::Addresses addresses;
  /// The newest log format that the joining node can read.
  raft::LogFormat newest_format = 0;
  /// If true, the leader refuses to replace a member that is still alive.
  bool spare_living = false;
  /// True to join as a permanent learner. If false, a node that is already a permanent learner is
  /// promoted to voter.
  bool learner = false;
  /// True if the caller believes that it is already a member. If that is wrong, the leader refuses
  /// the request instead of adding the caller.
  bool is_member = false;

  bool operator==(const JoinCall&) const = default;
};

/// Removes a member. If `incarnation` is unset, removes the node's newest incarnation.
struct RemoveCall {
  raft::NodeId node;
  std::optional<raft::Incarnation> incarnation;

  bool operator==(const RemoveCall&) const = default;
};

struct TransferCall {
  std::optional<raft::NodeId> target;

  bool operator==(const TransferCall&) const = default;
};

/// Asks the receiving node to leave the cluster and delete its data.
struct LeaveCall {
  bool operator==(const LeaveCall&) const = default;
};

/// Activates the newest log format that the leader can read. Refused unless all members can read
/// it.
struct UpgradeCall {
  bool operator==(const UpgradeCall&) const = default;
};

/// Sends a request to a service at the leader (see services::Service::serve()). The service defines
/// the format of the request. The ticket service uses this call only for imports.
struct ServiceCall {
  /// Identifies the service (see services::StateMachine::number()).
  std::uint8_t service = 0;
  std::string request;
  /// How long the caller waits for the reply, in microseconds.
  std::uint64_t timeout_us = 0;

  bool operator==(const ServiceCall&) const = default;
};

/// Requests a chunk of a snapshot of the contacted member's state. Any member can answer.
struct BackupCall {
  /// The snapshot must include the log up to this index.
  raft::Index at_least;
  /// Id of the snapshot, as returned in the first reply. Leave it unset in the first request; the
  /// member then chooses a snapshot that is recent enough.
  std::optional<raft::SnapshotId> snapshot_id;
  std::uint64_t file_id = 0;
  std::uint64_t offset = 0;
  /// Set by the caller to confirm that it has stored the complete backup.
  bool kept = false;

  bool operator==(const BackupCall&) const = default;
};

/// Requests the leader's status and the cluster's recent traffic.
struct OverviewCall {
  bool operator==(const OverviewCall&) const = default;
};

/// Identifies a call that a member may repeat if the connection breaks before the reply. The leader
/// uses this id to execute the call only once.
struct CallId {
  /// Random id of the calling member's process.
  std::uint64_t asker = 0;
  /// Sequence number of the call, starting at 1.
  std::uint64_t number = 0;
  /// Only the leader of this term may carry out the call, because a later leader cannot tell
  /// whether the call was already carried out.
  raft::Term term;

  bool operator==(const CallId&) const = default;
};

/// Forwards changes from a member's clients to the leader. The leader executes the changes in
/// order, in one log entry. Only members may send this call.
struct ForwardCall {
  /// The sum of Request::times over all requests must be between 1 and ticket::kMaxGroup.
  std::vector<ticket::Request> requests;
  /// How long the caller waits for the reply, in microseconds.
  std::uint64_t timeout_us = 0;
  CallId id{};

  bool operator==(const ForwardCall&) const = default;
};

using Call =
    std::variant<ChangeCall, QueryCall, StatusCall, MembersCall, JoinCall, RemoveCall, TransferCall,
                 LeaveCall, UpgradeCall, ServiceCall, BackupCall, OverviewCall, ForwardCall>;

// --- Replies -------------------------------------------------------------------------------------

/// The result of a successful ChangeCall. The fields are described in ticket::Done.
struct ChangeReply {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  bool replayed = false;
  std::uint32_t times = 1;

  bool operator==(const ChangeReply&) const = default;
};

/// The result of a QueryCall. The fields are described in ticket::QueryResult.
struct QueryReply {
  raft::Index applied_index;
  std::vector<ticket::Found> found;
  bool more = false;

  bool operator==(const QueryReply&) const = default;
};

struct MembersReply {
  raft::ConfigurationAt configuration;

  bool operator==(const MembersReply&) const = default;
};

struct JoinReply {
  std::uint64_t cluster_id = 0;
  raft::MemberId self;
  raft::ConfigurationAt configuration;

  bool operator==(const JoinReply&) const = default;
};

struct DoneReply {
  std::string message;  // for the user

  bool operator==(const DoneReply&) const = default;
};

struct ErrorReply {
  services::Reason code = services::Reason::kRefused;
  std::string message;
  std::string leader_peer_address;
  /// True if this error was replayed from an earlier request with the same idempotency key. Only
  /// for kOverflow and kBehind.
  bool replayed = false;
  /// True if the cluster has had no leader for longer than an election takes, so an immediate retry
  /// is useless. Only for kNoLeader.
  bool leaderless = false;

  bool operator==(const ErrorReply&) const = default;
};

struct ServiceReply {
  std::string reply;

  bool operator==(const ServiceReply&) const = default;
};

struct BackupReply {
  /// A chunk of at most kBackupPieceBytesMax. If total_bytes is 0, the snapshot file is still being
  /// created; retry later.
  raft::SnapshotChunk piece;

  bool operator==(const BackupReply&) const = default;
};

struct OverviewReply {
  StatusReply status;
  /// Recent traffic of the cluster, by time interval (see metrics::TrafficHistory::steps()).
  std::vector<metrics::Traffic> steps;

  bool operator==(const OverviewReply&) const = default;
};

/// The reply to a ForwardCall, with one answer per request. If the call failed before it reached
/// the state machine, the leader sends a single ErrorReply instead.
struct ForwardReply {
  using Answer = std::variant<ChangeReply, ErrorReply>;
  std::vector<Answer> answers;

  bool operator==(const ForwardReply&) const = default;
};

using Reply = std::variant<ChangeReply, QueryReply, StatusReply, MembersReply, JoinReply, DoneReply,
                           ErrorReply, ServiceReply, BackupReply, OverviewReply, ForwardReply>;

struct Request {
  /// Chosen by the caller. The reply on the same connection has the same id.
  std::uint64_t id = 0;
  Call call;

  bool operator==(const Request&) const = default;
};

struct Response {
  std::uint64_t id = 0;
  Reply reply;

  bool operator==(const Response&) const = default;
};

}  // namespace ticketd::net
