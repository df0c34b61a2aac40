// The secret that the members of a cluster and its operators share.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ticketd::tls {

/// 32 random bytes. Anybody who has the key is an administrator of the cluster.
struct ClusterKey {
  static constexpr std::size_t kIdentityBytes = 16;

  std::string token;
  /// Identifies the key without revealing it: "ticketd-" and 8 hexadecimal digits. Sent in plain
  /// text, so that both sides can name the key in messages.
  std::string identity;

  bool operator==(const ClusterKey&) const = default;
};

/// The keys in a key file. The first key is used for outgoing connections, and every key is
/// accepted on incoming ones. To replace a key, append the new one to the file on every node, then
/// move it to the front on every node, then delete the old one.
struct ClusterKeys {
  /// Name of the file, for messages.
  std::string file;
  /// Contains at least one key.
  std::vector<ClusterKey> keys;

  /// Returns the ids of all keys, separated by commas.
  std::string identities() const;
};

inline constexpr std::size_t kClusterKeysMax = 16;

/// Returns a new random key as a line for a key file: "ck_" and 43 characters.
std::string new_cluster_key();
bool is_cluster_key(std::string_view text);

/// Parses a key file. Skips empty lines and lines that begin with #. Errors name `file` and the
/// line number, but never quote the line.
Result<ClusterKeys> parse_cluster_keys(std::string_view content, const std::string& file);

}  // namespace ticketd::tls
