// Simulates what a power cut does to the files of a process that ran with the shim (shim/disk.h).
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "base/random.h"
#include "base/result.h"

namespace ticketd::jepsen {

struct Lost {
  /// Number of 512-byte sectors that were reverted to earlier contents, and number of sectors that
  /// were at risk.
  std::uint64_t sectors = 0, sectors_at_risk = 0;
  /// Number of files whose size was reverted.
  std::uint64_t sizes = 0;
  /// Number of directory changes that were undone, and number that could have been undone. A
  /// directory change creates, renames or removes a file.
  std::uint64_t names = 0, names_at_risk = 0;

  bool operator==(const Lost&) const = default;
};

/// Returns text such as "3 of 8 sectors, 0 sizes, 1 of 1 names".
std::string describe(const Lost& lost);

/// Undoes a random part of the changes since the last sync: everything, nothing, or anything in
/// between. Each affected sector independently reverts to a version that it has had since that
/// sync, and so does each file size. The creation, renaming and removal of files is undone in
/// reverse order, back to a random point. File metadata that the kernel keeps only in memory is
/// lost as well. Afterwards, the remaining data counts as durable, and the shim's logs are empty.
/// Requires that no process is using the files.
Result<Lost> cut_power(const std::filesystem::path& shim, const std::filesystem::path& data,
                       Random& random);

/// Clears the shim's logs. Call this after deleting the data directory.
void forget_unsynced(const std::filesystem::path& shim);

}  // namespace ticketd::jepsen
