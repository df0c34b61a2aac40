// The servers that the load generator knows, and the one that it currently uses.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/protocol_clients/connection.h"

namespace ticketd::load {

/// The servers to connect to: the addresses that the user gave, plus leaders learned from
/// redirects. Each host name is resolved only once, with a blocking call.
class Nodes {
 public:
  /// Resolves addresses of the form HOST:PORT or unix:PATH. Requires at least one.
  static Result<Nodes> resolve(const std::vector<std::string>& names);

  /// Index of the node that is probably the leader.
  std::size_t current() const { return current_; }
  const client::Endpoint& at(std::size_t place) const { return nodes_[place]; }
  /// Returns the value for HTTP's Host header.
  std::string host() const;

  /// Call this when the node has answered.
  void answered(std::size_t place) { current_ = place; }
  /// Call this when the node did not answer or knows no leader. If it is the current node, the next
  /// node becomes current.
  void failed(std::size_t place);
  /// Call this after a redirect. `name` is the leader's HOST:PORT. Returns false if `name` is not a
  /// valid address.
  bool leads(std::string_view name);

 private:
  std::vector<client::Endpoint> nodes_;
  std::size_t current_ = 0;
};

/// Returns true if the node is on this machine.
bool is_on_this_machine(const client::Endpoint& node);

}  // namespace ticketd::load
