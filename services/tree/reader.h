// Reads the tree, and loads records that are not cached.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "services/service.h"
#include "services/tree/listings.h"
#include "services/tree/outcome.h"
#include "services/tree/records.h"

namespace ticketd::tree {

struct Found {
  /// Unset if there is no such node.
  std::optional<Node> node;
  /// The complete data, even if it is stored in a separate record.
  std::optional<std::string> data;
  /// The names of the children. Null if they were not requested, or if there are too many. Valid
  /// only until the callback returns.
  const Listings::Names* names = nullptr;
};

/// Reads the tree as this member has applied it so far. Each answer is consistent: all of its data
/// is from the same moment. `done` is called immediately if everything is cached, and never after
/// the reader is destroyed.
class Reader {
 public:
  /// `host` and `listings` must outlive this object.
  Reader(services::Host& host, Listings& listings) : host_(host), listings_(listings) {}

  /// Returns the node with its data, but without the names of its children. The data of
  /// /zookeeper/quota/PATH/zookeeper_stats is the current usage of PATH, in ZooKeeper's format.
  void node(const std::string& path, std::function<void(const Found&)> done);
  /// Returns only the node's record, without data that is stored separately.
  void bare_node(const std::string& path, std::function<void(const std::optional<Node>&)> done);
  bool is_cached(const std::string& path) const { return host_.state().is_cached(node_key(path)); }
  /// Returns true if node() needs no record other than the node's own. Requires is_cached(path).
  bool is_self_contained(const std::string& path) const;
  /// Returns the Stat of each node, in the order of `paths`.
  void stats(const std::vector<std::string>& paths,
             std::function<void(const std::vector<std::optional<Stat>>&)> done);
  /// Returns the node with the names of its children.
  void children(const std::string& path, std::function<void(const Found&)> done);
  /// Counts all descendants of the node.
  void count(const std::string& path, std::function<void(std::optional<std::uint64_t>)> done);
  /// Returns the paths of a session's ephemeral nodes. Returns nullopt if there are more than
  /// kEphemeralsMax, because listing them would block other work for too long.
  using Paths = std::vector<std::string>;
  void ephemerals(std::uint64_t session, std::function<void(std::optional<Paths>)> done);
  static constexpr std::uint32_t kEphemeralsMax = 50'000;
  /// Lists the ephemeral nodes of all sessions, up to kEphemeralBytesMax bytes of paths. Runs in
  /// several steps, and may miss concurrent changes.
  using Ephemerals = std::map<std::uint64_t, std::vector<std::string>>;
  void all_ephemerals(std::function<void(const Ephemerals&)> done);
  static constexpr std::size_t kEphemeralBytesMax = 32 << 20;

 private:
  struct Walk;

  /// Calls `then` once all records are cached, possibly immediately.
  void with_records(std::vector<std::string> keys, std::function<void()> then);
  void with_range(services::Range range, std::function<void()> then);
  std::optional<Node> cached_node(const std::string& path) const;
  void count_on(const std::shared_ptr<Walk>& walk);
  void usage(const std::string& path, std::function<void(std::string)> done);
  struct Listed;
  void list_on(const std::shared_ptr<Listed>& listed);

  services::Host& host_;
  Listings& listings_;
  Lifetime lifetime_;
};

}  // namespace ticketd::tree
