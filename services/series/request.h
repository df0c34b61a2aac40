// The requests of the series service, and their outcomes. docs/series.md describes them for users.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/metrics/requests.h"
#include "services/answer.h"

namespace ticketd::series {

/// The highest number of a series. It fits into an integer of SQL and of the Redis protocol.
inline constexpr std::uint64_t kNumberMax = std::numeric_limits<std::int64_t>::max();
/// Maximum length of the name of a series, of a reference and of a reason.
inline constexpr std::size_t kTextBytesMax = 255;
inline constexpr std::size_t kFormatBytesMax = 100;
inline constexpr std::size_t kPeriodBytesMax = 64;
inline constexpr std::size_t kUserBytesMax = 64;
/// Maximum number of elements in a list of a request or an outcome.
inline constexpr std::size_t kPageMax = 1'000;

/// For the metrics: a take, any other change, and a read.
inline constexpr metrics::Operation kTakeOperation{"series_take", metrics::Operation::Type::kChange,
                                                   true};
inline constexpr metrics::Operation kChangeOperation{"series_change",
                                                     metrics::Operation::Type::kChange};
inline constexpr metrics::Operation kReadOperation{"series_read"};

struct Definition {
  /// See Format.
  std::string format = "{number}";
  /// The first number of each period.
  std::uint64_t start = 1;
  /// The last number of each period. kNumberMax counts as no limit.
  std::uint64_t max = kNumberMax;

  bool operator==(const Definition&) const = default;
};

// --- Changes -------------------------------------------------------------------------------------
// `period` is empty for a series whose format has none. `user` is empty without an access file.

/// The parts of a definition that a client has left out.
struct Omitted {
  bool format = false;
  bool start = false;
  bool max = false;

  bool operator==(const Omitted&) const = default;
};

/// Creates a series, replaces the definition of one that has issued nothing, or raises its `max`.
struct Declare {
  std::string series;
  Definition definition{};
  /// False if the client has named no part of the definition. Such a request may be the result of a
  /// shortened path, so it never changes a series.
  bool is_explicit = true;
  /// The client's permissions. Only the state shows which of them the request needs.
  bool may_take = true;
  bool may_advance = true;
  /// An existing series keeps these parts. They have their default values in `definition`.
  Omitted omitted{};

  /// Sets `is_explicit` and `omitted`.
  void omit(Omitted parts) {
    is_explicit = parts != Omitted{true, true, true};
    omitted = is_explicit ? parts : Omitted{};
  }
  /// Returns the definition that the request wants for a series that has `current`.
  Definition applied_to(const Definition& current) const {
    return {omitted.format ? current.format : definition.format,
            omitted.start ? current.start : definition.start,
            omitted.max ? current.max : definition.max};
  }
};

/// Deletes a series that has issued nothing.
struct Delete {
  std::string series;
};

/// Gives the reference the next number of the period, unless it has a number already.
struct Take {
  std::string series;
  std::string reference;
  std::string period{};
  std::string user{};
};

/// Voids the number of the reference. If it has none, makes sure that it never gets one.
struct Void {
  std::string series;
  std::string reference;
  std::string reason;
  std::string user{};
};

/// Records that another system has issued the numbers of a period up to `last`.
struct Continue {
  std::string series;
  std::string period;
  std::uint64_t last = 0;
  std::string user{};
};

/// Replaces the number of a Continue, in a period that has issued nothing. Only this request can go
/// back, and it names the wrong number, so that an old script cannot do so by accident.
struct Correct {
  std::string series;
  std::string period;
  std::uint64_t last = 0;
  std::uint64_t instead_of = 0;
  std::string user{};
};

/// A number that was issued in the time that a recovery has lost.
struct Used {
  std::uint64_t number = 0;
  /// Empty if nobody knows it. The number is then recorded as lost.
  std::string reference{};
};

/// Adds numbers to the register, and skips known numbers. Changes nothing if one of
/// them contradicts the register, or would leave a hole.
struct Add {
  std::string series;
  std::string period;
  /// In ascending order, with distinct references.
  std::vector<Used> numbers;
  std::string user{};
};

/// Ends the pause of one series.
struct Resume {
  std::string series;
};

/// Ends the pause of all series, including future ones.
struct ResumeAll {};

/// Keeps all series from issuing numbers. Written by a recovery or a restore.
struct Pause {};

// --- Reads ---------------------------------------------------------------------------------------

/// Looks up references. The outcome has the series, and the documents that exist.
struct Find {
  std::string series;
  std::vector<std::string> references;
};

/// Reads the register of a period. The outcome has the series, and a document for each number.
struct Numbers {
  std::string series;
  std::string period{};
  std::uint64_t from = 0;
  std::uint64_t limit = kPageMax;
};

/// Reads a series, and its periods whose labels sort after `after`.
struct Show {
  std::string series;
  std::string after{};
  std::uint64_t limit = kPageMax;
};

/// Lists the series whose names start with `prefix` and sort after `after`.
struct List {
  std::string prefix{};
  std::string after{};
  std::uint64_t limit = kPageMax;
};

/// Reads a series, and the time of the last recovery.
struct ShowPause {
  std::string series;
};

/// The position of a type in this list is its code in the log, so add new types at the end.
using Request = std::variant<Declare, Delete, Take, Void, Continue, Add, Resume, ResumeAll, Pause,
                             Find, Numbers, Show, List, Correct, ShowPause>;

template <class... Kinds>
bool is_one_of(const Request& request) {
  return (std::holds_alternative<Kinds>(request) || ...);
}

inline bool is_change(const Request& request) {
  return !is_one_of<Find, Numbers, Show, List, ShowPause>(request);
}

// --- Outcomes ------------------------------------------------------------------------------------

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
};

