// Every answer that describes a document is evidence, whether it belongs to a take, a void, a
// lookup or a read of the register. A first pass collects the evidence, and finds contradictions. A
// second pass compares each answer with what the clients knew when they sent its request.
//
// A batch is checked as its single takes. Every number needs a take that can have caused it, and a
// take of a batch qualifies only if the whole batch can have taken effect at that moment.
//
// A recovery or a restore excuses few things. It may forget the voids and closings of the time that
// it loses, because the list for `ticketd series resume` has neither. It may record a number as
// lost if no client has learned it. And until the series is resumed, the register may end early.
#include "jepsen/series/check.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "jepsen/history/fault_window.h"

namespace ticketd::jepsen::series {

namespace {

using State = Document::State;
/// An index in SplitHistory::steps.
using StepIndex = std::uint32_t;

/// The steps of a history, with each batch replaced by its takes.
struct SplitHistory {
  std::vector<Step> steps;
  /// For each step, the documents in its answer, and its index in StepHistory::steps.
  std::vector<std::vector<Document>> documents;
  std::vector<std::uint32_t> sources;
  /// The begin and the end of each batch that was not refused.
  std::vector<std::pair<StepIndex, StepIndex>> batches;
};

Result<SplitHistory> split_all(const StepHistory& history) {
  SplitHistory all;
  for (std::uint32_t source = 0; source < history.steps.size(); ++source) {
    const Step& whole = history.steps[source];
    const std::string line = std::to_string(whole.line);
    const auto begin = static_cast<StepIndex>(all.steps.size());
    for (Step& step : split(whole)) {
      std::vector<Document>& parsed = all.documents.emplace_back();
      for (const std::string& text : step.names) {
        auto document = parse_document(text);
        if (!document) return Error{(line + ": not a document: ").append(text)};
        parsed.push_back(*std::move(document));
      }
      all.steps.push_back(std::move(step));
      all.sources.push_back(source);
    }
    if (whole.function != kBatch || whole.type == EventType::kFail) continue;
    if (whole.type == EventType::kOk && whole.names.size() != whole.takes.size()) {
      return Error{line + ": a batch needs one document for each take"};
    }
    all.batches.emplace_back(begin, static_cast<StepIndex>(all.steps.size()));
  }
  return all;
}

void count_batch(const Step& batch, BatchTotals& totals) {
  if (batch.type == EventType::kOk) {
    ++totals.outcomes.ok;
    totals.takes += batch.takes.size();
  }
  if (batch.type == EventType::kFail) ++totals.outcomes.failed;
  if (batch.type == EventType::kInfo) ++totals.outcomes.unknown;
  if (batch.error == kOldNode) ++totals.old_node;
  if (batch.error == kOldFormat) ++totals.old_format;
}

struct Disaster {
  std::int64_t begin_ns = 0, down_ns = kNever, resumed_ns = kNever;
  /// For each series, when the last request that found it paused was sent.
  std::map<std::string, std::int64_t> paused_until_ns{};
};

std::vector<Disaster> disasters_of(const StepHistory& history) {
  std::vector<Disaster> disasters;
  for (const auto& [time_ns, event, what] : history.faults) {
    if (!event.ends_with(kRecover) && !event.ends_with(kRestore)) continue;
    if (event.starts_with(kBeginFault)) {
      disasters.push_back({time_ns});
    } else if (!disasters.empty()) {
      Disaster& last = disasters.back();
      (event.starts_with(kEndFault) ? last.resumed_ns : last.down_ns) = time_ns;
    }
  }
  return disasters;
}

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

class SeriesChecker {
 public:
  SeriesChecker(const StepHistory& history, const SplitHistory& all, Verdict& verdict)
      : steps_(all.steps),
        documents_(all.documents),
        sources_(all.sources),
        batches_(all.batches),
        disasters_(disasters_of(history)),
        verdict_(verdict) {}

