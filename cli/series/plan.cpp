#include "cli/series/plan.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "base/text/format.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// Each skipped number takes a line of the register, so more are refused.
constexpr std::uint64_t kSkippedMax = 1'000'000;

/// The steps of plan_import() and plan_resume(). Every contradiction is found here.
struct Planner {
  const Survey& survey;
  std::size_t named_max;
  Plan plan;
  const PackedList& lines = survey.list.documents;
  /// The position in `lines` of each added reference.
  std::unordered_map<std::string, std::size_t> added{};
  std::string checked_period{};

  bool is_import() const { return plan.source == series::Source::kImport; }
  void contradict(Objection objection) {
    if (++plan.contradiction_count <= named_max)
      plan.contradictions.push_back(std::move(objection));
  }
  void contradict(std::string_view kind, const Listed& listed, const std::string& predicate) {
    contradict({kind, survey.on_line(listed) + predicate, listed.line, listed.file});
  }
  void contradict_reference(std::string_view kind, const Listed& listed, const std::string& has) {
    contradict({kind,
                formatted("{} has {}", series::in_single_quotes(survey.reference_for(listed)), has),
                listed.line, listed.file});
  }

  bool has_lines(const std::string& label) const {
    const series::Period& period = survey.period(label);
    return !period.counts.is_empty() || period.contents.gaps > 0;
  }

  void continue_after(const Listed& listed) {
    const auto& [period, number] = listed.place;
    if (number < first_free(survey, plan, period)) return;
    if (has_lines(period)) {
      contradict("not-from-before", listed,
                 " cannot be from before ticketd, which has issued lower numbers");
    }
    plan.continuations[period] = number;
  }

  /// Calls `on_missing` for each line that the register lacks, with its position.
  void settle_mismatches(const std::function<void(const Listed&, std::size_t)>& on_missing) {
    for (const auto& [kind, position, registered, date] : survey.mismatches) {
      const Listed listed = lines[position];
      if (kind == Difference::Kind::kUnknown) {
        on_missing(listed, position);
      } else if (kind == Difference::Kind::kVoidOnlyInList) {
        void_listed(registered, listed, date);
      } else if (kind == Difference::Kind::kOtherReference) {
        const series::Document other{.reference = registered};
        contradict({"two-references", Difference{kind, &listed, &other}.text(survey.numbering),
                    listed.line, listed.file});
      } else {
        const Listed twin = lines[position - 1];
        const std::string twice = Difference{kind, &listed, nullptr, &twin}.text(survey.numbering);
        contradict({"issued-and-void", twice + ", and only one of them is void", listed.line,
                    listed.file});
      }
    }
  }

  /// Returns how many numbers lie between the planned end of the period and this place.
  std::uint64_t skipped_by(const series::Place& place) const {
    std::uint64_t next = first_free(survey, plan, place.period);
    if (!plan.additions.empty()) {
      const series::Place previous = lines.place(plan.additions.back());
      if (previous.period == place.period) next = std::max(next, previous.number + 1);
    }
    return place.number - std::min(place.number, next);
  }

  /// Returns false if the line is left out.
  bool add(const Listed& listed, std::size_t position) {
    // A line without a reference sorts first, and gives way to one that has a reference.
    if (lines.has_named_twin(position)) return false;
    if (!plan.additions.empty() && lines.place(plan.additions.back()) == listed.place) {
      contradict("two-references", listed,
                 " has another reference on " + lines[plan.additions.back()].where());
      return false;
    }
    plan.skipped += skipped_by(listed.place);
    plan.additions.push_back(position);
    if (const std::string reference = survey.reference_for(listed); reference.empty()) {
      ++plan.skipped;
    } else if (const auto [other, is_new] = added.emplace(reference, position); !is_new) {
      contradict_reference("two-numbers", listed,
                           formatted("both {} and {}", survey.on_line(lines[other->second]),
                                     survey.on_line(listed)));
    }
    return true;
  }

  /// Each number from the lowest imported one up to the last one from before ticketd gets a line.
  void count_gaps_from_before() {
    std::optional<std::string> period;
    for (const std::size_t position : plan.additions) {
      const series::Place place = lines.place(position);
      if (!plan.is_from_before(place)) continue;
      const bool is_lowest = std::exchange(period, place.period) != place.period;
      const std::uint64_t above = plan.before.at(place.period) - place.number;
      plan.skipped =
          is_lowest ? std::min(plan.skipped, series::kNumberMax) + above : plan.skipped - 1;
    }
  }

