#include "store/limits.h"

#include <sys/resource.h>

#include <string>

namespace ticketd::store {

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
    rlimit allowed = {};
    if (getrlimit(each.resource, &allowed) != 0 || allowed.rlim_cur >= map_bytes) continue;
    return Error{std::string(each.what) + " is limited to " +
                 std::to_string(allowed.rlim_cur >> 20) + " MB, which is less than --db-size " +
                 std::to_string(map_bytes >> 20) + ": raise the limit (" + each.cure +
                 "), or choose a smaller --db-size"};
  }
  return {};
}

}  // namespace ticketd::store
