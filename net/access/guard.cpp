#include "net/access/guard.h"

#include "base/log/logger.h"

namespace ticketd::access {

namespace {

constexpr std::chrono::minutes kBetweenLines{1};

}  // namespace

void Guard::install(Rules rules) {
  rules_ = std::move(rules);
  ++generation_;
}

void Guard::count_wrong_token(const std::string& address, Clock::time_point now) {
  count(Denial::kWrongToken);
  if (wrong_.size() == kAddressesMax && !wrong_.contains(address)) {
    std::erase_if(wrong_, [&](const auto& each) { return each.second.next_line <= now; });
    if (wrong_.size() == kAddressesMax) return;
  }
  WrongTokens& wrong = wrong_[address];
  ++wrong.not_logged;
  if (now < wrong.next_line) return;
  wrong.next_line = now + kBetweenLines;
  logger::warn("wrong tokens from {}: {}", address, std::exchange(wrong.not_logged, 0));
}

}  // namespace ticketd::access
