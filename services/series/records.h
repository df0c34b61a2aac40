// The replicated state of the series service. The first byte of a key says what the record is:
//
//   G                       Totals
//   D name                  StoredSeries
//   P id period             StoredPeriod
//   R id reference          Link: where the register has the reference
//   N id period number      Line of the register
//
// A series has a short id, so that its name is not repeated in millions of keys. The lines of a
// period are in the order of their numbers. References that are UUIDs take 17 bytes instead of 36.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/limits.h"
#include "services/series/numbering/numbering.h"

namespace ticketd::series {

inline constexpr std::string_view kTotalsKey = "G";
inline constexpr char kSeriesTag = 'D', kPeriodTag = 'P', kLinkTag = 'R', kLineTag = 'N';

/// Maximum size of StoredSeries::nearly_full. A further period replaces the least recent one.
inline constexpr std::size_t kNearlyFullPeriodsMax = 32;

/// Maximum size of Past::continued_empty. A further period replaces the oldest one.
inline constexpr std::size_t kContinuedEmptyMax = 32;
/// Sorts before the label of every date.
inline constexpr std::string_view kNoneContinued = "0";

/// The value of Totals::bytes at some time.
struct Sample {
  std::uint64_t time_s = 0;
  std::uint64_t bytes = 0;

  bool operator==(const Sample&) const = default;
};

struct Totals {
  /// The id of the next series. Ids are never reused.
  std::uint64_t next_id = 0;
  std::uint64_t series = 0;
  Counts counts{};
  /// Number of pauses so far. While `is_paused` is set, a series issues numbers only if its
  /// StoredSeries::resumed has this value.
  std::uint64_t pauses = 0;
  bool is_paused = false;
  /// Includes the series that an operator has paused.
  std::uint64_t paused_series = 0;
  /// Estimated size of all links and lines in the database.
  std::uint64_t bytes = 0;
  /// For the rate of growth. `newer` becomes `older` when it is a day old.
  Sample older{};
  Sample newer{};
  /// The time of the last pause, by the wall clock of the recovering machine. Before log format 7,
  /// it is not recorded, and is 0.
  std::uint64_t paused_s = 0;
  std::uint64_t series_paused_by_operator = 0;
  /// Number of series whose StoredSeries::nearly_full is not empty.
  std::uint64_t nearly_full_series = 0;
  /// The previous value of `older`, which tells a burst from steady growth.
  Sample oldest{};
  /// Number of series with a Past::waiting_closing, plus those with Past::awaited numbers. Only a
  /// series' own EndRecoveryPause settles these.
  std::uint64_t unsettled = 0;
};

struct EmptyPeriod {
  std::string label;
  /// See StoredPeriod::shuts_before.
  std::string shuts_before{};

  bool operator==(const EmptyPeriod&) const = default;
};

/// Records whether the import of a series can be replaced.
struct Move {
  /// Number of recoveries whose pause had ended when the series was created.
  std::uint64_t pauses_before = 0;
  /// True after a void that was not part of an import.
  bool has_own_voids = false;
  /// True from a BeginReplacement until its end, or until the series is resumed after a recovery.
  bool is_incomplete = false;
  /// True if an operator had paused the series before the replacement.
  bool stays_paused = false;

  bool operator==(const Move&) const = default;
};

struct Closing {
  Date until{};
  Stamp stamp{};

  bool operator==(const Closing&) const = default;
};

/// The facts that protect a series' earlier numbers. Needs log format 8.
struct Past {
  Date closed_until{};
  /// In a series that restarts, the newest period that was continued or imported, or
  /// kNoneContinued. While it is empty, only the periods themselves tell.
  std::string newest_continued{};
  /// The periods in which another system issued no number, sorted. They need not have a record.
  std::vector<EmptyPeriod> continued_empty{};
  /// True if no number has got the current format since its Reformat.
  bool is_format_unused = false;
  /// The highest `shuts_before` of all periods, or kNoneContinued. Empty until the series changes
  /// with log format 9.
  std::string shut_before{};
  /// The oldest period in which ticketd has issued a number, if any. Needs log format 9.
  std::string oldest_own{};
  /// Unset if the series was created before log format 9.
  std::optional<Move> move{};
  /// A CloseUntil that waits for the end of a recovery's pause. Needs log format 9.
  std::optional<Closing> waiting_closing{};
  /// See Summary::awaited. Needs log format 11.
  std::vector<LastNumber> awaited{};

  /// Returns true if an entry of this LogEntry::version needs no list of the periods.
  bool is_complete_for(std::uint8_t version) const {
    return !(version > 3 ? shut_before : newest_continued).empty();
  }
  /// A take begins an older period only if that is_continued_empty().
  const std::string& first_open() const {
    return shut_before.empty() ? newest_continued : std::min(shut_before, newest_continued);
  }
  bool is_continued_empty(const std::string& label) const {
    return std::ranges::binary_search(continued_empty, label, {}, &EmptyPeriod::label);
  }
  bool operator==(const Past&) const = default;
};

struct StoredSeries {
  std::uint64_t id = 0;
  Definition definition{};
  Counts counts{};
  /// The highest number of all periods, including numbers from before ticketd. A Correct of one of
  /// several periods does not lower it.
  std::optional<std::uint64_t> highest{};
  /// The current period, and its last number. Valid if `highest` is set, unless a Correct has
  /// removed that period and left its label empty.
  std::string last_period{};
  std::uint64_t last = 0;
  /// See Totals::pauses.
  std::uint64_t resumed = 0;
  /// See Summary::earlier.
  std::vector<Definition> earlier{};
  Imprint last_imprint{};
  bool is_paused_by_operator = false;
  std::optional<Stamp> closed{};
  /// True if the series or one of its periods is closed.
  bool has_closed = false;
  /// The last numbers of the open periods that have used nine tenths of their range. A restart of
  /// the counter removes the earlier periods.
  std::vector<Place> nearly_full{};
  Past past{};

