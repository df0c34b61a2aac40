// Properties of a certificate, for messages and checks.
#pragma once

#include <openssl/types.h>

#include <chrono>
#include <string>
#include <vector>

namespace ticketd::tls {

using Time = std::chrono::sys_seconds;

struct CertificateFacts {
  /// The host names and IP addresses for which the certificate is valid. The common name is
  /// ignored.
  std::vector<std::string> names;
  std::string issuer;
  Time begins;
  Time ends;
  /// The file from which the certificate was read. Empty if a peer has sent it.
  std::string file{};
};

CertificateFacts facts_of(const X509& certificate);

/// Formats a name for messages, such as "/O=Shop/CN=Shop CA".
std::string in_words(const X509_NAME& name);

/// Lists the names in a certificate for messages, such as "a.example, 10.0.0.7".
std::string format_names(const CertificateFacts& facts);

/// Formats a time for messages, such as "2026-12-20 11:08 UTC".
std::string in_words(Time time);

}  // namespace ticketd::tls
