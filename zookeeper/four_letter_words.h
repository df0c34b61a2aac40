// ZooKeeper's four-letter commands, such as `ruok`, which monitoring tools send instead of a
// connect request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/counters.h"

namespace ticketd::zookeeper {

/// Role of this member in the cluster.
struct Role {
  /// "leader", "follower" or "standalone".
  std::string mode;
  std::size_t voters = 1;
  /// Number of followers, and how many of them have the whole log.
  std::size_t followers = 0;
  std::size_t synced = 0;
};

/// The data about the server that is needed to answer four-letter commands.
struct Facts {
  struct Client {
    std::string address;
    std::uint64_t session = 0;
    std::uint32_t timeout_ms = 0;
    std::size_t waiting = 0;
    Counters counters;
  };

  std::string version;
  bool serving = false;
  Role role;
  std::uint64_t zxid = 0;
  std::uint64_t nodes = 0;
  std::uint64_t ephemerals = 0;
  std::uint64_t data_bytes = 0;
  std::uint64_t sessions = 0;
  std::uint64_t uptime_ms = 0;
  std::size_t connections = 0;
  std::size_t waiting = 0;
  std::size_t watches = 0;
  std::size_t watched_paths = 0;
  std::size_t watching_clients = 0;
  Counters counters;
  std::vector<Client> clients;
  /// Watched paths, each with the session that watches it.
  std::vector<std::pair<std::string, std::uint64_t>> watchers;
  /// Paths of ephemeral nodes by session.
  std::map<std::uint64_t, std::vector<std::string>> ephemeral_paths;
  /// Names and values of the settings.
  std::vector<std::pair<std::string, std::string>> settings;
};

bool is_four_letter_word(std::string_view word);
/// Returns true if the command is only a liveness check, which needs no permission.
bool is_probe(std::string_view word);
/// Returns true if the answer lists clients and their watches, which takes time to collect.
bool needs_clients(std::string_view word);
bool needs_watchers(std::string_view word);
/// Returns true if the answer lists ephemeral nodes, which may have to be read from the disk.
bool needs_ephemerals(std::string_view word);
/// Returns the answer to a four-letter command. Commands that change something are refused.
std::string answer_word(std::string_view word, const Facts& facts);
/// Returns the answer to a command for which the caller lacks the permission.
std::string decline_word(std::string_view word);

}  // namespace ticketd::zookeeper
