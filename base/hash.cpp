#include "base/hash.h"

#define XXH_INLINE_ALL  // most inputs have only a few bytes
#include <xxhash.h>

namespace ticketd {

[[gnu::flatten]] std::uint64_t hash64(std::string_view bytes, std::uint64_t seed) {
  return XXH64(bytes.data(), bytes.size(), seed);
}

std::uint64_t quick_hash(std::string_view bytes) { return XXH3_64bits(bytes.data(), bytes.size()); }

}  // namespace ticketd
