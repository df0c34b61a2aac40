// After a first pass has collected the evidence, this second pass compares each answer with what
// the clients knew when they sent its request.
//
// A recovery or a restore excuses few things. It may forget the voids and closings of the time that
// it loses, because the list for `ticketd series resume` has neither. It may record a number as
// lost if no client has learned it. And until the series is resumed, the register may end early.
#include "jepsen/series/check.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "base/text/format.h"
#include "jepsen/run_result.h"
#include "jepsen/series/batch_check.h"
#include "jepsen/series/evidence.h"

namespace ticketd::jepsen::series {

namespace {

using State = Document::State;

void count_batch(const Step& batch, BatchTotals& totals) {
  if (batch.type == EventType::kOk) {
    ++totals.outcomes.ok;
    totals.takes += batch.takes.size();
  }
  if (batch.type == EventType::kFail) ++totals.outcomes.failed;
  if (batch.type == EventType::kInfo) ++totals.outcomes.unknown;
}

std::string describe_returns(const SiteVerdict& sites) {
  if (sites.returns == 0) return "";
  return formatted("\n{} of a site: {}, {}, {} refused by a fence",
                   quantity(sites.returns, "return"), quantity(sites.ids, "id"),
                   quantity(sites.fencing_numbers, "fencing number"),
                   quantity(sites.fenced, "request"));
}

class SeriesChecker {
 public:
  SeriesChecker(const SplitHistory& all, const Evidence& evidence, Verdict& verdict)
      : steps_(all.steps),
        documents_(all.documents),
        sources_(all.sources),
        evidence_(evidence),
        ruled_out_(rule_out_takes(all, evidence)),
        verdict_(verdict) {}

  void run() {
    for (const auto& [what, subject, steps] : evidence_.contradictions) {
      report(what, subject, steps);
    }
    for (StepIndex at = 0; at < steps_.size(); ++at) check_answer(at);
    for (const auto& [name, reference] : evidence_.references) {
      if (reference.place) check_origin(name, reference);
      if (reference.voided) ++verdict_.voids;
      if (reference.place && is_dated(reference.place->period)) ++verdict_.dated;
      if (reference.has_new_format) ++verdict_.reformatted;
    }
    for (const auto& [label, period] : evidence_.periods) check_end(label, period);
    if (evidence_.owners.empty()) {
      verdict_.findings.push_back(proves_nothing("no number was issued"));
    }
    verdict_.numbers = evidence_.owners.size();
    verdict_.with_highest = evidence_.with_highest;
    verdict_.closed_days = evidence_.closed_until.size();
    verdict_.disasters = evidence_.disasters.size();
  }

 private:
  void check_answer(StepIndex at) {
    const Step& step = steps_[at];
    if (step.error == kNoSeries && evidence_.precedes(evidence_.declared, step)) {
      report("the series has disappeared", "", {*evidence_.declared, at});
    }
    if (step.error == kPaused && !evidence_.may_be_paused(step)) {
      report("the series is paused without a recovery or a restore", "", {at});
    }
    if (step.error == kBehind) check_behind(at);
    for (const Document& document : documents_[at]) check_document(at, document);
    if (step.type != EventType::kOk) return;
    if (step.function == kRegister) check_register(at);
    if (step.function == kLookUp && documents_[at].empty()) check_absence(at);
    if (step.function == kClose && step.day == kMissing && !evidence_.may_be_forgotten(step)) {
      check_closing(at);
    }
  }

  /// No disaster excuses this, because the list for `resume` has every number that a client got.
  void check_behind(StepIndex at) {
    const Step& step = steps_[at];
    const Place highest{step.data, step.expected};
    ++verdict_.behind;
    if (const auto earlier = reached_before(highest, step)) {
      report("the register is behind a number that it has issued", text_of(highest),
             {*earlier, at});
    }
  }

  void check_document(StepIndex at, const Document& document) {
    if (document.state == State::kLost) return;
    const Step& step = steps_[at];
    const std::string& name = document.reference;
    const Reference& reference = evidence_.reference(name);
    if (document.place) check_details(at, reference);
    if (document.state == State::kIssued) {
      if (evidence_.precedes(reference.voided, step)) {
        report("a void is not final", name, {*reference.voided, at});
      } else if (reference.voided && is_closed_for(step, reference, *document.place)) {
        report("a number is voided after its period was closed", name, {at, *reference.voided});
      }
      if (step.function == kTake && step.type == EventType::kOk &&
          document.place->period != step.data) {
        report("a take returns a number of another period", name, {at});
      }
      return;
    }
    if (!first_attempt(reference, kVoid, document.place, step)) {
      report("a reference is void, although no void can have succeeded", name, {at});
    }
    if (!document.place && reference.place &&
        (reference.numbered < at || !evidence_.may_be_forgotten(step))) {
      report("a reference has a number, but is also void without one", name,
             {reference.numbered, at});
    }
  }

