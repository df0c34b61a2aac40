// The requests of the series service, and their outcomes. docs/invoices/rules.md describes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/metrics/requests.h"
#include "services/answer.h"
#include "services/series/register.h"
#include "services/series/take_list.h"
#include "services/verdict.h"

namespace ticketd::series {

/// Maximum number of elements in a list of a request or an outcome.
inline constexpr std::size_t kPageMax = 1'000;

/// For the metrics: a take, a batch, any other change, and a read.
inline constexpr metrics::Operation kTakeOperation{"series_take", metrics::Operation::Type::kChange,
                                                   true};
inline constexpr metrics::Operation kBatchOperation{"series_batch",
                                                    metrics::Operation::Type::kChange, true};
inline constexpr metrics::Operation kChangeOperation{"series_change",
                                                     metrics::Operation::Type::kChange};
inline constexpr metrics::Operation kReadOperation{"series_read"};

// --- Changes -------------------------------------------------------------------------------------
// `period` is empty for a series without periods. `user` is empty without an access file.
// An import sets `generation` (see kGenerationDetail). It is 0 in all other requests.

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
  /// True if the client has named the restart, or the order of dates. Never before 1.0.0.
  bool names_restart = false;
  bool names_dates = false;

  /// Sets `is_explicit` and `omitted`. Call it after setting the two flags above.
  void omit(Omitted parts) {
    is_explicit = parts != Omitted{true, true, true} || names_restart || names_dates;
    omitted = is_explicit ? parts : Omitted{};
  }
};

/// Gives the series a new format from its next number on.
struct Reformat {
  std::string series;
  std::string format;
  /// Unset to keep the max.
  std::optional<std::uint64_t> max{};
  /// Only confirms the series' own value, which cannot change.
  std::optional<Restart> restart{};
};

/// Deletes a series that has issued nothing.
struct Delete {
  std::string series;
};

/// Gives the reference the next number of the period, unless it has a number already.
struct Take {
  std::string series;
  std::string reference;
  /// Empty if the series derives it from the date.
  std::string period{};
  std::string user{};
  Date date{};
  std::string fingerprint{};
  /// The text of the newest number that the caller has stored. The series must have reached it.
  std::string highest{};
};

/// A client's batch. Has the effect of its takes in this order, or none if one of them is refused.
/// That refusal gets the details `index`, from 0, and `reference`. A new reference that comes again
/// must have the same date, fingerprint and period.
struct TakeMany {
  std::string series;
  TakeList takes{};
  std::string user{};
  std::string highest{};
};

/// Voids the number of the reference. If it has none, makes sure that it never gets one.
struct Void {
  std::string series;
  std::string reference;
  std::string reason;
  std::string user{};
  /// Required if the document has one.
  std::string fingerprint{};
  std::uint64_t generation = 0;
};

/// Voids the number that has this text.
struct VoidNumber {
  std::string series;
  std::string text;
  std::string reason;
  std::string user{};
};

