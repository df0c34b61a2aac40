#include "tests/sim/checks/availability_checks.h"

#include <algorithm>
#include <variant>

#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// A period may last several times as long as any report or timeout that is involved.
constexpr Micros kPeriodMax = 35'000'000;
/// Average number of moments at which requests are sent, in each period and in each gap.
constexpr Micros kMomentsPerSpan = 16;
constexpr Micros kLastAnswerTimeout = 60'000'000;
/// Time that a forwarded change takes in a drill.
constexpr Micros kRequestTime = 200;

bool matches(const Response& response, Expected expected) {
  const auto* refusal = std::get_if<services::Refusal>(&response);
  switch (expected) {
    case Expected::kServed:
      return is_served(response);
    case Expected::kNoSpace:
      return refusal != nullptr && refusal->why == services::Reason::kNoSpace;
    case Expected::kNoLeader:
      return refusal != nullptr && refusal->why == services::Reason::kNoLeader;
    case Expected::kNotServed:
      return !is_served(response);
    case Expected::kNotRefused:
      return refusal == nullptr;
    case Expected::kAnything:
      break;
  }
  return true;
}

bool needs_no_timeout(Expected expected) {
  return expected == Expected::kServed || expected == Expected::kNoSpace ||
         expected == Expected::kNoLeader;
}

}  // namespace

void AvailabilityChecks::prepare() {
  condition_ = {"the cluster is healthy", [](const Process&, Need) { return Expected::kServed; }};
  for (const RequestKind& kind : request_kinds_) {
    ask(kind, *simulation_.leader());
    await_answers();
  }
}

void AvailabilityChecks::run(const Condition& condition, const std::vector<Process*>& members) {
  condition_ = condition;
  members_ = members;
  const Micros aftermath = condition.recovery + kSecond;
  for (const bool is_last : {false, true}) {
    if (condition.disrupts || condition.may_change_leader) {
      // Let the condition begin while requests are at any stage.
      ask_some(1);
      simulation_.run_for(random_.between(1, kRequestTime));
    }
    periods_.push_back({simulation_.events.now()});
    condition.begin();
    const bool is_brief = !is_last && condition.onset > 0 && random_.chance(1, 4);
    ask_for(is_brief ? random_.below(condition.onset + 1)
                     : condition.onset + log_uniform(random_, kSecond, kPeriodMax),
            true);
    condition.end();
    periods_.back().ended = simulation_.events.now();
    const Micros gap_min = condition.restarts ? aftermath : aftermath / 16;
    const Micros gap = is_last ? 2 * aftermath : log_uniform(random_, gap_min, 2 * aftermath);
    ask_for(std::max(gap, condition.gap_min), false);
  }
  await_answers();
}

void AvailabilityChecks::ask_for(Micros span, bool renews) {
  const Micros end = simulation_.events.now() + span;
  Micros renew_at = renews && condition_.renew ? simulation_.events.now() : end + 1;
  for (Micros ask_at = simulation_.events.now(); simulation_.events.now() < end;) {
    simulation_.run_for(std::min({ask_at, renew_at, end}) - simulation_.events.now());
    const Micros now = simulation_.events.now();
    if (now == renew_at) {
      condition_.renew();
      renew_at += random_.between(condition_.renewal_max / 2, condition_.renewal_max);
    }
    if (now != ask_at) continue;
    ask_some(4);
    ask_at += random_.between(1, 1 + 2 * span / kMomentsPerSpan);
  }
}

void AvailabilityChecks::ask_some(std::uint64_t one_in) {
  for (const RequestKind& kind : request_kinds_) {
    Process& member = *members_[random_.below(members_.size())];
    const bool must_wait = condition_.limits_load && open_.contains(&kind);
    if (random_.chance(1, one_in) && member.up() && !must_wait) ask(kind, member);
  }
}

void AvailabilityChecks::ask(const RequestKind& kind, Process& process) {
  open_.insert(&kind);
  const Asked asked{kind, process, process.life(), simulation_.events.now()};
  kind.ask(process, [this, asked](const Response& response) {
    open_.erase(open_.find(&asked.kind));
    check(asked, response);
  });
}

void AvailabilityChecks::await_answers() {
  require(simulation_.run_until([this] { return open_.empty(); }, kLastAnswerTimeout, 1),
          "drill: a request is never answered");
}

/// Returns true if the request was sent at least `onset` after a period began, and is answered
/// before that period has ended.
bool AvailabilityChecks::is_within_period(Micros sent, Micros onset) const {
  return std::ranges::any_of(periods_, [&](const Period& period) {
    return sent >= period.began + onset &&
           (!period.ended || simulation_.events.now() <= *period.ended);
  });
}

/// Returns true if the request was open during a period, or during the recovery from it.
bool AvailabilityChecks::overlaps_period(Micros sent) const {
  return std::ranges::any_of(periods_, [&](const Period& period) {
    return !period.ended || sent <= *period.ended + condition_.recovery;
  });
}

bool AvailabilityChecks::has_met_restart(const Asked& asked) const {
  const Process& process = asked.process;
  return condition_.restarts && (process.stopping() || process.life() != asked.life ||
                                 asked.sent < process.resumed_at() + condition_.recovery);
}

Expected AvailabilityChecks::expected_in_transition(const Asked& asked) const {
  const RequestKind& kind = asked.kind;
  if (condition_.expected(asked.process, kind.need) != Expected::kServed) {
    const bool must_fail = condition_.fails_at_once && is_within_period(asked.sent, 0);
    return must_fail ? Expected::kNotServed : Expected::kAnything;
  }
  if (condition_.disrupts && kind.need != Need::kMember) return Expected::kAnything;
  const bool is_change = kind.need == Need::kChange || kind.need == Need::kSpace;
  const bool may_be_unknown = condition_.loses_answers && is_change && !kind.is_repeated;
  return may_be_unknown ? Expected::kNotRefused : Expected::kServed;
}

void AvailabilityChecks::check(const Asked& asked, const Response& response) const {
  if (has_met_restart(asked)) return;
  Expected expected = Expected::kServed;
  const char* when = " without the condition that ";
  bool must_be_prompt = true;
  if (is_within_period(asked.sent, condition_.onset)) {
    expected = condition_.expected(asked.process, asked.kind.need);
    when = " while ";
    must_be_prompt = needs_no_timeout(expected);
  } else if (overlaps_period(asked.sent)) {
    expected = expected_in_transition(asked);
    when = " around the time that ";
    must_be_prompt = false;
  }
  const Micros took = simulation_.events.now() - asked.sent;
  const bool is_late =
      must_be_prompt && condition_.patience && took > *condition_.patience + asked.kind.delay_max;
  require(matches(response, expected) && !is_late, "drill: ", asked.kind.name, " at process ",
          asked.process.index(), " is ", text_of(response), " after ", took, " us", when,
          condition_.name);
}

}  // namespace ticketd::sim
