// Cryptographic hashes, and text encodings of bytes. For checksums see base/hash.h.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace ticketd {

/// sha1() returns 20 raw bytes, and sha256() returns 32.
std::string sha1(std::string_view bytes);
std::string sha256(std::string_view bytes);

/// Computes the SHA-256 of data that arrives in pieces.
class Sha256 {
 public:
  Sha256();
  void add(std::string_view bytes);
  /// Returns 32 raw bytes. Call it only once.
  std::string finish();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

std::string base64(std::string_view bytes);
/// Returns nullopt for text that base64() cannot produce.
std::optional<std::string> from_base64(std::string_view text);
/// Encodes in the base64 variant for file names and URLs (RFC 4648, section 5), without padding.
std::string base64url(std::string_view bytes);
inline bool is_of_base64url(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' ||
         c == '_';
}

std::string hexadecimal(std::string_view bytes);
/// Returns nullopt if there is an invalid digit, or an odd number of digits.
std::optional<std::string> from_hexadecimal(std::string_view digits);

}  // namespace ticketd
