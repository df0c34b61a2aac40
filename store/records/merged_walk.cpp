#include "store/records/merged_walk.h"

#include <algorithm>
#include <utility>

#include "store/records/key_order.h"

namespace ticketd::store {

MergedWalk::MergedWalk(Walks walks, std::string prefix)
    : walks_(std::move(walks)), prefix_(std::move(prefix)) {
  for (std::size_t walk = 0; walk < walks_.size(); ++walk) add_head(walk);
}

void MergedWalk::add_head(std::size_t walk) {
  std::optional<Change> change = walks_[walk]->next();
  while (change && change->key.starts_with(kSegmentRows.front())) change = walks_[walk]->next();
  if (!change || !change->key.starts_with(prefix_) || change->key.starts_with(kReservedKind)) {
    return;
  }
  const auto place = std::ranges::partition_point(heads_, [&](const Head& head) {
    const int order = compare_keys(head.change.key, change->key);
    return order != 0 ? order > 0 : head.walk < walk;
  });
  heads_.insert(place, {*change, walk});
}

std::optional<Change> MergedWalk::next() {
  if (heads_.empty()) return std::nullopt;
  const Change newest = heads_.back().change;
  do {
    const std::size_t walk = heads_.back().walk;
    heads_.pop_back();
    add_head(walk);
  } while (!heads_.empty() && compare_keys(heads_.back().change.key, newest.key) == 0);
  return newest;
}

std::optional<RecordView> MergedWalk::next_record() {
  for (; const std::optional<Change> change = next(); ++skipped_removals_) {
    if (change->value) return RecordView{change->key, *change->value};
  }
  return std::nullopt;
}

}  // namespace ticketd::store