  /// Names the lines around the widest gap, because one of them is probably mistyped.
  void contradict_gaps() {
    struct Gap {
      std::uint64_t width = 0;
      std::size_t below = 0, above = 0;
    } widest;
    const auto consider = [&widest](const Gap& gap) {
      if (gap.width > widest.width) widest = gap;
    };
    const std::vector<std::size_t>& all = plan.additions;
    const auto are_neighbors = [&](std::size_t lower) {
      const series::Place below = lines.place(all[lower]), above = lines.place(all[lower + 1]);
      return below.period == above.period &&
             plan.is_from_before(below) == plan.is_from_before(above);
    };
    for (std::size_t i = 0; i < all.size(); ++i) {
      const series::Place place = lines.place(all[i]);
      if (i + 1 < all.size() && are_neighbors(i)) {
        consider({lines.place(all[i + 1]).number - place.number, all[i], all[i + 1]});
      } else if (plan.is_from_before(place)) {
        consider({plan.before.at(place.period) - place.number, all[i], all[i]});
      }
      const std::uint64_t next = first_free(survey, plan, place.period);
      if (place.number > next && (i == 0 || !are_neighbors(i - 1)))
        consider({place.number - next, all[i], all[i]});
    }
    const Listed above = lines[widest.above];
    contradict({"too-many-skipped",
                formatted("more than {} numbers would be recorded as gaps. Check the widest gap, "
                          "between {} and {}",
                          kSkippedMax,
                          widest.below == widest.above ? "the series' other numbers"
                                                       : survey.on_line(lines[widest.below]),
                          survey.on_line(above)),
                above.line, above.file});
  }

  void check_addition(const Listed& listed) {
    const series::Document line = new_line(survey, plan, listed, listed.place.number);
    const series::Summary& summary = survey.summary();
    const series::Date date = line.date.completed_by(listed.imprint.date);
    if (is_sealed(survey.shown, line.period, {})) {
      contradict("period-closed", listed, " cannot be added, because its period is closed");
    } else if (is_import() && date.is_complete() && is_sealed(survey.shown, line.period, date)) {
      contradict(
          "period-closed", listed,
          " cannot be added, because the books are closed until " + summary.closed_until.text());
    } else if (listed.is_bare && (!summary.earlier.empty() || line.text.contains("??"))) {
      contradict("ambiguous-text", listed, " could have had several texts: write its whole text");
    } else if (const Status fits = check_fit(line, survey.numbering, survey.shown.now_s); !fits) {
      contradict("unfit", listed, fits.error().message);
    } else if (is_import() && std::exchange(checked_period, line.period) != line.period) {
      const Status valid = check_new_period(survey.shown, line.period);
      if (!valid) contradict("unfit", listed, ": " + valid.error().message);
    }
  }

  void check_references() {
    if (survey.known.empty()) return;
    for (const Listed& listed : lines.at(plan.additions)) {
      const auto known = survey.known.find(survey.reference_for(listed));
      if (known == survey.known.end()) continue;
      const std::string& text = known->second.text;
      const Listed first = lines[added.at(known->first)];
      contradict_reference(text.empty() ? "issued-and-void" : "two-numbers", first,
                           formatted("{}, but in the register it {}", survey.on_line(first),
                                     text.empty() ? "is void" : "has " + text));
    }
  }

  void void_number(const std::string& reference, const Survey::Known& known,
                   const std::string& reason) {
    if (!is_final(survey.shown, known.period, known.date)) {
      if (plan.voids.emplace(reference, reason).second)
        plan.void_numbers.add({.period = known.period, .number = known.number, .text = known.text});
    } else if (is_import()) {
      contradict(
          {"period-closed", known.text + " is void only in the list, but its period is closed"});
    } else {
      plan.late_cancellations.insert(known.text);
    }
  }
  void void_listed(const std::string& reference, const Listed& listed, series::Date date) {
    void_number(reference,
                {listed.place.period, listed.text(survey.numbering), listed.state, date,
                 listed.place.number},
                survey.list.reason_for(listed.name(survey.numbering)));
  }

  /// The register may have a number for such a reference, which the application never saw.
  void settle_unnumbered_voids() {
    const std::set<std::string>& all = survey.list.unnumbered_voids;
    std::set<std::string_view> left(all.begin(), all.end());
    for (const Listed& listed : lines.all()) {
      if (left.erase(listed.reference) == 0 || listed.state == series::State::kVoid) continue;
      contradict_reference("issued-and-void", listed,
                           survey.on_line(listed) + ", but another line says that it is void");
    }
    for (const std::string_view reference : left) {
      if (const auto known = survey.known.find(std::string(reference));
          known == survey.known.end()) {
        plan.unnumbered_voids.emplace_back(reference);
      } else if (known->second.state != series::State::kVoid) {
        void_number(known->first, known->second, survey.list.reason_for(known->first));
      }
    }
  }

  Plan finish() {
    for (const Listed& listed : lines.at(plan.additions)) check_addition(listed);
    for (const auto& each : survey.completions) check_addition(lines[each.position]);
    check_references();
    settle_unnumbered_voids();
    if (is_import() && survey.summary().is_paused) {
      plan.postponed_voids =
          std::exchange(plan.voids, {}).size() + std::exchange(plan.unnumbered_voids, {}).size();
    }
    plan.documents = added.size();
    return std::move(plan);
  }
};