  void run() {
    for (StepIndex at = 0; at < steps_.size(); ++at) collect(at);
    for (const auto& [begin, end] : batches_) judge_batch(begin, end);
    for (StepIndex at = 0; at < steps_.size(); ++at) check_answer(at);
    for (const auto& [name, reference] : references_) {
      if (reference.place) check_origin(name, reference);
      if (reference.voided) ++verdict_.voids;
    }
    for (const auto& [label, period] : periods_) check_end(label, period);
    if (owners_.empty()) report("no number was issued, so the run proves nothing", "", {});
    verdict_.numbers = owners_.size();
    verdict_.closed_days = closed_until_.size();
    verdict_.disasters = disasters_.size();
  }

 private:
  // --- First pass --------------------------------------------------------------------------------

  void collect(StepIndex at) {
    const Step& step = steps_[at];
    if (step.type == EventType::kOk && !declared_) declared_ = at;
    if (step.function != kRegister && step.time_ns != kNever) quiet_ns_ = step.time_ns;
    if (step.function == kRegister && step.type == EventType::kOk) {
      periods_[step.data].last_read = at;
    }
    if (step.type == EventType::kOk && !may_be_paused(step)) collect_absence(at);
    if (step.function == kClose && step.type == EventType::kOk && !may_be_forgotten(step)) {
      collect_closing(at);
    }
    if (step.expected != kMissing && step.type == EventType::kOk) {
      if (verdict_.with_highest++ == 0) highest_known_ns_ = step.time_ns;
    }
    if (step.error == kPaused) collect_pause(step);
    if (step.function == kReformat && step.type != EventType::kFail) {
      reformat_sent_ns_ = std::min(reformat_sent_ns_, step.invoked_ns);
      if (step.type == EventType::kOk && !reformatted_) reformatted_ = at;
    }
    if ((step.function == kTake || step.function == kVoid) && step.type != EventType::kFail) {
      references_[step.path].attempts.push_back(at);
    }
    if (step.function == kTake && step.type == EventType::kInfo && !disasters_.empty() &&
        step.invoked_ns < disasters_.back().down_ns) {
      ++periods_[step.data].lost_max;
    }
    for (const Document& document : documents_[at]) {
      if (document.place) collect_number(at, *document.place, document);
      if (document.state == State::kVoided && !may_be_forgotten(step)) {
        std::optional<StepIndex>& voided = references_[document.reference].voided;
        if (!voided) voided = at;
      }
    }
  }

  void collect_absence(StepIndex at) {
    const Step& step = steps_[at];
    const auto raise = [&](std::int64_t& ns) { ns = std::max(ns, step.invoked_ns); };
    if (step.function == kRegister) raise(periods_[step.data].ends[std::ssize(step.names)]);
    if (step.function == kLookUp && step.names.empty()) raise(references_[step.path].absent_ns);
  }

  void collect_closing(StepIndex at) {
    const Step& step = steps_[at];
    if (step.day == kMissing) {
      periods_[step.data].closed = periods_[step.data].closed.value_or(at);
    } else if (const std::string date = date_of(step.data, step.day);
               closed_until_.lower_bound(date) == closed_until_.end()) {
      closed_until_[date] = at;
    }
  }

  void collect_pause(const Step& step) {
    for (Disaster& disaster : disasters_) {
      if (step.invoked_ns < disaster.down_ns || step.time_ns > disaster.resumed_ns) continue;
      std::int64_t& until_ns = disaster.paused_until_ns[series_of(step.data)];
      until_ns = std::max(until_ns, step.invoked_ns);
    }
  }

  /// A text names one place, so a number with one reference also has its text to itself.
  void collect_number(StepIndex at, const Place& place, const Document& document) {
    const std::string& name = document.reference;  // empty for a lost number
    Period& period = periods_[place.period];
    if (period.highest.empty() || place.number > period.highest.back().second) {
      period.highest.emplace_back(at, place.number);
    }
    const auto [owner, is_new] = owners_.try_emplace(place, name, at);
    const auto& [first_name, first_at] = owner->second;
    if (first_name != name) {
      report(name.empty() || first_name.empty() ? "a number that a client got is recorded as lost"
                                                : "a number has two references",
             text_of(place, document.has_new_format), {first_at, at});
    }
    if (name.empty()) {
      if (is_new) ++period.lost;
      return;
    }
    Reference& reference = references_[name];
    if (!reference.place) {
      reference.place = place;
      reference.numbered = at;
      reference.has_new_format = document.has_new_format;
      if (is_dated(place.period)) ++verdict_.dated;
      if (document.has_new_format) ++verdict_.reformatted;
    } else if (reference.place != place) {
      report("a reference has two numbers", name, {reference.numbered, at});
    } else if (reference.has_new_format != document.has_new_format) {
      report("the text of a number has changed", name, {reference.numbered, at});
    }
    if (steps_[at].function == kRegister) reference.line = &document;
  }

