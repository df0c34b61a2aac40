#include "jepsen/history/outage.h"

#include <algorithm>

namespace ticketd::jepsen {

std::vector<Outage> outages_of(const History& history) {
  std::vector<const Operation*> takes;
  std::vector<std::int64_t> answers_ns;
  for (const Operation& operation : history.operations) {
    if (operation.function != Function::kTake) continue;
    takes.push_back(&operation);
    if (operation.outcome == Outcome::kOk) answers_ns.push_back(operation.returned_ns);
  }
  std::ranges::sort(answers_ns);

  std::vector<Outage> outages;
  auto oldest = takes.begin();  // the first take that had not ended at the previous answer
  std::int64_t previous_ns = -1;
  const auto add_until = [&](std::int64_t end_ns, bool is_over) {
    while (oldest != takes.end() && moment_of(**oldest) <= previous_ns) ++oldest;
    if (oldest == takes.end()) return;
    const std::int64_t begin_ns = std::max(previous_ns, (*oldest)->invoked_ns);
    if (begin_ns <= end_ns) outages.push_back({begin_ns, end_ns, is_over});
    previous_ns = end_ns;
  };
  for (const std::int64_t answer_ns : answers_ns) add_until(answer_ns, true);
  add_until(span_ns(history), false);
  return outages;
}

std::optional<Outage> longest_outage(const std::vector<Outage>& outages, std::int64_t from_ns,
                                     std::int64_t to_ns) {
  const auto first = std::ranges::upper_bound(outages, from_ns, {}, &Outage::end_ns);
  const auto last = std::ranges::lower_bound(first, outages.end(), to_ns, {}, &Outage::begin_ns);
  if (first == last) return std::nullopt;
  return *std::ranges::max_element(first, last, {}, &Outage::length_ms);
}

}  // namespace ticketd::jepsen
