// Compares the tree's state machine with a simple model, for random writes of several sessions. The
// model keeps nodes in a map, and copies all of it for each write.
#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <map>
#include <string>
#include <vector>

#include "services/tree/path.h"
#include "tests/services/tree/nodes.h"

namespace ticketd::tree {
namespace {

struct ModelNode {
  std::string data;
  std::int32_t version = 0;
  std::uint64_t session = 0;
  std::uint64_t creations = 0;
  std::uint64_t deletions = 0;
};

class Model {
 public:
  using Tree = std::map<std::string, ModelNode>;

  std::vector<Code> write(std::uint64_t session, const std::vector<Change>& changes) {
    const Tree before = nodes;
    std::vector<Code> codes;
    for (const Change& change : changes) {
      codes.push_back(
          std::visit([&](const auto& each) { return carry_out(session, each); }, change));
      if (codes.back() == Code::kOk) continue;
      nodes = before;
      codes.resize(changes.size(), Code::kNotTried);
      break;
    }
    return codes;
  }
  void close(std::uint64_t session) {
    for (const auto& [path, node] : Tree(nodes)) {
      if (node.session == session) remove(path);
    }
  }

  Tree nodes{{"/", {}}, {"/zookeeper", {}}, {"/zookeeper/quota", {}}, {"/zookeeper/config", {}}};

  std::size_t children(const std::string& path) const {
    std::size_t count = 0;
    for (const auto& [other, node] : nodes) count += parent_path(other) == path ? 1U : 0U;
    return count;
  }

 private:
  Code carry_out(std::uint64_t session, const Create& change) {
    const auto parent = nodes.find(std::string(parent_path(change.path)));
    if (parent == nodes.end()) return Code::kNoNode;
    const std::string path =
        change.sequential ? numbered(change.path, parent->second.creations) : change.path;
    if (nodes.contains(path)) return Code::kNodeExists;
    if (parent->second.session != 0) return Code::kNoChildrenForEphemerals;
    ++parent->second.creations;
    nodes[path].data = *change.data;
    nodes[path].session = change.kind == Node::Kind::kEphemeral ? session : 0;
    return Code::kOk;
  }
  Code carry_out(std::uint64_t, const Delete& change) {
    const auto found = nodes.find(change.path);
    if (found == nodes.end()) return Code::kNoNode;
    if (change.version != kAnyVersion && change.version != found->second.version) {
      return Code::kBadVersion;
    }
    if (children(change.path) > 0) return Code::kNotEmpty;
    remove(change.path);
    return Code::kOk;
  }
  Code carry_out(std::uint64_t, const SetData& change) {
    const auto found = nodes.find(change.path);
    if (found == nodes.end()) return Code::kNoNode;
    if (change.version != kAnyVersion && change.version != found->second.version) {
      return Code::kBadVersion;
    }
    found->second.data = *change.data;
    ++found->second.version;
    return Code::kOk;
  }
  Code carry_out(std::uint64_t, const Check& change) {
    const auto found = nodes.find(change.path);
    if (found == nodes.end()) return Code::kNoNode;
    const bool same = change.version == kAnyVersion || change.version == found->second.version;
    return same ? Code::kOk : Code::kBadVersion;
  }
  Code carry_out(std::uint64_t, const SetAcl&) { return Code::kOk; }
  Code carry_out(std::uint64_t, const Refuse& change) { return change.code; }
  Code carry_out(std::uint64_t, const Advance& change) {
    const auto found = nodes.find(change.path);
    if (found == nodes.end()) return Code::kNoNode;
    // Raise the counter to change.number, as if children had been created and deleted again.
    while (found->second.creations < change.number) {
      ++found->second.creations;
      ++found->second.deletions;
    }
    return Code::kOk;
  }

