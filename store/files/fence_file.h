// The file `fence`: what replica::Fence must remember across restarts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace ticketd::store {

struct FenceFile {
  /// The file is ignored if the node belongs to a different cluster by now.
  std::uint64_t cluster_id = 0;
  /// Unix time at which this cluster first served a client, or 0.
  std::uint64_t served_ms = 0;
  /// A peer address of the cluster that has replaced this one. Empty unless the node is fenced.
  std::string replacement{};
  /// Unix time at which the replacement first served a client.
  std::uint64_t replaced_ms = 0;
  /// The replacement's cluster id, or 0 if it is unknown.
  std::uint64_t replacement_id = 0;
  /// Cluster ids of the copies that never replace this cluster.
  std::vector<std::uint64_t> prevailed_over{};

  /// Returns nullopt if the file is missing or damaged.
  static std::optional<FenceFile> read(const std::string& directory);
  /// Replaces the file atomically and durably.
  Status write(const std::string& directory) const;

  bool operator==(const FenceFile&) const = default;
};

}  // namespace ticketd::store
