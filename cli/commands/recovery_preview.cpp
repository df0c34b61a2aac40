#include "cli/commands/recovery_preview.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/text/escaped.h"
#include "server/join/advertised.h"

namespace ticketd::cli {
namespace {

/// Maximum number of sequences to list under one heading.
constexpr std::size_t kShown = 20;

std::string name_of(const std::string& sequence) {
  return sequence.empty() ? "(unnamed)" : escaped(sequence);
}

/// Sequences under a common heading.
class MovementList {
 public:
  explicit MovementList(std::string heading) : text_(std::move(heading)) {}

  void add(const std::string& sequence, const std::string& change) {
    if (++count_ <= kShown) text_ += "    " + name_of(sequence) + change + "\n";
  }
  /// Returns an empty string if the list is empty.
  std::string text() const {
    if (count_ == 0) return "";
    if (count_ <= kShown) return text_;
    return text_ + "    ... and " + std::to_string(count_ - kShown) + " more\n";
  }

 private:
  std::string text_;
  std::size_t count_ = 0;
};

}  // namespace

std::string address_to_join(const std::string& own) {
  return server::is_wildcard(own) ? "HOST" + own.substr(own.rfind(':')) : own;
}

std::string recovery_preview(const replica::RecoveryPlan& plan) {
  MovementList usual("");
  MovementList used_up(
      "These sequences would run out of numbers, because the maximum is 2^64 - 1:\n");
  MovementList back("Warning: --floor sets these sequences back, so they may repeat numbers:\n");
  MovementList unused(
      "--floor cannot start these unknown sequences so low, because of an earlier recovery or\n"
      "restore. Before clients use them, run `ticketd import --never-used FILE` with their "
      "numbers:\n");
  for (const ticket::Found& found : plan.sequences) {
    const std::uint64_t moved = plan.moved(found);
    const std::string change = "  " + (found.last ? std::to_string(*found.last) : "(unknown)") +
                               " -> " + std::to_string(moved);
    if (moved == replica::kLastNumber) {
      used_up.add(found.sequence, change + ", used up");
    } else {
      (moved < found.last ? back : usual).add(found.sequence, change);
    }
  }
  for (const std::string& sequence : plan.unused_floors) unused.add(sequence, "");
  return usual.text() + used_up.text() + back.text() + unused.text();
}

Result<Numbers> read_floor_file(const std::string& path) {
  Result<Numbers> floors = path.empty() ? Numbers{} : read_floors(path);
  if (!floors) return Error{"--floor: " + floors.error().message};
  return floors;
}

Status set_floors(replica::RecoveryPlan& plan, const Numbers& floors) {
  for (const ticket::Found& found : plan.sequences) {
    const auto floor = floors.find(found.sequence);
    if (floor == floors.end() || floor->second >= found.last) continue;
    return Error{"--floor has " + std::to_string(floor->second) + " for " +
                 name_of(found.sequence) + ", but that sequence is already at " +
                 std::to_string(*found.last) +
                 ". Correct the number in the list, or delete that line to use --forward instead"};
  }
  plan.set_floors(floors);
  return {};
}

}  // namespace ticketd::cli
