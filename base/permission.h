// The permissions that a user can have. Services name them, and net/access enforces them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ticketd::access {

enum class Permission : std::uint8_t {
  // The following permissions apply to sequences. A grant may be limited to some sequences.
  kTake,
  kRead,
  kAdvance,
  kDelete,
  /// Applies to locks. A grant may be limited to some locks.
  kLock,
  // The following permissions apply to the node and its cluster.
  kObserve,
  /// Access to the ZooKeeper tree, whose nodes also have ACLs.
  kTree,
  /// Includes all other permissions.
  kAdmin,
};
inline constexpr std::size_t kPermissions = 8;

/// Returns true if a grant of the permission can be limited to names and prefixes.
constexpr bool takes_names(Permission permission) { return permission <= Permission::kLock; }

}  // namespace ticketd::access
