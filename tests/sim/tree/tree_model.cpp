#include "tests/sim/tree/tree_model.h"

#include <algorithm>
#include <variant>

#include "tests/sim/difference.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

bool has_version(std::int32_t asked, std::int32_t version) {
  return asked == tree::kAnyVersion || asked == version;
}

std::int32_t size_of_data(const std::optional<std::string>& data) {
  return data ? static_cast<std::int32_t>(data->size()) : 0;
}

}  // namespace

bool TreeModel::Znode::is_spent(std::uint64_t now_us) const {
  if (kind == tree::Node::Kind::kContainer) return next_number > 0;
  return kind == tree::Node::Kind::kTtl && now_us > written_us + ttl_us;
}

bool TreeModel::allows(const tree::Acl& acl, std::uint32_t permission,
                       const tree::Identities& client) {
  if (acl.empty() || std::ranges::count(client, "super", &tree::Identity::scheme) > 0) return true;
  return std::ranges::any_of(acl, [&](const tree::AclEntry& entry) {
    return (entry.permissions & permission) != 0 &&
           (entry.who.scheme == "world" || std::ranges::count(client, entry.who) > 0);
  });
}

std::string TreeModel::parent_of(std::string_view path) {
  if (path == "/") return "";
  return std::string(path.substr(0, std::max<std::size_t>(path.rfind('/'), 1)));
}

// --- Checks --------------------------------------------------------------------------------------

void TreeModel::begin_entry(std::uint64_t time_us, std::uint64_t wall_clock_ms) {
  now_us_ = time_us;
  now_ms_ = std::max(now_ms_, wall_clock_ms);
  touched_.clear();
  if (!znodes_.empty()) return;
  // As in ZooKeeper, the first children of a new tree do not count as created.
  put("/", Znode{.stat = {.children_version = -1, .children = 1}});
  put("/zookeeper", Znode{.stat = {.children_version = -2, .children = 2}});
  put("/zookeeper/quota", Znode{});
  put("/zookeeper/config", Znode{.acl = {{tree::kRead, {"world", "anyone"}}}});
}

void TreeModel::apply(const tree::Operation& operation, const tree::Outcome& outcome) {
  if (std::exchange(is_new_, false)) zxid_ = outcome.zxid;  // the first one writes no znode
  predicted_.clear();
  std::vector<tree::Verdict> results;
  const auto* closing = std::get_if<tree::Close>(&operation);
  if (outcome.fate == tree::Outcome::Fate::kDone) {
    if (const auto* asked = std::get_if<tree::Write>(&operation)) results = write(*asked);
    if (const auto* asked = std::get_if<tree::Sweep>(&operation)) sweep(*asked);
    if (closing != nullptr) close(closing->session);
  }
  // A session's ephemeral znodes may be deleted in any order.
  const bool has_right_events = closing != nullptr
                                    ? std::ranges::is_permutation(outcome.events, predicted_)
                                    : outcome.events == predicted_;
  if (outcome.results != results || outcome.zxid != zxid_ || !has_right_events) {
    fail("a tree operation of kind ", operation.index(), " at zxid ", zxid_, " is wrong: ",
         difference(outcome,
                    {outcome.fate, zxid_, outcome.session, outcome.epoch, results, predicted_}));
  }
  for (const tree::Event& event : outcome.events) events_.emplace_back(zxid_, event);
}

void TreeModel::compare(const std::string& path, tree::Zxid zxid,
                        const std::optional<tree::Node>& node) const {
  const Znode* expected = find(path, zxid);
  const auto require_right = [&](bool holds, const char* what) {
    require(holds, "znode ", path, " at zxid ", zxid, " has the wrong ", what);
  };
  require_right(node.has_value() == (expected != nullptr), "existence");
  if (!node) return;
  require_right(tree::stat_of(*node) == expected->stat, "stat");
  require_right(node->kind == expected->kind && node->acl == expected->acl, "kind or ACL");
  require_right(node->external_data_bytes > 0 || node->data == expected->data, "data");
  tree::Node childless = *node;
  childless.children = 0;
  const std::uint64_t end_us = expected->written_us + expected->ttl_us;
  for (const std::uint64_t at_us : {end_us, end_us + 1}) {
    require_right(tree::is_unused(childless, at_us) == expected->is_spent(at_us), "end of life");
  }
}

