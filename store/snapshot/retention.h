// Decides which snapshot files to keep.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

namespace ticketd::store {

/// Maximum number of files to keep: the newest one, and one that a slow receiver may still be
/// reading.
inline constexpr std::size_t kSnapshotFilesMax = 2;

/// Returns the file to delete, or end() if there is none. Always keeps the newest file and the most
/// recently read one. `File` must have the fields `snapshot_id` and `last_read`. A higher
/// `last_read` means a more recent read, and 0 means that the file was never read.
template <class File>
typename std::vector<File>::iterator snapshot_to_delete(std::vector<File>& files) {
  if (files.size() <= kSnapshotFilesMax) {
    return files.end();
  }
  const auto newest =
      std::max_element(files.begin(), files.end(),
                       [](const File& a, const File& b) { return a.snapshot_id < b.snapshot_id; });
  auto least = files.end();
  for (auto file = files.begin(); file != files.end(); ++file) {
    if (file != newest && (least == files.end() || file->last_read < least->last_read)) {
      least = file;
    }
  }
  return least;
}

}  // namespace ticketd::store
