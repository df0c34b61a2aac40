// The reasons to ask the user before a plan is carried out.
#include <algorithm>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/series/plan.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

using Doubts = std::vector<Objection>;

/// Many skipped numbers suggest a typing error or a partial list, so the user must confirm them: if
/// there are more than kSkippedUnaskedMax, or more than the added ones plus kSkippedMargin. In an
/// import, only a tenth of the added ones count, because an old system has few gaps.
constexpr std::uint64_t kSkippedUnaskedMax = 1'000;
constexpr std::uint64_t kSkippedMargin = 20;
/// A complete list may lack the numbers of a few interrupted drafts.
constexpr std::uint64_t kUnlistedUnaskedMax = 2;

/// Documents that were sent cannot get other dates, so the register accepts them out of order.
void doubt_dates(const Survey& survey, const Plan& plan, Doubts& all) {
  bool lacks_dates = false;
  for (const Listed& added : survey.list.documents.at(plan.additions)) {
    const series::Document line = new_line(survey, plan, added, added.place.number);
    if (!line.reference.empty() && !line.date.completed_by(added.imprint.date).is_complete())
      lacks_dates = true;
  }
  if (const std::optional<Listed>& listed = survey.out_of_order) {
    all.push_back({"date-out-of-order",
                   formatted("The series has ordered dates, but at {} a lower number has a later "
                             "date than a higher one.",
                             survey.on_line(*listed)),
                   listed->line, listed->file});
  }
  if (lacks_dates) {
    all.push_back({"dates-missing",
                   "The series has ordered dates, but the list lacks dates, so a later number "
                   "could get an earlier date. Add the column date."});
  }
}

/// With the wrong `restart`, gaps between periods stay hidden, and the next period begins at 1.
void doubt_restart(const Survey& survey, const Plan& plan, Doubts& all) {
  if (!survey.numbering.restarts()) return;
  const series::Definition& definition = survey.summary().definition;
  NumberByPeriod last = survey.last;
  for (const Listed& added : survey.list.documents.at(plan.additions)) {
    const auto& [period, number] = added.place;
    const auto [at, is_first] = last.try_emplace(period, number);
    at->second = std::max(at->second, number);
    // A period that lacks only its first number has restarted.
    if (!is_first || at == last.begin() || number <= definition.start + 1) continue;
    const auto& [earlier_period, earlier_last] = *std::prev(at);
    if (number <= earlier_last || earlier_last < definition.start) continue;
    all.push_back(
        {"counter-runs-on",
         formatted(
             "The counter seems to run on: period {} ends at {}, and the next one begins with {}. "
             "But the series restarts {}, at {}. If it should not, import all documents with "
             "--replace --restart never{}",
             earlier_period, earlier_last, survey.on_line(added),
             series::word_for(definition.restart), definition.start,
             definition.restart == series::Restart::kYearly ? "." : ", or with a longer period."),
         added.line, added.file});
    return;
  }
}

/// Returns the period before which earlier imports and continuations have shut the series, or "".
std::string first_open_period(const Survey& survey) {
  std::string newest;
  for (const series::Period& period : survey.shown.periods) {
    if (period.contents.imported > 0 || period.first_line() > survey.summary().definition.start)
      newest = period.label;
  }
  return survey.shown.detail(series::kFirstOpenDetail).value_or(newest);
}

/// Returns true if a period without numbers will be shut after an import up to the period `newest`.
bool will_be_shut(const Survey& survey, const std::string& label, const std::string& newest) {
  if (!survey.numbering.restarts()) return false;
  const auto keeps_it_open = [&label](const series::Period& period) {
    return period.label < label &&
           period.counts.documents() + period.counts.lost > period.contents.imported;
  };
  const series::Date today = series::Date::at(survey.shown.now_s);
  return label < newest && label <= series::period_of(today, survey.summary().definition.restart) &&
         std::ranges::none_of(survey.shown.periods, keeps_it_open);
}