  // --- Batches -----------------------------------------------------------------------------------

  /// Finds the takes of a batch that cannot have caused the numbers of their references.
  void judge_batch(StepIndex begin, StepIndex end) {
    const bool is_unknown = steps_[begin].type == EventType::kInfo;
    if (!is_unknown && !first_batch_) first_batch_ = begin;
    std::int64_t earliest_ns = 0;
    std::map<Place, StepIndex> takes;
    for (StepIndex at = begin; at < end; ++at) {
      earliest_ns = std::max(earliest_ns, earliest_success_ns(steps_[at]));
      if (const auto& place = references_[steps_[at].path].place) takes.emplace(*place, at);
    }
    const std::set<Place> may_be_new = last_runs(takes);
    for (StepIndex at = begin; at < end; ++at) {
      const Reference& reference = references_[steps_[at].path];
      if (!reference.place) continue;
      const Step& answer = steps_[reference.numbered];
      // `resume` brings back only those numbers of a lost batch that a client has learned.
      if (is_unknown && may_be_forgotten(answer)) continue;
      if (answer.time_ns < earliest_ns) {
        ruled_out_[at] = "a batch takes only some of its numbers";
      } else if (!may_be_new.contains(*reference.place)) {
        ruled_out_[at] = "a batch does not take its numbers at once and in order";
      }
    }
  }

  /// Returns a time before which the take cannot have succeeded, or kNever if it never can.
  std::int64_t earliest_success_ns(const Step& take) {
    const Reference& reference = references_[take.path];
    if (!reference.place || reference.place->period != take.data ||
        has_other_fingerprint(take, reference) || precedes(reference.voided, take)) {
      return kNever;
    }
    const auto& ends = periods_[take.data].ends;
    const auto reached = ends.lower_bound(reference.place->number);
    if (reached == ends.begin()) return reference.absent_ns;
    return std::max(reference.absent_ns, std::prev(reached)->second);
  }

  /// Returns the numbers of a batch that can have been new. They are its highest in each period,
  /// consecutive and in the order of their takes, and no register has ended between them.
  std::set<Place> last_runs(const std::map<Place, StepIndex>& takes) {
    std::set<Place> runs;
    for (const auto& [place, at] : takes) {
      const auto previous = takes.find({place.period, place.number - 1});
      if (previous == takes.end() || previous->second > at ||
          periods_[place.period].ends.contains(place.number - 1)) {
        runs.erase(runs.lower_bound({place.period, 0}), runs.end());
      }
      runs.insert(place);
    }
    return runs;
  }

  // --- Second pass -------------------------------------------------------------------------------