  void remove(const std::string& path) {
    nodes.erase(path);
    ++nodes.at(std::string(parent_path(path))).deletions;
  }
};

/// Picks one of only a few paths, so that changes often hit the same node.
rc::Gen<std::string> any_path() {
  return rc::gen::element<std::string>("/a", "/b", "/a/x", "/a/y", "/b/x", "/a/x/u", "/a/x/v");
}

rc::Gen<Change> any_change() {
  return rc::gen::exec([]() -> Change {
    const std::string path = *any_path();
    const auto version = *rc::gen::weightedElement<std::int32_t>({{3, -1}, {2, 0}, {1, 1}});
    const std::string data(*rc::gen::element<std::size_t>(0, 3, kInlineDataMax, kInlineDataMax + 1),
                           'd');
    switch (*rc::gen::inRange(0, 9)) {
      case 0:
        return Delete{path, version};
      case 1:
        return SetData{path, data, version};
      case 2:
        return *rc::gen::inRange(0, 4) == 0 ? Change(Check{path, version}) : Delete{path, -1};
      case 3:
        return Advance{path, *rc::gen::inRange<std::uint64_t>(0, 20)};
      default: {
        const auto kind = *rc::gen::weightedElement<Node::Kind>(
            {{2, Node::Kind::kPersistent}, {1, Node::Kind::kEphemeral}});
        return Create{path, data, {}, kind, *rc::gen::inRange(0, 4) == 0, 0};
      }
    }
  });
}

void compare(const Nodes& nodes, const Model& model) {
  RC_ASSERT(nodes.totals().nodes == model.nodes.size());
  std::uint64_t bytes = 0;
  for (const auto& [path, expected] : model.nodes) {
    const std::optional<Node> found = nodes.node(path);
    RC_ASSERT(found.has_value());
    const bool is_own = path != "/" && path.rfind("/zookeeper", 0) != 0;
    if (!is_own) continue;
    RC_ASSERT(found->version == expected.version);
    RC_ASSERT(found->creations == expected.creations);
    RC_ASSERT(found->children == expected.creations - expected.deletions);
    RC_ASSERT(found->data_bytes() == expected.data.size());
    RC_ASSERT(stat_of(*found).owner == expected.session);
    bytes += expected.data.size();
  }
  RC_ASSERT(nodes.totals().data_bytes == bytes);
  RC_ASSERT(nodes.fault() == "");
}

/// Checks node_after() for each operation of the last entry. `trees` holds the model's state after
/// each operation.
void compare_steps(const Nodes& nodes, const std::vector<Model::Tree>& trees) {
  for (std::size_t i = 0; i < trees.size(); ++i) {
    const std::string path = *any_path();
    const std::optional<Node> found = nodes.last->node_after(i + 1, path);
    RC_ASSERT(found.has_value() == trees[i].contains(path));
    if (!found) continue;
    const ModelNode& expected = trees[i].at(path);
    RC_ASSERT(found->data == expected.data);
    RC_ASSERT(found->version == expected.version);
    RC_ASSERT(found->creations == expected.creations);
  }
}

TEST_CASE("random writes have the same results as in a simple model") {
  CHECK(rc::check("random writes", [] {
    Nodes nodes;
    Model model;
    std::vector<std::uint64_t> sessions{nodes.open(), nodes.open()};
    const int entries = *rc::gen::inRange(1, 30);
    for (int entry = 0; entry < entries; ++entry) {
      std::vector<Operation> operations;
      std::vector<std::vector<Code>> expected;
      std::vector<Model::Tree> trees;
      for (int left = *rc::gen::inRange(1, 4); left > 0; --left) {
        std::uint64_t& session = sessions[*rc::gen::inRange<std::size_t>(0, sessions.size())];
        const auto changes = *rc::gen::resize(
            3, rc::gen::nonEmpty(rc::gen::container<std::vector<Change>>(any_change())));
        operations.emplace_back(nodes.write(session, changes));
        expected.push_back(model.write(session, changes));
        trees.push_back(model.nodes);
      }
      const std::vector<Outcome> outcomes = nodes.apply(operations);
      for (std::size_t i = 0; i < outcomes.size(); ++i) {
        std::vector<Code> codes;
        for (const Verdict& each : outcomes[i].results) codes.push_back(each.code);
        RC_ASSERT(codes == expected[i]);
      }
      compare_steps(nodes, trees);
      if (*rc::gen::inRange(0, 8) == 0) {
        std::uint64_t& ended = sessions.front();
        nodes.apply_one(Close{ended, 1, 0});
        model.close(ended);
        ended = nodes.open();
      }
      compare(nodes, model);
    }
  }));
}

}  // namespace
}  // namespace ticketd::tree
