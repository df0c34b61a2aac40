// Sets of trusted certificate authorities (CAs).
#pragma once

#include <openssl/types.h>

#include <map>
#include <optional>
#include <string>

#include "net/tls/certificate.h"

namespace ticketd::tls {

struct Authorities {
  /// The file from which the authorities were read. Empty if there is no such file, as with the
  /// system's trust store.
  std::string file{};
  /// Maps the digest of each authority's public key to the name of the authority. The digest does
  /// not change when the authority's certificate is renewed or copied.
  std::map<std::string, std::string> names{};
  /// The time at which the last authority expires. Unset if there is none.
  std::optional<Time> ends{};
};

/// Returns all authorities in an OpenSSL store.
Authorities authorities_of(const X509_STORE& store, const std::string& file);

/// Reads the authorities in a PEM file. Returns an empty set if the file cannot be read.
Authorities read_authorities(const std::string& file);

/// Returns the name of an authority that is in both sets, or an empty string.
std::string common_authority(const Authorities& one, const Authorities& other);

/// Returns the name of an authority in `file` that was signed by an authority in the file
/// `signers`. Returns an empty string if there is none, or if a file cannot be read.
std::string authority_signed_by(const std::string& file, const std::string& signers);

}  // namespace ticketd::tls
