#include "services/series/series.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <variant>

#include "base/metrics/page.h"
#include "services/series/changes/refusals.h"
#include "services/series/checks.h"
#include "services/series/reads/reads.h"
#include "services/series/text/words.h"

namespace ticketd::services {
template class Proposer<series::Request, series::Outcome>;
template class LeaderService<series::Request, series::Outcome>;
}  // namespace ticketd::services

namespace ticketd::series {

namespace {

/// The code of a Take, its date, and the lengths of its six texts.
constexpr std::size_t kTakeFramingBytesMax = 17;
constexpr std::size_t kScansMax = 128;
constexpr raft::Micros kWatchAgain = 1'000'000;

bool has_numbers(const Outcome& outcome, std::uint64_t count) {
  for (const NumberRun& run : outcome.runs) {
    if (run.format > outcome.series.front().earlier.size()) return false;
    count -= run.count;
  }
  return count == 0;
}

}  // namespace

Series::Series(Options options)
    : LeaderService({encode, decode_request}, kOutcomeCodec),
      options_(std::move(options)),
      shut_(std::bind_front(&Series::scan_for_watch, this), options_.wall_clock_ms) {}

void Series::start(services::Host& its_host) {
  LeaderService::start(its_host);
  load_totals();
}

void Series::replaced(raft::Index index) {
  LeaderService::replaced(index);
  load_totals();
}

services::Wakeup Series::run(const services::Turn& turn) {
  if (turn.now < no_watch_before_) return LeaderService::run(turn).by(no_watch_before_);
  shut_.proceed();
  return LeaderService::run(turn);
}

void Series::scan_for_watch(std::shared_ptr<Scan> scan, Done done) {
  run_scan(std::move(scan), 0, [this, done = std::move(done)](const Answer& answer) {
    if (!std::holds_alternative<Outcome>(answer)) {
      no_watch_before_ = host().now() + kWatchAgain;
      wake();
    }
    done(answer);
  });
}

void Series::load_totals() {
  host().cache(std::vector{std::string(kTotalsKey)}, [this] {
    totals_ = totals_of(host().state());
    shut_.search_again(totals_);
  });
}

void Series::run_scan(std::shared_ptr<Scan> scan, raft::Micros time_max, Done done) {
  if (scans_.size() >= kScansMax) {
    return done(services::Refusal{services::Reason::kBusy, "too many pending reads; try again"});
  }
  scans_.push_back({std::move(scan), host().now() + time_max, std::move(done)});
  if (scans_.size() == 1) step_first_scan();
}

void Series::step_first_scan() {
  const auto needs = [this] { return scans_.front().scan->needs(host().state()); };
  const auto step = [this] {
    const RunningScan& first = scans_.front();
    return Outcome{.more = first.scan->step(host().state(), host().now() >= first.late)};
  };
  read_here({needs, step}, [this](const Answer& answer) {
    const auto* outcome = std::get_if<Outcome>(&answer);
    if (outcome == nullptr) {
      for (const RunningScan& each : std::exchange(scans_, {})) each.done(answer);
      return;
    }
    // The scan stays first until `done` has returned, because that may run another one.
    outcome->more ? scans_.push_back(std::move(scans_.front())) : scans_.front().done(answer);
    scans_.pop_front();
    if (!scans_.empty()) step_first_scan();
  });
}

services::Effect Series::effect_of(const Request& request) const {
  return describe(request).effect;
}

/// Only takes form groups. If a take and a void of its reference were repeated together, the take
/// would be refused because of the later void.
std::optional<std::size_t> Series::size_in_group(const Request& request) const {
  const auto* take = std::get_if<Take>(&request);
  if (take == nullptr) return std::nullopt;
  return kTakeFramingBytesMax + take->series.size() + take->reference.size() + take->period.size() +
         take->user.size() + take->fingerprint.size() + take->highest.size();
}

std::size_t Series::bulk_weight(const Request& change) const {
  const auto* batch = std::get_if<TakeMany>(&change);
  if (batch == nullptr) return 0;
  return batch->takes.bytes().size() + options_.take_weight * batch->takes.size();
}

bool Series::is_complete(const Request& request, const Outcome& outcome) const {
  return has_promised_parts(request, outcome);
}

/// The first attempt may still be on its way, and succeed once the reason for this refusal is gone.
/// But if the reference has a document, nothing can change the answer. A take or a batch, however,
/// may have got its numbers before one of them was voided.
bool Series::hides_first_attempt(const Request& change, const Outcome& outcome) const {
  if (is_one_of<TakeMany>(change)) return outcome.is_refused();
  if (outcome.documents.empty()) return true;
  return outcome.verdict == Verdict::kVoid && outcome.documents.front().number.has_value();
}

std::optional<services::Refusal> Series::refuse(const Request& change) const {
  return full(1, describe(change).if_full != IfFull::kServed);
}

/// A client that has lost its reply must get its number even if the database is full, and an
/// application must be able to start.
bool Series::may_be_repetition(const Request& change) const {
  return describe(change).if_full == IfFull::kServedIfRepeated;
}

services::Needs Series::needs_of(const Request& read) const {
  services::Needs needs;
  add_missing(host().state(), {&read, 1}, needs.keys);
  if (needs.keys.empty()) needs.range = range_of(host().state(), read);
  return needs;
}

Answer Series::read(const Request& request) {
  if (is_change(request)) {
    if (auto known = answer_repetition(host().state(), request)) return *std::move(known);
    return full(1).value_or(services::Refusal{services::Reason::kBusy, "space was low; try again"});
  }
  Outcome outcome = answer_read(host().state(), request);
  outcome.now_s = options_.wall_clock_ms() / 1'000;
  return outcome;
}

Series::Entry Series::make_entry(Group& group, std::uint64_t time_us) {
  LogEntry entry{time_us, options_.wall_clock_ms() / 1'000, std::move(group.requests)};
  entry.uncomposed_periods = uncomposed_periods(entry.requests);
  return {encode(entry), std::make_unique<EntryCommand>(std::move(entry))};
}

void Series::on_applied(services::LogPosition place, const services::Command& command) {
  const auto& applied = static_cast<const EntryCommand&>(command);
  const Effects& effects = applied.effects();
  totals_ = effects.totals;
  numbers_applied_ += effects.taken;
  watch_refusals(applied);
  shut_.follow(applied.entry(), effects);
  answer_entry(place, effects.decisions, [&](std::span<const Decision> own) {
    return applied.outcome(static_cast<std::size_t>(own.data() - effects.decisions.data()));
  });
}

void Series::watch_refusals(const EntryCommand& applied) {
  const LogEntry& entry = applied.entry();
  for (std::size_t i = 0; i < entry.requests.size(); ++i) {
    const auto* outcome = std::get_if<Outcome>(&applied.effects().decisions[i]);
    if (outcome == nullptr || outcome->verdict != Verdict::kRegisterBehind) continue;
    behind_.add(series_of(entry.requests[i]), outcome->message, entry.wall_clock_s,
                options_.wall_clock_ms() / 1'000);
  }
}

std::vector<std::string> Series::names_behind() const {
  return behind_.names(options_.wall_clock_ms() / 1'000);
}

void Series::write_metrics(metrics::Page& page) const {
  using metrics::Kind;
  page.only("ticketd_series", Kind::kGauge, "Number of series.", totals_.series);
  page.only("ticketd_series_paused", Kind::kGauge,
            "Series that issue no numbers until they are resumed.", totals_.paused_series);
  page.only("ticketd_series_nearly_full", Kind::kGauge,
            "Series with an open period that has used nine tenths of its range. A past period does "
            "not count until it gets another number.",
            totals_.nearly_full_series);
  page.only("ticketd_series_behind", Kind::kGauge,
            "Series that were behind their application in the last hour.", names_behind().size());
  page.only("ticketd_series_behind_refusals_total", Kind::kCounter,
            "Takes of the whole cluster that were refused as register-behind.", behind_.refusals());
  page.family("ticketd_series_numbers", Kind::kGauge, "Numbers in the registers of all series.");
  page.value({{"state", "issued"}}, totals_.counts.issued);
  page.value({{"state", "void"}}, totals_.counts.voids);
  page.value({{"state", "lost"}}, totals_.counts.lost);
  page.only("ticketd_series_bytes", Kind::kGauge,
            "Estimated size of the registers in the database.", totals_.bytes);
}

std::string Series::status() const {
  return totals_.series == 0 && !totals_.is_paused ? "" : encode(totals_);
}

bool has_promised_parts(const Request& request, const Outcome& outcome) {
  const Returns returns = describe(request).returns;
  if (outcome.is_refused() || returns == Returns::kNothing) return true;
  if (returns == Returns::kDocument) return outcome.documents.size() == 1;
  const auto is_valid = [](const Summary& summary) {
    return has_valid_formats(summary.definition, summary.earlier);
  };
  if (!std::ranges::all_of(outcome.series, is_valid)) return false;
  if (returns == Returns::kListOfSeries) return !outcome.more || !outcome.series.empty();
  if (const auto* batch = std::get_if<TakeMany>(&request)) {
    return outcome.series.size() == 1 && has_numbers(outcome, batch->takes.size());
  }
  const auto* close = std::get_if<Close>(&request);
  if (close != nullptr && close->last && outcome.periods.size() != 1) return false;
  const auto has_number = [](const Document& document) { return document.number.has_value(); };
  const bool is_register = is_one_of<Numbers>(request);
  return outcome.series.size() == 1 &&
         (!is_register || std::ranges::all_of(outcome.documents, has_number)) &&
         (!outcome.more || !(is_register ? outcome.documents.empty() : outcome.periods.empty()));
}

Outcome as_lookup(Outcome found) {
  if (found.is_refused()) return found;
  const Summary& summary = found.series.front();
  if (found.documents.empty()) {
    return summary.is_paused ? paused(summary) : found;
  }
  if (found.documents.front().state == State::kVoid) {
    found.verdict = Verdict::kVoid;
    found.message = void_text(found.documents.front());
  }
  return found;
}

const metrics::Operation* operation_of(const Request& request) {
  if (is_one_of<Take>(request)) return &kTakeOperation;
  if (is_one_of<TakeMany>(request)) return &kBatchOperation;
  return is_change(request) ? &kChangeOperation : &kReadOperation;
}

metrics::Outcome counted_as(const Answer& answer) {
  if (std::holds_alternative<services::Unknown>(answer)) return metrics::Outcome::kUnknown;
  const auto* outcome = std::get_if<Outcome>(&answer);
  if (outcome == nullptr || outcome->verdict == Verdict::kPaused) return metrics::Outcome::kNotDone;
  if (outcome->is_refused()) return metrics::Outcome::kRefused;
  return outcome->verdict == Verdict::kRepeated ? metrics::Outcome::kReplayed
                                                : metrics::Outcome::kDone;
}

}  // namespace ticketd::series
