#include "jepsen/series/batch_check.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <set>

namespace ticketd::jepsen::series {

namespace {

/// Returns a time before which the take cannot have succeeded, or kNever if it never can.
std::int64_t earliest_success_ns(const Evidence& evidence, const Step& take) {
  const Reference& reference = evidence.reference(take.path);
  if (!reference.place || reference.place->period != take.data ||
      has_other_fingerprint(take, reference) || evidence.precedes(reference.voided, take)) {
    return kNever;
  }
  const auto& ends = evidence.period(take.data).ends;
  const auto reached = ends.lower_bound(reference.place->number);
  if (reached == ends.begin()) return reference.absent_ns;
  return std::max(reference.absent_ns, std::prev(reached)->second);
}

/// Returns the numbers of a batch that can have been new. They are its highest in each period,
/// consecutive and in the order of their takes, and no register has ended between them.
std::set<Place> last_runs(const Evidence& evidence, const std::map<Place, StepIndex>& takes) {
  std::set<Place> runs;
  for (const auto& [place, at] : takes) {
    const auto previous = takes.find({place.period, place.number - 1});
    if (previous == takes.end() || previous->second > at ||
        evidence.period(place.period).ends.contains(place.number - 1)) {
      runs.erase(runs.lower_bound({place.period, 0}), runs.end());
    }
    runs.insert(place);
  }
  return runs;
}

void judge_batch(const Evidence& evidence, StepIndex begin, StepIndex end,
                 RuledOutTakes& ruled_out) {
  const bool is_unknown = evidence.steps[begin].type == EventType::kInfo;
  std::int64_t earliest_ns = 0;
  std::map<Place, StepIndex> takes;
  for (StepIndex at = begin; at < end; ++at) {
    earliest_ns = std::max(earliest_ns, earliest_success_ns(evidence, evidence.steps[at]));
    if (const auto& place = evidence.reference(evidence.steps[at].path).place) {
      takes.emplace(*place, at);
    }
  }
  const std::set<Place> may_be_new = last_runs(evidence, takes);
  for (StepIndex at = begin; at < end; ++at) {
    const Reference& reference = evidence.reference(evidence.steps[at].path);
    if (!reference.place) continue;
    const Step& answer = evidence.steps[reference.numbered];
    // `resume` brings back only those numbers of a lost batch that a client has learned.
    if (is_unknown && evidence.may_be_forgotten(answer)) continue;
    if (answer.time_ns < earliest_ns) {
      ruled_out[at] = "a batch takes only some of its numbers";
    } else if (!may_be_new.contains(*reference.place)) {
      ruled_out[at] = "a batch does not take its numbers at once and in order";
    }
  }
}

}  // namespace

RuledOutTakes rule_out_takes(const SplitHistory& all, const Evidence& evidence) {
  RuledOutTakes ruled_out;
  for (const auto& [begin, end] : all.batches) judge_batch(evidence, begin, end, ruled_out);
  return ruled_out;
}

}  // namespace ticketd::jepsen::series
