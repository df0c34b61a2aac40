#include "services/series/changes/taking.h"

#include <algorithm>
#include <bit>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/text/format.h"
#include "services/series/changes/migration.h"
#include "services/series/changes/refusals.h"
#include "services/series/changes/shut_periods.h"

namespace ticketd::series {
namespace {

/// The state of a period that changes from one take to the next.
struct PeriodEnd {
  PeriodEnd(Edits& edits, const OpenSeries& series, const std::string& label)
      : next(edits.next_number(series, label)) {
    if (const auto& period = edits.period_of(series, label)) {
      latest_date = period->contents.latest_date;
    }
  }

  std::uint64_t next;
  Date latest_date;
};

/// Returns a refusal unless a new reference with this date may get a number in the period.
std::optional<Outcome> refuse_new_take(Edits& edits, const OpenSeries& series,
                                       const std::string& label, Date date,
                                       const std::string& highest) {
  if (auto refusal = refuse_date(series, date, edits.entry().wall_clock_s)) return refusal;
  if (auto refusal = refuse_closed_date(series, date)) return refusal;
  if (edits.is_closed(series, label)) return closed(series, label);
  if (!series.stored.issues_numbers(edits.totals())) return paused(series.summary(edits.totals()));
  if (!highest.empty()) {
    if (auto refusal = refuse_if_behind(edits, series, highest)) return refusal;
  }
  if (edits.period_of(series, label)) return std::nullopt;
  if (auto refusal = refuse_new_label(edits, series, label)) return refusal;
  return refuse_if_shut(edits, series, label);
}

std::optional<Outcome> refuse_after(const PeriodEnd& end, const OpenSeries& series,
                                    const std::string& label, Date date) {
  const Definition& definition = series.stored.definition;
  if (definition.has_ordered_dates && date < end.latest_date) {
    return date_out_of_order(series, end.latest_date);
  }
  if (end.next > definition.max) return reached_max(series, label);
  return std::nullopt;
}

void issue(Edits& edits, OpenSeries& series, const Place& first, std::span<const PackedTake> takes,
           const std::string& user) {
  complete_past(edits, series);
  edits.append_lines(series, first, takes, user);
  note_own_number(series, first.period);
}

/// Issues the numbers of the run to the takes from `index` on.
void issue_run(Edits& edits, OpenSeries& series, const TakeMany& request, std::size_t index,
               const NumberRun& run) {
  // The records of this many takes fit into the processor's fastest cache.
  constexpr std::uint64_t kIssuedTogether = 256;
  std::vector<PackedTake> part;
  for (std::uint64_t done = 0; done < run.count; done += part.size()) {
    part.resize(std::min(run.count - done, kIssuedTogether));
    for (PackedTake& take : part) take = request.takes[index++];
    issue(edits, series, {run.period, run.first + done}, part, request.user);
  }
}

/// Finds the numbers of a batch without changing a record.
class BatchPlan {
 public:
  BatchPlan(Edits& edits, const OpenSeries& series, const TakeMany& request)
      : edits_(edits),
        series_(series),
        request_(request),
        new_takes_(takes_.is_ascending() ? 0 : std::bit_ceil(2 * takes_.size()), kNoTake),
        numbers_(takes_.size()),
        is_known_(takes_.size()) {
    const std::uint64_t id = series.stored.id;
    for (const std::size_t i : select_possibly_known(edits.state(), id, takes_)) {
      is_known_[i] = edits.state().find(link_key(id, takes_[i])).has_value();
    }
  }

  /// Adds the next take to the run of the one before, if both are new. They must be in one stretch.
  bool extend(std::size_t index, NumberRun& run) {
    if (!run.is_new || end_->next > series_.stored.definition.max) return false;
    if (is_known_[index] || first_with_reference(index) != index) return false;
    ++run.count;
    numbers_[index] = end_->next++;
    return true;
  }

