#include "tests/sim/series/series_audit.h"

#include <algorithm>
#include <limits>
#include <sstream>
#include <variant>

#include "tests/sim/difference.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Returns true if a member may send the request again after a lost reply.
bool is_repeatable(const series::Request& request) {
  return series::is_one_of<series::Take, series::TakeMany, series::Void, series::VoidNumber,
                           series::Insert, series::Close, series::CloseUntil,
                           series::BeginReplacement, series::EndReplacement>(request);
}

}  // namespace

std::uint64_t SeriesAudit::sent(const series::Request& request) {
  Open open{request};
  if (series::is_change(request)) {
    open.bytes = series::encode(request);
    std::size_t& allowed = copies_[open.bytes].allowed;
    allowed = is_repeatable(request) ? std::numeric_limits<std::size_t>::max() : allowed + 1;
  }
  add_read(open);
  open_.emplace(++last_id_, std::move(open));
  return last_id_;
}

void SeriesAudit::committed(raft::Index index, const series::LogEntry& entry,
                            const std::vector<series::Outcome>& outcomes) {
  require(outcomes.size() == entry.requests.size(), "entry ", index, " has ", entry.requests.size(),
          " series requests, but ", outcomes.size(), " outcomes");
  const std::vector<series::Outcome> expected = model_.apply(entry, outcomes);
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const series::Request& request = entry.requests[i];
    const std::string bytes = series::encode(request);
    Copies& copies = copies_[bytes];
    if (++copies.logged > copies.allowed) {
      fail("entry ", index, " has ", text_of(request), " that was refused, or not sent that often");
    }
    check_promises(request, outcomes[i]);
    if (!outcomes[i].runs.empty()) check_batch(takes_of(request), comparable(outcomes[i]));
    if (comparable(outcomes[i]) != expected[i]) {
      fail("entry ", index, " gives ", text_of(request), " ", text_of(outcomes[i]), ": ",
           difference(comparable(outcomes[i]), expected[i]));
    }
    for (auto& [id, open] : open_) {
      if (open.bytes == bytes) open.possible.push_back(expected[i]);
    }
  }
  for (auto& [id, open] : open_) add_read(open);
  log_.push_back({index, entry, outcomes});
}

void SeriesAudit::check_promises(const series::Request& request, const series::Outcome& outcome) {
  const std::string name = series::series_of(request);
  const auto* close = std::get_if<series::Close>(&request);
  if (close != nullptr && !outcome.is_refused()) closed_periods_.emplace(name, close->period);
  const auto* books = std::get_if<series::CloseUntil>(&request);
  series::Date& closed_until = closed_until_[name];
  if (books != nullptr && !outcome.is_refused()) closed_until = std::max(closed_until, books->date);
  if (outcome.documents.empty() || !outcome.documents.front().number) return;
  const series::Document& line = outcome.documents.front();
  const auto stays = [&name](auto& values, const std::string& key, const std::string& value) {
    return values.try_emplace({name, key}, value).first->second == value;
  };
  require(stays(reference_of_text_, line.text, line.reference), "two documents have the text ",
          line.text);
  require(stays(fingerprint_of_reference_, line.reference, line.fingerprint), "the fingerprint of ",
          line.text, " has changed");
  if (outcome.verdict != series::Verdict::kDone) return;
  require(!closed_periods_.contains({name, line.period}) && !closed_periods_.contains({name, ""}),
          "the closed period of ", line.text, " has changed");
  require(!line.date.is_set() || line.date > closed_until, line.text,
          " has changed, although its date is closed");
  if (series::is_one_of<series::Take>(request) &&
      model_.all().at(name).definition.has_ordered_dates) {
    require(std::exchange(latest_date_of_period_[{name, line.period}], line.date) <= line.date,
            "the date of ", line.text, " is out of order");
  }
}

