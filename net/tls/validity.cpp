#include "net/tls/validity.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <chrono>

#include "base/text/format.h"

namespace ticketd::tls {

Time now() {
  return std::chrono::time_point_cast<std::chrono::seconds>(std::chrono::system_clock::now());
}

std::string validity_error(const CertificateFacts& certificate, Time time) {
  const bool begins_later = time < certificate.begins;
  if (!begins_later && time <= certificate.ends) return {};
  return formatted("the certificate in {}{}; the time here is {}", certificate.file,
                   begins_later ? " is not valid before " + in_words(certificate.begins)
                                : " expired at " + in_words(certificate.ends),
                   in_words(time));
}

const unsigned kHostCheckFlags =
    X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;

bool matches_host(X509& certificate, const std::string& host) {
  return X509_check_ip_asc(&certificate, host.c_str(), 0) == 1 ||
         X509_check_host(&certificate, host.data(), host.size(), kHostCheckFlags, nullptr) == 1;
}

bool matches_any_host(const Context& context, const std::vector<std::string>& hosts) {
  X509* const own = SSL_CTX_get0_certificate(context.get());
  return std::any_of(hosts.begin(), hosts.end(),
                     [own](const std::string& host) { return matches_host(*own, host); });
}

Status check_successor(const Context& next, const Context* current, Time time) {
  if (!next.certificate() || current == nullptr || !current->certificate()) return {};
  const std::string fault = validity_error(*next.certificate(), time);
  if (fault.empty() || !validity_error(*current->certificate(), time).empty()) return {};
  return Error{fault};
}

}  // namespace ticketd::tls
