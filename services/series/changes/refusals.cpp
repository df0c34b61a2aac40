#include "services/series/changes/refusals.h"

#include <algorithm>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "services/series/numbering/collisions.h"
#include "services/series/text/words.h"

namespace ticketd::series {

namespace {

/// Fails if the format or the restart would change what a period is.
Status check_same_periods(const Numbering& numbering, const Format& format,
                          std::optional<Restart> named) {
  const Restart restart = numbering.definition().restart;
  if (format.has_period() != numbering.format().has_period()) {
    return Error{format.has_period() ? "it must not have {period}" : "it must keep {period}"};
  }
  const std::string word(word_for(restart));
  if (named && *named != restart) return Error{"the restart must remain " + word};
  if (Status fits = check_restart(format, restart); !fits) return fits;
  // In a declaration, this format would mean a counter for each year.
  if (!named && !numbering.format().has_date() && default_restart(format) > restart) {
    return Error{
        "the counter would run on at the new year. If you want that, set restart to never"};
  }
  return {};
}

Outcome unfit_format(const OpenSeries& series, const Definition& wanted, const std::string& why) {
  return {Verdict::kUnfitFormat,
          formatted("{} cannot get the format {}: {}", name_of(series), wanted.format, why)};
}

}  // namespace

std::string name_of(const OpenSeries& series, std::string_view period) {
  return formatted("{}series {}", period.empty() ? "" : formatted("period {} of ", period),
                   in_single_quotes(series.name));
}

std::optional<Outcome> refuse_declaration(const std::optional<OpenSeries>& series,
                                          const Declare& declare) {
  const auto needs = [&declare](bool has, const std::string& permission) {
    return has ? std::nullopt
               : std::optional(Outcome{Verdict::kForbidden,
                                       formatted("this change of series {} needs the permission {}",
                                                 in_single_quotes(declare.series), permission)});
  };
  const Definition has = series ? series->stored.definition : Definition{};
  const Definition wanted = applied_to(has, declare);
  const Numbering numbering(wanted);
  if (const Status fits = check_restart(numbering.format(), wanted.restart); !fits) {
    return Outcome{Verdict::kInvalidRequest, fits.error().message};
  }
  if (!series) return needs(declare.may_take, "take");
  const StoredSeries& stored = series->stored;
  const auto differs = [&](const std::string& why) {
    return Outcome{Verdict::kOtherDefinition,
                   formatted("{} has {}, but the request has {}. {}", name_of(*series),
                             text_of(has), text_of(wanted), why)};
  };
  // The parts of the request are valid, but may not fit the parts that the series keeps.
  if (declare.omitted != Omitted{}) {
    if (wanted.start > wanted.max) return differs("The start must not be above the max");
    if (wanted.max > numbering.format().highest_max()) {
      return differs("With that max, two numbers could print alike");
    }
  }
  // Entries of version 1 have kNumberMax for an omitted `max`, which must not remove the limit.
  Definition raised = has;
  raised.max = wanted.max;
  const bool raises_max = wanted == raised && wanted.max > has.max && wanted.max != kNumberMax;
  const bool has_issued = !stored.counts.is_empty();
  const bool is_fixed = has_issued || stored.has_closed || !stored.earlier.empty();
  if (raises_max && (is_fixed || !declare.may_take)) return needs(declare.may_advance, "advance");
  if (is_fixed) {
    const std::string reformat =
        ". For a new format, run " +
        command_for("reformat", series->name, "", " --format=" + shell_quoted(wanted.format));
    return differs(
        formatted("{} only its max can be raised{}",
                  has_issued ? "It has issued numbers, so" : "After a new format or a closing,",
                  wanted.format == has.format ? "" : reformat));
  }
  if (!declare.is_explicit) return differs("To change it, name the new format, start or max");
  if (stored.highest &&
      (wanted.start != has.start || wanted.max < stored.highest || wanted.restart != has.restart ||
       numbering.has_periods() != series->numbering.has_periods())) {
    return differs(
        "That does not fit the numbers from before ticketd: declare the series as it is. Deleting "
        "it would forget these numbers, so you would have to continue each period again");
  }
  return needs(declare.may_take, "take");
}

std::optional<Outcome> refuse_reformat(const OpenSeries& series, const Definition& wanted,
                                       std::optional<Restart> restart) {
  const StoredSeries& stored = series.stored;
  if (stored.closed) return closed(series, "");
  const auto refusal = [&](const std::string& why) { return unfit_format(series, wanted, why); };
  const Format format = Format::parse(wanted.format).value();
  if (const Status same = check_same_periods(series.numbering, format, restart); !same) {
    return refusal("its periods cannot change, and " + same.error().message);
  }
  if (wanted.max > format.highest_max()) return refusal(std::string(kNumberRunsIntoPeriod));
  if (const std::uint64_t least = std::max(stored.highest.value_or(0), wanted.start);
      wanted.max < least) {
    return refusal(formatted("the max must be at least {}", least));
  }
  if (stored.earlier.size() == kReformatsMax) {
    return refusal(formatted("it has had {} new formats, which is the limit. Use a new series",
                             kReformatsMax));
  }
  return std::nullopt;
}

std::optional<Outcome> refuse_collision(Edits& edits, const OpenSeries& series,
                                        const Numbering& issued, const Definition& wanted) {
  const StoredSeries& stored = series.stored;
  if (!stored.highest) return std::nullopt;
  const Format format = Format::parse(wanted.format).value();
  std::vector<Place> lasts{{"", *stored.highest}};
  std::optional<PrintedNumber> found = find_collision(issued, lasts, format);
  // A label can be any text, but the real ones may rule a collision out.
  if (found && format.has_period()) {
    lasts.clear();
    for (const auto& [label, period] : edits.periods_of(series))
      lasts.push_back({label, period.last});
    const std::size_t limit = edits.entry().version > 2 ? kPeriodsReadMax : kPageMax;
    if (lasts.size() > limit) {
      return unfit_format(series, wanted,
                          formatted("with more than {} periods, ticketd cannot rule out that it "
                                    "prints a number again. Use a new series",
                                    grouped(limit)));
    }
    found = find_collision(issued, lasts, format);
  }
  if (!found) return std::nullopt;
  const std::string& period = found->place.period;
  const std::string text =
      issued.text(period.empty() ? stored.last_period : period,
                  std::max(found->place.number, stored.definition.start), found->imprint);
  return unfit_format(
      series, wanted,
      formatted("it could print numbers such as {} again. Begin it with other letters", text));
}

std::optional<Outcome> refuse_date(const OpenSeries& series, Date date, std::uint64_t now_s) {
  if (!date.is_set()) {
    if (!series.numbering.needs_date()) return std::nullopt;
    return Outcome{
        Verdict::kDateMissing,
        formatted("{} has {}, so the request needs the date of the document, as YYYY-MM-DD",
                  name_of(series), text_of(series.stored.definition))};
  }
  if (series.numbering.format().has(Format::Part::kShortYear) &&
      date.year() / 100 != Format::kCentury / 100) {
    return Outcome{Verdict::kInvalidRequest,
                   name_of(series) + " prints {yy}, so the date must be in the years 2000 to 2099"};
  }
  const Status is_due = check_not_future(series.stored.definition, date, now_s);
  if (is_due) return std::nullopt;
  return Outcome{Verdict::kDateInFuture, is_due.error().message};
}

std::optional<Outcome> refuse_closing(const OpenSeries& series,
                                      const std::optional<StoredPeriod>& period,
                                      const Close& close) {
  // A request whose period got lost on the way must not close all periods.
  if (close.period.empty() && series.numbering.has_periods()) {
    if (!close.last) return std::nullopt;
    return Outcome{Verdict::kInvalidPeriod,
                   name_of(series) +
                       " has periods: name the period to close. To close all of them "
                       "and all future ones, leave out the last number"};
  }
  if (auto refusal = series.refuse_period(close.period)) return refusal;
  if (!close.last)
    return Outcome{Verdict::kInvalidRequest,
                   "last is missing: give the last number of " + name_of(series)};
  const std::string name = name_of(series, close.period);
  if (!period)
    return Outcome{Verdict::kWrongLastNumber, name + " has no number, so it cannot be closed"};
  if (period->last == close.last) return std::nullopt;
  return Outcome{Verdict::kWrongLastNumber,
                 formatted("the last number of {} is {}, not {}", name, period->last, *close.last),
                 last_of(period)};
}

std::optional<Outcome> refuse_closed_date(const OpenSeries& series, Date date) {
  const Date until = series.stored.past.closed_until;
  if (!date.is_up_to(until) || series.stored.closed) return std::nullopt;
  const std::string earliest = until.next_day().text();
  return Outcome{Verdict::kDateClosed,
                 formatted("{} is closed until {}, so no document with the date {} can be added or "
                           "voided. The earliest open date is {}",
                           name_of(series), until.text(), date.text(), earliest),
                 {{"earliest_date", earliest}}};
}

std::vector<Detail> last_of(const std::optional<StoredPeriod>& period) {
  if (!period) return {};
  return {{"last", std::to_string(period->last)}};
}

Outcome reached_max(const OpenSeries& series, std::string_view period) {
  const Definition& definition = series.stored.definition;
  const Detail max{"max", std::to_string(definition.max)};
  const std::string reached =
      formatted("{} has reached its max of {}", name_of(series, period), max.value);
  const std::uint64_t highest = series.numbering.format().highest_max();
  if (definition.max >= std::min(highest, kNumberMax - 1)) {
    return Outcome{Verdict::kMaxReached,
                   formatted("{}, and its format has no room for more digits: use {}a new series "
                             "with another format",
                             reached, period.empty() ? "" : "another period, or "),
                   {max}};
  }
  // After a new format, the whole definition could match an earlier one.
  const bool has_newer_format =
      series.numbering.format().has_date() || !series.stored.earlier.empty();
  const std::string options = has_newer_format
                                  ? " --max N"
                                  : formatted(" --format={} --start {} --max N",
                                              shell_quoted(definition.format), definition.start);
  return Outcome{Verdict::kMaxReached,
                 formatted("{}: declare the series again with a higher max{}, as in {}", reached,
                           highest == kNumberMax ? "" : formatted(" of up to {}", highest),
                           command_for("create", series.name, "", options)),
                 {max}};
}

Outcome paused(const Summary& series) {
  return {Verdict::kPaused,
          pause_text(series),
          {{"paused_by", series.is_paused ? "recovery" : "operator"}}};
}

/// The message ends with its only date, so that a program can find it.
Outcome date_out_of_order(const OpenSeries& series, Date latest) {
  return Outcome{Verdict::kDateOutOfOrder,
                 formatted("{} has ordered dates, so the document needs a later date. The earliest "
                           "possible one is {}",
                           name_of(series), latest.text()),
                 {{"earliest_date", latest.text()}}};
}

Outcome closed(const OpenSeries& series, std::string_view period) {
  const std::string ending = " is closed, so it cannot change";
  if (series.stored.closed) return {Verdict::kSeriesClosed, name_of(series) + ending};
  return {
      Verdict::kPeriodClosed, name_of(series, period) + ending, {{"period", std::string(period)}}};
}

/// The message does not name the reference, because the client may lack the permission to read it.
Outcome number_is_no_reference(const OpenSeries& series, std::string_view text,
                               const std::string& period) {
  return Outcome{
      Verdict::kNumberAsReference,
      formatted("{} is a number of {}, but a void needs the reference of the document: see {}",
                text, name_of(series),
                command_for("list", series.name, "", period_option(period)))};
}

}  // namespace ticketd::series
