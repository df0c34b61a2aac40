#include "store/records/merged_walk.h"

#include <utility>

#include "base/key_order.h"

namespace ticketd::store {

MergedWalk::MergedWalk(Walks walks, std::string prefix)
    : walks_(std::move(walks)), prefix_(std::move(prefix)), changes_(walks_.size()) {
  for (std::size_t walk = 0; walk < walks_.size(); ++walk) add_head(walk);
}

void MergedWalk::add_head(std::size_t walk) {
  std::optional<Change> change = walks_[walk]->next();
  while (change && change->key.starts_with(kSegmentRows.front())) change = walks_[walk]->next();
  if (!change || !has_prefix(change->key, prefix_) || change->key.starts_with(kReservedKind)) {
    return;
  }
  changes_[walk] = *change;
  const std::uint64_t rank = rank_of(change->key);
  const auto comes_earlier = [&](const Head& head) {
    if (head.rank != rank) return head.rank < rank;
    const int order = compare_keys(changes_[head.walk].key, change->key);
    return order != 0 ? order < 0 : head.walk > walk;
  };
  std::size_t place = heads_.size();
  heads_.emplace_back();
  for (; place > 0 && comes_earlier(heads_[place - 1]); --place) heads_[place] = heads_[place - 1];
  heads_[place] = {rank, walk};
}

std::optional<Change> MergedWalk::next() {
  if (heads_.empty()) return std::nullopt;
  const Change newest = changes_[heads_.back().walk];
  do {
    const std::size_t walk = heads_.back().walk;
    heads_.pop_back();
    add_head(walk);
  } while (!heads_.empty() && compare_keys(changes_[heads_.back().walk].key, newest.key) == 0);
  return newest;
}

std::optional<RecordView> MergedWalk::next_record() {
  for (; const std::optional<Change> change = next(); ++skipped_removals_) {
    if (change->value) return RecordView{change->key, *change->value};
  }
  return std::nullopt;
}

}  // namespace ticketd::store
