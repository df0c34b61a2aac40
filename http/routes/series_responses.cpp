#include "http/routes/series_responses.h"

#include <utility>

#include "base/text/json.h"
#include "http/answers.h"
#include "services/series/numbering/numbering.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::http::series_handlers {
namespace {

Response as_text(std::string text) { return {.body = std::move(text), .type = ContentType::kUtf8}; }

}  // namespace

Response not_done(const Outcome& outcome, bool wants_json) {
  Response response = outcome.verdict == Verdict::kPaused
                          ? nothing_done(outcome.verdict, outcome.message)
                          : refused(outcome.verdict, outcome.message);
  response.type = ContentType::kUtf8;
  for (const auto& [name, value] : outcome.details)
    response.problem->details.emplace_back(name, value);
  if (outcome.documents.empty()) return response;
  Json document = json_for(outcome.documents.front());
  response.problem->details.emplace_back("document", document);
  document.add("error", outcome.message);
  return wants_json ? with_json(document, std::move(response)) : response;
}

Response defined(const Outcome& outcome, bool wants_json) {
  const series::Summary& summary = outcome.series.front();
  return wants_json ? with_json(json_for(summary)) : as_text(definition_line(summary));
}

Response summarized(const Outcome& outcome, bool wants_json) {
  const series::Summary& summary = outcome.series.front();
  return wants_json ? with_json(json_for(summary)) : as_text(line_for(summary));
}

Response closed(const Outcome& outcome, bool wants_json) {
  const series::Summary& summary = outcome.series.front();
  const series::Period* period = outcome.periods.empty() ? nullptr : &outcome.periods.front();
  if (!wants_json) return as_text(line(closing_text(summary, period)));
  // Each route has one type of response, also for a series without periods.
  const bool is_whole_series = period == nullptr || period->label.empty();
  return with_json(is_whole_series ? json_for(summary) : json_for(*period));
}

Response deleted(const Outcome& /*outcome*/, bool wants_json) {
  return wants_json ? with_json({{"deleted", true}}) : as_text("deleted\n");
}

Response numbered(const Outcome& outcome, bool wants_json) {
  const series::Document& document = outcome.documents.front();
  return wants_json ? with_json(json_for(document)) : as_text(document.text);
}

Response numbered_batch(const Outcome& outcome, bool /*wants_json*/) {
  return with_json({{"numbers", Json::array(series::texts_of(outcome))}});
}

Response voided(const Outcome& outcome, bool wants_json) {
  return wants_json ? numbered(outcome, true) : as_text(line(void_text(outcome.documents.front())));
}

Response with_periods(const Outcome& outcome, bool wants_json, bool has_after) {
  if (wants_json) return with_json(shown_json(outcome));
  return as_text(shown_text(outcome) +
                 (outcome.more ? how_to_see_more(outcome.periods.back().label, has_after) : ""));
}

Response page_of_series(const Outcome& page, bool wants_json, bool has_after) {
  if (!wants_json) {
    std::string text;
    for (const series::Summary& summary : page.series) text += line_for(summary);
    return as_text(text + (page.more ? how_to_see_more(page.series.back().name, has_after) : ""));
  }
  Json all = Json::array();
  for (const series::Summary& summary : page.series) all.push_back(json_for(summary));
  const Json next = page.more ? Json(page.series.back().name) : Json();
  return with_json({{"series", std::move(all)}, {"next", next}});
}

Response page_of_numbers(const Outcome& page, bool /*wants_json*/) {
  Json all = Json::array();
  for (const series::Document& document : page.documents) all.push_back(json_for(document));
  const Json next = page.more ? Json(std::to_string(*page.documents.back().number)) : Json();
  return with_json({{"numbers", std::move(all)}, {"next", next}});
}

Response found_reference(const std::string& reference, const Outcome& outcome, bool wants_json) {
  const Outcome lookup = series::as_lookup(outcome);
  if (lookup.is_refused()) return not_done(lookup, wants_json);
  if (!lookup.documents.empty()) return numbered(lookup, wants_json);
  return not_done({Verdict::kNoReference, without_number(reference, lookup.series.front())}, false);
}

Response found_number(const std::string& text, const Outcome& outcome, bool wants_json) {
  const Outcome lookup = series::as_lookup(outcome);
  if (lookup.is_refused()) return not_done(lookup, wants_json);
  if (lookup.documents.empty()) {
    return not_done({Verdict::kNoNumber, no_number_text(text, lookup.series.front())}, false);
  }
  return wants_json ? numbered(lookup, true) : as_text(line_for(lookup.documents.front()));
}

void respond(const Reply& reply, const series::Answer& answer, services::Effect effect,
             const Format& format, bool wants_json) {
  const auto of_outcome = [&](const Outcome& outcome) {
    Response response =
        outcome.is_refused() ? not_done(outcome, wants_json) : format(outcome, wants_json);
    response.replayed = outcome.verdict == Verdict::kRepeated;
    return response;
  };
  const bool may_retry = effect != services::Effect::kNotIdempotent;
  reply.send(response_to(answer, of_outcome, series::advice_after_unknown(effect), may_retry),
             series::counted_as(answer));
}

}  // namespace ticketd::http::series_handlers
