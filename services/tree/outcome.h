// The effects of a log entry on the tree, for clients and their watches.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "services/tree/acl.h"
#include "services/tree/command.h"
#include "services/tree/records.h"

namespace ticketd::tree {

/// The metadata of a node.
struct Stat {
  Zxid created = 0;
  Zxid modified = 0;
  Zxid children_changed = 0;
  std::uint64_t created_ms = 0;
  std::uint64_t modified_ms = 0;
  std::int32_t version = 0;
  std::int32_t children_version = 0;
  std::int32_t acl_version = 0;
  /// The session of an ephemeral node, otherwise 0.
  std::uint64_t owner = 0;
  std::int32_t data_bytes = 0;
  std::int32_t children = 0;

  bool operator==(const Stat&) const = default;
};
Stat stat_of(const Node& node);

/// The result of one of the changes in a write.
struct Verdict {
  Code code = Code::kOk;
  /// For a created node: its complete path.
  std::string path{};
  std::optional<Stat> stat{};

  bool operator==(const Verdict&) const = default;
};

/// A change of a node, for watches. Clients that may not read the node are not notified.
struct Event {
  enum class Kind : std::int32_t {  // ZooKeeper's numbers
    kCreated = 1,
    kDeleted = 2,
    kDataChanged = 3,
    kChildrenChanged = 4,
  };
  Kind kind = Kind::kCreated;
  std::string path;
  /// Determines who may see the event. Empty if everybody may read the node.
  Acl acl;

  bool operator==(const Event&) const = default;
};

struct Outcome {
  enum class Fate : std::uint8_t {
    /// The operation was applied. For a write, `results` tells whether its changes succeeded.
    kDone,
    /// An earlier entry already applied the operation and reported its outcome.
    kRepeated,
    /// The session has expired or never existed, or the password is wrong.
    kNoSession,
    /// The session has moved to a newer connection.
    kFenced,
    /// Not applied, because an earlier write of the same connection is missing from the log. The
    /// member will send both writes again.
    kAhead,
    /// There are too many sessions.
    kFull,
  };
  Fate fate = Fate::kDone;
  /// Zxid of the tree after this operation.
  Zxid zxid = 0;
  /// Session that issued the operation; for Open, the new session.
  std::uint64_t session = 0;
  std::uint64_t epoch = 0;
  /// For a write: the results of its changes, in order.
  std::vector<Verdict> results{};
  /// The events that the operation caused, in the order in which watches fire.
  std::vector<Event> events{};

  bool operator==(const Outcome&) const = default;
};

}  // namespace ticketd::tree
