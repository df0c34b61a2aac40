#include "tests/sim/tree/watch_model.h"

#include <algorithm>

#include "services/tree/watches.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

void WatchModel::check_until(tree::Zxid zxid) {
  const TreeModel::Events& all = model_.events();
  auto next = std::ranges::upper_bound(all, std::exchange(checked_, zxid), {},
                                       &TreeModel::Events::value_type::first);
  for (; !watches_.empty() && next != all.end() && next->first <= zxid; ++next) {
    const tree::Event& event = next->second;
    if (!fire(event) || !TreeModel::allows(event.acl, tree::kRead, client_)) continue;
    require(!received_.empty() && received_.front() == *next, "a client watches ", event.path,
            ", but its next event is not the one of kind ", static_cast<int>(event.kind),
            " at zxid ", next->first);
    received_.pop_front();
  }
  if (received_.empty() || received_.front().first > zxid) return;
  fail("a client is notified of a change of ", received_.front().second.path, " at zxid ",
       received_.front().first, ", which it does not watch or may not read");
}

void WatchModel::remove(const std::string& path, std::uint8_t kinds) {
  std::uint8_t& left = watches_[path];
  left &= static_cast<std::uint8_t>(~kinds);
  if (left == 0) watches_.erase(path);
}

bool WatchModel::has(const std::string& path, std::uint8_t kinds) const {
  const auto found = watches_.find(path);
  return found != watches_.end() && (found->second & kinds) != 0;
}

/// Returns true if the event fires a watch. Removes the watches that fire only once.
bool WatchModel::fire(const tree::Event& event) {
  const bool is_of_children = event.kind == tree::Event::Kind::kChildrenChanged;
  std::uint8_t once = is_of_children ? tree::kChildWatch : tree::kDataWatch;
  if (event.kind == tree::Event::Kind::kDeleted) once |= tree::kChildWatch;
  bool fires = has(event.path, once | tree::kPersistentWatch);
  remove(event.path, once);
  if (is_of_children) return fires;
  for (std::string path = event.path; !path.empty(); path = TreeModel::parent_of(path)) {
    fires = fires || has(path, tree::kRecursiveWatch);
  }
  return fires;
}

}  // namespace ticketd::sim
