// The file `fence`: what replica::Fence must remember across restarts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "services/marks.h"

namespace ticketd::store {

struct FenceFile {
  /// The file is ignored if the node belongs to a different cluster by now.
  std::uint64_t cluster_id = 0;
  std::vector<fence::OtherCluster> others{};
  /// True if release 1.2 or 1.3 has fenced the node.
  bool was_replaced = false;

  /// Reads any version. Returns nullopt if the file is missing or damaged.
  static std::optional<FenceFile> read(const std::string& directory);
  /// Replaces the file atomically and durably.
  Status write(const std::string& directory) const;

  bool operator==(const FenceFile&) const = default;
};

}  // namespace ticketd::store