/// The other system may have used one counter for several types or states of documents.
void doubt_unselected(const Survey& survey, const Plan& plan, Doubts& all) {
  if (survey.list.unselected.empty()) return;
  NumberByPeriod last = survey.last;
  std::string newest = first_open_period(survey);
  bool has_counters = false;
  for (const Listed& listed : survey.list.documents.all()) {
    const auto& [period, number] = listed.place;
    last[period] = std::max(last[period], number);
    newest = std::max(newest, period);
    has_counters = has_counters || listed.is_bare;
  }
  std::map<std::string, const Listed*> highest;
  for (const auto& [key, listed] : survey.list.unselected) {
    // Among printed numbers, bare digits are something else, such as the number of a check.
    if (listed.is_bare && !has_counters) continue;
    const Listed*& known = highest[listed.place.period];
    if (known == nullptr || known->place.number < listed.place.number) known = &listed;
  }
  for (const auto& [period, listed] : highest) {
    const std::uint64_t number = listed->place.number;
    if (number < first_free(survey, plan, period) || is_final(survey.shown, period, {})) continue;
    if (last.contains(period) ? number <= last.at(period) : will_be_shut(survey, period, newest))
      continue;
    all.push_back(
        {"skipped-lines",
         formatted(
             "--where leaves out {}, so the series would issue that number again. If such lines "
             "share the counter of the series, select them too. Or, between the import and the "
             "first take, run {}. If they have their own counter, confirm.",
             survey.on_line(*listed),
             series::command_for("continue", survey.summary().name, " " + std::to_string(number),
                                 series::period_option(period))),
         listed->line, listed->file});
  }
}

void doubt_import(const Survey& survey, const Plan& plan, Doubts& all) {
  doubt_unselected(survey, plan, all);
  doubt_restart(survey, plan, all);
  for (const Listed& added : survey.list.documents.at(plan.additions)) {
    const series::Period& period = survey.period(added.place.period);
    if (added.place.number > period.last && period.counts.documents() > period.contents.imported) {
      all.push_back({"extends-series",
                     survey.on_line(added) + " comes after numbers that ticketd has issued.",
                     added.line, added.file});
      break;
    }
  }
  if (plan.voids.empty()) return;
  all.push_back({"new-voids", "The list voids numbers of the register, which is final."});
}

/// An import that is repeated after a recovery also covers ticketd's own lost numbers below it.
void doubt_below_import(const Survey& survey, Doubts& all) {
  if (!survey.summary().is_paused || survey.not_compared == 0) return;
  for (const Listed& listed : survey.list.documents.all()) {
    const series::Period& period = survey.period(listed.place.period);
    if (!listed.is_document() || period.contents.imported == 0 ||
        listed.place.number >= period.first_line() ||
        listed.place.number < survey.summary().definition.start)
      continue;
    all.push_back(
        {"below-import",
         formatted(
             "{} would be left out, because an import has marked it as from before ticketd. Its "
             "reference could get a second number. To keep it, first run {} with such documents.",
             survey.on_line(listed), series::command_for("import", survey.summary().name, " FILE")),
         listed.line, listed.file});
    return;
  }
}

/// A backup from before the import shows no sign of it, and neither does the application's list.
/// Only a list that begins at the start of a series without periods rules an import out.
void doubt_lost_import(const Survey& survey, const Plan& plan, Doubts& all) {
  const series::Summary& summary = survey.summary();
  if (!summary.is_paused || !survey.last.empty() || !plan.continuations.empty()) return;
  const PackedList& list = survey.list.documents;
  if (!survey.numbering.has_periods() && !list.empty() &&
      list.place(0).number <= summary.definition.start + kUnlistedUnaskedMax)
    return;
  all.push_back(
      {"register-empty",
       formatted(
           "The register is empty. If the series continues another system's numbers, the recovery "
           "has lost them: first repeat your `continue`, or run {} with that system's export.",
           series::command_for("import", summary.name, " FILE"))});
}

/// The application's list need not have the imported documents, so it cannot reveal this.
void doubt_incomplete_import(const Survey& survey, Doubts& all) {
  if (!survey.summary().is_paused || !survey.shown.detail(series::kIncompleteDetail)) return;
  all.push_back({"import-incomplete",
                 formatted("The recovered data is from the middle of `import --replace`, so "
                           "numbers of the other system could be issued again. If you have not yet "
                           "done so, first run {} with that system's export.",
                           series::command_for("import", survey.summary().name, " FILE"))});
}