  bool is_paused(const Totals& totals) const {
    return totals.is_paused && resumed != totals.pauses;
  }
  bool issues_numbers(const Totals& totals) const {
    return !is_paused(totals) && !is_paused_by_operator;
  }
  /// See kGenerationDetail. Never 0.
  std::uint64_t generation() const { return id + 1; }
  /// Without a Past::move, any recovery of the cluster counts.
  bool was_recovered(const Totals& totals) const {
    return totals.pauses != (past.move ? past.move->pauses_before : 0);
  }
  /// A recovery ends a replacement, because the lost time may have had its end, and takes.
  bool is_being_replaced(const Totals& totals) const {
    return past.move && past.move->is_incomplete && !was_recovered(totals);
  }
  /// Includes a closing that still waits.
  Date closed_until() const {
    return past.waiting_closing ? past.waiting_closing->until : past.closed_until;
  }
};

struct Link {
  /// Unset if the reference was voided before it had a number.
  std::optional<std::uint64_t> number{};
  std::string period{};
  /// Set only without a number.
  std::string reason{};
  Stamp voided{};
};

/// A fingerprint in hexadecimal digits takes half of its length, and a tag.
struct PackedFingerprint {
  static PackedFingerprint of(std::string_view fingerprint);
  std::string text() const;
  bool operator==(const PackedFingerprint&) const = default;

  std::string bytes{};
};

/// The fields of a Document that its key does not have.
struct Line {
  State state = State::kIssued;
  /// See packed(). Empty for State::kLost and State::kGap.
  std::string packed_reference{};
  Stamp recorded{};
  bool is_recovered = false;
  std::string reason{};
  Stamp voided{};
  /// The date is incomplete if it is known only from the text of the number.
  Imprint imprint{};
  PackedFingerprint fingerprint{};
  bool is_imported = false;

  Date date() const { return imprint.date.is_complete() ? imprint.date : Date{}; }
};

/// Exists once the period has a number.
struct StoredPeriod {
  std::uint64_t last = 0;
  Counts counts{};
  /// The last number from before ticketd. The numbers up to it have no lines.
  std::optional<std::uint64_t> before{};
  Stamp continued{};
  /// The Imprint::format of `before`.
  std::uint64_t before_format = 0;
  Imprint last_imprint{};
  Contents contents{};
  std::optional<Stamp> closed{};
  /// The continuations and imports of this period have shut all periods before this label. Needs
  /// log format 9.
  std::string shuts_before{};

  std::uint64_t first_line() const { return first_line_of(last, counts, contents); }
  bool has_lines() const { return !counts.is_empty() || contents.gaps > 0; }
  bool has_own_numbers() const { return counts.documents() + counts.lost > contents.imported; }
  bool has_foreign_numbers() const { return before || contents.imported + contents.gaps > 0; }
  /// Returns the line that stands for the numbers up to `before`. It has no record of its own.
  Line line_before() const {
    return {.state = State::kBefore, .recorded = continued, .imprint = {.format = before_format}};
  }
};

/// Sorted by label.
using LabeledPeriods = std::vector<std::pair<std::string, StoredPeriod>>;

/// The key of a record that belongs to a series. Each take needs several, so it does not allocate.
class Key {
 public:
  Key(char tag, std::uint64_t id);
  void append(std::string_view bytes);
  void append_varint(std::uint64_t number);

  operator std::string_view() const { return {bytes_.data(), size_}; }
  /// Returns the part after the id. For a link, that is the packed reference.
  std::string_view rest() const { return {bytes_.data() + id_end_, size_ - id_end_}; }

 private:
  std::array<char, services::kMaxKeyBytes> bytes_;
  std::size_t size_ = 1;
  std::size_t id_end_ = 0;
};

/// The end of a line's key: the length of its number, then the bytes with the highest first, so
/// that keys sort like numbers.
class NumberInKey {
 public:
  explicit NumberInKey(std::uint64_t number);
  operator std::string_view() const {
    return {bytes_.data(), std::min(1 + length_, bytes_.size())};
  }

 private:
  std::array<char, 1 + sizeof(std::uint64_t)> bytes_{};
  std::size_t length_;
};

/// Adds the number to a Summary::awaited, unless that has a higher one for its period. If there are
/// too many periods, drops the one whose label sorts first.
void add_awaited(std::vector<LastNumber>& awaited, const LastNumber& last);

std::string series_key(std::string_view name);
std::string period_key(std::uint64_t id, std::string_view period);
Key link_key(std::uint64_t id, std::string_view reference);
Key link_key(std::uint64_t id, const PackedTake& take);
/// Returns the part that the keys of all lines of a period share.
Key lines_prefix(std::uint64_t id, std::string_view period);
Key line_key(std::uint64_t id, std::string_view period, std::uint64_t number);
/// Returns the id of the series in the key of a period, a link or a line.
std::uint64_t id_in_key(std::string_view key);
/// Returns the number in a line's key, given the part after lines_prefix().
std::uint64_t number_in_key(std::string_view rest);

/// Returns a UUID in lower or in upper case as a tag and 16 bytes. The tags are not valid in UTF-8,
/// so any other reference can stay as it is.
std::string packed(std::string_view reference);
std::string unpacked(std::string_view bytes);
/// Both return true if packing some text in UTF-8 yields these bytes. Any other spelling would give
/// a document a second record.
bool is_packed_reference(std::string_view bytes);
bool is_packed_fingerprint(std::string_view bytes);
/// Returns one take of the batch as a request of its own.
Take single_take(const TakeMany& request, const PackedTake& take);

}  // namespace ticketd::series