void SeriesAudit::check_batch(const std::vector<series::Take>& takes,
                              const series::Outcome& outcome) {
  require(outcome.runs.size() == takes.size(), "a batch is answered only in part");
  std::map<std::string, std::uint64_t> next_of_period;
  for (std::size_t i = 0; i < takes.size(); ++i) {
    const series::NumberRun& run = outcome.runs[i];
    if (!run.is_new) continue;
    std::uint64_t& next = next_of_period.try_emplace(run.period, run.first).first->second;
    require(run.first == next++, "the new numbers of a batch are not consecutive");
    const series::Document line{.reference = takes[i].reference,
                                .period = run.period,
                                .number = run.first,
                                .text = outcome.documents[i].text,
                                .date = takes[i].date,
                                .fingerprint = takes[i].fingerprint};
    check_promises(takes[i], {.documents = {line}});
  }
}

void SeriesAudit::answered(std::uint64_t id, const series::Answer& answer) {
  const Open open = std::move(open_.extract(id).mapped());
  if (!open.bytes.empty()) settle_copies(open, answer);
  const auto* outcome = std::get_if<series::Outcome>(&answer);
  if (outcome == nullptr) return;
  if (!std::ranges::contains(open.possible, comparable(*outcome))) {
    fail(text_of(open.request), " is answered with ", text_of(*outcome), ", unlike in the log: ",
         open.possible.empty() ? "it has no such request"
                               : difference(comparable(*outcome), open.possible.back()));
  }
  if (outcome->is_refused()) return;
  for (const series::Take& take : takes_of(open.request))
    told_.emplace(take.series, take.reference);
}

void SeriesAudit::add_read(Open& open) const {
  if (auto outcome = model_.read(open.request)) open.possible.push_back(*std::move(outcome));
}

/// A refusal promises that nothing was done, so no other copy of the change may be in the log, now
/// or later. If the outcome has a document, other copies cannot change anything. That is not true
/// of a refused batch, whose other references an earlier copy may have numbered.
void SeriesAudit::settle_copies(const Open& change, const series::Answer& answer) {
  // A replacement names no user, so a copy in the log may come from another client.
  if (series::is_one_of<series::BeginReplacement, series::EndReplacement>(change.request)) return;
  Copies& copies = copies_.at(change.bytes);
  const auto* outcome = std::get_if<series::Outcome>(&answer);
  if (std::holds_alternative<services::Refusal>(answer)) {
    copies.allowed = is_repeatable(change.request) ? 0 : copies.allowed - 1;
  } else if (outcome != nullptr && is_repeatable(change.request)) {
    const bool is_batch = series::is_one_of<series::TakeMany>(change.request);
    if (is_batch ? outcome->is_refused() : outcome->documents.empty()) copies.allowed = 1;
  }
  if (copies.logged > copies.allowed) {
    fail(text_of(change.request), " is refused, but another attempt is in the log");
  }
}

SeriesModel SeriesAudit::model_at(raft::Index index) const {
  SeriesModel model;
  for (const auto& [at, entry, outcomes] : log_) {
    if (at > index) break;
    model.apply(entry, outcomes);
  }
  return model;
}

std::string text_of(const series::Request& request) {
  std::ostringstream out;
  out << "a series request of kind " << request.index();
  const auto describe = [&out](const auto& typed) {
    if constexpr (requires { typed.series; }) out << " for " << typed.series;
    if constexpr (requires { typed.period; }) out << " '" << typed.period << "'";
    if constexpr (requires { typed.reference; }) out << ' ' << typed.reference;
    if constexpr (requires { typed.takes; }) out << " with " << typed.takes.size() << " takes";
  };
  std::visit(describe, request);
  return std::move(out).str();
}

std::string text_of(const series::Outcome& outcome) {
  std::ostringstream out;
  out << name_of(outcome.verdict);
  for (const series::Summary& summary : outcome.series) {
    out << " (" << summary.counts.issued << " issued, " << summary.counts.voids << " void, last '"
        << summary.last_text << "', max " << summary.definition.max << ')';
  }
  for (const series::NumberRun& run : outcome.runs) {
    out << " [" << run.count << (run.is_new ? " new from " : " known from ") << run.first << ']';
  }
  for (const series::Period& period : outcome.periods) out << " [" << period.last_text << ']';
  for (const series::Document& document : outcome.documents) {
    out << " [" << document.text << ' ' << document.reference
        << (document.state == series::State::kVoid ? " void]" : "]");
  }
  return std::move(out).str();
}

}  // namespace ticketd::sim
