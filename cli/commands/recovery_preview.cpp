#include "cli/commands/recovery_preview.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "cli/console.h"
#include "server/join/advertised.h"

namespace ticketd::cli {
namespace {

/// Maximum number of sequences to list under one heading.
constexpr std::size_t kShown = 20;

constexpr const char* kFloorAdvice =
    "add --floor LIST. Each line of that file has a name, a tab, and\n"
    "a number that the sequence has not passed. Count the ranges that clients have cached.";

/// A cluster with an earlier log format may have members that lack today's peer protocol.
constexpr raft::LogFormat kOnlyCurrentPeersSince = 11;
constexpr const char* kOldNodesWarning =
    "Nodes of ticketd 1.3.0 or earlier cannot notice the new cluster, and would issue the same\n"
    "numbers. Keep them stopped until you have wiped or upgraded them.\n";

constexpr const char* kOldHoldersAdvice =
    "Lock holders of the old cluster may still be working. Unless your resources check fencing\n"
    "numbers, stop those programs before you start this node. Or stop all old nodes, and wait for\n"
    "the longest time to live or session timeout.\n";

/// Applications store ids in types that hold only the numbers below 2^bits.
struct NarrowType {
  unsigned bits = 0;
  const char* name = "";
};
constexpr std::array<NarrowType, 3> kNarrowTypes{
    {{31, "a 32-bit INT"}, {53, "a JavaScript number"}, {63, "a signed 64-bit BIGINT"}}};

std::string movement(const ticket::Found& found, std::uint64_t moved) {
  return formatted("  {} -> {}", found.last ? std::to_string(*found.last) : "(unknown)", moved);
}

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
    return formatted("{}    ... and {} more\n", text_, count_ - kShown);
  }

 private:
  std::string text_;
  std::size_t count_ = 0;
};

std::string series_preview(const replica::RecoveryPlan& plan) {
  if (!plan.uses_series() || !plan.uses_sequences()) return "";
  return "Series do not move. They are paused until you resume them with your application's "
         "lists.\n";
}

