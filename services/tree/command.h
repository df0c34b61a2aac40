// The log entries of the tree.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"
#include "services/tree/acl.h"
#include "services/tree/records.h"

namespace ticketd::tree {

/// Result codes for clients, with ZooKeeper's numbers.
enum class Code : std::int32_t {
  kOk = 0,
  kSystemError = -1,
  /// Not attempted, because another change of the same write failed.
  kNotTried = -2,
  kMarshallingError = -5,
  kUnimplemented = -6,
  kBadArguments = -8,
  kNoNode = -101,
  kNoAuth = -102,
  kBadVersion = -103,
  kNoChildrenForEphemerals = -108,
  kNodeExists = -110,
  kNotEmpty = -111,
  kInvalidAcl = -114,
  kAuthFailed = -115,
  kNoWatcher = -121,
  kReconfigDisabled = -123,
};

/// Matches any version.
inline constexpr std::int32_t kAnyVersion = -1;

struct Create {
  /// A valid path. For a sequential node, the sequence number is appended to this path.
  std::string path;
  std::optional<std::string> data;
  Acl acl;
  Node::Kind kind = Node::Kind::kPersistent;
  bool sequential = false;
  std::uint64_t ttl_ms = 0;

  bool operator==(const Create&) const = default;
};
/// Returns the path of the new node's parent.
std::string_view parent_of(const Create& change);

struct Delete {
  std::string path;
  std::int32_t version = kAnyVersion;

  bool operator==(const Delete&) const = default;
};
struct SetData {
  std::string path;
  std::optional<std::string> data;
  std::int32_t version = kAnyVersion;

  bool operator==(const SetData&) const = default;
};
struct SetAcl {
  std::string path;
  Acl acl;
  /// The expected version of the ACL, not of the data.
  std::int32_t version = kAnyVersion;

  bool operator==(const SetAcl&) const = default;
};
/// Changes nothing. Fails if the node has a different version.
struct Check {
  std::string path;
  std::int32_t version = kAnyVersion;

  bool operator==(const Check&) const = default;
};
/// Placeholder for a change that was rejected before it reached the log. Always fails with `code`.
struct Refuse {
  Code code = Code::kBadArguments;

  bool operator==(const Refuse&) const = default;
};
/// Raises the counter from which a node's sequential children get their numbers.
struct Advance {
  std::string path;
  std::uint64_t number = 0;

  bool operator==(const Advance&) const = default;
};
/// Upper limit for Advance::number, equal to the maximum of ZooKeeper's 32-bit counter. Our counter
/// has 64 bits, so an Advance can never exhaust it.
inline constexpr std::uint64_t kAdvanceMax = (std::uint64_t{1} << 31) - 1;
using Change = std::variant<Create, Delete, SetData, SetAcl, Check, Refuse, Advance>;

/// Begins a session.
struct Open {
  std::string password;
  std::uint32_t timeout_ms = 0;

  bool operator==(const Open&) const = default;
};
/// Moves a session to a different connection of its client.
struct Attach {
  std::uint64_t session = 0;
  std::string password;
  std::uint64_t nonce = 0;
  std::uint32_t timeout_ms = 0;

  bool operator==(const Attach&) const = default;
};
/// An atomic group of changes.
struct Write {
  std::uint64_t session = 0;
  std::uint64_t epoch = 0;
  /// Serial number of this write. Starts at 1 for each connection (epoch) of the session.
  std::uint64_t ordinal = 0;
  Identities client;
  std::vector<Change> changes;

  bool operator==(const Write&) const = default;
};
/// Ends a session, with its ephemeral nodes.
struct Close {
  std::uint64_t session = 0;
  std::uint64_t epoch = 0;
  /// Serial number among the connection's writes, like Write::ordinal. 0 if the Close is not
  /// ordered with those writes, for instance when the leader closes an expired session.
  std::uint64_t ordinal = 0;

  bool operator==(const Close&) const = default;
};
/// Deletes an unused container or an unused node with a time to live. Does nothing if the node is
/// in use again, or if a new node has replaced it.
struct Sweep {
  std::string path;
  Zxid created = 0;

  bool operator==(const Sweep&) const = default;
};
/// Written after a recovery. Makes the zxid and the next session id jump far ahead, past any values
/// that the lost entries may have used.
struct Skip {
  /// Jumps to the clock instead of by a fixed distance, so that a second recovery of the same data
  /// repeats no value. Requires raft::kZxidsFromClockSince.
  bool to_clock = false;
  /// With `to_clock`: the highest values in this data, and in other clusters' data.
  std::uint64_t zxid = 0;
  std::uint64_t next_session = 0;

  bool operator==(const Skip&) const = default;
};
using Operation = std::variant<Open, Attach, Write, Close, Sweep, Skip>;

/// The content of a log entry.
struct Batch {
  /// Cluster time in microseconds, replicated through the log.
  std::uint64_t time_us = 0;
  /// Milliseconds since 1970, from the leader's clock.
  std::uint64_t time_ms = 0;
  std::vector<Operation> operations;
  /// False in version 1, which allows a session fewer ephemeral nodes, and deletes all of them in
  /// one entry.
  bool large_sessions = true;
  /// True from version 3 on, which came with log format 11. See ephemerals_to_end().
  bool small_steps = false;

  bool operator==(const Batch&) const = default;
};

/// The first byte of an entry.
inline constexpr std::uint8_t kMachineNumber = 't';

std::string encode(const Operation& operation);
Result<Operation> decode_operation(std::string_view bytes);

/// Encodes a batch from operations that are already encoded, because members send them to the
/// leader in that form.
std::string encode_batch(std::uint64_t time_us, std::uint64_t time_ms,
                         const std::vector<std::string>& operations, bool small_steps = false);
/// Returns the entry that creates the tree. It has no effect if the tree exists.
///
/// Execution::found() derives the first zxid from the entry's wall-clock time. This entry gives
/// that time in seconds instead of milliseconds, so that zxids stay below 2^53 and are exact in
/// JavaScript. The entry must not contain operations, because new nodes would get the wrong
/// timestamp.
std::string first_entry(std::uint64_t time_us, std::uint64_t time_ms);
Result<Batch> decode_batch(std::string_view entry);

}  // namespace ticketd::tree
