#include "replica/status/space_advice.h"

#include <cstdint>

#include "base/text/format.h"

namespace ticketd::replica {
namespace {

/// Smallest allowed value of --db-size.
constexpr std::uint64_t kLeastMegabytes = 10;
/// Space is low if less than a tenth of --db-size is free. After a warning, space counts as low
/// until a fifth is free, so that small fluctuations do not repeat the warning.
constexpr std::uint64_t kReservePart = 10;
constexpr std::uint64_t kGoodPart = 5;

std::string megabytes(std::uint64_t bytes) { return formatted("{} MB", bytes >> 20); }

std::string option(std::uint64_t bytes) { return formatted("--db-size {}", bytes >> 20); }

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
  const std::string node = formatted("node {}", voter.value);
  if (disk_short) {
    return formatted(
        "the disk of {} is nearly full: free some space, or check the log of {} to see whether a "
        "smaller --db-size would help",
        node, node);
  }
  return formatted(
      "the database of {} has nearly reached --db-size: restart the nodes with a larger --db-size",
      node);
}

std::string space_warning(const store::SpaceReport& space) {
  const bool low = space.low || space.full;
  if (!low && !space.disk_short) return {};
  if (!space.disk_short) {
    return formatted(
        "issuing no tickets: {} of {} is used. Restart the nodes with a larger --db-size",
        megabytes(space.used_bytes), option(space.map_bytes));
  }
  const std::string reserve = megabytes(space.map_bytes / kReservePart);
  const std::string left =
      formatted("the disk has {} of space left for the data", megabytes(space.free_bytes));
  const std::uint64_t fitting = fitting_map(space);
  return formatted(
      "{}. Free up disk space{}",
      low ? formatted("issuing no tickets: {}. The node keeps {} in reserve (a tenth of {})", left,
                      reserve, option(space.map_bytes))
          : formatted("{}, which is too little for {}; no more tickets will be issued once the "
                      "free space falls below {}",
                      left, option(space.map_bytes), reserve),
      fitting == 0 ? "" : ", or restart this node with " + option(fitting));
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
