#include "services/marks.h"

#include <algorithm>

#include "base/check.h"

namespace ticketd::fence {
namespace {

template <class T>
void raise_to(std::optional<T>& known, const std::optional<T>& news) {
  if (news) known = known ? latest(*known, *news) : *news;
}

}  // namespace

Mark latest(const Mark& one, const Mark& other) {
  Mark mark = one.is_after(other) ? one : other;
  mark.keeps = std::max(one.keeps, other.keeps);
  return mark;
}

Acceptance latest(const Acceptance& one, const Acceptance& other) {
  ENSURE_EQ(one.cluster_id, other.cluster_id);
  const Mark mark = latest(one.mark, other.mark);
  const auto still_holds = [&mark](const Acceptance& each) {
    return each.has_jumped && each.mark.keeps == mark.keeps;
  };
  return {one.cluster_id, mark, still_holds(one) || still_holds(other)};
}

Stop OtherCluster::stop() const {
  if (!seen) return Stop::kNothing;
  if (!accepted) return Stop::kEverything;
  if (!seen->is_after(accepted->mark)) return Stop::kNothing;
  const bool is_far_below = accepted->has_jumped && seen->keeps <= accepted->mark.keeps;
  return is_far_below ? Stop::kSeries : Stop::kEverything;
}

void OtherCluster::merge(const OtherCluster& news) {
  ENSURE_EQ(id, news.id);
  const bool is_newer = news.seen && (!seen || news.seen->is_after(*seen));
  if (!news.address.empty() && (address.empty() || is_newer)) address = news.address;
  raise_to(seen, news.seen);
  raise_to(accepted, news.accepted);
  raise_to(has_ours, news.has_ours);
}

Stop stop_for(const std::vector<OtherCluster>& others) {
  Stop stop = Stop::kNothing;
  for (const OtherCluster& other : others) stop = std::max(stop, other.stop());
  return stop;
}

std::vector<OtherCluster> OldVerdicts::as_marks() const {
  std::vector<OtherCluster> others;
  if (!replacement.empty()) others.push_back({replacement_id, replacement, Mark{}});
  for (const std::uint64_t id : prevailed_over) {
    if (others.size() == kOthersMax) break;
    others.push_back({.id = id, .accepted = Acceptance{id}});
  }
  return others;
}

}  // namespace ticketd::fence
