#include "store/files/last_save.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <optional>

#include "base/text/times.h"
#include "store/files/layout.h"
#include "store/files/seal.h"

namespace ticketd::store {
namespace {

std::optional<std::uint64_t> modified_s(const std::string& path) {
  struct stat status {};
  // Some archives set all times to 0.
  if (::stat(path.c_str(), &status) != 0 || status.st_mtime <= 0) return std::nullopt;
  return status.st_mtime;
}

}  // namespace

std::uint64_t last_save_s(const std::string& directory) {
  const std::uint64_t journal_s =
      modified_s(in_directory(directory, kJournalFile)).value_or(now_s());
  return std::min(journal_s, sealed_s(in_directory(directory, kSealFile)).value_or(journal_s));
}

void keep_last_save(const std::string& directory, std::uint64_t time_s) {
  const std::string journal = in_directory(directory, kJournalFile);
  if (modified_s(journal) == time_s) return;
  const std::array<timespec, 2> times{{{0, UTIME_OMIT}, {static_cast<std::time_t>(time_s), 0}}};
  ::utimensat(AT_FDCWD, journal.c_str(), times.data(), 0);
}

}  // namespace ticketd::store
