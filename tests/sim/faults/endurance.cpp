#include "tests/sim/faults/endurance.h"

#include <algorithm>
#include <variant>

#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// A spell may last several times as long as any report or timeout that is involved.
constexpr Micros kSpellMax = 35'000'000;
/// Average number of moments at which requests are sent, in each spell and in each gap.
constexpr Micros kMomentsPerSpan = 16;
constexpr Micros kLastAnswerTimeout = 60'000'000;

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
    case Expected::kAnything:
      break;
  }
  return true;
}

}  // namespace

void Endurance::prepare() {
  condition_ = {"the cluster is healthy", [](const Process&, Need) { return Expected::kServed; }};
  for (const Way& way : ways_) {
    ask(way, *simulation_.leader());
    await_answers();
  }
}

void Endurance::run(const Condition& condition, const std::vector<Process*>& members) {
  condition_ = condition;
  members_ = members;
  const Micros aftermath = condition.recovery + kSecond;
  for (const bool is_last : {false, true}) {
    spells_.push_back({simulation_.events.now()});
    condition.begin();
    const bool is_brief = !is_last && condition.onset > 0 && random_.chance(1, 4);
    ask_for(is_brief ? random_.below(condition.onset + 1)
                     : condition.onset + log_uniform(random_, kSecond, kSpellMax),
            true);
    condition.end();
    spells_.back().ended = simulation_.events.now();
    ask_for(is_last ? 2 * aftermath : log_uniform(random_, aftermath / 16, 2 * aftermath), false);
  }
  await_answers();
}

void Endurance::ask_for(Micros span, bool renews) {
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
    for (const Way& way : ways_) {
      Process& member = *members_[random_.below(members_.size())];
      if (random_.chance(1, 4) && member.up()) ask(way, member);
    }
    ask_at += random_.between(1, 1 + 2 * span / kMomentsPerSpan);
  }
}

void Endurance::ask(const Way& way, Process& process) {
  ++open_;
  way.ask(process,
          [this, &way, &process, sent = simulation_.events.now()](const Response& response) {
            --open_;
            check(way, process, sent, response);
          });
}

void Endurance::await_answers() {
  require(simulation_.run_until([this] { return open_ == 0; }, kLastAnswerTimeout, 1),
          "drill: a request is never answered");
}

void Endurance::check(const Way& way, const Process& process, Micros sent,
                      const Response& response) const {
  const Micros now = simulation_.events.now();
  const auto any_spell = [&](Micros from, Micros until, bool must_contain) {
    return std::ranges::any_of(spells_, [&](const Spell& spell) {
      return (must_contain ? sent : now) >= spell.began + from &&
             (!spell.ended || (must_contain ? now : sent) <= *spell.ended + until);
    });
  };
  const Expected in_effect = condition_.expected(process, way.need);
  Expected expected = Expected::kServed;
  const char* when = " without the condition that ";
  bool must_be_prompt = true;
  if (any_spell(condition_.onset, condition_.lingers, true)) {
    expected = in_effect;
    when = " while ";
  } else if (any_spell(0, condition_.recovery, false)) {
    when = " around the time that ";
    must_be_prompt = false;
    if (condition_.fails_at_once && in_effect != Expected::kServed && any_spell(0, 0, true)) {
      expected = Expected::kNotServed;
    } else if (in_effect != Expected::kServed ||
               (condition_.disrupts && way.need != Need::kMember)) {
      expected = Expected::kAnything;
    }
  }
  const bool is_late = must_be_prompt && expected < Expected::kNotServed && condition_.patience &&
                       now - sent > *condition_.patience;
  require(matches(response, expected) && !is_late, "drill: ", way.name, " at process ",
          process.index(), " is ", text_of(response), " after ", now - sent, " us", when,
          condition_.name);
}

}  // namespace ticketd::sim