void doubt_resume(const Survey& survey, const Plan& plan, bool has_states, Doubts& all) {
  std::map<std::string, std::string> unused_last = survey.unused_last;
  std::string previous;
  bool extends = false;
  for (const Listed& added : survey.list.documents.at(plan.additions)) {
    const auto& [period, number] = added.place;
    extends = extends || number >= first_free(survey, plan, period);
    unused_last.erase(period);
    if (std::exchange(previous, period) == period || survey.last.contains(period)) continue;
    all.push_back({"begins-period",
                   formatted("{} would begin the period {}, which cannot be undone. Leave out "
                             "drafts, and the numbers of other series. If the recovery has lost "
                             "this period, keep its lines, and confirm.",
                             survey.on_line(added), period),
                   added.line, added.file});
  }
  for (const auto& [period, last] : plan.continuations) {
    all.push_back({"continues-period",
                   formatted("The series would continue after {}, because the list says that the "
                             "numbers up to it are from before ticketd.",
                             survey.numbering.text(
                                 period, last, {.format = survey.numbering.current_format()}))});
  }
  if (const auto& awaited = survey.summary().awaited;
      awaited.size() == series::kAwaitedPeriodsMax) {
    all.push_back(
        {"unchecked-periods",
         formatted(
             "Another cluster was ahead in {} periods or more, and its numbers in those before {} "
             "were not kept. If the list lacks any, they would be issued again. Check it against "
             "that cluster's data first (docs/operating/two-clusters.md#compare-both-clusters).",
             awaited.size(), escaped(awaited.front().period))});
  }
  doubt_lost_import(survey, plan, all);
  doubt_incomplete_import(survey, all);
  doubt_below_import(survey, all);
  // An export without states often leaves out canceled documents, although they were sent.
  const std::uint64_t unlisted = survey.unused.count + (has_states ? 0 : survey.unlisted_voids);
  const std::uint64_t known = survey.summary().counts.documents() - survey.unlisted_imports;
  const bool is_paused = survey.summary().is_paused;
  if (!is_paused && extends) {
    all.push_back({"extends-series",
                   "The series is not paused, but the list has numbers that it has not issued."});
  } else if (!is_paused && plan.void_count() > 0) {
    all.push_back(
        {"new-voids", "The series is not paused, but the list has new voids, which are final."});
  } else if (is_paused && !unused_last.empty()) {
    all.push_back(
        distrust("list-ends-early", "The list does not even have " + unused_last.rbegin()->second));
  } else if (is_paused && unlisted > std::min(kUnlistedUnaskedMax, known / 3)) {
    all.push_back(distrust(
        "list-lacks-numbers",
        formatted(
            "The list lacks {} of the {} numbers that the register knows{}", unlisted, known,
            survey.unused.count == 0 ? ", which are void" : ", such as " + survey.unused.first)));
  }
  // Nothing shows that a recovery has lost a closing.
  if (!is_paused || plan.voids.empty()) return;
  all.push_back({"new-voids",
                 "The list voids numbers, which is final. If you canceled one after its books "
                 "were closed, first repeat that closing: docs/invoices/resume.md#a-lost-closing"});
}

}  // namespace

Doubts doubts_about(const Survey& survey, const Plan& plan, bool has_states) {
  const bool is_import = plan.source == series::Source::kImport;
  Doubts all;
  if (plan.skipped >
      std::min(kSkippedUnaskedMax, plan.documents / (is_import ? 10 : 1) + kSkippedMargin)) {
    all.push_back({"many-skipped",
                   formatted("{} numbers would be recorded as {}, which cannot be undone. Check "
                             "that the list is complete, and that its highest numbers are right.",
                             plan.skipped, is_import ? "gaps" : "lost")});
  }
  if (const auto& [count, first] = survey.changed; count > 0) {
    all.push_back({"changed", formatted("Documents differ from the register ({}), which keeps what "
                                        "it has. The first one is {}.",
                                        count, first)});
  }
  if (const auto& [count, first] = survey.listed_twice; count > 0) {
    all.push_back(
        {"listed-twice",
         formatted(
             "Numbers are listed twice ({}), such as {}. Two documents may have the same number.",
             count, first)});
  }
  if (survey.summary().definition.has_ordered_dates) doubt_dates(survey, plan, all);
  is_import ? doubt_import(survey, plan, all) : doubt_resume(survey, plan, has_states, all);
  return all;
}

std::vector<Objection> unreached_numbers(const Survey& survey, const Plan& plan) {
  NumberByPeriod listed;
  for (const Listed& added : survey.list.documents.at(plan.additions))
    listed[added.place.period] = added.place.number + 1;
  std::vector<Objection> all;
  for (const auto& [period, number, text] : survey.summary().awaited) {
    const std::uint64_t next = std::max(first_free(survey, plan, period), listed[period]);
    if (next > number || is_sealed(survey.shown, period, {})) continue;
    all.push_back({"behind-other-cluster", formatted("another cluster has issued the numbers up to "
                                                     "{}, but the list lacks the last {} of them",
                                                     escaped(text), number + 1 - next)});
  }
  return all;
}

Objection distrust(std::string_view kind, const std::string& sign) {
  return {kind, sign +
                    ", so it may be outdated or incomplete. If later numbers were issued, they "
                    "would be issued again."};
}

}  // namespace ticketd::cli
