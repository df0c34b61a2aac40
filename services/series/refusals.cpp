#include "services/series/refusals.h"

#include <algorithm>
#include <utility>

#include "base/escaped.h"
#include "services/series/words.h"

namespace ticketd::series {

namespace {

/// Returns the highest max for which no two numbers print alike.
std::uint64_t highest_max(const Format& format) {
  if (format.is_unambiguous(kNumberMax)) return kNumberMax;
  std::uint64_t max = 9;
  while (format.is_unambiguous(10 * max + 9)) max = 10 * max + 9;
  return max;
}

}  // namespace

Outcome conflict(std::string message) { return {Verdict::kConflict, std::move(message)}; }

std::string name_of(const OpenSeries& series, std::string_view period) {
  return (period.empty() ? "" : "period " + std::string(period) + " of ") + "series " +
         in_single_quotes(series.name);
}

std::optional<Outcome> refuse_declaration(const std::optional<OpenSeries>& series,
                                          const Declare& declare) {
  const auto needs = [&declare](bool has, const std::string& permission) {
    return has ? std::nullopt
               : std::optional(Outcome{Verdict::kForbidden,
                                       "this change of series " + in_single_quotes(declare.series) +
                                           " needs the permission " + permission});
  };
  if (!series) return needs(declare.may_take, "take");
  const Definition& has = series->stored.definition;
  const Definition wanted = declare.applied_to(has);
  const auto differs = [&](const std::string& why) {
    return conflict(name_of(*series) + " has " + text_of(has) + ", but the request has " +
                    text_of(wanted) + ". " + why);
  };
  // The parts of the request are valid, but may not fit the parts that the series keeps.
  if (declare.omitted != Omitted{}) {
    if (wanted.start > wanted.max) return differs("The start must not be above the max");
    if (!Format::parse(wanted.format)->is_unambiguous(wanted.max)) {
      return differs("With that max, two numbers could print alike");
    }
  }
  // Earlier releases send kNumberMax if `max` is merely omitted, which must not remove the limit.
  const bool raises_max = wanted.format == has.format && wanted.start == has.start &&
                          wanted.max > has.max && wanted.max != kNumberMax;
  const bool has_issued = !series->stored.counts.is_empty();
  if (raises_max && (has_issued || !declare.may_take)) return needs(declare.may_advance, "advance");
  if (has_issued) return differs("It has issued numbers, so only its max can be raised");
  if (!declare.is_explicit) return differs("To change it, name the new format, start or max");
  if (series->stored.highest &&
      (wanted.start != has.start || wanted.max < series->stored.highest ||
       Format::parse(wanted.format)->has_period() != series->format.has_period())) {
    return differs("That does not fit the numbers from before ticketd: delete the series first");
  }
  return needs(declare.may_take, "take");
}

std::optional<Outcome> refuse_continuation(const OpenSeries& series,
                                           const std::optional<StoredPeriod>& period,
                                           const Continue& request,
                                           std::optional<std::uint64_t> instead_of) {
  const Definition& definition = series.stored.definition;
  const std::string name = name_of(series, request.period);
  if (period && !period->counts.is_empty()) {
    return conflict(name + " has issued numbers, up to " + std::to_string(period->last) +
                    ", so it cannot continue another system's numbers");
  }
  if (request.last > definition.max) {
    return conflict(name + " ends at its max of " + std::to_string(definition.max));
  }
  const std::string continues =
      name + " continues at " + std::to_string(period ? period->last + 1 : definition.start);
  if (request.last + 1 < definition.start) {
    return conflict(continues + ", and never goes back before its start");
  }
  if (instead_of && (!period || period->last != *instead_of)) {
    return conflict(continues + ", not after " + std::to_string(*instead_of));
  }
  if (instead_of || !period || request.last > period->last) return std::nullopt;
  const std::string wrong = std::to_string(period->last);
  return conflict(continues + ", and never goes back unless " + wrong +
                  " was a mistake: then run " +
                  command_for("continue", series.name, " " + std::to_string(request.last),
                              period_option(request.period) + " --instead-of " + wrong));
}

Outcome reached_max(const OpenSeries& series, std::string_view period) {
  const Definition& definition = series.stored.definition;
  const std::string reached =
      name_of(series, period) + " has reached its max of " + std::to_string(definition.max);
  const std::uint64_t highest = highest_max(series.format);
  if (definition.max >= std::min(highest, kNumberMax - 1)) {
    return conflict(reached + ", and its format has no room for more digits: use " +
                    (period.empty() ? "" : "another period, or ") +
                    "a new series with another format");
  }
  // The command has all parts, because an older log format resets omitted parts.
  const std::string options = " --format=" + shell_quoted(definition.format) + " --start " +
                              std::to_string(definition.start) + " --max N";
  return conflict(reached + ": declare the series again with a higher max" +
                  (highest == kNumberMax ? "" : " of up to " + std::to_string(highest)) +
                  ", as in " + command_for("create", series.name, "", options));
}

/// The message does not name the reference, because the client may lack the permission to read it.
Outcome number_is_no_reference(const OpenSeries& series, const Place& place) {
  return conflict(series.format.text(place.period, place.number) + " is a number of " +
                  name_of(series) + ", but " + std::string(kVoidNeedsReference) + ": see " +
                  command_for("list", series.name, "", period_option(place.period)));
}

}  // namespace ticketd::series
