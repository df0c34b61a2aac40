// The first pass over a series history. Every answer that describes a document is evidence, whether
// it belongs to a take, a void, a lookup or a read of the register.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "jepsen/series/history.h"

namespace ticketd::jepsen::series {

/// An index in SplitHistory::steps.
using StepIndex = std::uint32_t;

/// The steps of the series clients, with each batch replaced by its takes.
struct SplitHistory {
  std::vector<Step> steps;
  /// For each step, the documents in its answer, and its index in StepHistory::steps.
  std::vector<std::vector<Document>> documents;
  std::vector<std::uint32_t> sources;
  /// The begin and the end of each batch that was not refused.
  std::vector<std::pair<StepIndex, StepIndex>> batches;
};

/// Returns an error if a document is malformed, or missing from the answer to a batch.
Result<SplitHistory> split_all(const StepHistory& history);

struct Disaster {
  std::int64_t begin_ns = 0, down_ns = kNever, resumed_ns = kNever;
  /// For each series, when the last request that found it paused was sent.
  std::map<std::string, std::int64_t> paused_until_ns{};
};

struct Reference {
  /// The number, and the first answer that had it.
  std::optional<Place> place;
  StepIndex numbered = 0;
  bool has_new_format = false;
  /// The document in the last register that had it, or null.
  const Document* line = nullptr;
  /// The first answer that says "void", and that no disaster can have undone.
  std::optional<StepIndex> voided;
  /// The takes and voids that succeeded, or whose outcome is unknown.
  std::vector<StepIndex> attempts;
  /// When the last lookup that found nothing was sent.
  std::int64_t absent_ns = 0;
};

struct Period {
  /// The answers that had a higher number than all before them, and those numbers.
  std::vector<std::pair<StepIndex, std::int64_t>> highest;
  std::optional<StepIndex> last_read;
  /// The last numbers that reads of the register have found, and when the last such read was sent.
  std::map<std::int64_t, std::int64_t> ends;
  /// The first closing that succeeded, and that no disaster can have undone.
  std::optional<StepIndex> closed;
  /// Only a take with an unknown outcome before a disaster can lose a number.
  std::uint64_t lost = 0, lost_max = 0;
};

/// Two answers that cannot both be true.
struct Contradiction {
  std::string what, subject;
  std::vector<StepIndex> steps;
};

struct Evidence {
  /// Both lookups return an empty value for a key that no step mentions.
  const Reference& reference(const std::string& name) const;
  const Period& period(std::int64_t label) const;

  /// Returns true if `earlier` was answered before `step` was sent.
  bool precedes(std::optional<StepIndex> earlier, const Step& step) const {
    return earlier && steps[*earlier].time_ns < step.invoked_ns;
  }
  /// Returns true if the answer arrived in the time that a disaster loses.
  bool may_be_forgotten(const Step& step) const;
  bool may_be_paused(const Step& step) const;

  std::span<const Step> steps;
  std::vector<Disaster> disasters;
  std::vector<Contradiction> contradictions;
  std::map<std::string, Reference> references;
  std::map<std::int64_t, Period> periods;
  /// The reference of each number, and the first answer that had the number.
  std::map<Place, std::pair<std::string, StepIndex>> owners;
  /// The first answer that shows that the series exists.
  std::optional<StepIndex> declared;
  /// The first answer that confirms the new format, and when clients first may have caused it.
  std::optional<StepIndex> reformatted;
  std::int64_t reformat_sent_ns = kNever;
  /// The closings by date that moved the date forward, and that no disaster can have undone.
  std::map<std::string, StepIndex> closed_until;
  /// How many takes with `highest` succeeded.
  std::uint64_t with_highest = 0;
  /// After this time, clients have only read the register.
  std::int64_t quiet_ns = 0;
};

/// The result points into `all`, which must outlive it.
Evidence collect_evidence(const StepHistory& history, const SplitHistory& all);

/// Returns true if the request's fingerprint differs from the one in the register.
bool has_other_fingerprint(const Step& step, const Reference& reference);

}  // namespace ticketd::jepsen::series
