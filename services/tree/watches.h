// The watches of the clients that are connected to this member. They are not replicated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "services/tree/client.h"
#include "services/tree/outcome.h"

namespace ticketd::tree {

/// Each kind of watch is a bit in a mask, because a client may have several kinds on one path.
inline constexpr std::uint8_t kDataWatch = 1;
inline constexpr std::uint8_t kChildWatch = 2;
/// Acts as both a data watch and a child watch, and remains active after it has fired.
inline constexpr std::uint8_t kPersistentWatch = 4;
/// Receives the events of the node and of all its descendants, except "children changed" events.
/// Remains active after it has fired.
inline constexpr std::uint8_t kRecursiveWatch = 8;
inline constexpr std::uint8_t kAnyWatch = 15;

/// No call takes long, however many watches there are: the paths are in a tree, which never
/// rehashes, and the long jobs sweep() and visit() go in steps.
class Watches {
 public:
  using See = std::function<void(const std::string& path, const Client& client)>;

  /// Memory limit for the watches of one client, enough for about 300,000 watches.
  static constexpr std::size_t kBytesOfClient = 96 << 20;
  /// Approximate memory for a watch without its path.
  static constexpr std::size_t kWatchBytes = 250;

  /// Returns false, and adds nothing, if the client's watches would exceed their memory limit.
  [[nodiscard]] bool add(Client& client, const std::string& path, std::uint8_t kinds);
  /// Returns true if the client has a watch of one of these kinds on the path.
  bool has(const Client& client, const std::string& path, std::uint8_t kinds) const;
  void remove(const Client& client, const std::string& path, std::uint8_t kinds);
  /// Ends all watches of the client at once, but leaves their memory to sweep().
  void forget(const Client& client);
  /// Frees up to `limit` forgotten watches.
  void sweep(std::size_t limit);
  bool needs_sweep() const { return !forgotten_.empty(); }

  /// Returns the clients to notify, without duplicates. Removes the watches that fire only once.
  std::vector<Client*> fire(const Event& event);

  std::size_t size() const { return size_; }
  /// Includes the paths that wait for sweep().
  std::size_t paths() const { return by_path_.size(); }
  std::size_t clients() const { return by_client_.size(); }
  /// Shows about `limit` watches in the order of their paths, beginning at the path `from`. Returns
  /// the path at which to continue, or nullopt at the end.
  std::optional<std::string> visit(const std::string& from, std::size_t limit,
                                   const See& see) const;
  /// For tests: aborts unless both indexes agree, and all totals equal a recount.
  void check_invariants() const;
  bool holds_nothing() const {
    return by_path_.empty() && by_client_.empty() && forgotten_.empty() && size_ == 0 &&
           recursive_ == 0;
  }

 private:
  struct Own;
  struct Watcher;
  /// The key is Own::serial.
  using Watchers = std::map<std::uint64_t, Watcher>;
  using ByPath = std::map<std::string, Watchers, std::less<>>;
  using Paths = std::list<ByPath::iterator>;
  /// The watches of one client.
  struct Own {
    /// Null after forget().
    Client* client = nullptr;
    std::uint64_t serial = 0;
    Paths paths{};
    std::size_t bytes = 0;
    std::size_t size = 0;
    std::size_t recursive = 0;
  };
  struct Watcher {
    Own* own = nullptr;
    /// Position in own->paths.
    Paths::iterator place{};
    std::uint8_t kinds = 0;
  };
  using ByClient = std::unordered_map<std::uint64_t, Own>;

  const Watcher* find(const Client& client, const std::string& path) const;
  void set_kinds(Watcher& watcher, std::uint8_t kinds);
  void erase(Own& own, Paths::iterator place);
  /// Collects the clients that have a watch of these kinds on the path. Removes the watches whose
  /// kind is in `once`.
  void fire_at(std::string_view path, std::uint8_t kinds, std::uint8_t once,
               std::map<std::uint64_t, Client*>& told);

  ByPath by_path_;
  ByClient by_client_;
  /// An extracted node keeps its address, so Watcher::own stays valid.
  std::deque<ByClient::node_type> forgotten_;
  std::uint64_t last_serial_ = 0;
  std::size_t size_ = 0;
  /// Number of recursive watches. If it is 0, the parents of a changed node need not be looked up.
  std::size_t recursive_ = 0;
};

}  // namespace ticketd::tree
