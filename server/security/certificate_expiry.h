// Warns before the certificates of a node expire.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/tls/authorities.h"
#include "net/tls/certificate.h"

namespace ticketd::server {

/// Tracks when the active certificates expire, and logs warnings 14, 7, 3 and 1 days in advance.
/// Use only on the event loop's thread.
class CertificateExpiry {
 public:
  struct Certificate {
    tls::CertificateFacts facts;
    /// The last warning threshold that was reported, in days before expiry.
    std::chrono::days reminded = std::chrono::days::max();
  };

  explicit CertificateExpiry(asio::io_context& loop) : timer_(loop) {}

  /// `use` says to whom the certificate is presented, such as "clients". `facts` is unset if there
  /// is no longer a certificate for this use. If the `authorities` of the other side's certificates
  /// all expire earlier, their date and file count instead.
  void set(const std::string& use, std::optional<tls::CertificateFacts> facts,
           const tls::Authorities& authorities = {});
  /// The certificates, by their use.
  const std::map<std::string, Certificate>& certificates() const { return certificates_; }
  /// Unix time at which the first certificate expires, or 0 if there is none.
  std::uint64_t earliest_s() const;
  /// Returns true if a certificate is not valid yet.
  bool is_any_premature(tls::Time now) const;

  /// Returns the warnings that are due. Each one is returned only once.
  std::vector<std::string> reminders(tls::Time now);

 private:
  void check();

  std::map<std::string, Certificate> certificates_;
  asio::steady_timer timer_;
};

}  // namespace ticketd::server