/// A column with a future date has another meaning, such as the day on which a payment is due.
std::optional<Error> bad_details_in(const Survey& survey) {
  if (survey.list.bad_details || uses_details(survey.shown)) return survey.list.bad_details;
  for (const Listed& listed : survey.list.documents.all()) {
    if (listed.date &&
        !check_not_future(survey.summary().definition, *listed.date, survey.shown.now_s)) {
      return Error{survey.on_line(listed) + " has a date in the future"};
    }
  }
  return std::nullopt;
}

}  // namespace

Plan plan_import(const Survey& survey, std::size_t named_max) {
  Planner planner{survey, named_max, {.source = series::Source::kImport}};
  Plan& plan = planner.plan;
  // A period without documents is first continued after its highest number. So no take can get one
  // of the old numbers, even if the import is interrupted.
  for (const Listed& listed : survey.list.documents.all()) {
    if (!planner.has_lines(listed.place.period)) planner.continue_after(listed);
  }
  plan.before = plan.continuations;
  const std::uint64_t start = survey.summary().definition.start;
  planner.settle_mismatches([&](const Listed& listed, std::size_t position) {
    if (listed.state == series::State::kBefore || !planner.add(listed, position)) return;
    const auto& [period, number] = listed.place;
    const std::uint64_t first =
        survey.first_line.contains(period) ? survey.first_line.at(period) : start;
    if (number < first) plan.before.try_emplace(period, first - 1);
    if (listed.state == series::State::kVoid) ++plan.void_documents;
  });
  planner.count_gaps_from_before();
  if (plan.skipped > kSkippedMax) planner.contradict_gaps();
  return planner.finish();
}

Plan plan_resume(const Survey& survey, std::size_t named_max) {
  Planner planner{survey, named_max, {.bad_details = bad_details_in(survey)}};
  Plan& plan = planner.plan;
  for (const Listed& listed : survey.list.documents.all()) {
    if (listed.state == series::State::kBefore) planner.continue_after(listed);
  }
  planner.settle_mismatches([&](const Listed& listed, std::size_t position) {
    const auto& [period, number] = listed.place;
    if (plan.continuations.contains(period) && number <= plan.continuations.at(period)) return;
    const std::uint64_t lost = planner.skipped_by(listed.place);
    if (lost > 0 && plan.skipped + lost > kSkippedMax) {
      const std::string& name = survey.summary().name;
      return planner.contradict(
          "too-many-skipped", listed,
          formatted(
              " would leave more than {} numbers lost. If another system issued them, first run {}",
              kSkippedMax,
              series::command_for("continue", name, " LAST", series::period_option(period))));
    }
    if (listed.reference.empty() && number < first_free(survey, plan, period)) return;  // a gap
    if (planner.add(listed, position) && listed.state == series::State::kVoid &&
        !listed.reference.empty())
      planner.void_listed(listed.reference, listed, new_line(survey, plan, listed, number).date);
  });
  return planner.finish();
}

std::uint64_t first_free(const Survey& survey, const Plan& plan, const std::string& period) {
  const NumberByPeriod& last =
      plan.continuations.contains(period) ? plan.continuations : survey.last;
  return last.contains(period) ? last.at(period) + 1 : survey.summary().definition.start;
}

series::Document new_line(const Survey& survey, const Plan& plan, const Listed& listed,
                          std::uint64_t number) {
  using series::State;
  const series::Numbering& numbering = survey.numbering;
  const bool is_import = plan.source == series::Source::kImport;
  series::Document line{.state = is_import ? State::kGap : State::kLost,
                        .period = listed.place.period,
                        .number = number};
  if (number != listed.place.number) {
    line.text = numbering.text(line.period, number, {.format = listed.imprint.format});
    if (listed.imprint.format == numbering.current_format()) return line;
    // The neighbor's format may give a text that a newer format prints for another number.
    const std::optional<series::PrintedNumber> printed = numbering.read(line.text);
    if (!printed || printed->place != series::Place{line.period, number}) {
      line.text = numbering.text(line.period, number, {.format = numbering.current_format()});
    }
    return line;
  }
  line.text = listed.text(numbering);
  if (listed.state == State::kGap) line.state = State::kGap;
  line.reference = survey.reference_for(listed);
  if (line.reference.empty()) return line;
  line.state = is_import && listed.state == State::kVoid ? State::kVoid : State::kIssued;
  if (line.state == State::kVoid) line.reason = survey.list.reason_for(line.reference);
  if (plan.bad_details) return line;
  line.date = listed.date.value_or(line.date);
  line.fingerprint = listed.fingerprint.value_or("");
  return line;
}

}  // namespace ticketd::cli
