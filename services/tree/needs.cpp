#include "services/tree/needs.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "services/tree/execution.h"
#include "services/tree/path.h"

namespace ticketd::tree {

void Needs::add(const Operation& operation) {
  std::visit([this](const auto& each) { visit(each); }, operation);
}

void Needs::visit(const Attach& operation) {
  has(session_key(operation.session));
  has(pass_key(operation.session));
}

void Needs::visit(const Write& operation) {
  has(session_key(operation.session));
  for (const Change& change : operation.changes) {
    std::visit([this](const auto& each) { visit(each); }, change);
  }
}

void Needs::visit(const Close& operation) {
  const std::string pass = pass_key(operation.session);
  const bool is_pass_cached = has(pass);
  const std::optional<Session> closed = session(operation.session);
  if (!closed || !is_pass_cached) return;
  const std::uint32_t ended = ephemerals_to_end(batch_, closed->ephemerals, !state_.find(pass));
  for (std::uint32_t slot = closed->ephemerals - ended; slot < closed->ephemerals; ++slot) {
    const std::string key = ephemeral_key(operation.session, slot);
    if (!has(key)) continue;
    // An earlier operation in this entry may have removed the record.
    if (const auto path = state_.find(key)) remove(*path);
  }
}

void Needs::visit(const Create& change) {
  const std::string_view above = parent_of(change);
  if (above.empty()) return;
  Parent& its = parent(above);
  if (!change.sequential) {
    has(node_key(change.path));
  } else if (its.node && may_be_taken(*its.node)) {
    has(node_key(numbered(change.path, its.node->creations + its.creations)));
  }
  ++its.creations;
}

Needs::Parent& Needs::parent(std::string_view path) {
  const auto found = parents_.find(path);
  if (found != parents_.end()) return found->second;
  return parents_.emplace(path, Parent{node(path)}).first->second;
}

void Needs::visit(const SetData& change) {
  const std::optional<Node> found = node(change.path);
  if (found && found->external_data_bytes > 0) has(data_key(change.path));
}

void Needs::remove(const std::string& path) {
  has(node_key(parent_path(path)));
  const std::optional<Node> found = node(path);
  if (!found) return;
  if (found->external_data_bytes > 0) has(data_key(path));
  if (found->kind == Node::Kind::kContainer || found->kind == Node::Kind::kTtl) {
    has(unused_key(path));
  }
  if (found->kind != Node::Kind::kEphemeral) return;
  // Removing an ephemeral node moves the session's last ephemeral node into the freed slot, so the
  // records of that node are needed as well.
  const std::optional<Session> owner = session(found->owner);
  if (!owner || owner->ephemerals == 0) return;
  has(ephemeral_key(found->owner, found->slot));
  const std::string last = ephemeral_key(found->owner, owner->ephemerals - 1);
  if (!has(last)) return;
  if (const auto moved = state_.find(last)) has(node_key(*moved));
}

bool Needs::has(std::string key) {
  if (state_.is_cached(key)) return true;
  missing_.push_back(std::move(key));
  return false;
}

std::optional<Node> Needs::node(std::string_view path) {
  const std::string key = node_key(path);
  if (!has(key)) return std::nullopt;
  const std::optional<std::string> stored = state_.find(key);
  return stored ? decode_node(*stored) : std::nullopt;
}

std::optional<Session> Needs::session(std::uint64_t id) {
  const std::string key = session_key(id);
  if (!has(key)) return std::nullopt;
  const std::optional<std::string> stored = state_.find(key);
  return stored ? decode_session(*stored) : std::nullopt;
}

}  // namespace ticketd::tree
