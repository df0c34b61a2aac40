#include "server/security/certificate_expiry.h"

#include <algorithm>
#include <iterator>

#include "base/log/logger.h"
#include "base/text/format.h"
#include "net/tls/validity.h"

namespace ticketd::server {

namespace {

using std::chrono::days;

/// A warning is logged when a certificate's remaining lifetime drops to each of these values. 0
/// means that the certificate has expired.
constexpr days kReminders[] = {days(0), days(1), days(3), days(7), days(14)};
constexpr std::chrono::hours kBetweenReminders{1};

}  // namespace

void CertificateExpiry::set(const std::string& use, std::optional<tls::CertificateFacts> facts,
                            const tls::Authorities& authorities) {
  certificates_.erase(use);
  if (!facts) return;
  logger::info("the certificate for {} in {} is issued to {}, and expires at {}", use, facts->file,
               tls::format_names(*facts), tls::in_words(facts->ends));
  const tls::Time now = tls::now();
  const std::string fault = tls::validity_error(*facts, now);
  if (!fault.empty()) logger::warn("{}: {} will reject it", fault, use);
  const days reminded = now > facts->ends ? days(0) : days::max();
  if (authorities.ends && *authorities.ends < facts->ends) {
    facts->ends = *authorities.ends;
    facts->file = authorities.file;
  }
  certificates_[use] = {*facts, reminded};
  check();
}

std::uint64_t CertificateExpiry::earliest_s() const {
  std::uint64_t first = 0;
  for (const auto& [_, certificate] : certificates_) {
    // 0 means "no certificate", so use 1 for a certificate that expired before 1970.
    const std::int64_t since = certificate.facts.ends.time_since_epoch().count();
    const auto end = static_cast<std::uint64_t>(std::max<std::int64_t>(1, since));
    first = first == 0 ? end : std::min(first, end);
  }
  return first;
}

bool CertificateExpiry::is_any_premature(tls::Time now) const {
  return std::ranges::any_of(certificates_,
                             [now](const auto& each) { return now < each.second.facts.begins; });
}

std::vector<std::string> CertificateExpiry::reminders(tls::Time now) {
  std::vector<std::string> reminders;
  for (auto& [use, certificate] : certificates_) {
    const auto left = certificate.facts.ends - now;
    const auto* reached = std::find_if(std::begin(kReminders), std::end(kReminders),
                                       [&left](days each) { return left <= each; });
    if (reached == std::end(kReminders) || *reached >= certificate.reminded) continue;
    certificate.reminded = *reached;
    reminders.push_back(formatted(
        "the certificate for {} in {} {} at {}: renew it", use, certificate.facts.file,
        *reached == days(0) ? "expired" : "expires", tls::in_words(certificate.facts.ends)));
  }
  return reminders;
}

void CertificateExpiry::check() {
  for (const std::string& reminder : reminders(tls::now())) logger::warn("{}", reminder);
  timer_.expires_after(kBetweenReminders);
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) check();
  });
}

}  // namespace ticketd::server
