#include "redis/watches.h"

#include <algorithm>

namespace ticketd::redis {

bool Watches::differs(const lock::Commit& commit) const {
  return std::ranges::any_of(commit.steps, [this](const lock::Step& step) {
    const auto watched = numbers_and_expiries_.find(step.name);
    return watched != numbers_and_expiries_.end() &&
           (step.action != lock::Step::Action::kKeep ||
            watched->second != std::pair(step.number, step.expires_us));
  });
}

bool Watches::are_unchanged(lock::Draft& draft) const {
  for (const auto& [name, watched] : numbers_and_expiries_) draft.owner(name);
  return !has_changed_ && !differs(draft.commit());
}

void Watches::saw(const lock::Commit& commit) { has_changed_ = has_changed_ || differs(commit); }

void Watches::add(const lock::Commit& commit) {
  for (const lock::Step& step : commit.steps) {
    numbers_and_expiries_.try_emplace(step.name, step.number, step.expires_us);
  }
}

}  // namespace ticketd::redis
