#include "tests/sim/ticket/ticket_model.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "base/text/format.h"

namespace ticketd::sim {

using ticket::Kind;
using ticket::Outcome;

namespace {

constexpr std::uint64_t kMax = std::numeric_limits<std::uint64_t>::max();

}  // namespace

void TicketModel::begin_entry(raft::Index index, const ticket::Batch& batch) {
  index_ = index;
  advance_time(batch.stamp_us);
  limits_ = batch.limits;
  keys_have_users_ = batch.keys_have_users;
}

Outcome TicketModel::apply(Kind kind, std::string_view sequence, std::uint64_t value,
                           std::string_view key, std::optional<std::uint64_t> highest,
                           std::uint64_t user) {
  auto history = histories_.find(sequence);
  if (history == histories_.end()) history = histories_.try_emplace(std::string(sequence)).first;
  if (key.empty()) return change(kind, *history, value, highest);
  const std::string own = std::string(key) + (user == 0 ? "" : formatted(" of {}", user));
  for (const std::string_view name : {std::string_view(own), key}) {
    const auto position = key_positions_.find(name);
    if (position == key_positions_.end()) continue;
    const KeyRecord& before = keys_[position->second - keys_dropped_];
    if (name != own && !(before.is_of_anybody && stamp_us_ < before.expires_us)) continue;
    const bool same = before.kind == kind && before.sequence == sequence && before.value == value;
    if (!same) return {.result = Outcome::Result::kKeyReused};
    Outcome again = before.outcome;
    again.replayed = true;
    return again;
  }
  expire_two();
  if (keys_.size() >= limits_.keys) return {.result = Outcome::Result::kKeysFull};
  const Outcome outcome = change(kind, *history, value, highest);
  if (outcome.result == Outcome::Result::kSequenceBehind) return outcome;
  key_positions_.emplace(own, keys_dropped_ + keys_.size());
  keys_.push_back({kind, history->first, value, own, !keys_have_users_,
                   stamp_us_ + std::min(limits_.age_us, kMax - stamp_us_), outcome});
  return outcome;
}

/// Forgets up to two expired idempotency keys. Called for each new key.
void TicketModel::expire_two() {
  for (int i = 0; i < 2; ++i) {
    if (keys_.empty() || keys_.front().expires_us > stamp_us_) return;
    key_positions_.erase(key_positions_.find(keys_.front().key));
    keys_.pop_front();
    ++keys_dropped_;
  }
}

Outcome TicketModel::change(Kind kind, Histories::value_type& sequence, std::uint64_t value,
                            std::optional<std::uint64_t> highest) {
  auto& [name, history] = sequence;
  const std::optional<std::uint64_t> last = history.empty() ? std::nullopt : history.back().second;
  // The unnamed sequence starts at 1, as if it had already issued 0.
  std::uint64_t first = last ? *last + 1 : name.empty() ? 1 : beginning_;
  switch (kind) {
    case Kind::kIncrement:
      if (!last && first == 0) first = 1;
      [[fallthrough]];
    case Kind::kTake:
      if (last != kMax && highest >= first) {
        return {.result = Outcome::Result::kSequenceBehind, .first = first};
      }
      if (last ? value > kMax - *last : value - 1 > kMax - first) {
        return {.result = Outcome::Result::kOverflow};
      }
      history.emplace_back(index_, first + (value - 1));
      return {.first = first, .count = value};
    case Kind::kAdvance:
    case Kind::kCreate:
      if (last && *last > value) return {.result = Outcome::Result::kBehind, .first = *last};
      if (kind == Kind::kAdvance && !last && !name.empty() && first > 0 && value < first - 1) {
        return {.result = Outcome::Result::kBehind, .first = first - 1};
      }
      if (last || !name.empty() || value > 0) history.emplace_back(index_, value);
      return {.first = value};
    case Kind::kExceed:
      if (last ? *last >= value : first > value) {
        return {.result = Outcome::Result::kBehind, .first = first - 1};
      }
      history.emplace_back(index_, value);
      return {.first = value};
    case Kind::kInitialize: {
      if (last) return {.first = *last};
      const bool may_have_passed = first > 0 && first - 1 > value;
      history.emplace_back(index_, may_have_passed ? first - 1 : value);
      return {.first = *history.back().second, .count = may_have_passed ? 0U : 1U};
    }
    case Kind::kRead:
      return last ? Outcome{.first = *last, .count = 1} : Outcome{};
    case Kind::kRemove:
      if (!last) return {};
      history.emplace_back(index_, std::nullopt);
      return {.first = *last, .count = 1};
    case Kind::kRaiseBeginning:
      beginning_ = std::max(beginning_, value);
      return {.first = beginning_};
  }
  return {};
}

std::optional<std::uint64_t> TicketModel::value(std::string_view sequence,
                                                raft::Index index) const {
  const auto found = histories_.find(sequence);
  if (found == histories_.end()) return std::nullopt;
  const History& history = found->second;
  const auto above =
      std::upper_bound(history.begin(), history.end(), index,
                       [](raft::Index i, const auto& step) { return i < step.first; });
  return above == history.begin() ? std::nullopt : std::prev(above)->second;
}

std::optional<std::uint64_t> TicketModel::value(std::string_view sequence) const {
  const auto found = histories_.find(sequence);
  if (found == histories_.end() || found->second.empty()) return std::nullopt;
  return found->second.back().second;
}

std::vector<std::string_view> TicketModel::sequences() const {
  std::vector<std::string_view> names;
  for (const auto& [name, history] : histories_) names.push_back(name);
  return names;
}

std::string text_of(const Outcome& outcome) {
  return formatted("result {} first {} count {}{}", static_cast<int>(outcome.result), outcome.first,
                   outcome.count, outcome.replayed ? " replayed" : "");
}

}  // namespace ticketd::sim
