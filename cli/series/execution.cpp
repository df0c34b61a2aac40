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

Status send_additions(const Survey& survey, const Plan& plan, LineSender& sender) {
  const auto additions = survey.list.documents.at(plan.additions);
  NumberByPeriod next_down = plan.before, next_up;
  for (const Listed& listed : additions | std::views::reverse) {
    if (!plan.is_from_before(listed.place)) continue;
    std::uint64_t& next = next_down.at(listed.place.period);
    for (std::uint64_t left = next + 1 - listed.place.number; left > 0; --left) {
      if (Status sent = sender.add(new_line(survey, plan, listed, next--)); !sent) return sent;
    }
  }
  if (Status sent = sender.flush(); !sent) return sent;
  for (const Listed& listed : additions) {
    if (plan.is_from_before(listed.place)) continue;
    const auto& [period, number] = listed.place;
    auto& next = next_up.try_emplace(period, first_free(survey, plan, period)).first->second;
    // A number below `next` replaces one that an earlier run has recorded as lost.
    for (std::uint64_t each = std::min(next, number); each <= number; ++each) {
      if (Status sent = sender.add(new_line(survey, plan, listed, each)); !sent) return sent;
    }
    next = std::max(next, number + 1);
  }
  return sender.flush();
}

Status send_completions(const Survey& survey, const Plan& plan, LineSender& sender) {
  for (const Survey::Mismatch& each : survey.completions) {
    const Listed listed = survey.list.documents[each.position];
    series::Document line = new_line(survey, plan, listed, listed.place.number);
    line.reference = each.registered;
    if (Status sent = sender.add(line); !sent) return sent;
  }
  return sender.flush();
}

}  // namespace

Status carry_out(const Survey& survey, const Plan& plan, SeriesClient& client, Progress& progress) {
  const std::string& name = survey.summary().name;
  const std::uint64_t generation = generation_for(survey);
  for (const auto& [period, last] : plan.continuations) {
    if (Status done = client.change(series::Continue{name, period, last, "", generation}); !done)
      return done;
  }
  LineSender sender(client, name, plan.source, progress, plan.documents + plan.skipped);
  sender.set_generation(generation);
  if (Status added = send_additions(survey, plan, sender); !added) return added;
  return send_completions(survey, plan, sender);
}

Status send_voids(const Survey& survey, const Plan& plan, SeriesClient& client) {
  const std::string& name = survey.summary().name;
  const std::uint64_t generation = generation_for(survey);
  std::vector<series::Request> voids;
  voids.reserve(plan.unnumbered_voids.size() + plan.voids.size());
  for (const std::string& reference : plan.unnumbered_voids) {
    voids.emplace_back(
        series::Void{name, reference, survey.list.reason_for(reference), "", "", generation});
  }
  // A void must repeat the register's fingerprint. The list's may differ, or be missing.
  const auto references = std::views::keys(plan.voids);
  const Status found = client.find_all(
      name, {references.begin(), references.end()}, [&](const series::Document& known) {
        voids.emplace_back(series::Void{name, known.reference, plan.voids.at(known.reference), "",
                                        known.fingerprint, generation});
      });
  return found ? client.change_all(voids) : found;
}

}  // namespace ticketd::cli
