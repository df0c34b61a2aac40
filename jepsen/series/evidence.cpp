#include "jepsen/series/evidence.h"

#include <algorithm>
#include <iterator>

#include "jepsen/history/fault_window.h"

namespace ticketd::jepsen::series {

namespace {

std::vector<Disaster> disasters_of(const StepHistory& history) {
  std::vector<Disaster> disasters;
  for (const auto& [time_ns, event, what] : history.faults) {
    const bool pauses =
        event.ends_with(kRecover) || event.ends_with(kRestore) || event.ends_with(kKeep);
    if (!pauses || event.starts_with(kHealedFault)) continue;
    if (event.starts_with(kBeginFault)) {
      disasters.push_back({time_ns});
    } else if (!disasters.empty()) {
      Disaster& last = disasters.back();
      (event.starts_with(kEndFault) ? last.resumed_ns : last.down_ns) = time_ns;
    }
  }
  return disasters;
}

class EvidenceCollector {
 public:
  EvidenceCollector(const SplitHistory& all, Evidence& evidence)
      : steps_(all.steps), documents_(all.documents), evidence_(evidence) {}

  void collect(StepIndex at) {
    const Step& step = steps_[at];
    if (step.type == EventType::kOk && !evidence_.declared) evidence_.declared = at;
    if (step.function != kRegister && step.time_ns != kNever) evidence_.quiet_ns = step.time_ns;
    if (step.function == kRegister && step.type == EventType::kOk) {
      evidence_.periods[step.data].last_read = at;
    }
    if (step.type == EventType::kOk && !evidence_.may_be_paused(step)) collect_absence(at);
    if (step.function == kClose && step.type == EventType::kOk &&
        !evidence_.may_be_forgotten(step)) {
      collect_closing(at);
    }
    if (step.expected != kMissing && step.type == EventType::kOk) ++evidence_.with_highest;
    if (step.error == kPaused) collect_pause(step);
    if (step.function == kReformat && step.type != EventType::kFail) {
      evidence_.reformat_sent_ns = std::min(evidence_.reformat_sent_ns, step.invoked_ns);
      if (step.type == EventType::kOk && !evidence_.reformatted) evidence_.reformatted = at;
    }
    if ((step.function == kTake || step.function == kVoid) && step.type != EventType::kFail) {
      evidence_.references[step.path].attempts.push_back(at);
    }
    if (step.function == kTake && step.type == EventType::kInfo && !evidence_.disasters.empty() &&
        step.invoked_ns < evidence_.disasters.back().down_ns) {
      ++evidence_.periods[step.data].lost_max;
    }
    for (const Document& document : documents_[at]) {
      if (document.place) collect_number(at, *document.place, document);
      if (document.state == Document::State::kVoided && !evidence_.may_be_forgotten(step)) {
        std::optional<StepIndex>& voided = evidence_.references[document.reference].voided;
        if (!voided) voided = at;
      }
    }
  }

 private:
  void collect_absence(StepIndex at) {
    const Step& step = steps_[at];
    const auto raise = [&](std::int64_t& ns) { ns = std::max(ns, step.invoked_ns); };
    if (step.function == kRegister)
      raise(evidence_.periods[step.data].ends[std::ssize(step.names)]);
    if (step.function == kLookUp && step.names.empty())
      raise(evidence_.references[step.path].absent_ns);
  }

  void collect_closing(StepIndex at) {
    const Step& step = steps_[at];
    if (step.day == kMissing) {
      evidence_.periods[step.data].closed = evidence_.periods[step.data].closed.value_or(at);
    } else if (const std::string date = date_of(step.data, step.day);
               evidence_.closed_until.lower_bound(date) == evidence_.closed_until.end()) {
      evidence_.closed_until[date] = at;
    }
  }

  void collect_pause(const Step& step) {
    for (Disaster& disaster : evidence_.disasters) {
      if (step.invoked_ns < disaster.down_ns || step.time_ns > disaster.resumed_ns) continue;
      std::int64_t& until_ns = disaster.paused_until_ns[series_of(step.data)];
      until_ns = std::max(until_ns, step.invoked_ns);
    }
  }

  /// A text names one place, so a number with one reference also has its text to itself.
  void collect_number(StepIndex at, const Place& place, const Document& document) {
    const std::string& name = document.reference;  // empty for a lost number
    Period& period = evidence_.periods[place.period];
    if (period.highest.empty() || place.number > period.highest.back().second) {
      period.highest.emplace_back(at, place.number);
    }
    const auto [owner, is_new] = evidence_.owners.try_emplace(place, name, at);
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
    Reference& reference = evidence_.references[name];
    if (!reference.place) {
      reference.place = place;
      reference.numbered = at;
      reference.has_new_format = document.has_new_format;
    } else if (reference.place != place) {
      report("a reference has two numbers", name, {reference.numbered, at});
    } else if (reference.has_new_format != document.has_new_format) {
      report("the text of a number has changed", name, {reference.numbered, at});
    }
    if (steps_[at].function == kRegister) reference.line = &document;
  }

  void report(std::string what, std::string subject, std::vector<StepIndex> steps) {
    evidence_.contradictions.push_back({std::move(what), std::move(subject), std::move(steps)});
  }

  const std::vector<Step>& steps_;
  const std::vector<std::vector<Document>>& documents_;
  Evidence& evidence_;
};

}  // namespace

Result<SplitHistory> split_all(const StepHistory& history) {
  SplitHistory all;
  for (std::uint32_t source = 0; source < history.steps.size(); ++source) {
    const Step& whole = history.steps[source];
    if (is_site_request(whole)) continue;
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

const Reference& Evidence::reference(const std::string& name) const {
  static const Reference kUnmentioned;
  const auto found = references.find(name);
  return found == references.end() ? kUnmentioned : found->second;
}

const Period& Evidence::period(std::int64_t label) const {
  static const Period kUnmentioned;
  const auto found = periods.find(label);
  return found == periods.end() ? kUnmentioned : found->second;
}

bool Evidence::may_be_forgotten(const Step& step) const {
  return std::ranges::any_of(disasters, [&](const Disaster& disaster) {
    return step.time_ns >= disaster.begin_ns && step.time_ns <= disaster.down_ns;
  });
}

bool Evidence::may_be_paused(const Step& step) const {
  return std::ranges::any_of(disasters, [&](const Disaster& disaster) {
    return step.time_ns >= disaster.down_ns && step.invoked_ns <= disaster.resumed_ns;
  });
}

Evidence collect_evidence(const StepHistory& history, const SplitHistory& all) {
  Evidence evidence;
  evidence.steps = all.steps;
  evidence.disasters = disasters_of(history);
  EvidenceCollector collector(all, evidence);
  for (StepIndex at = 0; at < all.steps.size(); ++at) collector.collect(at);
  return evidence;
}

bool has_other_fingerprint(const Step& step, const Reference& reference) {
  return step.fingerprint != kMissing && reference.line != nullptr &&
         reference.line->fingerprint != std::to_string(step.fingerprint);
}

}  // namespace ticketd::jepsen::series
