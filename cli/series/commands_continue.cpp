// series continue and series delete: record and forget the last numbers of another system.
#include <variant>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/console.h"
#include "cli/lists/table/table_line.h"
#include "cli/options/values.h"
#include "cli/series/commands_series.h"
#include "cli/series/comparison.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// With a narrower counter, digits that fit the format are as likely to be a counter.
constexpr std::size_t kTellingWidth = 3;
/// More open periods are named by the first and the last one.
constexpr std::size_t kOpenPeriodsNamedMax = 12;

/// Returns the place that LAST means. `typed` is its meaning as a counter.
Result<series::Place> last_place(const SeriesCommand& command, const series::Place& typed,
                                 const series::Summary& summary) {
  const std::string& last = command.last;
  const series::Numbering numbering(summary.definition, summary.earlier);
  const std::optional<series::PrintedNumber> printed = numbering.read(last);
  const bool fits = printed && (typed.period.empty() || printed->place.period == typed.period);
  if (!is_digits(last)) {
    if (fits) return printed->place;
    return Error{in_quotes(last) + (printed
                                        ? " is not a number of period " + typed.period
                                        : std::string(kNotInFormat) + summary.definition.format)};
  }
  if (!fits || printed->place == typed) return typed;
  const std::string counter = std::to_string(printed->place.number);
  if (numbering.has_periods() && numbering.format().width() >= kTellingWidth &&
      !summary.is_paused) {
    print_note(formatted("{} is read as a whole number, whose counter is {}.", last, counter));
    return printed->place;
  }
  print_note(formatted("{} is read as the counter. If it is a whole number, run {} instead.", last,
                       series::command_for("continue", summary.name, " " + counter,
                                           series::period_option(printed->place.period))));
  const Status agreed =
      ask_to_go_ahead(command.yes, command.target.directory.commands.confirmation());
  if (!agreed) return agreed.error();
  return typed;
}

template <class Continuation>
Result<series::Outcome> send_continuation(Continuation request, const SeriesCommand& command,
                                          SeriesClient& client) {
  const Result<series::Outcome> shown = client.show(request.series);
  // A counter needs no permission to read.
  if (!shown) return is_digits(command.last) && client.was_refused() ? client.ask(request) : shown;
  const series::Summary& summary = shown->series.front();
  const Result<series::Place> place = last_place(command, {request.period, request.last}, summary);
  if (!place) return place.error();
  request.period = place->period;
  request.last = place->number;
  if (const Status valid = check_new_period(*shown, request.period); !valid) return valid.error();
  return client.ask(request);
}

}  // namespace

void note_open_periods(const series::Outcome& shown) {
  const series::Summary& summary = shown.series.front();
  const series::Numbering numbering(summary.definition);
  const std::string first = shown.detail(series::kFirstOpenDetail).value_or("");
  const std::string continued = shown.detail(series::kNewestContinuedDetail).value_or("");
  if (!numbering.is_period(first) || !numbering.is_period(continued)) return;
  std::vector<std::string> open;
  for (std::string label = first; label < continued;
       label = series::period_after(label, summary.definition.restart)) {
    if (period_in(shown, label).label != label && !numbering.ends_by(label, summary.closed_until))
      open.push_back(label);
  }
  if (open.empty()) return;
  std::string names;
  for (const std::string& label : open) names += (names.empty() ? "" : ", ") + label;
  if (open.size() > kOpenPeriodsNamedMax)
    names = formatted("all without a number from {} to {}", open.front(), open.back());
  print_note(formatted(
      "These older periods stay open: {}. If the other system has used one, continue it too: {}",
      names,
      series::command_for("continue", summary.name, " N", series::period_option(open.front()))));
}

int continue_series(const SeriesCommand& command, SeriesClient& client) {
  const auto* correction = std::get_if<series::Correct>(&*command.request);
  const Result<series::Outcome> outcome =
      correction != nullptr
          ? send_continuation(*correction, command, client)
          : send_continuation(std::get<series::Continue>(*command.request), command, client);
  if (!outcome) return fail(outcome.error());
  if (!outcome->details.empty()) {
    const Result<series::Outcome> shown = client.show(command.name);
    note_open_periods(shown ? *shown : *outcome);
  }
  const series::Summary& summary = outcome->series.front();
  return print(command.json ? json_for(summary).text() + "\n" : line_for(summary));
}

int delete_series(const SeriesCommand& command, SeriesClient& client) {
  const Result<series::Outcome> shown = client.show(command.name);
  if (!shown && !client.was_refused()) return fail(shown.error());
  if (const Status deleted = client.change(*command.request); !deleted)
    return fail(deleted.error());
  for (const series::Period& period : shown ? shown->periods : std::vector<series::Period>()) {
    print_note(
        formatted("Forgot that the series continued after {}. If you create it again, run {}",
                  period.last_text,
                  series::command_for("continue", command.name, " " + std::to_string(period.last),
                                      series::period_option(period.label))));
  }
  return print(formatted("deleted {}\n", escaped(command.name)));
}

}  // namespace ticketd::cli
