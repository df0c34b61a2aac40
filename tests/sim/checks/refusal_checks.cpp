#include "tests/sim/checks/refusal_checks.h"

#include <algorithm>
#include <variant>

#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

void RefusalChecks::note_low_space() { space_was_low_at_ = simulation_.events.now(); }

bool RefusalChecks::is_steady(const Process& process, Micros sent) const {
  const std::optional<Micros> since = simulation_.liveness.steady_since(process);
  return since && *since <= sent;
}

void RefusalChecks::check(const Process& process, std::string_view what, RequestTraits traits,
                          Micros sent, const Response& response) const {
  simulation_.statistics.steady_requests += is_steady(process, sent) ? 1U : 0U;
  check_part(process, what, traits, sent, response);
}

void RefusalChecks::check_part(const Process& process, std::string_view what, RequestTraits traits,
                               Micros sent, const Response& response) const {
  using enum services::Reason;
  if (is_served(response)) return;
  const auto* refusal = std::get_if<services::Refusal>(&response);
  const auto is = [refusal](services::Reason why) { return refusal && refusal->why == why; };
  // The audits compare these refusals with the log, and with the nodes' options.
  if (refusal != nullptr && (arises_when_applied(refusal->why) || is(kForbidden))) return;
  const auto require_that = [&](bool holds, const char* otherwise) {
    require(holds, what, " at process ", process.index(), " is ", text_of(response), ", although ",
            otherwise);
  };
  if (is(kNoSpace)) {
    require_that(traits.need == Need::kSpace, "it needs no space");
    const bool was_low =
        space_was_low_at_ && sent <= *space_was_low_at_ + LivenessChecks::kSpaceReportTimeout;
    return require_that(was_low, "no member has been low on space lately");
  }
  // Old data is not written until there is space to upgrade it.
  const Knobs& knobs = simulation_.knobs;
  const ReferenceLog& log = simulation_.oracle.reference;
  const bool lacks_upgrade =
      space_was_low_at_ &&
      log.configuration(log.last()).configuration.log_format() < knobs.raft.oldest_written_format;
  if (is(kBusy) && (traits.may_be_busy || lacks_upgrade)) return;
  if (refusal == nullptr && traits.may_be_unknown) return;
  // At a far member, the last attempt may have less time left than a round trip.
  const Micros for_search = std::min(knobs.raft.election_timeout_max, knobs.request_timeout / 2);
  const Micros for_attempts = knobs.request_timeout - for_search;
  const bool is_time_up = simulation_.events.now() - sent >= for_attempts * 7 / 8;
  if (traits.may_conflict && knobs.round_trip_max > 0 && is_time_up) return;
  require_that(!is_steady(process, sent), "no fault has affected it");
}

}  // namespace ticketd::sim