// --- History -------------------------------------------------------------------------------------

const TreeModel::Znode* TreeModel::find(const std::string& path, tree::Zxid zxid) const {
  const auto found = znodes_.find(path);
  if (found == znodes_.end()) return nullptr;
  const auto next = std::ranges::upper_bound(found->second, zxid, {}, &History::value_type::first);
  return next == found->second.begin() ? nullptr : std::prev(next)->second.get();
}

std::vector<std::string> TreeModel::subtree(const std::string& path, tree::Zxid zxid) const {
  std::vector<std::string> paths;
  for (auto at = znodes_.lower_bound(path); at != znodes_.end() && at->first.starts_with(path);
       ++at) {
    const bool is_within = path == "/" || at->first == path || at->first[path.size()] == '/';
    const auto& [last_change, last] = at->second.back();
    const bool exists = last_change <= zxid ? last != nullptr : find(at->first, zxid) != nullptr;
    if (is_within && exists) paths.push_back(at->first);
  }
  return paths;
}

std::vector<std::string> TreeModel::ephemerals(std::uint64_t session, tree::Zxid zxid) const {
  std::vector<std::string> paths = subtree("/", zxid);
  std::erase_if(paths,
                [&](const std::string& path) { return find(path, zxid)->stat.owner != session; });
  return paths;
}

void TreeModel::put(const std::string& path, std::optional<Znode> znode) {
  touched_.insert(path);
  znodes_[path].emplace_back(zxid_, znode ? std::make_shared<Znode>(*std::move(znode)) : nullptr);
}

// --- Rules ---------------------------------------------------------------------------------------

/// If a change fails, the write has no effect, and does not use up a zxid.
std::vector<tree::Verdict> TreeModel::write(const tree::Write& write) {
  ++zxid_;
  std::vector<tree::Verdict> results;
  for (const tree::Change& change : write.changes) {
    const tree::Verdict verdict =
        std::visit([&](const auto& each) { return this->predict(each, write); }, change);
    results.push_back(verdict);
    if (verdict.code == tree::Code::kOk) continue;
    std::fill(results.begin(), results.end() - 1, tree::Verdict{});
    results.resize(write.changes.size(), {tree::Code::kNotTried});
    for (const std::string& path : touched_) {
      const auto found = znodes_.find(path);
      if (found == znodes_.end()) continue;
      History& history = found->second;
      while (!history.empty() && history.back().first == zxid_) history.pop_back();
      if (history.empty()) znodes_.erase(found);
    }
    predicted_.clear();
    --zxid_;
    break;
  }
  return results;
}

tree::Code TreeModel::access(const std::string& path, std::uint32_t permission,
                             const tree::Write& write) const {
  const Znode* znode = find(path, zxid_);
  if (znode == nullptr) return tree::Code::kNoNode;
  return allows(znode->acl, permission, write.client) ? tree::Code::kOk : tree::Code::kNoAuth;
}

