// What series clients record. They use the same format as the tree clients (jepsen/history/step.h):
//
//   {:process 2, :type :invoke, :f :take, :path "order-7", :data 0, :node 1, :time 1200}
//   {:process 2, :type :ok, :f :take, :path "order-7", :names ["issued INV-0-5 order-7"], :data 0,
//    :node 1, :time 3400}                                                          (on one line)
//
// `path` is the reference, and `data` the period of the request. `names` are the documents that the
// answer describes. All clients use the same series, which starts at 1.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "jepsen/history/step_history.h"

namespace ticketd::jepsen::series {

inline constexpr HistoryFormat kFormat{"series.edn", "; what clients of a series did", "series"};

inline constexpr const char* kSeriesName = "invoices";
inline constexpr const char* kNumberFormat = "INV-{period}-{number}";

inline constexpr StepFunction kDeclare = StepFunction::kCreate;
inline constexpr StepFunction kTake = StepFunction::kTake;
inline constexpr StepFunction kVoid = StepFunction::kDelete;
/// Succeeds without a document if the series does not know the reference.
inline constexpr StepFunction kLookUp = StepFunction::kGet;
/// Reads the whole register of a period.
inline constexpr StepFunction kRegister = StepFunction::kChildren;

/// Step::error of a take that was refused because of its document, which is void or belongs to
/// another period.
inline constexpr std::string_view kHasDocument = "has a document";
inline constexpr std::string_view kPaused = "paused";
/// Step::error if the series is not declared, or if the node's ticketd version has no series.
inline constexpr std::string_view kNoSeries = "no series";

/// The faults that lose the end of the log. Each records three events: its name after kBeginFault
/// while the log is still safe, its name once the clients have the last answers of the old cluster,
/// and its name after kEndFault once the series is resumed.
inline constexpr std::string_view kRecover = "recover", kRestore = "restore";

struct Place {
  std::int64_t period = 0;
  std::int64_t number = 0;

  auto operator<=>(const Place&) const = default;
};

/// Returns the number in the format of the series.
std::string text_of(const Place& place);
/// Returns the first number in `text` that has the format of the series.
std::optional<Place> find_place(std::string_view text);

struct Document {
  enum class State : std::uint8_t { kIssued, kVoided, kLost };

  State state = State::kIssued;
  /// Unset for a reference that was voided before it had a number.
  std::optional<Place> place{};
  /// Empty for a lost number.
  std::string reference{};
};

/// Returns text such as "issued INV-0-5 order-7", "void - order-8" or "lost INV-0-6 ".
std::string text_of(const Document& document);
/// The inverse of text_of(). Returns nullopt if `text` is malformed.
std::optional<Document> parse_document(std::string_view text);

}  // namespace ticketd::jepsen::series
