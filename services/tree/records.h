// The records of the tree.
//
//   "tn" place            -> Node
//   "td" place            -> data that is too long for the node's record
//   "ts" session          -> Session
//   "tp" session          -> Pass
//   "te" session slot     -> the path of one of the session's ephemeral nodes
//   "tu" place            -> the path of a node that is deleted when it is unused: a container, or
//                            a node with a time to live
//   "tm"                  -> Totals
//
// A place consists of the parent's path, a NUL and the node's name. So a node is found with a
// single lookup, and all children of a node are adjacent. Long paths and names are replaced with
// their hashes. Numbers in keys are big-endian.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "services/records.h"
#include "services/tree/acl.h"

namespace ticketd::tree {

/// The first byte of each key.
inline constexpr char kService = 't';
/// Maximum size of data that is stored in the node's own record. Longer data has a separate record,
/// so that listing and counting children stays fast.
inline constexpr std::size_t kInlineDataMax = 1'024;

inline constexpr std::size_t kPasswordBytes = 16;

/// ZooKeeper's transaction id. Increases with every change.
using Zxid = std::uint64_t;

struct Node {
  enum class Kind : std::uint8_t {
    kPersistent = 0,
    /// Deleted when the session `owner` ends.
    kEphemeral = 1,
    /// A node that is deleted automatically once its last child has been deleted.
    kContainer = 2,
    /// A node that is deleted once it has no children and has not been written for its time to
    /// live. The field `owner` stores the time to live, in milliseconds.
    kTtl = 3,
  };
  Kind kind = Kind::kPersistent;
  std::uint64_t owner = 0;
  /// For kEphemeral: the node's slot among the ephemeral nodes of its session.
  std::uint32_t slot = 0;
  Zxid created = 0;
  Zxid modified = 0;
  /// Zxid of the last change that created or deleted a child.
  Zxid children_changed = 0;
  /// Milliseconds since 1970.
  std::uint64_t created_ms = 0;
  std::uint64_t modified_ms = 0;
  /// For kTtl: replicated time of the last write, which does not depend on the wall clock.
  std::uint64_t used_us = 0;
  std::int32_t version = 0;
  std::int32_t acl_version = 0;
  /// Number of children created so far, which is also the next sequential number.
  std::uint64_t creations = 0;
  std::uint64_t children = 0;
  /// Sequence numbers from this value on are unused, so a new child needs no existence check. Lower
  /// numbers may be in use, because a client can also put a number into a name itself.
  std::uint64_t free_from = 0;
  Acl acl;
  /// Unset if the data is null (as opposed to empty), or is stored in a separate record.
  std::optional<std::string> data;
  /// Size of the data in the separate record, or 0 if there is none.
  std::uint32_t external_data_bytes = 0;
  /// See hashed_name().
  std::string long_name;

  std::size_t data_bytes() const { return data ? data->size() : external_data_bytes; }
  bool operator==(const Node&) const = default;
};
/// Returns true if the next sequential name may already exist.
inline bool may_be_taken(const Node& parent) { return parent.creations < parent.free_from; }
/// Returns true if the node is a container or TTL node that is due for deletion.
bool is_unused(const Node& node, std::uint64_t now_us);

/// State of a session. Kept small, because this record is rewritten whenever the client writes.
struct Session {
  std::uint32_t timeout_ms = 0;
  /// Number of connections that have attached to the session so far. Writes from all but the newest
  /// connection are ignored.
  std::uint64_t epoch = 0;
  /// Write::ordinal of the last write from the current connection.
  std::uint64_t ordinal = 0;
  /// Number of the session's ephemeral nodes. Their slots are numbered from 0, without gaps.
  std::uint32_t ephemerals = 0;
  /// Total length of the ephemeral nodes' paths.
  std::uint64_t ephemeral_bytes = 0;

  bool operator==(const Session&) const = default;
};

/// The credentials with which a client continues its session.
struct Pass {
  /// Exactly kPasswordBytes long.
  std::string password;
  /// Random value from the last Attach. Used to detect a duplicate of that Attach in the log.
  std::uint64_t nonce = 0;

  bool operator==(const Pass&) const = default;
};

/// Totals of the whole tree.
struct Totals {
  Zxid zxid = 0;
  std::uint64_t time_ms = 0;
  std::uint64_t next_session = 0;
  std::uint64_t sessions = 0;
  std::uint64_t nodes = 0;
  std::uint64_t ephemerals = 0;
  std::uint64_t data_bytes = 0;

  bool operator==(const Totals&) const = default;
};

inline constexpr std::string_view kTotalsKey = "tm";
std::string node_key(std::string_view path);
std::string data_key(std::string_view path);
std::string session_key(std::uint64_t session);
std::string pass_key(std::uint64_t session);
std::string ephemeral_key(std::uint64_t session, std::uint32_t slot);
std::string unused_key(std::string_view path);
/// Returns the node's name if its key contains only a hash of the name. Otherwise returns an empty
/// string.
std::string hashed_name(std::string_view path);

/// Returns the key prefix of a node's children.
std::string children_prefix(std::string_view path);
/// Returns the name of the child that `record` stores. `prefix` is the parent's children_prefix().
std::string child_name(const services::Record& record, std::string_view prefix);
inline constexpr std::string_view kSessionsPrefix = "ts";
std::uint64_t session_in(std::string_view session_key);
inline constexpr std::string_view kUnusedPrefix = "tu";
/// The prefix of every node_key().
inline constexpr std::string_view kNodesPrefix = "tn";

std::string encode(const Node& node);
std::string encode(const Session& session);
std::string encode(const Pass& pass);
std::string encode(const Totals& totals);
/// The decoders return nullopt if the bytes are not a valid encoding.
std::optional<Node> decode_node(std::string_view value);
std::optional<Session> decode_session(std::string_view value);
std::optional<Pass> decode_pass(std::string_view value);
std::optional<Totals> decode_totals(std::string_view value);

/// Returns true if the key and the value form a valid record of the tree.
bool is_record(std::string_view key, std::string_view value);

}  // namespace ticketd::tree
