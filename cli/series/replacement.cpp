#include "cli/series/replacement.h"

#include <ranges>
#include <string>
#include <utility>

#include "base/text/format.h"
#include "cli/console.h"
#include "cli/series/series_client.h"
#include "services/series/checks.h"
#include "services/series/text/words.h"

namespace ticketd::cli {

Result<Replacement> Replacement::prepare(const series::Declare& wanted, SeriesClient& client) {
  Result<series::Outcome> shown = client.show(wanted.series);
  if (!shown) return shown.error();
  series::BeginReplacement trial{wanted.series, shown->series.front().definition};
  if (wanted.is_explicit) trial.definition = applied_to(trial.definition, wanted);
  if (const Status valid = series::check(trial); !valid) return valid.error();
  Result<series::Outcome> tried = client.ask(trial);
  if (!tried) return tried.error();
  tried->now_s = shown->now_s;
  return Replacement{*std::move(shown), *std::move(tried)};
}

Result<Objection> Replacement::question(const Plan& plan) const {
  if (plan.additions.empty() && plan.continuations.empty()) {
    return Error{
        "the list has no number, so the series would count from its start again. Give a list "
        "with all documents of the other system"};
  }
  const series::Summary &before = old.series.front(), &after = fresh.series.front();
  std::string text = formatted("This discards all imports and continuations of series {} ({}).",
                               series::in_single_quotes(before.name), text_of(before.counts));
  for (const series::Period& period :
       old.periods | std::views::reverse | std::views::take(kNamedMax))
    text += formatted("\n  up to {}: {}", period.last_text, text_of(period.counts));
  if (old.periods.size() > kNamedMax)
    text += formatted("\n  ... and {} more", old.periods.size() - kNamedMax);
  if (!old.periods.empty()) text += "\nNumbers after the end of the new list will be issued again.";
  if (after.definition != before.definition) {
    text +=
        formatted("\nOld definition: {}{}\nNew definition: {}", text_of(before.definition),
                  before.earlier.empty() ? "" : ", and earlier formats", text_of(after.definition));
  }
  return Objection{"replaces-import", text};
}

Status Replacement::begin(Survey& survey, SeriesClient& client) const {
  const series::Summary& wanted = fresh.series.front();
  const Result<series::Outcome> begun =
      client.ask(series::BeginReplacement{wanted.name, wanted.definition, generation_in(fresh)});
  if (!begun) return begun.error();
  survey.shown.details = begun->details;
  return {};
}

Status Replacement::end(const Survey& survey, SeriesClient& client) {
  const Result<series::Outcome> ended =
      client.ask(series::EndReplacement{survey.summary().name, generation_in(survey.shown)});
  if (!ended) return ended.error();
  const series::Summary& summary = ended->series.front();
  if (summary.is_paused_by_operator) print_note(pause_text(summary));
  print_note("Make a new backup: an older one would bring the discarded import back for good.");
  return {};
}

}  // namespace ticketd::cli
