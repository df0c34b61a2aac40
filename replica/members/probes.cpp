#include "replica/members/probes.h"

#include <algorithm>

namespace ticketd::replica {

bool Probes::try_all(const std::vector<std::string>& addresses, const net::Probe& probe,
                     raft::Time since) {
  std::erase_if(attempts_, [&addresses](const auto& each) {
    return !each.second.is_under_way && std::ranges::count(addresses, each.first) == 0;
  });
  bool has_tried_all = true;
  for (const std::string& address : addresses) {
    Attempts& attempts = attempts_[address];
    if (attempts.tried_at >= since) continue;
    has_tried_all = false;
    if (std::exchange(attempts.is_under_way, true)) continue;
    const auto ended = [this, address, began = context_.now()](const auto& answers) {
      attempts_[address] = {false, began};
      for (const net::Probed& answer : answers) on_answer_(address, answer);
      context_.wake();
    };
    context_.callbacks.probe(address, probe, context_.lifetime.guard(ended));
  }
  return has_tried_all;
}

}  // namespace ticketd::replica
