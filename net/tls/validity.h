// Checks the dates and host names of certificates.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "net/tls/certificate.h"
#include "net/tls/context.h"

namespace ticketd::tls {

Time now();

/// Returns an empty string if the certificate is valid at `time`. Otherwise returns an error
/// message that names the certificate's file and the relevant dates.
std::string validity_error(const CertificateFacts& certificate, Time time);

/// Fails if `next` would replace a valid certificate with one that has expired or is not valid yet,
/// because every client would then fail. `current` may be null.
Status check_successor(const Context& next, const Context* current, Time time);

/// Flags for OpenSSL's host name checks. With these flags, the checks ignore the common name.
extern const unsigned kHostCheckFlags;

/// Returns true if the certificate contains `host`, which is a name or an IP address.
bool matches_host(X509& certificate, const std::string& host);

/// Returns true if the certificate of `context` contains one of the hosts.
bool matches_any_host(const Context& context, const std::vector<std::string>& hosts);

}  // namespace ticketd::tls
