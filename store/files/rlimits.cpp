#include "store/files/rlimits.h"

#include <sys/resource.h>

#include <algorithm>
#include <string>

#include "base/text/format.h"

namespace ticketd::store {
namespace {

/// Limits the address space that a huge database takes. LMDB keeps the pages of a transaction in
/// memory, so checkpoints are far smaller than this.
constexpr std::uint64_t kCopyBytesMax = std::uint64_t{64} << 30;

std::uint64_t limit_of(decltype(RLIMIT_FSIZE) resource) {
  rlimit allowed = {};
  return getrlimit(resource, &allowed) == 0 ? allowed.rlim_cur : RLIM_INFINITY;
}

}  // namespace

Status check_limits(std::uint64_t map_bytes) {
  struct Limit {
    decltype(RLIMIT_FSIZE) resource;
    const char* what;
    const char* cure;
  };
  constexpr Limit kLimits[] = {
      {RLIMIT_FSIZE, "the size of a file", "`ulimit -f unlimited`, or LimitFSIZE= in systemd"},
      {RLIMIT_AS, "the address space of this process",
       "`ulimit -v unlimited`, or LimitAS= in systemd"},
  };
  for (const Limit& each : kLimits) {
    const std::uint64_t allowed = limit_of(each.resource);
    if (allowed >= map_bytes) continue;
    return Error{
        formatted("{} is limited to {} MB, which is less than --db-size {}: raise the limit ({}), "
                  "or choose a smaller --db-size",
                  each.what, allowed >> 20, map_bytes >> 20, each.cure)};
  }
  return {};
}

std::uint64_t file_bytes_max(std::uint64_t map_bytes) {
  const std::uint64_t wanted = map_bytes + std::min(2 * map_bytes, kCopyBytesMax);
  // Leave half of a limited address space to the rest of the process.
  return std::max(map_bytes, std::min({wanted, limit_of(RLIMIT_FSIZE), limit_of(RLIMIT_AS) / 2}));
}

}  // namespace ticketd::store
