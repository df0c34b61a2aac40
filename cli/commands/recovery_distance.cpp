#include "cli/commands/recovery_distance.h"

#include <algorithm>

#include "base/text/times.h"
#include "replica/restoration.h"
#include "replica/services.h"
#include "services/ticket/state_machine.h"
#include "store/files/last_save.h"
#include "store/offline/read_only.h"

namespace ticketd::cli {
namespace {

constexpr std::uint64_t kSecondUs = 1'000'000, kMinuteS = 60;
/// Maximum clock skew between two machines.
constexpr std::uint64_t kClockSkewS = 60;
/// Statistics include the busiest hours only if they cover a full day.
constexpr std::uint64_t kDayS = 86'400;
/// The shortest estimate. Even in a quiet cluster, one request can take this many numbers.
constexpr std::uint64_t kDistanceMin = 1'000'000;
/// --forward auto for a backup without sequences. A sequence may have been started after the
/// backup, at a rate that no statistics show. A million numbers per second take 11 days to get this
/// far, and the numbers stay exact in JavaScript.
constexpr std::uint64_t kForwardWithoutSequences = 1'000'000'000'000;

/// Scales up a count that took less than a minute.
std::uint64_t in_whole_minute(std::uint64_t numbers, std::uint64_t seconds) {
  if (numbers > replica::kLastNumber / kMinuteS) return replica::kLastNumber;
  return numbers * kMinuteS / std::clamp<std::uint64_t>(seconds, 1, kMinuteS);
}

/// Includes repeated and refused takes, because a log has no outcomes.
std::uint64_t numbers_requested(const services::Command& command) {
  const auto* tickets = dynamic_cast<const ticket::BatchCommand*>(&command);
  if (tickets == nullptr) return 0;
  std::uint64_t numbers = 0;
  for (const ticket::Operation& operation : tickets->batch().operations) {
    if (!ticket::takes_numbers(operation.kind)) continue;
    for (const std::uint64_t count : operation.values) numbers += count;
  }
  return numbers;
}

std::uint64_t missed_s(const KnownTraffic& traffic, std::uint64_t time_s) {
  return time_s - std::min(time_s, traffic.until_s);
}

/// `since` is the name of KnownTraffic::until_s in the reason.
Result<Distance> estimate_distance(const KnownTraffic& traffic, std::uint64_t time_s,
                                   const std::string& since) {
  const std::string busiest = std::to_string(traffic.busiest_minute) + " numbers";
  const std::uint64_t numbers = std::max(
      kDistanceMin, replica::forward_after(missed_s(traffic, time_s), traffic.busiest_minute));
  if (numbers == replica::kLastNumber) {
    return Error{"an estimate for " + busiest + " per minute since " + utc(traffic.until_s) +
                 " would use up every sequence: give --forward N"};
  }
  return Distance{numbers, "This estimate assumes that every minute since " + since +
                               " was twice as busy as\nthe busiest recorded minute (" + busiest +
                               "). It also includes a safety margin.\n"};
}

/// Returns lines about what the node cannot know.
std::string limits_of_log(const KnownTraffic& traffic, std::uint64_t time_s) {
  std::string text = "By its file times, the node's last write was at " + utc(traffic.until_s) +
                     " (" + span(missed_s(traffic, time_s)) + " ago).\n";
  if (time_s + kClockSkewS < traffic.until_s) {
    text += "Warning: this machine's clock says " + utc(time_s) +
            ", so the time since then is unknown.\n";
  }
  if (traffic.busiest_minute == 0) {
    text += "Warning: its log shows no recent take, so the rate of the sequences is unknown.\n";
  } else if (traffic.counted_s < kDayS) {
    text += "Its log covers only " + span(traffic.counted_s) + ", and may lack busier times.\n";
  }
  return text +
         "The node cannot know what the others did without it. Give --forward N if it was already\n"
         "behind at that write, if they were busier, or if a sequence was moved by hand since.\n";
}

}  // namespace

void LogTraffic::add(std::uint64_t time_us, std::uint64_t numbers) {
  last_us_ = std::max(last_us_, time_us);
  if (!first_us_) first_us_ = last_us_;
  if (numbers > 0) {
    meter_.given(last_us_, numbers);
    last_minute_.push_back({last_us_, numbers});
  }
  while (!last_minute_.empty() && last_us_ - last_minute_.front().time_us > kMinuteS * kSecondUs) {
    last_minute_.pop_front();
  }
}

std::uint64_t LogTraffic::busiest_minute() const {
  if (last_minute_.empty()) return meter_.peak_rate().most();
  // The first take only starts the clock, because a single range has no rate.
  const Take& first = last_minute_.front();
  std::uint64_t numbers = 0;
  for (const Take& take : last_minute_) numbers += take.numbers;
  return std::max(meter_.peak_rate().most(),
                  in_whole_minute(numbers - first.numbers, (last_us_ - first.time_us) / kSecondUs));
}

std::uint64_t LogTraffic::counted_s() const {
  return (last_us_ - first_us_.value_or(0)) / kSecondUs;
}

KnownTraffic traffic_in_directory(const std::string& path, bool has_log_damage) {
  LogTraffic log;
  // Opening the directory reports any error that prevents a recovery.
  (void)store::read_verified_log(path, has_log_damage, [&log](const raft::Entry& entry) {
    if (entry.type != raft::EntryType::kCommand) return;
    const auto command = replica::machines().decode(entry.payload.view());
    if (command) log.add((*command)->time_us(), numbers_requested(**command));
  });
  return {log.busiest_minute(), log.counted_s(), store::last_save_s(path)};
}

Result<Distance> distance_to_recover(const KnownTraffic& traffic, std::uint64_t time_s) {
  Result<Distance> distance = estimate_distance(traffic, time_s, "the node's last write");
  if (!distance) return distance;
  const std::string assumed =
      distance->reason + "A burst at the end of the log counts as if it had lasted a minute.\n";
  return Distance{distance->numbers,
                  (traffic.busiest_minute > 0 ? assumed : "") + limits_of_log(traffic, time_s)};
}

Result<Distance> distance_to_restore(const store::BackupPreface& preface, bool uses_sequences,
                                     std::uint64_t time_s) {
  const KnownTraffic traffic{in_whole_minute(preface.busiest_minute, preface.counted_s),
                             preface.counted_s, preface.time_s};
  Result<Distance> distance = estimate_distance(traffic, time_s, "the backup");
  if (!distance) return distance;
  if (!uses_sequences) {
    return Distance{std::max(kForwardWithoutSequences, distance->numbers),
                    "No sequence is in use in this backup, and series and locks do not move. The\n"
                    "distance is so large in case a sequence was first used after the backup.\n"};
  }
  const bool is_young = traffic.counted_s < kDayS;
  if (time_s + kClockSkewS < preface.time_s) {
    return Error{"the backup is from " + utc(preface.time_s) + ", but this machine's clock says " +
                 utc(time_s) + (is_young ? ": " : ": correct the clock, or ") +
                 "give --forward N instead of auto"};
  }
  if (!is_young) return distance;
  return Error{"--forward auto needs a full day of statistics, and this backup has only " +
               span(traffic.counted_s) +
               ": give --forward N, with N high enough to skip all numbers issued since the "
               "backup. If no minute since had more than " +
               std::to_string(2 * traffic.busiest_minute) + " numbers, use --forward " +
               std::to_string(distance->numbers)};
}

}  // namespace ticketd::cli