  void check_answer(StepIndex at) {
    const Step& step = steps_[at];
    if (step.error == kNoSeries && precedes(declared_, step)) {
      report("the series has disappeared", "", {*declared_, at});
    }
    if (step.error == kPaused && !may_be_paused(step)) {
      report("the series is paused without a recovery or a restore", "", {at});
    }
    if (step.error == kOldNode && precedes(first_batch_, step)) {
      report("a batch succeeds before all nodes support batches", "", {*first_batch_, at});
    }
    if (step.error == kBehind) check_behind(at);
    for (const Document& document : documents_[at]) check_document(at, document);
    if (step.type != EventType::kOk) return;
    if (step.function == kRegister) check_register(at);
    if (step.function == kLookUp && documents_[at].empty()) check_absence(at);
    if (step.function == kClose && step.day == kMissing && !may_be_forgotten(step))
      check_closing(at);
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
    const Reference& reference = references_[name];
    if (document.place) check_details(at, reference);
    if (document.state == State::kIssued) {
      if (precedes(reference.voided, step)) {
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
        (reference.numbered < at || !may_be_forgotten(step))) {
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
    const auto& highest = periods_[step.data].highest;
    if (highest.empty() || highest.back().second != step.number) {
      report("a closed period has another last number", "period " + std::to_string(step.data),
             {at});
    }
  }

  /// Checks a lookup that found nothing.
  void check_absence(StepIndex at) {
    const Step& step = steps_[at];
    const Reference& reference = references_[step.path];
    if (precedes(reference.voided, step)) {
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
    if (may_be_paused(step)) return;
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
               precedes(reformatted_, steps_[*take])) {
      report("a take after the new format gets the old one", name, {*reformatted_, *take});
    }
    if (reference.has_new_format && answer.time_ns < reformat_sent_ns_) {
      report("a number has the new format too early", name, {reference.numbered});
    }
  }

  void report_no_origin(const std::string& name, const Reference& reference) {
    for (const StepIndex at : reference.attempts) {
      if (ruled_out_.contains(at) && !precedes(reference.numbered, steps_[at])) {
        return report(ruled_out_[at], name, {at, reference.numbered});
      }
    }
    report("a reference has a number, although no take can have succeeded", name,
           {reference.numbered});
  }

  void check_end(std::int64_t label, const Period& period) {
    const std::string subject = "period " + std::to_string(label);
    verdict_.lost += period.lost;
    if (period.closed) ++verdict_.closed;
    if (period.lost > period.lost_max) {
      report("more numbers are lost than a disaster can explain", subject, {});
    }
    const bool is_read = period.last_read && steps_[*period.last_read].invoked_ns >= quiet_ns_;
    if (!period.highest.empty() && !is_read) {
      report("the register was not read at the end", subject, {});
    }
  }

  // --- Helpers -----------------------------------------------------------------------------------

  /// Returns true if `earlier` was answered before `step` was sent.
  bool precedes(std::optional<StepIndex> earlier, const Step& step) const {
    return earlier && steps_[*earlier].time_ns < step.invoked_ns;
  }

  /// Returns an answer that precedes `step`, and has this number or a higher one of its period.
  std::optional<StepIndex> reached_before(const Place& place, const Step& step) {
    const auto& highest = periods_[place.period].highest;
    const auto first = std::ranges::partition_point(
        highest, [&](const auto& each) { return each.second < place.number; });
    if (first == highest.end() || !precedes(first->first, step)) return std::nullopt;
    return first->first;
  }

  static bool has_other_fingerprint(const Step& step, const Reference& reference) {
    return step.fingerprint != kMissing && reference.line != nullptr &&
           reference.line->fingerprint != std::to_string(step.fingerprint);
  }

  /// Returns true if the document's period or date was closed before `step` was sent.
  bool is_closed_for(const Step& step, const Reference& reference, const Place& place) {
    if (precedes(periods_[place.period].closed, step)) return true;
    if (!is_dated(place.period) || reference.line == nullptr) return false;
    const auto closing = closed_until_.lower_bound(reference.line->date);
    return closing != closed_until_.end() && precedes(closing->second, step);
  }

  /// Returns true if the request succeeded while a disaster had certainly paused its series.
  /// Ignores clusters without `highest`, because they allow voids during the pause.
  bool is_within_pause(const Step& step) const {
    if (step.type != EventType::kOk) return false;
    return std::ranges::any_of(disasters_, [&](const Disaster& disaster) {
      const auto until = disaster.paused_until_ns.find(series_of(step.data));
      return highest_known_ns_ < disaster.begin_ns && step.invoked_ns > disaster.down_ns &&
             until != disaster.paused_until_ns.end() && step.time_ns < until->second;
    });
  }

  /// Returns the earliest request of this kind that can have taken effect before `answer` arrived.
  /// To change a number, it needs the right fingerprint and an open period and date. A take's
  /// `highest` must be below the number, and a void must not fall into a recovery's pause.
  std::optional<StepIndex> first_attempt(const Reference& reference, StepFunction function,
                                         const std::optional<Place>& place, const Step& answer) {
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

  /// Returns true if the answer arrived in the time that a disaster loses.
  bool may_be_forgotten(const Step& step) const {
    return std::ranges::any_of(disasters_, [&](const Disaster& disaster) {
      return step.time_ns >= disaster.begin_ns && step.time_ns <= disaster.down_ns;
    });
  }

  bool may_be_paused(const Step& step) const {
    return std::ranges::any_of(disasters_, [&](const Disaster& disaster) {
      return step.time_ns >= disaster.down_ns && step.invoked_ns <= disaster.resumed_ns;
    });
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
  const std::vector<std::pair<StepIndex, StepIndex>>& batches_;
  std::vector<Disaster> disasters_;
  Verdict& verdict_;

  std::map<std::string, Reference> references_;
  std::map<std::int64_t, Period> periods_;
  /// The reference of each number, and the first answer that had the number.
  std::map<Place, std::pair<std::string, StepIndex>> owners_;
  /// The takes of batches that cannot have caused a number, with the finding if no other take can.
  std::map<StepIndex, const char*> ruled_out_;
  /// The first batch that succeeded.
  std::optional<StepIndex> first_batch_;
  /// The first answer that shows that the series exists.
  std::optional<StepIndex> declared_;
  /// The first answer that confirms the new format, and when clients first may have caused it.
  std::optional<StepIndex> reformatted_;
  std::int64_t reformat_sent_ns_ = kNever;
  /// The closings by date that moved the date forward, and that no disaster can have undone.
  std::map<std::string, StepIndex> closed_until_;
  /// When the first take with `highest` succeeded.
  std::int64_t highest_known_ns_ = kNever;
  /// After this time, clients have only read the register.
  std::int64_t quiet_ns_ = 0;
  std::set<std::string> reported_;
};

}  // namespace

Result<Verdict> check(const StepHistory& history) {
  const Result<SplitHistory> all = split_all(history);
  if (!all) return all.error();
  Verdict verdict;
  bool has_succeeded = false, lacks_series = false;
  for (const Step& step : history.steps) {
    ++verdict.requests;
    if (step.type == EventType::kFail && step.error != kHasDocument) ++verdict.failed;
    if (step.type == EventType::kInfo) ++verdict.unknown;
    has_succeeded = has_succeeded || step.type == EventType::kOk;
    lacks_series = lacks_series || (step.function == kDeclare && step.error == kNoSeries);
    if (step.function == kBatch) count_batch(step, verdict.batches);
  }
  verdict.is_supported = has_succeeded || !lacks_series;
  if (verdict.is_supported) SeriesChecker(history, *all, verdict).run();
  return verdict;
}

std::string describe(const BatchTotals& batches) {
  const auto& [ok, failed, unknown] = batches.outcomes;
  return std::to_string(ok) + " succeeded with " + std::to_string(batches.takes) + " takes, " +
         std::to_string(unknown) + " unknown, " + std::to_string(failed) + " failed (" +
         std::to_string(batches.old_node) + " at an old node, " +
         std::to_string(batches.old_format) + " in an old log format)";
}

std::string describe(const StepHistory& history, const Verdict& verdict) {
  if (!verdict.is_supported) return "the series: not checked, because this ticketd has no series\n";
  return std::to_string(verdict.requests) + " series requests: " + std::to_string(verdict.failed) +
         " failed, " + std::to_string(verdict.unknown) + " unknown; " +
         std::to_string(verdict.numbers) + " numbers, " + std::to_string(verdict.voids) +
         " voids; " + std::to_string(verdict.dated) + " dated, " +
         std::to_string(verdict.reformatted) + " in the new format, " +
         std::to_string(verdict.closed) + " periods closed; " + std::to_string(verdict.lost) +
         " numbers lost in " + std::to_string(verdict.disasters) + " disasters; " +
         std::to_string(verdict.with_highest) + " takes with highest, " +
         std::to_string(verdict.behind) + " stopped by it, " + std::to_string(verdict.closed_days) +
         " closings by date\nbatches: " + describe(verdict.batches) + "\n" +
         (verdict.findings.empty() ? "the series: valid\n" : "the series: VIOLATED\n") +
         describe(history, verdict.findings);
}

}  // namespace ticketd::jepsen::series
