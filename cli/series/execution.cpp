// The requests that carry out a Plan.
#include <algorithm>
#include <ranges>

#include "cli/console.h"
#include "cli/series/line_sender.h"
#include "cli/series/plan.h"

namespace ticketd::cli {
namespace {

std::uint64_t generation_for(const Survey& survey) {
  // A plain import must not join another command's replacement.
  if (survey.shown.detail(series::kIncompleteDetail)) return 0;
  return survey.source == series::Source::kImport ? generation_in(survey.shown) : 0;
}

void send_additions(const Survey& survey, const Plan& plan, LineSender& sender) {
  const auto additions = survey.list.documents.at(plan.additions);
  NumberByPeriod next_down = plan.before, next_up;
  for (const Listed& listed : additions | std::views::reverse) {
    if (!plan.is_from_before(listed.place)) continue;
    std::uint64_t& next = next_down.at(listed.place.period);
    for (std::uint64_t left = next + 1 - listed.place.number; left > 0; --left) {
      sender.add(new_line(survey, plan, listed, next--));
    }
  }
  sender.flush();
  for (const Listed& listed : additions) {
    if (plan.is_from_before(listed.place)) continue;
    const auto& [period, number] = listed.place;
    auto& next = next_up.try_emplace(period, first_free(survey, plan, period)).first->second;
    // A number below `next` replaces one that an earlier run has recorded as lost.
    for (std::uint64_t each = std::min(next, number); each <= number; ++each) {
      sender.add(new_line(survey, plan, listed, each));
    }
    next = std::max(next, number + 1);
  }
  sender.flush();
}

void send_completions(const Survey& survey, const Plan& plan, LineSender& sender) {
  for (const Survey::Mismatch& each : survey.completions) {
    const Listed listed = survey.list.documents[each.position];
    series::Document line = new_line(survey, plan, listed, listed.place.number);
    line.reference = each.registered;
    sender.add(line);
  }
  sender.flush();
}

}  // namespace

Status carry_out(const Plans& plans, SeriesClient& client) {
  Pipeline pipeline(client);
  LineSender::Tally tally;
  for (const auto& [survey, plan] : plans) {
    tally.expected += plan.documents + plan.skipped;
    for (const auto& [period, last] : plan.continuations) {
      pipeline.add(
          series::Continue{survey.summary().name, period, last, "", generation_for(survey)});
    }
  }
  if (Status continued = pipeline.finish(); !continued) return continued;
  for (const auto& [survey, plan] : plans) {
    LineSender sender(pipeline, survey.summary().name, plan.source, tally);
    sender.set_generation(generation_for(survey));
    send_additions(survey, plan, sender);
    send_completions(survey, plan, sender);
  }
  return pipeline.finish();
}

Status send_voids(const Plans& plans, SeriesClient& client) {
  Pipeline lookups(client), voids(client);
  for (const auto& each : plans) {
    const Survey& survey = each.first;
    const Plan& plan = each.second;
    const std::string& name = survey.summary().name;
    const std::uint64_t generation = generation_for(survey);
    for (const std::string& reference : plan.unnumbered_voids) {
      voids.add(
          series::Void{name, reference, survey.list.reason_for(reference), "", "", generation});
    }
    // A void must repeat the register's fingerprint. The list's may differ, or be missing.
    const auto references = std::views::keys(plan.voids);
    lookups.find(name, {references.begin(), references.end()},
                 [&voids, &name, &plan, generation](const series::Document& known) {
                   voids.add(series::Void{name, known.reference, plan.voids.at(known.reference), "",
                                          known.fingerprint, generation});
                 });
  }
  const Status found = lookups.finish();
  return found ? voids.finish() : found;
}

}  // namespace ticketd::cli
