// The writes that simulated tree clients send.
#include <string>
#include <vector>

#include "base/text/format.h"
#include "tests/sim/simulation.h"
#include "tests/sim/tree/tree_connection.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr std::uint64_t kPaths = 4;

tree::Identity draw_user(Random& random) {
  return {"digest", formatted("user-{}:hash", random.below(2))};
}

}  // namespace

std::string TreeClients::draw_path() { return formatted("/node-{}", random_.below(kPaths)); }

/// Some names are so long that a key has only their hash.
std::string TreeClients::draw_child(const std::string& path) {
  if (random_.chance(1, 16)) return path + "/" + std::string(services::kMaxKeyBytes, 'c');
  return formatted("{}/child-{}", path, random_.below(2));
}

std::string TreeClients::draw_any_path() {
  std::string path = draw_path();
  if (random_.chance(1, 2)) return path;
  return draw_child(path) + (random_.chance(1, 4) ? "/leaf" : "");
}

/// One user has all permissions, so that no znode stays locked forever.
tree::Acl TreeClients::draw_acl() {
  if (random_.chance(1, 2)) return {};
  const auto some = static_cast<std::uint32_t>(random_.between(1, tree::kAll));
  const tree::Identity others =
      random_.chance(1, 2) ? tree::Identity{"world", "anyone"} : draw_user(random_);
  return {{some, others}, {tree::kAll, draw_user(random_)}};
}

tree::Identities TreeClients::draw_identities() {
  if (random_.chance(1, 8)) return {{"super", ""}};
  tree::Identities identities;
  for (std::uint64_t left = random_.below(3); left > 0; --left)
    identities.push_back(draw_user(random_));
  return identities;
}

tree::Change TreeClients::draw_change(Client& client) {
  using enum tree::Node::Kind;
  if (random_.chance(1, 3)) return draw_rare_change();
  const std::string path = draw_path();
  const std::string child = draw_child(path);
  switch (random_.below(14)) {
    case 0:
      return tree::Delete{path, tree::kAnyVersion};
    case 1:
      return tree::Create{path, "new", {}, kPersistent, false, 0};
    case 2:
    case 3:
      return tree::Create{path + "/lock-", "", {}, kEphemeral, true, 0};
    case 4:
      return tree::Check{path, static_cast<std::int32_t>(random_.below(3))};
    case 5:
      return tree::Create{child, "owned", {}, kEphemeral, false, 0};
    case 6:
      return tree::Create{child, "kept", {}, kPersistent, false, 0};
    case 7:
    case 8:
      return tree::Delete{child, tree::kAnyVersion};
    case 9: {
      // Write the largest data that fits into the znode's own record, or one byte more.
      const std::string data(tree::kInlineDataMax + random_.below(2), 'x');
      return tree::SetData{child, data, tree::kAnyVersion};
    }
    case 10: {
      const std::string brief = formatted("/brief-{}", random_.below(2 * kPaths));
      return tree::Create{brief, "brief", {}, kTtl, false, random_.between(1, kMaxTtlMs)};
    }
    default:
      return tree::SetData{path, std::to_string(++client.values_written), tree::kAnyVersion};
  }
}

/// Combines any change with any kind of znode, at any depth.
tree::Change TreeClients::draw_rare_change() {
  using enum tree::Node::Kind;
  const std::string path = draw_any_path();
  const std::int32_t version =
      random_.chance(1, 2) ? tree::kAnyVersion : static_cast<std::int32_t>(random_.below(3));
  std::optional<std::string> data;
  if (random_.chance(3, 4))
    data.emplace(random_.chance(1, 8) ? tree::kInlineDataMax + 1 : random_.below(3), 'r');
  switch (random_.below(12)) {
    case 0:
    case 1:
      return tree::Delete{path, version};
    case 2:
      return tree::SetData{path, data, version};
    case 3:
      return tree::SetAcl{path, draw_acl(), version};
    case 4:
      return tree::Check{path, version};
    case 5:
      return tree::Advance{path, random_.below(8)};
    case 6: {
      // Take the name that one of the next sequential children would get.
      const std::string parent = draw_path();
      const TreeModel::Znode* known = audit_.model().find(parent, audit_.model().zxid());
      const std::uint64_t number = (known != nullptr ? known->next_number : 0) + random_.below(3);
      const std::string name = "/lock-" + std::to_string(10'000'000'000 + number).substr(1);
      return tree::Create{parent + name, data, {}, kEphemeral, false, 0};
    }
    default: {
      constexpr tree::Node::Kind kKinds[] = {kPersistent, kContainer, kTtl, kTtl, kEphemeral};
      const tree::Node::Kind kind = kKinds[random_.below(std::size(kKinds))];
      return tree::Create{path, data,  draw_acl(),
                          kind, false, kind == kTtl ? random_.between(1, kMaxTtlMs) : 0};
    }
  }
}

void TreeClients::write(const std::shared_ptr<Connection>& connection) {
  // Several writes may be in flight, and must not overtake each other.
  for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
    std::vector<tree::Change> changes{draw_change(clients_[connection->client])};
    while (random_.chance(1, 4)) changes.push_back(draw_change(clients_[connection->client]));
    if (random_.chance(1, 4)) connection->deferred_read = draw_any_path();
    const bool closes_session = random_.chance(1, 100);
    if (closes_session) changes.clear();
    run_on_node(connection, [this, changes](Connection& here, tree::Tree& tree) {
      tree.heard(here);
      if (here.is_closing) return;
      here.unanswered.emplace_back(simulation_.events.now(), changes);
      here.is_closing = changes.empty();
      if (here.is_closing) return tree.close_session(here);
      require(tree.write(here, changes), "a short write does not fit into a log entry");
    });
    if (closes_session) return;
  }
}

}  // namespace ticketd::sim
