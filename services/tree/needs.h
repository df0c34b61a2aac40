// Finds the records that are needed to apply an entry and are not cached.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/state_store.h"
#include "services/tree/command.h"
#include "services/tree/records.h"

namespace ticketd::tree {

/// Collects the keys of the uncached records that an entry needs. Check again after loading them,
/// because they may refer to further records.
class Needs {
 public:
  Needs(const services::StateStore& state, const Batch& batch) : state_(state), batch_(batch) {
    has(std::string(kTotalsKey));
  }

  void add(const Operation& operation);
  std::vector<std::string> take() { return std::move(missing_); }

 private:
  void visit(const Open&) {}
  void visit(const Attach& operation);
  void visit(const Write& operation);
  void visit(const Close& operation);
  void visit(const Sweep& operation) { remove(operation.path); }
  void visit(const Skip&) {}

  void visit(const Create& change);
  void visit(const Delete& change) { remove(change.path); }
  void visit(const SetData& change);
  void visit(const SetAcl& change) { has(node_key(change.path)); }
  void visit(const Check& change) { has(node_key(change.path)); }
  void visit(const Refuse&) {}
  void visit(const Advance& change) { has(node_key(change.path)); }
  void remove(const std::string& path);

  /// Returns true if the record is cached. Otherwise adds its key to the missing ones.
  bool has(std::string key);
  /// Returns nullopt if there is no such node, or if its record is not cached.
  std::optional<Node> node(std::string_view path);
  std::optional<Session> session(std::uint64_t id);

  const services::StateStore& state_;
  const Batch& batch_;
  std::vector<std::string> missing_;
  struct Parent {
    /// The node as it was before this entry.
    std::optional<Node> node;
    /// Number of children that this entry creates.
    std::uint64_t creations = 0;
  };
  Parent& parent(std::string_view path);

  std::map<std::string, Parent, std::less<>> parents_;
};

}  // namespace ticketd::tree
