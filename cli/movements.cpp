#include "cli/movements.h"

#include <cstddef>
#include <cstdint>
#include <limits>

#include "base/escaped.h"

namespace ticketd::cli {
namespace {

/// Maximum number of sequences to list.
constexpr std::size_t kShown = 20;

bool is_used_up(std::uint64_t last) { return last == std::numeric_limits<std::uint64_t>::max(); }

std::string name_of(const ticket::Found& found) {
  return found.sequence.empty() ? "(unnamed)" : escaped(found.sequence);
}

std::string movement(const ticket::Found& found, const replica::RecoveryPlan& plan) {
  const std::string before = found.last ? std::to_string(*found.last) : "(unknown)";
  const std::uint64_t moved = plan.moved(found);
  return "    " + name_of(found) + "  " + before + " -> " + std::to_string(moved) +
         (is_used_up(moved) ? ", used up\n" : "\n");
}

/// Lists up to kShown sequences: the exhausted ones if `used_up` is true, otherwise the others.
std::string movements(const replica::RecoveryPlan& plan, bool used_up) {
  std::string text;
  std::size_t count = 0;
  for (const ticket::Found& found : plan.sequences) {
    if (is_used_up(plan.moved(found)) == used_up && ++count <= kShown) {
      text += movement(found, plan);
    }
  }
  if (count > kShown) text += "    ... and " + std::to_string(count - kShown) + " more\n";
  return text;
}

}  // namespace

std::string movements(const replica::RecoveryPlan& plan) {
  const std::string used_up = movements(plan, true);
  return movements(plan, false) +
         (used_up.empty()
              ? ""
              : "These sequences would run out of numbers, because the maximum is 2^64 - 1:\n" +
                    used_up);
}

Status check_floors(const replica::RecoveryPlan& plan) {
  for (const ticket::Found& found : plan.sequences) {
    const auto floor = plan.floors.find(found.sequence);
    if (!found.last || floor == plan.floors.end() || floor->second >= *found.last) continue;
    return Error{"--floor has " + std::to_string(floor->second) + " for " + name_of(found) +
                 ", but in the backup that sequence is already at " + std::to_string(*found.last) +
                 ". Correct the number in the list, or delete that line to use --forward instead"};
  }
  return {};
}

}  // namespace ticketd::cli
