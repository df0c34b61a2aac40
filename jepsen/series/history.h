// What series clients record. They use the same format as the tree clients (jepsen/history/step.h):
//
//   {:process 2, :type :invoke, :f :take, :path "order-7", :data 0, :node 1, :time 1200}
//   {:process 2, :type :ok, :f :take, :path "order-7", :names ["issued INV-0-5 order-7"], :data 0,
//    :node 1, :time 3400}                                                          (on one line)
//
// `path` is the reference, and `data` the period of the request. `names` are the documents that the
// answer describes. There are two series, which start at 1 and share no reference. The plain one
// has numbered periods. The dated one has fingerprints and ordered dates, and restarts each month.
// Each of its requests has a month such as 190001 as `data`.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "jepsen/history/step_history.h"

namespace ticketd::jepsen::series {

inline constexpr HistoryFormat kFormat{"series.edn", "; what clients of a series did", "series"};

inline constexpr const char* kSeriesName = "invoices";
inline constexpr const char* kNumberFormat = "INV-{period}-{number}";
inline constexpr const char* kDatedSeriesName = "credits";
inline constexpr const char* kDatedFormat = "CN-{year}{month}-{number}";
inline constexpr const char* kNewDatedFormat = "RE-{year}{month}-{number}";
inline constexpr std::int64_t kFirstMonth = 190001;

constexpr bool is_dated(std::int64_t period) { return period >= kFirstMonth; }
constexpr const char* series_of(std::int64_t period) {
  return is_dated(period) ? kDatedSeriesName : kSeriesName;
}
/// Returns text such as "1900-01-31".
std::string date_of(std::int64_t month, std::int64_t day);

inline constexpr StepFunction kDeclare = StepFunction::kCreate;
/// A take with `highest` has that number of its own period in Step::expected, and Step::version as
/// for kVoid.
inline constexpr StepFunction kTake = StepFunction::kTake;
/// A batch has Step::takes, written as [["order-7" 0] ["order-8" 1]] or [["credit-9" 190001 2 0]].
/// `data` is the period of the first take and of `highest`. A success has one document for each
/// take. If a refusal names a take, `path` is its reference.
inline constexpr StepFunction kBatch = StepFunction::kTakeMany;
/// A void by number has Step::number, and a Step::version of 1 if its text has the new format.
inline constexpr StepFunction kVoid = StepFunction::kDelete;
/// Succeeds without a document if the series does not know the reference.
inline constexpr StepFunction kLookUp = StepFunction::kGet;
/// Reads the whole register of a period.
inline constexpr StepFunction kRegister = StepFunction::kChildren;
inline constexpr StepFunction kReformat = StepFunction::kSet;
/// Closes a period whose last number is Step::number. With Step::day, closes the series until that
/// day of the period instead.
inline constexpr StepFunction kClose = StepFunction::kClose;

/// The requests of SiteClients. A success has the id or the fencing number in Step::number. The
/// client waits for the answer until Step::until_ns.
inline constexpr StepFunction kTakeId = StepFunction::kNext, kTakeLock = StepFunction::kAcquire;

inline bool is_site_request(const Step& step) {
  return step.function == kTakeId || step.function == kTakeLock;
}

/// Step::error of a take that was refused because of its document, which is void or belongs to
/// another period.
inline constexpr std::string_view kHasDocument = "has a document";
inline constexpr std::string_view kPaused = "paused";
inline constexpr std::string_view kBehind = "register behind";
/// Step::error if the series is not declared.
inline constexpr std::string_view kNoSeries = "no series";
inline constexpr std::string_view kFenced = "fenced";

/// Returns Step::error for the message of a node that cannot serve: kPaused, kFenced, or `message`.
std::string refusal_in(std::string_view message);

/// Returns one take of a batch as a single take with the batch's outcome, but without a document.
Step take_in(const Step& batch, const BatchTake& take);
/// Returns the takes of a batch with their documents, or any other step as it is. A refused batch
/// yields only one take, because it says nothing about the others.
std::vector<Step> split(const Step& step);

/// The faults that lose the end of the log. Each records three events: its name after kBeginFault
/// while the log is still safe, its name once the clients have the last answers of the old cluster,
/// and its name after kEndFault once the series is resumed.
inline constexpr std::string_view kRecover = "recover", kRestore = "restore";
/// A site that one of these has replaced starts again. The event after kBeginFault names its nodes.
/// They are dropped at the event after kHealedFault, and have joined at the one after kEndFault.
inline constexpr std::string_view kReturn = "return";
/// Has the three events of a recovery, but loses nothing: the first two come together, once the
/// series are fenced. At an event after kHealedFault, the command has ended and they are paused.
inline constexpr std::string_view kKeep = "keep";

struct Place {
  std::int64_t period = 0;
  std::int64_t number = 0;

  auto operator<=>(const Place&) const = default;
};

/// Returns the number in the format of its series.
std::string text_of(const Place& place, bool has_new_format = false);

struct Document {
  enum class State : std::uint8_t { kIssued, kVoided, kLost };

  State state = State::kIssued;
  /// Unset for a reference that was voided before it had a number.
  std::optional<Place> place{};
  /// Empty for a lost number.
  std::string reference{};
  bool has_new_format = false;
  /// Empty unless the document is a line of the dated series' register.
  std::string date{}, fingerprint{};
};

/// Returns a document with the number that `text` mentions, or without a number.
Document document_in(std::string_view text, Document::State state, const std::string& reference);

/// Returns text such as "issued INV-0-5 order-7", "void - order-8" or "lost INV-0-6 ". A date and
/// a fingerprint follow, if there are any.
std::string text_of(const Document& document);
/// The inverse of text_of(). Returns nullopt if `text` is malformed.
std::optional<Document> parse_document(std::string_view text);

}  // namespace ticketd::jepsen::series