/// A line of the register, or a reference that was voided before it had a number.
struct Document {
  State state = State::kIssued;
  /// Empty for kLost and kBefore.
  std::string reference{};
  std::string period{};
  std::optional<std::uint64_t> number{};
  /// The number in the format of the series.
  std::string text{};
  Stamp recorded{};
  /// True if Add has recorded the number, so that it was issued before `recorded`.
  bool is_recovered = false;
  /// Set only for kVoid.
  std::string reason{};
  Stamp voided{};

  bool operator==(const Document&) const = default;
};

/// How many numbers have each state.
struct Counts {
  std::uint64_t issued = 0;
  std::uint64_t voids = 0;
  std::uint64_t lost = 0;

  bool is_empty() const { return issued == 0 && voids == 0 && lost == 0; }
  bool operator==(const Counts&) const = default;
};

/// A period that has at least one number.
struct Period {
  std::string label;
  std::uint64_t last = 0;
  std::string last_text{};
  Counts counts{};

  bool operator==(const Period&) const = default;
};

struct Summary {
  std::string name;
  Definition definition{};
  Counts counts{};
  /// The period of the last take, or a later one, and the text of its last number. May be empty.
  std::string last_period{};
  std::string last_text{};
  bool is_paused = false;

  bool operator==(const Summary&) const = default;
};

enum class Verdict : std::uint8_t {
  kDone,
  /// An earlier request has done it already.
  kRepeated,
  // All others are refusals. Nothing was changed.
  kNoSeries,
  /// The request has a period and the format has none, or the other way around.
  kWrongPeriod,
  /// The reference has a number in another period.
  kOtherPeriod,
  kVoid,
  kPaused,
  /// The period has no number left, or the request contradicts what is recorded.
  kConflict,
  kForbidden,
};

struct Outcome {
  Verdict verdict = Verdict::kDone;
  /// The reason for a refusal, in one line with users' text escaped.
  std::string message{};
  /// The series of a Declare or a read. For a Continue or a Correct, the series with the last
  /// number of the request's period.
  std::vector<Summary> series{};
  std::vector<Period> periods{};
  /// For a Take or a Void, the document of the reference, if it has one.
  std::vector<Document> documents{};
  /// True if another page follows.
  bool more = false;
  /// The leader's wall clock at the time of a read.
  std::uint64_t now_s = 0;
  /// For a ShowPause, Totals::paused_s.
  std::uint64_t paused_s = 0;

  bool is_refused() const { return verdict > Verdict::kRepeated; }
  bool operator==(const Outcome&) const = default;
};

using Answer = services::Answer<Outcome>;
using Done = std::function<void(Answer)>;

}  // namespace ticketd::series
