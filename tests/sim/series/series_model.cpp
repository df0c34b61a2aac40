#include "tests/sim/series/series_model.h"

#include <algorithm>
#include <sstream>
#include <string_view>
#include <utility>
#include <variant>

namespace ticketd::sim {

namespace {

using series::Document;
using ModelSeries = SeriesModel::Series;

std::string text_for(const ModelSeries& one, const std::string& period, std::uint64_t number) {
  std::string text = one.definition.format;
  const auto fill = [&text](std::string_view field, const std::string& value) {
    const std::size_t at = text.find(field);
    if (at != std::string::npos) text.replace(at, field.size(), value);
  };
  fill("{period}", period);
  fill("{number}", std::to_string(number));
  return text;
}

bool fits_period(const ModelSeries& one, const std::string& period) {
  return period.empty() == (one.definition.format.find("{period}") == std::string::npos);
}

/// `Owner` is SeriesModel::Series, with or without const.
template <class Owner>
auto document_of(Owner& one, const std::string& reference) -> decltype(one.early_voids.data()) {
  for (auto& document : one.early_voids) {
    if (document.reference == reference) return &document;
  }
  for (auto& [label, period] : one.periods) {
    for (auto& document : period.lines) {
      if (document.reference == reference) return &document;
    }
  }
  return nullptr;
}

void count_lines(const SeriesModel::Period& period, series::Counts& counts) {
  for (const Document& line : period.lines) {
    ++(line.state == series::State::kVoid ? counts.voids : counts.issued);
  }
}

series::Summary summarize(const std::string& name, const ModelSeries& one) {
  series::Summary summary{.name = name, .definition = one.definition};
  for (const auto& [label, period] : one.periods) count_lines(period, summary.counts);
  if (one.periods.empty()) return summary;
  summary.last_period = one.last_period;
  summary.last_text = text_for(one, one.last_period, one.next(one.last_period) - 1);
  return summary;
}

// --- Changes -------------------------------------------------------------------------------------

std::optional<series::Outcome> decided(const ModelSeries& one, const series::Take& take) {
  using enum series::Verdict;
  if (!fits_period(one, take.period)) return series::Outcome{kWrongPeriod};
  const Document* known = document_of(one, take.reference);
  if (known == nullptr) return std::nullopt;
  series::Outcome outcome{.verdict = kRepeated, .documents = {*known}};
  if (known->period != take.period) outcome.verdict = kOtherPeriod;
  if (known->state == series::State::kVoid) outcome.verdict = kVoid;
  return outcome;
}

std::optional<series::Outcome> decided(const ModelSeries& one, const series::Void& request) {
  const Document* known = document_of(one, request.reference);
  if (known == nullptr || known->state != series::State::kVoid) return std::nullopt;
  return series::Outcome{.verdict = series::Verdict::kRepeated, .documents = {*known}};
}

std::optional<series::Outcome> decided(const ModelSeries& one, const series::Declare& request) {
  if (one.definition != request.definition) return std::nullopt;
  return series::Outcome{.verdict = series::Verdict::kRepeated,
                         .series = {summarize(request.series, one)}};
}

series::Outcome predict_change(ModelSeries& one, const series::Take& take, std::uint64_t time_s) {
  const std::uint64_t number = one.next(take.period);
  if (number > one.definition.max) return {series::Verdict::kConflict};
  const Document line{.reference = take.reference,
                      .period = take.period,
                      .number = number,
                      .text = text_for(one, take.period, number),
                      .recorded = {time_s, take.user}};
  one.periods.try_emplace(take.period, SeriesModel::Period{number})
      .first->second.lines.push_back(line);
  one.last_period = take.period;
  return {.documents = {line}};
}

series::Outcome predict_change(ModelSeries& one, const series::Void& request,
                               std::uint64_t time_s) {
  const series::Stamp stamp{time_s, request.user};
  Document* known = document_of(one, request.reference);
  if (known == nullptr) {
    known =
        &one.early_voids.emplace_back(Document{.reference = request.reference, .recorded = stamp});
  }
  known->state = series::State::kVoid;
  known->reason = request.reason;
  known->voided = stamp;
  return {.documents = {*known}};
}

series::Outcome predict_change(ModelSeries& one, const series::Continue& request,
                               std::uint64_t time_s) {
  using enum series::Verdict;
  if (!fits_period(one, request.period)) return {kWrongPeriod};
  const auto found = one.periods.find(request.period);
  const SeriesModel::Period none{one.definition.start};
  const SeriesModel::Period& period = found == one.periods.end() ? none : found->second;
  const auto confirm = [&](series::Verdict verdict) {
    series::Summary summary = summarize(request.series, one);
    summary.last_period = request.period;
    summary.last_text = one.periods.contains(request.period)
                            ? text_for(one, request.period, one.next(request.period) - 1)
                            : "";
    return series::Outcome{.verdict = verdict, .series = {summary}};
  };
  if (request.last + 1 == period.first) return confirm(kRepeated);
  if (!period.lines.empty() || request.last < period.first || request.last > one.definition.max) {
    return {kConflict};
  }
  one.periods[request.period] = {request.last + 1,
                                 Document{.state = series::State::kBefore,
                                          .period = request.period,
                                          .number = request.last,
                                          .text = text_for(one, request.period, request.last),
                                          .recorded = {time_s, request.user}}};
  one.last_period = std::max(one.last_period, request.period);
  return confirm(kDone);
}

// --- Reads ---------------------------------------------------------------------------------------

/// Adds the element to a list of the outcome, unless the page is full.
template <class T>
void add_to_page(const T& element, std::uint64_t limit, std::vector<T>& page, bool& more) {
  more = page.size() == limit;
  if (!more) page.push_back(element);
}

void predict_read(const ModelSeries& one, const series::Find& find, series::Outcome& outcome) {
  for (const std::string& reference : find.references) {
    if (const Document* known = document_of(one, reference)) outcome.documents.push_back(*known);
  }
}

void predict_read(const ModelSeries& one, const series::Numbers& read, series::Outcome& outcome) {
  if (!fits_period(one, read.period)) outcome.verdict = series::Verdict::kWrongPeriod;
  const auto found = one.periods.find(read.period);
  if (found == one.periods.end()) return;
  const auto add = [&](const Document& line) {
    if (line.number >= read.from) add_to_page(line, read.limit, outcome.documents, outcome.more);
  };
  if (found->second.before) add(*found->second.before);
  for (const Document& line : found->second.lines) add(line);
}

void predict_read(const ModelSeries& one, const series::Show& show, series::Outcome& outcome) {
  for (const auto& [label, period] : one.periods) {
    if (!show.after.empty() && label <= show.after) continue;
    series::Period shown{label, period.next() - 1, text_for(one, label, period.next() - 1)};
    count_lines(period, shown.counts);
    add_to_page(shown, show.limit, outcome.periods, outcome.more);
  }
}

}  // namespace

std::uint64_t SeriesModel::Series::next(const std::string& period) const {
  const auto found = periods.find(period);
  return found == periods.end() ? definition.start : found->second.next();
}

series::Outcome SeriesModel::declare(const series::Declare& request) {
  using enum series::Verdict;
  Series& one = series_.try_emplace(request.series, Series{request.definition}).first->second;
  const std::uint64_t max = request.definition.max;
  for (const auto& [label, period] : one.periods) {
    if (max < (period.lines.empty() ? period.first - 1 : one.definition.max)) return {kConflict};
  }
  one.definition.max = max;
  return {.series = {summarize(request.series, one)}};
}

series::Outcome SeriesModel::remove(const std::string& name) {
  const auto found = series_.find(name);
  if (found == series_.end()) return {series::Verdict::kNoSeries};
  if (!summarize(name, found->second).counts.is_empty()) return {series::Verdict::kConflict};
  series_.erase(found);
  return {};
}

series::Outcome SeriesModel::list(const series::List& request) const {
  series::Outcome outcome;
  for (const auto& [name, one] : series_) {
    if (!name.starts_with(request.prefix) || name <= request.after) continue;
    add_to_page(summarize(name, one), request.limit, outcome.series, outcome.more);
  }
  return outcome;
}

series::Outcome SeriesModel::apply(const series::Request& change, std::uint64_t time_s) {
  if (auto outcome = read(change)) return *std::move(outcome);
  const auto predict = [this, time_s](const auto& request) -> series::Outcome {
    const auto found = series_.find(request.series);
    if (found == series_.end()) return {series::Verdict::kNoSeries};
    return predict_change(found->second, request, time_s);
  };
  if (const auto* take = std::get_if<series::Take>(&change)) return predict(*take);
  if (const auto* request = std::get_if<series::Void>(&change)) return predict(*request);
  if (const auto* request = std::get_if<series::Continue>(&change)) return predict(*request);
  if (const auto* request = std::get_if<series::Delete>(&change)) return remove(request->series);
  return declare(std::get<series::Declare>(change));
}

std::optional<series::Outcome> SeriesModel::read(const series::Request& request) const {
  const auto predict = [this](const auto& typed) -> series::Outcome {
    const auto found = series_.find(typed.series);
    if (found == series_.end()) return {series::Verdict::kNoSeries};
    series::Outcome outcome{.series = {summarize(typed.series, found->second)}};
    predict_read(found->second, typed, outcome);
    return outcome;
  };
  const auto repeat = [this](const auto& change) {
    const auto found = series_.find(change.series);
    return found == series_.end() ? std::nullopt : decided(found->second, change);
  };
  if (const auto* find = std::get_if<series::Find>(&request)) return predict(*find);
  if (const auto* numbers = std::get_if<series::Numbers>(&request)) return predict(*numbers);
  if (const auto* show = std::get_if<series::Show>(&request)) return predict(*show);
  if (const auto* page = std::get_if<series::List>(&request)) return list(*page);
  if (const auto* change = std::get_if<series::Declare>(&request)) return repeat(*change);
  if (const auto* change = std::get_if<series::Take>(&request)) return repeat(*change);
  if (const auto* change = std::get_if<series::Void>(&request)) return repeat(*change);
  return std::nullopt;
}

series::Outcome comparable(series::Outcome outcome) {
  outcome.message.clear();
  outcome.now_s = 0;
  return outcome;
}

std::string text_of(const series::Request& request) {
  std::ostringstream out;
  out << "a series request of kind " << request.index();
  const auto describe = [&out](const auto& typed) {
    if constexpr (requires { typed.series; }) out << " for " << typed.series;
    if constexpr (requires { typed.period; }) out << " '" << typed.period << "'";
    if constexpr (requires { typed.reference; }) out << ' ' << typed.reference;
  };
  std::visit(describe, request);
  return std::move(out).str();
}

std::string text_of(const series::Outcome& outcome) {
  std::ostringstream out;
  out << "verdict " << static_cast<int>(outcome.verdict);
  for (const series::Summary& summary : outcome.series) {
    out << " (" << summary.counts.issued << " issued, " << summary.counts.voids << " void, last '"
        << summary.last_text << "', max " << summary.definition.max << ')';
  }
  for (const series::Period& period : outcome.periods) out << " [" << period.last_text << ']';
  for (const Document& document : outcome.documents) {
    out << " [" << document.text << ' ' << document.reference
        << (document.state == series::State::kVoid ? " void]" : "]");
  }
  return std::move(out).str();
}

}  // namespace ticketd::sim
