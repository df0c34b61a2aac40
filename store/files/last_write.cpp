#include "store/files/last_write.h"

#include <sys/stat.h>

#include <algorithm>

#include "store/files/layout.h"
#include "store/files/seal.h"

namespace ticketd::store {

std::uint64_t last_write_s(const std::string& directory) {
  struct stat journal {};
  const bool has_time =
      ::stat(in_directory(directory, kJournalFile).c_str(), &journal) == 0 && journal.st_mtime > 0;
  return std::max(has_time ? static_cast<std::uint64_t>(journal.st_mtime) : 0,
                  sealed_s(in_directory(directory, kSealFile)).value_or(0));
}

}  // namespace ticketd::store
