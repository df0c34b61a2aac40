// What clients see of a series: its definition, its periods and its documents.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "services/series/numbering/date.h"

namespace ticketd::series {

/// The highest number of a series. It fits into an integer of SQL and of the Redis protocol.
inline constexpr std::uint64_t kNumberMax = std::numeric_limits<std::int64_t>::max();
/// Maximum length of the name of a series, of a reference and of a reason.
inline constexpr std::size_t kTextBytesMax = 255;
inline constexpr std::size_t kFormatBytesMax = 100;
inline constexpr std::size_t kPeriodBytesMax = 64;
inline constexpr std::size_t kUserBytesMax = 64;
inline constexpr std::size_t kFingerprintBytesMax = 128;
/// How often a series can get a new format.
inline constexpr std::size_t kReformatsMax = 20;
/// Maximum number of periods that one change reads. More than there are days since 1900.
inline constexpr std::size_t kPeriodsReadMax = 100'000;

/// When the counter begins again, by the dates of the documents.
enum class Restart : std::uint8_t { kNever, kYearly, kMonthly, kDaily };

struct Definition {
  /// See Format.
  std::string format = "{number}";
  /// The first number of each period.
  std::uint64_t start = 1;
  /// The last number of each period. kNumberMax counts as no limit.
  std::uint64_t max = kNumberMax;
  Restart restart = Restart::kNever;
  /// If true, a later number of a period never has an earlier date.
  bool has_ordered_dates = false;

  bool operator==(const Definition&) const = default;
};

/// The time of a change by the leader's wall clock, and the user who made it.
struct Stamp {
  std::uint64_t time_s = 0;
  std::string user{};

  bool operator==(const Stamp&) const = default;
};

enum class State : std::uint8_t {
  kIssued,
  kVoid,
  /// Issued in the time that a recovery has lost, to an unknown reference.
  kLost,
  /// Stands for all numbers from Definition::start to this one, which another system has issued.
  kBefore,
  /// A number of another system that an import has skipped.
  kGap,
};

/// A line of the register, or a reference that was voided before it had a number.
struct Document {
  State state = State::kIssued;
  /// Empty unless the state is kIssued or kVoid.
  std::string reference{};
  std::string period{};
  std::optional<std::uint64_t> number{};
  /// The number in the format that the series had when it was issued.
  std::string text{};
  Stamp recorded{};
  /// True if `resume` has recorded the number, so that it was issued before `recorded`.
  bool is_recovered = false;
  /// Set only for kVoid.
  std::string reason{};
  Stamp voided{};
  Date date{};
  std::string fingerprint{};
  bool is_imported = false;

  bool operator==(const Document&) const = default;
};

/// How many numbers have each state.
struct Counts {
  std::uint64_t issued = 0;
  std::uint64_t voids = 0;
  std::uint64_t lost = 0;

  std::uint64_t documents() const { return issued + voids; }
  bool is_empty() const { return issued == 0 && voids == 0 && lost == 0; }
  bool operator==(const Counts&) const = default;
};

/// Summarizes the dates, fingerprints and imports of a period.
struct Contents {
  Date latest_date{};
  bool has_fingerprints = false;
  /// Number of imported documents, which also count as issued or void, and of the gaps among them.
  std::uint64_t imported = 0;
  std::uint64_t gaps = 0;

  bool has_details() const { return latest_date.is_set() || has_fingerprints; }
  bool operator==(const Contents&) const = default;
};

/// Returns the lowest number with a line of its own, or the next number if there is none. It is
/// below Definition::start if an import has added such numbers.
inline std::uint64_t first_line_of(std::uint64_t last, const Counts& counts,
                                   const Contents& contents) {
  return last + 1 - counts.documents() - counts.lost - contents.gaps;
}

/// A period that has at least one number.
struct Period {
  std::string label;
  std::uint64_t last = 0;
  std::string last_text{};
  Counts counts{};
  Contents contents{};
  /// Also set if the whole series is closed.
  std::optional<Stamp> closed{};

  std::uint64_t first_line() const { return first_line_of(last, counts, contents); }
  bool operator==(const Period&) const = default;
};

/// The last number that another cluster has issued in a period.
struct LastNumber {
  std::string period;
  std::uint64_t number = 0;
  std::string text{};

  bool operator==(const LastNumber&) const = default;
};

/// Maximum size of Summary::awaited.
inline constexpr std::size_t kAwaitedPeriodsMax = 32;

struct Summary {
  std::string name;
  Definition definition{};
  Counts counts{};
  /// The period of the last take, or a later one, and the text of its last number. May be empty.
  std::string last_period{};
  std::string last_text{};
  /// True during the pause after a recovery.
  bool is_paused = false;
  bool is_paused_by_operator = false;
  /// The definitions before each Reformat, the oldest first.
  std::vector<Definition> earlier{};
  std::optional<Stamp> closed{};
  /// See CloseUntil.
  Date closed_until{};
  /// See AwaitNumbers. Sorted by period, and empty unless `is_paused` is set.
  std::vector<LastNumber> awaited{};

  bool operator==(const Summary&) const = default;
};

}  // namespace ticketd::series
