// The file `member`: lets a node repair itself when its database is unreadable.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "store/disk.h"

namespace ticketd::store {

/// A running node rewrites this file from time to time, so losing it does no harm.
struct MemberFile {
  /// `identity.contacts` lists all other members.
  Identity identity;
  /// Unix time at which the node last finished verifying its data, or 0.
  std::uint64_t verified_s = 0;
  /// Number of repairs so far, and the Unix times of the latest ones, oldest first.
  std::uint64_t repairs = 0;
  std::vector<std::uint64_t> repaired_s;

  /// Returns nullopt if the file is missing or damaged.
  static std::optional<MemberFile> read(const std::string& directory);
  /// Replaces the file atomically and durably.
  Status write(const std::string& directory) const;

  bool operator==(const MemberFile&) const = default;
};

}  // namespace ticketd::store
