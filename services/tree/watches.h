// The watches of the clients that are connected to this member. They are not replicated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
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

class Watches {
 public:
  /// Memory limit for the watches of one client, enough for about 300,000 watches. When a client
  /// leaves, deleting its watches blocks the event loop, and must take less than an election
  /// timeout.
  static constexpr std::size_t kBytesOfClient = 96 << 20;
  /// Approximate memory for a watch without its path.
  static constexpr std::size_t kWatchBytes = 250;

  /// Returns false, and adds nothing, if the client's watches would exceed their memory limit.
  [[nodiscard]] bool add(Client& client, const std::string& path, std::uint8_t kinds);
  /// Returns true if the client has a watch of one of these kinds on the path.
  bool has(const Client& client, const std::string& path, std::uint8_t kinds) const;
  void remove(const Client& client, const std::string& path, std::uint8_t kinds);
  /// Removes all watches of the client.
  void forget(const Client& client);

  /// Returns the clients to notify, without duplicates. Removes the watches that fire only once.
  std::vector<Client*> fire(const Event& event);

  std::size_t size() const { return size_; }
  std::size_t paths() const { return by_path_.size(); }
  std::size_t clients() const { return by_client_.size(); }
  void visit(const std::function<void(const std::string& path, const Client& client)>& see) const;
  /// For tests: aborts unless both indexes agree, and all totals equal a recount.
  void check_invariants() const;

 private:
  struct Watcher {
    Client* client = nullptr;
    std::uint8_t kinds = 0;
  };
  /// The key is the client's number.
  using Watchers = std::map<std::uint64_t, Watcher>;
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view path) const {
      return std::hash<std::string_view>()(path);
    }
  };
  using ByPath = std::unordered_map<std::string, Watchers, Hash, std::equal_to<>>;

  /// Collects the clients that have a watch of these kinds on the path. Removes the watches whose
  /// kind is in `once`.
  void fire_at(std::string_view path, std::uint8_t kinds, std::uint8_t once,
               std::map<std::uint64_t, Client*>& told);

  ByPath by_path_;
  struct Own {
    /// The watched paths and the kinds of watches on each. The keys refer to strings in by_path_.
    std::unordered_map<std::string_view, std::uint8_t> paths;
    std::size_t bytes = 0;
  };
  std::unordered_map<std::uint64_t, Own> by_client_;
  std::size_t size_ = 0;
  /// Number of recursive watches. If it is 0, the parents of a changed node need not be looked up.
  std::size_t recursive_ = 0;
};

}  // namespace ticketd::tree
