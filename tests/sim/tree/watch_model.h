// A second, simple implementation of the rules for one connection's watches.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "tests/sim/tree/tree_model.h"

namespace ticketd::sim {

/// Checks that a connection receives exactly the events that it watches and may read, in order.
/// Call check_until() before each change of the watches.
class WatchModel {
 public:
  WatchModel(const TreeModel& model, tree::Identities client)
      : model_(model), client_(std::move(client)) {}

  void received(tree::Zxid zxid, const tree::Event& event) { received_.emplace_back(zxid, event); }
  /// Call this when the connection's member has applied all changes up to `zxid`. Throws a
  /// Violation if an event is missing, or should not have been sent.
  void check_until(tree::Zxid zxid);
  /// `kinds` are the bits in services/tree/watches.h.
  void add(const std::string& path, std::uint8_t kinds) { watches_[path] |= kinds; }
  void remove(const std::string& path, std::uint8_t kinds);

 private:
  bool has(const std::string& path, std::uint8_t kinds) const;
  bool fire(const tree::Event& event);

  const TreeModel& model_;
  const tree::Identities client_;
  std::map<std::string, std::uint8_t> watches_;
  std::deque<TreeModel::Events::value_type> received_;
  tree::Zxid checked_ = 0;
};

}  // namespace ticketd::sim