/// Records that another system has issued the numbers of a period up to `last`, or none if it is
/// 0. Those after imported documents become gaps.
struct Continue {
  std::string series;
  std::string period;
  std::uint64_t last = 0;
  std::string user{};
  std::uint64_t generation = 0;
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

/// The form of an Insert from Source::kList in entries of version 1.
struct LegacyInsert {
  std::string series;
  std::string period;
  /// In ascending order, with distinct references.
  std::vector<Used> numbers;
  std::string user{};
};

enum class Source : std::uint8_t {
  /// The application's list, after a recovery. The lines are marked as recovered.
  kList,
  /// Another system's documents. They may also end at the period's last number from before ticketd,
  /// which then moves down, even below the start. Imported lines get a date or a fingerprint that
  /// they lack.
  kImport,
  /// The CSV of a period whose closing a recovery has lost. Like kImport, but the lines keep their
  /// times and users, and replace known lines. Allowed only during the pause after the recovery.
  kRegister,
};

/// Adds lines to the register, and skips known ones. A line without a reference can get one.
/// Changes nothing if a line contradicts the register, or would leave a hole.
struct Insert {
  std::string series;
  std::string period;
  Source source = Source::kList;
  /// With numbers in ascending order, and distinct references. The text decides the format. A line
  /// with State::kBefore must be the only one, and come from Source::kRegister.
  std::vector<Document> documents;
  std::string user{};
  std::uint64_t generation = 0;
};

/// Makes a period final, or all periods, including future ones, if `period` is empty.
struct Close {
  std::string series;
  std::string period{};
  /// The period's last number. Unset for a whole series that has periods.
  std::optional<std::uint64_t> last{};
  std::string user{};
  /// True if the period was restored from its CSV, so that it can be closed during the pause.
  bool is_restored = false;
};

/// Refuses all later takes, voids and imports of documents with a date up to this one, and closes
/// the periods that end by then. Changes nothing if the series is closed until a later date.
struct CloseUntil {
  std::string series;
  Date date{};
  std::string user{};
  /// If true, a recovery's pause does not refuse the closing, but delays it until the series'
  /// EndRecoveryPause.
  bool may_wait = false;
};

/// Discards a register that has only another system's numbers, and begins a new generation. Until
/// its EndReplacement, the series is paused, and accepts only the requests of that generation.
struct BeginReplacement {
  std::string series;
  /// The series keeps its earlier formats only if this is its current definition.
  Definition definition{};
  /// The generation to discard. With 0, nothing changes: the outcome has the series as it would be,
  /// and the current generation.
  std::uint64_t generation = 0;
};

struct EndReplacement {
  std::string series;
  std::uint64_t generation = 0;
};

/// Begins or ends an operator's pause of one series. It is independent of a recovery's pause.
struct SetOperatorPause {
  std::string series;
  bool is_paused = true;
};

/// Ends a recovery's pause of one series.
struct EndRecoveryPause {
  std::string series;
  /// Must equal Summary::awaited, which shows that the caller has accounted for these numbers.
  std::vector<LastNumber> awaited{};
};

/// Ends a recovery's pause of all series, including future ones. Refused while a CloseUntil waits,
/// or a series awaits numbers.
struct EndAllRecoveryPauses {};

/// Keeps all series from issuing numbers. Written by a recovery, a restore or `ticketd keep`.
struct BeginRecoveryPause {};

/// Records that another cluster has issued these numbers of a paused series, so that `resume` can
/// refuse a list without them. Follows a BeginRecoveryPause. Needs log format 11.
struct AwaitNumbers {
  std::string series;
  std::vector<LastNumber> awaited{};
};

// --- Reads ---------------------------------------------------------------------------------------

/// Looks up references. The outcome has the series, and the documents that exist.
struct Find {
  std::string series;
  std::vector<std::string> references;
};

/// Looks up the text of a number. The outcome has the series, and the document if it exists.
struct FindNumber {
  std::string series;
  std::string text;
};

/// Reads the register of a period. The outcome has the series, and a document for each number. It
/// also has the period if that has dates, fingerprints or imported numbers.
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
using Request =
    std::variant<Declare, Delete, Take, Void, Continue, LegacyInsert, EndRecoveryPause,
                 EndAllRecoveryPauses, BeginRecoveryPause, Find, Numbers, Show, List, Correct,
                 ShowPause, Reformat, VoidNumber, Insert, Close, SetOperatorPause, FindNumber,
                 CloseUntil, TakeMany, BeginReplacement, EndReplacement, AwaitNumbers>;

template <class... Kinds>
bool is_one_of(const Request& request) {
  return (std::holds_alternative<Kinds>(request) || ...);
}

/// Returns the name of the request's series, or an empty string if it has none.
inline std::string series_of(const Request& request) {
  const auto name_in = [](const auto& typed) {
    if constexpr (requires { typed.series; }) return typed.series;
    return std::string();
  };
  return std::visit(name_in, request);
}

// --- Outcomes ------------------------------------------------------------------------------------

using services::Verdict;

/// A value that a program needs after a refusal, such as the earliest possible date.
struct Detail {
  std::string name;
  std::string value;

  bool operator==(const Detail&) const = default;
};

/// Details of a Continue, a Correct or a Show, if a period before the newest continued one is not
/// shut: the oldest such period, and that continued one.
inline constexpr const char* kFirstOpenDetail = "first_open";
inline constexpr const char* kNewestContinuedDetail = "newest_continued";
/// Detail of a Show, a Numbers or a BeginReplacement: identifies the series' current register.
/// An import sends it back, so that a delayed request cannot change a later register.
inline constexpr const char* kGenerationDetail = "generation";
/// Detail of a Show, without a value: a replacement has begun, and has not ended.
inline constexpr const char* kIncompleteDetail = "incomplete";
/// Detail of a Show while a CloseUntil waits: the date of the closing before it, or an empty
/// string. Documents after that date can still be brought back.
inline constexpr const char* kSealedUntilDetail = "sealed_until";

/// Consecutive numbers that were printed with the same date and format.
struct NumberRun {
  std::string period;
  std::uint64_t first = 0;
  std::uint64_t count = 1;
  Date date{};
  /// See Imprint::format.
  std::uint64_t format = 0;
  /// False if the references had these numbers already.
  bool is_new = false;

  bool operator==(const NumberRun&) const = default;
};

struct Outcome {
  Verdict verdict = Verdict::kDone;
  /// The reason for a refusal, in one line with users' text escaped.
  std::string message{};
  std::vector<Detail> details{};
  /// The series of a Declare, a Reformat, a Close, a SetOperatorPause or a read. For a Continue or
  /// a Correct, the series with the last number of the request's period.
  std::vector<Summary> series{};
  /// For a Close with a last number, its period.
  std::vector<Period> periods{};
  /// For a Take, a Void or a VoidNumber, the document, if there is one.
  std::vector<Document> documents{};
  /// True if another page follows.
  bool more = false;
  /// The leader's wall clock at the time of a read.
  std::uint64_t now_s = 0;
  /// For a ShowPause, Totals::paused_s.
  std::uint64_t paused_s = 0;
  /// For a TakeMany, a number for each take. The outcome also has the series, for texts_of().
  std::vector<NumberRun> runs{};

  bool is_refused() const { return verdict > Verdict::kRepeated; }
  std::optional<std::string> detail(const char* name) const {
    for (const Detail& each : details) {
      if (each.name == name) return each.value;
    }
    return std::nullopt;
  }
  bool operator==(const Outcome&) const = default;
};

using Answer = services::Answer<Outcome>;
using Done = std::function<void(Answer)>;

}  // namespace ticketd::series
