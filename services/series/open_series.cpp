#include "services/series/open_series.h"

#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "services/series/text/words.h"

namespace ticketd::series {

namespace {

/// Refuses a request whose reference belongs to another document. `difference` continues a sentence
/// about the stored one.
Outcome other_document(const Document& known, const char* field, const std::string& difference) {
  return {.verdict = Verdict::kOtherDocument,
          .message = formatted("{} has the number {}{}", in_single_quotes(known.reference),
                               known.text, difference),
          .details = {{"differs", field}},
          .documents = {known}};
}

std::optional<Outcome> refuse_fingerprint(const Document& known, std::string_view fingerprint) {
  if (known.fingerprint.empty() || known.fingerprint == fingerprint) return std::nullopt;
  return other_document(
      known, "fingerprint",
      fingerprint.empty()
          ? " with a fingerprint, which the request must repeat"
          : " with another fingerprint: the document has changed, or its reference was "
            "used again. Give a new document a new reference");
}

}  // namespace

OpenSeries::OpenSeries(std::string_view its_name, StoredSeries record)
    : name(its_name), stored(std::move(record)), numbering(stored.definition, stored.earlier) {}

Summary OpenSeries::summary(const Totals& totals) const {
  // A Correct that removes the current period leaves its label empty, and `last` without meaning.
  const bool is_period_known = numbering.has_periods() == !stored.last_period.empty();
  const bool has_last_number = stored.highest.has_value() && is_period_known;
  return {.name = std::string(name),
          .definition = stored.definition,
          .counts = stored.counts,
          .last_period = stored.last_period,
          .last_text = has_last_number
                           ? numbering.text(stored.last_period, stored.last, stored.last_imprint)
                           : "",
          .is_paused = stored.is_paused(totals),
          .is_paused_by_operator = stored.is_paused_by_operator,
          .earlier = stored.earlier,
          .closed = stored.closed,
          .closed_until = stored.closed_until(),
          .awaited = stored.past.awaited};
}

std::vector<Detail> OpenSeries::details() const {
  const Past& past = stored.past;
  if (past.first_open() == past.newest_continued) return {};
  return {{kFirstOpenDetail, past.first_open()}, {kNewestContinuedDetail, past.newest_continued}};
}

Period OpenSeries::period(std::string label, const StoredPeriod& record) const {
  std::string last_text = numbering.text(label, record.last, record.last_imprint);
  return {std::move(label), record.last,     std::move(last_text),
          record.counts,    record.contents, record.closed ? record.closed : stored.closed};
}

Document OpenSeries::document(std::string_view period, std::uint64_t number, Line line) const {
  return {.state = line.state,
          .reference = unpacked(line.packed_reference),
          .period = std::string(period),
          .number = number,
          .text = numbering.text(period, number, line.imprint),
          .recorded = std::move(line.recorded),
          .is_recovered = line.is_recovered,
          .reason = std::move(line.reason),
          .voided = std::move(line.voided),
          .date = line.date(),
          .fingerprint = line.fingerprint.text(),
          .is_imported = line.is_imported};
}

std::optional<Document> OpenSeries::find(const services::StateStore& state,
                                         std::string_view reference) const {
  const auto link = find_record<Link>(state, link_key(stored.id, reference));
  if (!link) return std::nullopt;
  if (!link->number) return void_without_number(reference, *link);
  auto line = find_record<Line>(state, line_key(stored.id, link->period, *link->number));
  if (!line || unpacked(line->packed_reference) != reference) {
    state.found_damage("a reference leads to a line that does not name it");
  }
  return document(link->period, *link->number, *std::move(line));
}

std::optional<Document> OpenSeries::find_number(const services::StateStore& state,
                                                const std::optional<StoredPeriod>& period,
                                                const Place& place, std::string_view text) const {
  if (!period || place.number < first_number(*period)) return std::nullopt;
  std::optional<Line> line =
      period->before >= place.number
          ? period->line_before()
          : find_record<Line>(state, line_key(stored.id, place.period, place.number));
  if (!line) return std::nullopt;
  Document found = document(place.period, place.number, *std::move(line));
  // Without a document, nobody knows in which format and with which date it was printed.
  const bool fits = found.text == text || text.empty() || found.reference.empty();
  return fits ? std::optional(std::move(found)) : std::nullopt;
}

std::optional<Place> OpenSeries::number_like(std::string_view reference) const {
  if (reference.find_first_not_of("0123456789") == std::string_view::npos) return std::nullopt;
  std::optional<PrintedNumber> printed = numbering.read(reference);
  return printed ? std::optional(std::move(printed->place)) : std::nullopt;
}

bool OpenSeries::has_had(const Declare& declare) const {
  const auto is_declared = [&declare](const Definition& definition) {
    return applied_to(definition, declare) == definition;
  };
  // A request that names only a higher max raises it, even back to an earlier value.
  const bool only_raises_max = declare.omitted.format && !declare.omitted.max &&
                               declare.definition.max > stored.definition.max;
  return is_declared(stored.definition) ||
         (!only_raises_max && std::ranges::any_of(stored.earlier, is_declared));
}

std::optional<Outcome> OpenSeries::repeat(const services::StateStore& state,
                                          const Take& take) const {
  std::optional<Document> known = find(state, take.reference);
  if (!known) return std::nullopt;
  if (auto refusal = refuse_fingerprint(*known, take.fingerprint)) return refusal;
  if (!known->date.agrees_with(take.date)) {
    return other_document(*known, "date",
                          formatted(" with the date {}, so it gets none with the date {}",
                                    known->date.text(), take.date.text()));
  }
  if (known->state == State::kVoid) return with_document(Verdict::kVoid, *known, void_text(*known));
  const std::string period = period_of(take);
  if (known->period == period || (numbering.restarts() && !take.date.is_set())) {
    return with_document(Verdict::kRepeated, *std::move(known));
  }
  return other_document(
      *known, "period",
      formatted(" in period {}, so it gets none in period {}", known->period, period));
}

std::optional<Outcome> OpenSeries::repeat(const services::StateStore& state,
                                          const Void& request) const {
  std::optional<Document> known = find(state, request.reference);
  if (!known) return std::nullopt;
  if (auto refusal = refuse_fingerprint(*known, request.fingerprint)) return refusal;
  if (known->state != State::kVoid) return std::nullopt;
  return with_document(Verdict::kRepeated, *std::move(known));
}

std::optional<Outcome> OpenSeries::add_known(const services::StateStore& state,
                                             const PackedTake& take, const Link& link,
                                             std::vector<NumberRun>& runs) const {
  if (auto refusal = refuse_period_of_take(take.period)) return refusal;
  const std::optional<Line> line =
      link.number ? find_record<Line>(state, line_key(stored.id, link.period, *link.number))
                  : std::nullopt;
  // Most takes are exact copies, which need no document.
  const bool is_copy = line && line->state == State::kIssued &&
                       line->packed_reference == take.reference && line->date() == take.date &&
                       line->fingerprint.bytes == take.fingerprint &&
                       link.period == period_of(take);
  if (!is_copy) {
    Outcome outcome = repeat(state, single_take({std::string(name)}, take)).value();
    if (outcome.is_refused()) return outcome;
  }
  const Imprint imprint = line.value().imprint;
  runs.push_back({link.period, link.number.value(), 1, imprint.date, imprint.format});
  return std::nullopt;
}

std::optional<Outcome> OpenSeries::refuse_period(std::string_view period) const {
  if (numbering.is_period(period)) return std::nullopt;
  const Restart restart = stored.definition.restart;
  const std::string why =
      numbering.restarts()
          ? formatted(" restarts {}, so the request needs a period such as {}", word_for(restart),
                      series::period_of(Date::of(2026, 3, 31), restart))
          : formatted(" has the format {}{}", stored.definition.format,
                      period.empty() ? ", so the request needs a period, such as 2026"
                                     : ", so the request must not have a period");
  return Outcome{Verdict::kInvalidPeriod, formatted("series {}{}", in_single_quotes(name), why)};
}

std::optional<Outcome> OpenSeries::refuse_period_of_take(std::string_view period) const {
  if (!numbering.restarts()) return refuse_period(period);
  if (period.empty()) return std::nullopt;
  return Outcome{Verdict::kInvalidPeriod,
                 formatted("series {} derives the period from the date, so the request must have a "
                           "date instead of a period",
                           in_single_quotes(name))};
}

[[gnu::flatten]] std::vector<std::size_t> select_possibly_known(const services::StateStore& state,
                                                                std::uint64_t id,
                                                                const TakeList& takes) {
  const std::string prefix(Key(kLinkTag, id));
  if (takes.is_ascending() &&
      !state.may_have_between(link_key(id, takes[0]), link_key(id, takes[takes.size() - 1]))) {
    return {};
  }
  // A batch has thousands of takes, so their keys share one buffer instead of a string each. The
  // buffer is large enough, because the references are a part of takes.bytes().
  std::string memory(takes.size() * prefix.size() + takes.bytes().size(), '\0');
  std::vector<std::string_view> keys(takes.size());
  char* next = memory.data();
  for (std::size_t i = 0; i < keys.size(); ++i) {
    char* const begin = next;
    next = copy_bytes(prefix, next);
    next = copy_bytes(takes.reference(i), next);
    keys[i] = {begin, next};
  }
  return state.select_possible(keys);
}

Document void_without_number(std::string_view reference, const Link& link) {
  return {.state = State::kVoid,
          .reference = std::string(reference),
          .recorded = link.voided,
          .reason = link.reason,
          .voided = link.voided};
}

Outcome with_document(Verdict verdict, Document document, std::string message) {
  Outcome outcome{verdict, std::move(message)};
  outcome.documents.push_back(std::move(document));
  return outcome;
}

Outcome refuse_batch(Outcome refusal, std::size_t index, std::string_view reference) {
  const std::string why = formatted(" was taken, because of take {} ({}): {}", index + 1,
                                    in_single_quotes(reference), refusal.message);
  // The void number may stem from an earlier attempt of this batch, which numbered all its takes.
  const bool may_have_succeeded =
      refusal.verdict == Verdict::kVoid && refusal.documents.at(0).number.has_value();
  refusal.message = may_have_succeeded
                        ? formatted(
                              "nothing new{}. The other references keep any numbers that they "
                              "already have: leave this one out, and send the rest again",
                              why)
                        : "nothing" + why;
  refusal.details.push_back({"index", std::to_string(index)});
  refusal.details.push_back({"reference", std::string(reference)});
  return refusal;
}

Outcome no_series(std::string_view name) {
  return {Verdict::kNoSeries,
          formatted("there is no series {}: check the name, or declare it with {}",
                    in_single_quotes(name), command_for("create", name, ""))};
}

}  // namespace ticketd::series
