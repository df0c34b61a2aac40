// The locks that a connection watches, between WATCH and EXEC.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "services/lock/draft.h"

namespace ticketd::redis {

/// Remembers the fencing number and the expiry of each watched lock. EXEC compares them in the same
/// commit as its changes, so watches need no state in the cluster.
///
/// A lock that was taken and released in between looks unchanged. That is harmless unless the
/// client has seen it held, so the connection also reports what its other commands read.
class Watches {
 public:
  /// Adds the watched locks to the draft. Returns false if one of them has changed.
  bool are_unchanged(lock::Draft& draft) const;
  /// Call this with the locks that a command has read or changed.
  void saw(const lock::Commit& commit);
  /// Call this with the locks that a WATCH has read.
  void add(const lock::Commit& commit);
  /// Call this if a WATCH has failed, so that EXEC does nothing.
  void give_up() { has_changed_ = true; }

 private:
  bool differs(const lock::Commit& commit) const;

  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> numbers_and_expiries_;
  bool has_changed_ = false;
};

}  // namespace ticketd::redis
