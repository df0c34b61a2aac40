// ZooKeeper's four-letter commands, such as `ruok`, which monitoring tools send instead of a
// connect request.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "services/tree/reader.h"

namespace ticketd::zookeeper {

class Server;

/// Role of this member in the cluster.
struct Role {
  /// "leader", "follower" or "standalone".
  std::string mode;
  std::size_t voters = 1;
  /// Number of followers, and how many of them have the whole log.
  std::size_t followers = 0;
  std::size_t synced = 0;
};

bool is_four_letter_word(std::string_view word);
/// Returns true if the command is only a liveness check, which needs no permission.
bool is_probe(std::string_view word);
/// Returns true if the answer lists ephemeral nodes, which may have to be read from the disk.
bool needs_ephemerals(std::string_view word);
/// Returns the answer to a four-letter command. Commands that change something are refused.
std::string answer_word(std::string_view word, Server& server,
                        const tree::Reader::Ephemerals& ephemerals);
/// Returns the answer to a command for which the caller lacks the permission.
std::string decline_word(std::string_view word);

}  // namespace ticketd::zookeeper
