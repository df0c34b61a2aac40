#include "net/tls/cluster_key.h"

#include <openssl/rand.h>

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "base/digest.h"
#include "base/text/ascii.h"
#include "base/text/format.h"
#include "base/text/text_decoder.h"

namespace ticketd::tls {

namespace {

constexpr std::string_view kPrefix = "ck_";
constexpr std::size_t kTokenBytes = 32;
constexpr std::string_view kHow =
    ": copy the file from another member, or create a key for a new cluster with `ticketd key`";

/// Returns the 32 bytes of a key, or nullopt if `text` is not a key.
std::optional<std::string> decode(std::string_view text) {
  if (!text.starts_with(kPrefix)) return std::nullopt;
  text.remove_prefix(kPrefix.size());
  std::string padded = std::string(text) + "=";
  std::ranges::replace(padded, '-', '+');
  std::ranges::replace(padded, '_', '/');
  std::optional<std::string> bytes = from_base64(padded);
  if (!bytes || bytes->size() != kTokenBytes || base64url(*bytes) != text) return std::nullopt;
  return bytes;
}

std::string identity_of(std::string_view token) {
  return "ticketd-" + hexadecimal(sha256(token).substr(0, 4));
}

}  // namespace

std::string ClusterKeys::identities() const {
  std::string all;
  for (const ClusterKey& key : keys) all += (all.empty() ? "" : ", ") + key.identity;
  return all;
}

std::string new_cluster_key() {
  std::string token(kTokenBytes, '\0');
  ENSURE_EQ(RAND_bytes(reinterpret_cast<unsigned char*>(token.data()), kTokenBytes), 1);
  return std::string(kPrefix) + base64url(token);
}

bool is_cluster_key(std::string_view text) { return decode(text).has_value(); }

Result<ClusterKeys> parse_cluster_keys(std::string_view content, const std::string& file) {
  ClusterKeys parsed{file, {}};
  const Result<std::string> plain = plain_text(content);
  if (!plain) return Error{file + ": " + plain.error().message};
  content = *plain;
  for (std::size_t number = 1; !content.empty(); ++number) {
    const std::string_view line = trimmed(content.substr(0, content.find('\n')));
    content.remove_prefix(std::min(content.size(), content.find('\n')));
    if (!content.empty()) content.remove_prefix(1);
    if (line.empty() || line.front() == '#') continue;
    const std::string where = formatted("line {} of {}", number, file);
    if (parsed.keys.size() == kClusterKeysMax) {
      return Error{formatted("{}: a key file can hold at most {} keys", where, kClusterKeysMax)};
    }
    const auto token = decode(line);
    if (!token) return Error{formatted("{} is not a cluster key{}", where, kHow)};
    parsed.keys.push_back({*token, identity_of(*token)});
  }
  if (parsed.keys.empty()) return Error{formatted("{} contains no cluster key{}", file, kHow)};
  return parsed;
}

}  // namespace ticketd::tls
