// ZooKeeper's four-letter commands, such as `ruok`, which monitoring tools send instead of a
// connect request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "services/tree/reader.h"
#include "services/tree/watches.h"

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

/// Returns true if the command needs a WatchList instead of answer_word().
bool lists_watches(std::string_view word);

/// Writes the answer to `wchc` or `wchp` in short steps, because there may be millions of watches.
/// A watch that begins or ends meanwhile may be missing.
class WatchList {
 public:
  WatchList(std::string_view word, const Server& server);
  /// Returns the answer after the last step.
  std::optional<std::string> step();

 private:
  const tree::Watches& watches_;
  const bool by_path_;
  /// The session ids as text, by client number.
  std::map<std::uint64_t, std::string> sessions_;
  std::map<std::string, std::string> paths_by_session_;
  std::string next_path_;
  std::string text_;
};

}  // namespace ticketd::zookeeper