  /// Compares a request that got a number with the register.
  void check_details(StepIndex at, const Reference& reference) {
    const Step& step = steps_[at];
    if (has_other_fingerprint(step, reference)) {
      report("another fingerprint gets or voids a number", step.path, {at});
    }
    if (step.day != kMissing && reference.line != nullptr &&
        reference.line->date != date_of(step.data, step.day)) {
      report("the register has another date than the take", step.path, {at});
    }
  }

  void check_closing(StepIndex at) {
    const Step& step = steps_[at];
    const auto& highest = evidence_.period(step.data).highest;
    if (highest.empty() || highest.back().second != step.number) {
      report("a closed period has another last number", formatted("period {}", step.data), {at});
    }
  }

  /// Checks a lookup that found nothing.
  void check_absence(StepIndex at) {
    const Step& step = steps_[at];
    const Reference& reference = evidence_.reference(step.path);
    if (evidence_.precedes(reference.voided, step)) {
      report("a void is not final", step.path, {*reference.voided, at});
    }
    if (!reference.place) return;
    if (const auto earlier = reached_before(*reference.place, step)) {
      report("a lookup misses a number that was issued before", step.path, {*earlier, at});
    }
  }

  void check_register(StepIndex at) {
    const Step& step = steps_[at];
    Place next{step.data, 1};
    std::string latest_date;
    for (const Document& document : documents_[at]) {
      if (document.place != next) return report("the register has a hole", text_of(next), {at});
      if (document.state != State::kLost && document.date < latest_date) {
        report("a date is out of order", document.reference, {at});
      }
      latest_date = std::max(latest_date, document.date);
      ++next.number;
    }
    if (evidence_.may_be_paused(step)) return;
    if (const auto earlier = reached_before(next, step)) {
      report("the register lacks a number that was issued before", text_of(next), {*earlier, at});
    }
  }

  /// Checks that a take has caused the number, which was the next one at that time, in the format
  /// of that time.
  void check_origin(const std::string& name, const Reference& reference) {
    const Step& answer = steps_[reference.numbered];
    const auto take = first_attempt(reference, kTake, reference.place, answer);
    if (!take) {
      report_no_origin(name, reference);
    } else if (const auto earlier = reached_before(*reference.place, steps_[*take])) {
      report("a later take gets a number that is not higher", name,
             {*earlier, *take, reference.numbered});
    } else if (is_dated(reference.place->period) && !reference.has_new_format &&
               evidence_.precedes(evidence_.reformatted, steps_[*take])) {
      report("a take after the new format gets the old one", name, {*evidence_.reformatted, *take});
    }
    if (reference.has_new_format && answer.time_ns < evidence_.reformat_sent_ns) {
      report("a number has the new format too early", name, {reference.numbered});
    }
  }

  void report_no_origin(const std::string& name, const Reference& reference) {
    for (const StepIndex at : reference.attempts) {
      if (ruled_out_.contains(at) && !evidence_.precedes(reference.numbered, steps_[at])) {
        return report(ruled_out_.at(at), name, {at, reference.numbered});
      }
    }
    report("a reference has a number, although no take can have succeeded", name,
           {reference.numbered});
  }

  void check_end(std::int64_t label, const Period& period) {
    const std::string subject = formatted("period {}", label);
    verdict_.lost += period.lost;
    if (period.closed) ++verdict_.closed;
    if (period.lost > period.lost_max) {
      report("more numbers are lost than a disaster can explain", subject, {});
    }
    const bool is_read =
        period.last_read && steps_[*period.last_read].invoked_ns >= evidence_.quiet_ns;
    if (!period.highest.empty() && !is_read) {
      report("the register was not read at the end", subject, {});
    }
  }

  // --- Helpers -----------------------------------------------------------------------------------

  /// Returns an answer that precedes `step`, and has this number or a higher one of its period.
  std::optional<StepIndex> reached_before(const Place& place, const Step& step) const {
    const auto& highest = evidence_.period(place.period).highest;
    const auto first = std::ranges::partition_point(
        highest, [&](const auto& each) { return each.second < place.number; });
    if (first == highest.end() || !evidence_.precedes(first->first, step)) return std::nullopt;
    return first->first;
  }

