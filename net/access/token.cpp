#include "net/access/token.h"

#include <openssl/rand.h>

#include <algorithm>
#include <cstddef>

#include "base/check.h"
#include "base/digest.h"

namespace ticketd::access {

namespace {

constexpr std::string_view kPrefix = "tkt_";
constexpr std::size_t kRandomBytes = 32;
constexpr std::size_t kTokenBytes = kPrefix.size() + (4 * kRandomBytes + 2) / 3;

}  // namespace

std::string new_token() {
  std::string bytes(kRandomBytes, '\0');
  ENSURE_EQ(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), kRandomBytes), 1);
  return std::string(kPrefix) + base64url(bytes);
}

std::optional<std::string> digest_of(std::string_view token) {
  if (token.size() != kTokenBytes || !token.starts_with(kPrefix) ||
      !std::all_of(token.begin(), token.end(), is_of_base64url)) {
    return std::nullopt;
  }
  return sha256(token);
}

}  // namespace ticketd::access
