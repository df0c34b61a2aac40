// The files of a certificate, its key and its authorities.
#pragma once

#include <string>
#include <vector>

namespace ticketd::tls {

/// Paths of files in the PEM format.
struct CertificateFiles {
  /// File with the certificate, followed by the intermediate certificates. Empty if there is no
  /// certificate.
  std::string certificate;
  /// File with the private key. Empty if the key is in the same file as the certificate.
  std::string key;
  /// File with the trusted authorities. A peer's certificate must be issued by one of them. Empty
  /// if peers need no certificate.
  std::string ca;

  std::vector<std::string> paths() const {
    std::vector<std::string> given{certificate, key, ca};
    std::erase(given, "");
    return given;
  }

  bool operator==(const CertificateFiles&) const = default;
};

}  // namespace ticketd::tls