  /// Returns true if the document's period or date was closed before `step` was sent.
  bool is_closed_for(const Step& step, const Reference& reference, const Place& place) const {
    if (evidence_.precedes(evidence_.period(place.period).closed, step)) return true;
    if (!is_dated(place.period) || reference.line == nullptr) return false;
    const auto closing = evidence_.closed_until.lower_bound(reference.line->date);
    return closing != evidence_.closed_until.end() && evidence_.precedes(closing->second, step);
  }

  /// Returns true if the request succeeded while a disaster had certainly paused its series.
  bool is_within_pause(const Step& step) const {
    if (step.type != EventType::kOk) return false;
    return std::ranges::any_of(evidence_.disasters, [&](const Disaster& disaster) {
      const auto until = disaster.paused_until_ns.find(series_of(step.data));
      return step.invoked_ns > disaster.down_ns && until != disaster.paused_until_ns.end() &&
             step.time_ns < until->second;
    });
  }

  /// Returns the earliest request of this kind that can have taken effect before `answer` arrived.
  /// To change a number, it needs the right fingerprint and an open period and date. A take's
  /// `highest` must be below the number, and a void must not fall into a recovery's pause.
  std::optional<StepIndex> first_attempt(const Reference& reference, StepFunction function,
                                         const std::optional<Place>& place,
                                         const Step& answer) const {
    std::optional<StepIndex> first;
    for (const StepIndex at : reference.attempts) {
      const Step& step = steps_[at];
      if (step.function != function || (function == kTake && step.data != place->period)) continue;
      if (ruled_out_.contains(at)) continue;
      if (place && has_other_fingerprint(step, reference)) continue;
      if (place && is_closed_for(step, reference, *place)) continue;
      if (function == kTake ? step.expected >= place->number : is_within_pause(step)) continue;
      if (step.invoked_ns <= (first ? steps_[*first].invoked_ns : answer.time_ns)) first = at;
    }
    return first;
  }

  /// Reports each violation once, although every later read of the register may repeat it.
  void report(std::string what, const std::string& subject, std::vector<StepIndex> steps) {
    if (!subject.empty()) what += ": " + subject;
    if (!reported_.insert(what).second) return;
    for (StepIndex& at : steps) at = sources_[at];
    steps.erase(std::unique(steps.begin(), steps.end()), steps.end());
    verdict_.findings.push_back({std::move(what), std::move(steps)});
  }

  const std::vector<Step>& steps_;
  const std::vector<std::vector<Document>>& documents_;
  const std::vector<std::uint32_t>& sources_;
  const Evidence& evidence_;
  const RuledOutTakes ruled_out_;
  Verdict& verdict_;
  std::set<std::string> reported_;
};

}  // namespace

Result<Verdict> check(const StepHistory& history) {
  const Result<SplitHistory> all = split_all(history);
  if (!all) return all.error();
  Verdict verdict;
  for (const Step& step : history.steps) {
    if (is_site_request(step)) continue;
    ++verdict.requests;
    if (step.type == EventType::kFail && step.error != kHasDocument) ++verdict.failed;
    if (step.type == EventType::kInfo) ++verdict.unknown;
    if (step.function == kBatch) count_batch(step, verdict.batches);
  }
  SeriesChecker(*all, collect_evidence(history, *all), verdict).run();
  verdict.sites = check_sites(history);
  std::ranges::copy(verdict.sites.findings, std::back_inserter(verdict.findings));
  return verdict;
}

std::string describe(const BatchTotals& batches) {
  const auto& [ok, failed, unknown] = batches.outcomes;
  return formatted("{} succeeded with {} takes, {} unknown, {} failed", ok, batches.takes, unknown,
                   failed);
}

std::string describe(const StepHistory& history, const Verdict& verdict) {
  return formatted(
      "{} series requests: {} failed, {} unknown; {} numbers, {} voids; {} dated, {} in the new "
      "format, {} periods closed; {} numbers lost in {} disasters; {} takes with highest, {} "
      "stopped by it, {} closings by date\n"
      "batches: {}{}\n"
      "the series: {}\n"
      "{}",
      verdict.requests, verdict.failed, verdict.unknown, verdict.numbers, verdict.voids,
      verdict.dated, verdict.reformatted, verdict.closed, verdict.lost, verdict.disasters,
      verdict.with_highest, verdict.behind, verdict.closed_days, describe(verdict.batches),
      describe_returns(verdict.sites), name_of(rating_of(verdict.findings)),
      describe(history, verdict.findings));
}

}  // namespace ticketd::jepsen::series
