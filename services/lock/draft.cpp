#include "services/lock/draft.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"

namespace ticketd::lock {

bool Draft::has_room_for(std::string_view name) const {
  return used_.size() < kStepsMax || used_.contains(name);
}

bool Draft::has_changed(std::string_view name) const {
  const auto found = used_.find(name);
  return found != used_.end() && found->second.step.action != Step::Action::kKeep;
}

Draft::Used& Draft::use(std::string_view name) {
  if (const auto known = used_.find(name); known != used_.end()) return known->second;
  ENSURE(has_room_for(name));
  const auto newer = std::ranges::find(refused_.locks, name, &View::name);
  const bool has_newer = newer != refused_.locks.end();
  View view = has_newer ? *newer : table_.view(name);
  Step step{view.name, view.number, view.expires_us};
  Used used{std::move(view), has_newer ? refused_.time_us : now_us_, std::move(step)};
  return used_.emplace(name, std::move(used)).first->second;
}

const std::string* Draft::owner(std::string_view name) {
  const Used& used = use(name);
  if (used.step.action == Step::Action::kPut) return &used.step.owner;
  return used.step.action == Step::Action::kKeep && used.view.is_held() ? &used.view.owner
                                                                        : nullptr;
}

std::uint64_t Draft::number(std::string_view name) {
  const std::string* holder = owner(name);
  Used& used = use(name);
  used.has_read_number = true;
  return holder != nullptr && *holder == used.view.owner ? used.view.number : 0;
}

std::optional<std::uint64_t> Draft::remaining_ms(std::string_view name) {
  const Used& used = use(name);
  if (used.step.action != Step::Action::kKeep) {
    return used.step.ttl_ms == 0 ? std::nullopt : std::optional(used.step.ttl_ms);
  }
  if (used.view.expires_us == 0) return std::nullopt;
  if (used.read_us) return used.view.remaining_ms(*used.read_us);
  has_guessed_ = true;
  return 1;
}

void Draft::put(std::string_view name, std::string owner, std::uint64_t ttl_ms) {
  Used& used = use(name);
  used.changed_at = ++changes_;
  used.step.action = Step::Action::kPut;
  used.step.owner = std::move(owner);
  used.step.ttl_ms = ttl_ms;
}

void Draft::remove(std::string_view name) {
  Used& used = use(name);
  used.changed_at = ++changes_;
  used.step.action = used.view.is_held() ? Step::Action::kRemove : Step::Action::kKeep;
  used.step.ttl_ms = 0;
}

Commit Draft::commit(bool has_failed) const {
  std::vector<const Used*> ordered;
  ordered.reserve(used_.size());
  for (const auto& [name, used] : used_) ordered.push_back(&used);
  std::ranges::stable_sort(ordered, {}, &Used::changed_at);
  Commit commit;
  for (const Used* used : ordered) {
    commit.steps.push_back(used->step);
    if (has_failed || has_guessed_) commit.steps.back().action = Step::Action::kKeep;
  }
  return commit;
}

bool Draft::has_read_old_number(const Outcome& done) const {
  return std::ranges::any_of(done.locks, [this](const View& after) {
    const auto found = used_.find(after.name);
    if (found == used_.end()) return false;
    const Used& used = found->second;
    return used.has_read_number && used.is_extended() && used.view.number != after.number;
  });
}

void Draft::rewind(const Outcome& done) {
  for (auto& [name, used] : used_) {
    const auto after = std::ranges::find(done.locks, name, &View::name);
    if (used.is_extended() && after != done.locks.end()) used.view.number = after->number;
    used.step = {name, used.step.number, used.step.expires_us};
  }
}

}  // namespace ticketd::lock