  /// Adds the number of the next take to `runs`, or returns its refusal.
  std::optional<Outcome> add(std::size_t index, std::vector<NumberRun>& runs) {
    const PackedTake take = takes_[index];
    if (is_known_[index]) {
      const auto link = find_record<Link>(edits_.state(), link_key(series_.stored.id, take));
      return series_.add_known(edits_.state(), take, link.value(), runs);
    }
    const std::size_t first = first_with_reference(index);
    if (first == index) return add_new(index, runs);
    if (takes_[first] != take) {
      return Outcome{
          Verdict::kInvalidRequest,
          formatted("take {} has the same reference, but another date, fingerprint or period",
                    first + 1)};
    }
    runs.push_back({series_.period_of(take), numbers_[first], 1, take.date,
                    series_.numbering.current_format()});
    return std::nullopt;
  }

 private:
  static constexpr std::uint16_t kNoTake = 0xffff;
  static_assert(TakeList::kTakesMax <= kNoTake);

  std::size_t first_with_reference(std::size_t index) {
    if (takes_.is_ascending()) return index;
    for (std::size_t at = quick_hash(takes_.reference(index));; ++at) {
      std::uint16_t& slot = new_takes_[at & (new_takes_.size() - 1)];
      if (slot == kNoTake) slot = static_cast<std::uint16_t>(index);
      if (slot == index || takes_.reference(slot) == takes_.reference(index)) return slot;
    }
  }

  std::optional<Outcome> add_new(std::size_t index, std::vector<NumberRun>& runs) {
    const PackedTake take = takes_[index];
    if (auto refusal = series_.refuse_period_of_take(take.period)) return refusal;
    std::string label = series_.period_of(take);
    if (auto refusal = refuse_new_take(edits_, series_, label, take.date, request_.highest)) {
      return refusal;
    }
    end_ = &ends_.try_emplace(label, edits_, series_, label).first->second;
    if (auto refusal = refuse_after(*end_, series_, label, take.date)) return refusal;
    runs.push_back(
        {std::move(label), end_->next, 1, take.date, series_.numbering.current_format(), true});
    numbers_[index] = end_->next++;
    end_->latest_date = std::max(end_->latest_date, take.date);
    return std::nullopt;
  }

  Edits& edits_;
  const OpenSeries& series_;
  const TakeMany& request_;
  const TakeList& takes_ = request_.takes;
  /// A hash table with linear probing, from a new reference to the index of its first take.
  std::vector<std::uint16_t> new_takes_;
  std::vector<std::uint64_t> numbers_;
  std::vector<bool> is_known_;
  /// The periods after the planned takes, and the one of the last new take.
  std::map<std::string, PeriodEnd> ends_;
  PeriodEnd* end_ = nullptr;
};

}  // namespace

Decision apply_take(Edits& edits, OpenSeries& series, const Take& take) {
  const Key link = link_key(series.stored.id, take.reference);
  if (edits.state().find(link)) return series.repeat(edits.state(), take).value();
  Place place{series.period_of(take)};
  if (auto refusal = refuse_new_take(edits, series, place.period, take.date, take.highest)) {
    return *std::move(refusal);
  }
  const PeriodEnd end(edits, series, place.period);
  if (auto refusal = refuse_after(end, series, place.period, take.date)) return *std::move(refusal);
  place.number = end.next;
  const PackedFingerprint fingerprint = PackedFingerprint::of(take.fingerprint);
  const PackedTake only{link.rest(), take.date, fingerprint.bytes};
  issue(edits, series, place, {&only, 1}, take.user);
  return NewNumber{place.number, series.numbering.current_format()};
}

Outcome apply_takes(Edits& edits, OpenSeries& series, const TakeMany& request) {
  const TakeList& takes = request.takes;
  Outcome outcome{Verdict::kRepeated};
  BatchPlan plan(edits, series, request);
  for (std::size_t i = 0; const TakeList::Stretch& stretch : takes.stretches()) {
    for (const std::size_t first = i; i < stretch.end; ++i) {
      if (i > first && plan.extend(i, outcome.runs.back())) continue;
      if (auto refusal = plan.add(i, outcome.runs)) {
        return refuse_batch(*std::move(refusal), i, unpacked(takes.reference(i)));
      }
    }
  }
  for (std::size_t i = 0; const NumberRun& run : outcome.runs) {
    if (run.is_new) {
      issue_run(edits, series, request, i, run);
      outcome.verdict = Verdict::kDone;
    }
    i += run.count;
  }
  outcome.series.push_back(series.summary(edits.totals()));
  return outcome;
}

}  // namespace ticketd::series
