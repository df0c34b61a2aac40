// Messages about low space. A larger --db-size helps only if the disk has room for it. Otherwise a
// smaller one may help.
#pragma once

#include <string>

#include "raft/types.h"
#include "store/disk.h"

namespace ticketd::replica {

/// Returns true if this much data leaves the reserve of a database free.
bool fits_into(std::uint64_t used_bytes, std::uint64_t map_bytes);

/// Returns the message for a client whose request is refused because `voter` is low on space.
/// `disk_short` is true if the disk is full, and false if --db-size is used up.
std::string lack_of_space(raft::NodeId voter, bool disk_short);

/// Returns a warning for the node's own log, with sizes and advice. Returns an empty string if
/// --db-size fits on the disk and free space is above the reserve.
std::string space_warning(const store::SpaceReport& space);

/// Avoids repeated warnings in the log.
class SpaceWatch {
 public:
  /// Returns a warning if space has become low, or if the disk turns out to be smaller than
  /// --db-size. Otherwise returns an empty string.
  std::string new_warning(const store::SpaceReport& space);
  /// Returns true if new_warning() has warned about low space, and space has not recovered since.
  bool is_low() const { return warned_low_; }

 private:
  bool warned_low_ = false;
  bool warned_disk_short_ = false;
};

}  // namespace ticketd::replica