tree::Verdict TreeModel::predict(const tree::Create& change, const tree::Write& write) {
  using enum tree::Code;
  const std::string above = parent_of(change.path);
  if (const auto code = access(above, tree::kCreate, write); code != kOk) return {code};
  const Znode parent = current(above);
  std::string path = change.path;
  if (change.sequential) path += std::to_string(10'000'000'000 + parent.next_number).substr(1);
  if (find(path, zxid_) != nullptr) return {kNodeExists};
  if (parent.kind == tree::Node::Kind::kEphemeral) return {kNoChildrenForEphemerals};
  const tree::Stat stat{.created = zxid_,
                        .modified = zxid_,
                        .children_changed = zxid_,
                        .created_ms = now_ms_,
                        .modified_ms = now_ms_,
                        .owner = change.kind == tree::Node::Kind::kEphemeral ? write.session : 0,
                        .data_bytes = size_of_data(change.data)};
  put(path, Znode{change.kind, stat, change.acl, change.data, 0, change.ttl_ms * 1'000, now_us_});
  announce(tree::Event::Kind::kCreated, path);
  count_child(path, true);
  return {kOk, path, stat};
}

tree::Verdict TreeModel::predict(const tree::Delete& change, const tree::Write& write) {
  using enum tree::Code;
  if (const auto code = access(parent_of(change.path), tree::kDelete, write); code != kOk)
    return {code};
  const Znode* znode = find(change.path, zxid_);
  if (znode == nullptr) return {kNoNode};
  if (!has_version(change.version, znode->stat.version)) return {kBadVersion};
  if (znode->stat.children > 0) return {kNotEmpty};
  remove(change.path);
  return {};
}

tree::Verdict TreeModel::predict(const tree::SetData& change, const tree::Write& write) {
  using enum tree::Code;
  if (const auto code = access(change.path, tree::kWrite, write); code != kOk) return {code};
  Znode znode = current(change.path);
  if (!has_version(change.version, znode.stat.version++)) return {kBadVersion};
  znode.data = change.data;
  znode.stat.data_bytes = size_of_data(change.data);
  znode.stat.modified = zxid_;
  znode.stat.modified_ms = now_ms_;
  znode.written_us = now_us_;
  put(change.path, znode);
  announce(tree::Event::Kind::kDataChanged, change.path);
  return {.stat = znode.stat};
}

tree::Verdict TreeModel::predict(const tree::SetAcl& change, const tree::Write& write) {
  using enum tree::Code;
  if (const auto code = access(change.path, tree::kAdmin, write); code != kOk) return {code};
  Znode znode = current(change.path);
  if (!has_version(change.version, znode.stat.acl_version++)) return {kBadVersion};
  znode.acl = change.acl;
  put(change.path, znode);
  return {.stat = znode.stat};
}

tree::Verdict TreeModel::predict(const tree::Check& change, const tree::Write& write) {
  using enum tree::Code;
  if (const auto code = access(change.path, tree::kRead, write); code != kOk) return {code};
  return {has_version(change.version, current(change.path).stat.version) ? kOk : kBadVersion};
}

/// The skipped numbers count as children that were created and deleted.
tree::Verdict TreeModel::predict(const tree::Advance& change, const tree::Write& write) {
  using enum tree::Code;
  if (const auto code = access(change.path, tree::kCreate, write); code != kOk) return {code};
  Znode znode = current(change.path);
  const bool is_new_container =
      znode.kind == tree::Node::Kind::kContainer && znode.next_number == 0;
  if (is_new_container || change.number <= znode.next_number) return {};
  znode.stat.children_version += 2 * static_cast<std::int32_t>(change.number - znode.next_number);
  znode.next_number = change.number;
  put(change.path, znode);
  return {};
}

tree::Verdict TreeModel::predict(const tree::Refuse& change, const tree::Write& /*write*/) {
  return {change.code};
}

void TreeModel::close(std::uint64_t session) {
  const std::vector<std::string> paths = ephemerals(session, zxid_);
  if (!paths.empty()) ++zxid_;
  for (const std::string& path : paths) remove(path);
}

void TreeModel::sweep(const tree::Sweep& sweep) {
  const Znode* znode = find(sweep.path, zxid_);
  if (znode == nullptr || znode->stat.created != sweep.created) return;
  if (znode->stat.children > 0 || !znode->is_spent(now_us_)) return;
  ++zxid_;
  remove(sweep.path);
}

void TreeModel::remove(const std::string& path) {
  announce(tree::Event::Kind::kDeleted, path);
  put(path, std::nullopt);
  count_child(path, false);
}

void TreeModel::count_child(const std::string& path, bool is_added) {
  const std::string above = parent_of(path);
  Znode parent = current(above);
  parent.next_number += is_added ? 1 : 0;
  parent.stat.children += is_added ? 1 : -1;
  ++parent.stat.children_version;
  parent.stat.children_changed = zxid_;
  put(above, std::move(parent));
  announce(tree::Event::Kind::kChildrenChanged, above);
}

void TreeModel::announce(tree::Event::Kind kind, const std::string& path) {
  const tree::Acl& acl = find(path, zxid_)->acl;
  predicted_.push_back({kind, path, allows(acl, tree::kRead, {}) ? tree::Acl() : acl});
}

}  // namespace ticketd::sim
