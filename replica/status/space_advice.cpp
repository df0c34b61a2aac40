#include "replica/status/space_advice.h"

#include <cstdint>

namespace ticketd::replica {
namespace {

/// Smallest allowed value of --db-size.
constexpr std::uint64_t kLeastMegabytes = 10;
/// Space is low if less than a tenth of --db-size is free. After a warning, space counts as low
/// until a fifth is free, so that small fluctuations do not repeat the warning.
constexpr std::uint64_t kReservePart = 10;
constexpr std::uint64_t kGoodPart = 5;

std::string megabytes(std::uint64_t bytes) { return std::to_string(bytes >> 20) + " MB"; }

std::string option(std::uint64_t bytes) { return "--db-size " + std::to_string(bytes >> 20); }

/// Returns a value for --db-size that is larger than the node's current data, and still fits on the
/// disk next to the journal and the snapshots. Returns 0 if there is no such value.
std::uint64_t fitting_map(const store::SpaceReport& space) {
  const std::uint64_t bytes = ((space.used_bytes + space.free_bytes) / 4 * 3) >> 20 << 20;
  const bool has_room = bytes > space.used_bytes && bytes - space.used_bytes > bytes / kGoodPart;
  return has_room && bytes >> 20 >= kLeastMegabytes ? bytes : 0;
}

}  // namespace

bool fits_into(std::uint64_t used_bytes, std::uint64_t map_bytes) {
  return used_bytes <= map_bytes - map_bytes / kReservePart;
}

std::string lack_of_space(raft::NodeId voter, bool disk_short) {
  const std::string node = "node " + std::to_string(voter.value);
  if (disk_short) {
    return "the disk of " + node + " is nearly full: free some space, or check the log of " + node +
           " to see whether a smaller --db-size would help";
  }
  return "the database of " + node +
         " has nearly reached --db-size: restart the nodes with a larger --db-size";
}

std::string space_warning(const store::SpaceReport& space) {
  const bool low = space.low || space.full;
  if (!low && !space.disk_short) return {};
  if (!space.disk_short) {
    return "issuing no tickets: " + megabytes(space.used_bytes) + " of " + option(space.map_bytes) +
           " is used. Restart the nodes with a larger --db-size";
  }
  const std::string reserve = megabytes(space.map_bytes / kReservePart);
  const std::string left =
      "the disk has " + megabytes(space.free_bytes) + " of space left for the data";
  const std::uint64_t fitting = fitting_map(space);
  return (low ? "issuing no tickets: " + left + ". The node keeps " + reserve +
                    " in reserve (a tenth of " + option(space.map_bytes) + ")"
              : left + ", which is too little for " + option(space.map_bytes) +
                    "; no more tickets will be issued once the free space falls below " + reserve) +
         ". Free up disk space" +
         (fitting == 0 ? "" : ", or restart this node with " + option(fitting));
}

std::string SpaceWatch::new_warning(const store::SpaceReport& space) {
  const bool low = space.low || space.full;
  const bool is_news = (low && !warned_low_) || (space.disk_short && !warned_disk_short_);
  if (low) {
    warned_low_ = true;
  } else if (space.free_bytes >= space.map_bytes / kGoodPart) {
    warned_low_ = false;
  }
  warned_disk_short_ = warned_disk_short_ || space.disk_short;
  return is_news ? space_warning(space) : std::string();
}

}  // namespace ticketd::replica