std::string clock_behind(const replica::RecoveryPlan& plan) {
  return formatted("this machine's clock says {}, but this data or a copy of it was written at {}",
                   utc(plan.clock_ms / 1'000), utc(plan.last_write_s));
}

Status check_clock(const replica::RecoveryPlan& plan) {
  if (plan.is_clock_behind()) {
    return Error{clock_behind(plan) +
                 ". Correct the clock. If it is right, give --forward N instead of clock"};
  }
  const std::string clock = formatted("the clock ({})", plan.clock_us());
  if (plan.old_beginning > plan.clock_us()) {
    return Error{
        formatted("new named sequences already start at {}, which is above {}. Give --forward N "
                  "instead of clock",
                  plan.old_beginning, clock)};
  }
  MovementList above(
      formatted("these sequences are above {}, so it cannot skip their lost numbers:\n", clock));
  for (const ticket::Found& found : plan.sequences) {
    if (found.last <= plan.clock_us() || plan.floors.contains(found.sequence)) continue;
    above.add(found.sequence, "  " + std::to_string(*found.last));
  }
  if (above.text().empty()) return {};
  return Error{formatted("{}Give each of them a floor: {}", above.text(), kFloorAdvice)};
}

}  // namespace

std::string forward_preview(const replica::RecoveryPlan& plan, const std::string& risk) {
  if (!plan.raises_to_clock()) {
    return formatted("Every sequence moves forward by {}.\n{}", *plan.forward, risk);
  }
  return formatted(
      "Every sequence moves forward to the clock: the microseconds since 1970 when you confirm.\n"
      "Ids then have 16 digits, and that cannot be undone. Check this machine's time: {}.\n",
      utc(plan.clock_ms / 1'000));
}

bool concerns_sequences(const replica::RecoveryPlan& plan) {
  return plan.uses_sequences() || !plan.floors.empty() || !plan.unused_floors.empty() ||
         !plan.uses_series();
}

std::string services_preview(const replica::RecoveryPlan& plan) {
  std::string text;
  if (plan.is_clock_behind()) {
    text += formatted(
        "Warning: {}.\n"
        "Correct the clock first, or {}the fencing numbers of locks may repeat.\n",
        clock_behind(plan), plan.uses_timestamps() ? "timestamps and " : "");
  }
  if (plan.members.log_format() < kOnlyCurrentPeersSince) text += kOldNodesWarning;
  if (!plan.holds_format && plan.members.log_format() < plan.new_format()) {
    text += formatted(
        "The new cluster gets log format {}, so nodes of earlier releases cannot join it. If they\n"
        "must, add --hold-format.\n",
        plan.new_format());
  }
  if (plan.uses_timestamps()) {
    text +=
        "Timestamps continue from the clock, whatever --forward is. None repeats if the clocks\n"
        "are right.\n";
  }
  if (plan.uses_locks) {
    text +=
        "Locks, even those first used after this data, continue with higher fencing numbers if "
        "this\n"
        "machine's clock is right.\n";
  }
  if (plan.uses_tree) {
    text += "ZooKeeper sessions end. Sequential names continue from this data, and may repeat.\n";
  }
  if (plan.uses_locks || plan.uses_tree) text += kOldHoldersAdvice;
  if (!concerns_sequences(plan)) {
    text += formatted(
        "Series skip no numbers. Plain sequences, of which this data has none, will start at {}.\n"
        "If you have used sequences or locks since, first read "
        "docs/operating/backups.md#restore-a-backup.\n",
        plan.beginning());
  } else if (!plan.uses_locks) {
    text += "Any lock first used after this data continues with higher fencing numbers.\n";
  }
  return text + series_preview(plan);
}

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
    const std::string change = movement(found, moved);
    if (moved == replica::kLastNumber) {
      used_up.add(found.sequence, change + ", used up");
    } else {
      (moved < found.last ? back : usual).add(found.sequence, change);
    }
  }
  for (const std::string& sequence : plan.unused_floors) unused.add(sequence, "");
  return usual.text() + used_up.text() + back.text() + unused.text();
}

std::string crossed_limits(const replica::RecoveryPlan& plan) {
  std::string known;
  std::string future;
  for (const NarrowType& type : kNarrowTypes) {
    const std::uint64_t largest = (std::uint64_t{1} << type.bits) - 1;
    const std::string limit = formatted("2^{}", type.bits);
    MovementList crossing(
        formatted("Warning: these sequences cross {}, so their next numbers do not fit {}:\n",
                  limit, type.name));
    for (const ticket::Found& found : plan.sequences) {
      const std::uint64_t moved = plan.moved(found);
      if (found.last.value_or(moved) < largest && moved >= largest) {
        crossing.add(found.sequence, movement(found, moved));
      }
    }
    if (concerns_sequences(plan)) known += crossing.text();
    if (plan.old_beginning <= largest && plan.beginning() > largest) future = limit;
  }
  if (!known.empty()) known += formatted("To keep a sequence lower, {}\n", kFloorAdvice);
  if (future.empty()) return known;
  return formatted(
      "{}New sequences will be past {}. To start one lower, first run `ticketd import --never-used "
      "FILE`.\n",
      known, future);
}

Result<Numbers> read_floor_file(const FloorFile& file) {
  Result<Numbers> floors = file.path.empty() ? Numbers{} : read_floors(file.path, file.encoding);
  if (!floors) return Error{"--floor: " + floors.error().message};
  return floors;
}

Status set_floors(replica::RecoveryPlan& plan, const Numbers& floors) {
  for (const ticket::Found& found : plan.sequences) {
    const auto floor = floors.find(found.sequence);
    if (floor == floors.end() || floor->second >= found.last) continue;
    return Error{
        formatted("--floor has {} for {}, but that sequence is already at {}. Correct the number "
                  "in the list, or delete that line to use --forward instead",
                  floor->second, name_of(found.sequence), *found.last)};
  }
  plan.set_floors(floors);
  return {};
}

Status check_forward(const replica::RecoveryPlan& plan) {
  if (plan.raises_to_clock()) return check_clock(plan);
  if (plan.old_beginning <= replica::kLastNumber - *plan.forward) return {};
  return Error{
      formatted("--forward is too large. New named sequences already start at {}, and adding "
                "--forward to that number would exceed the maximum of 2^64 - 1",
                plan.old_beginning)};
}

Status confirm(replica::RecoveryPlan& plan, const std::function<std::string()>& describe, bool yes,
               const SuggestedCommands& commands) {
  const auto read_clock = [&plan]() -> Status {
    plan.clock_ms = now_ms();
    const Status possible = check_forward(plan);
    if (possible) return {};
    return Error{"nothing was changed: " + possible.error().message};
  };
  if (Status possible = read_clock(); !possible) return possible;
  print_note(describe());
  if (Status agreed = ask_to_go_ahead(yes, commands.confirmation()); !agreed) return agreed;
  return read_clock();
}

}  // namespace ticketd::cli
