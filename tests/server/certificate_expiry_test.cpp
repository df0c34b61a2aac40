#include "server/security/certificate_expiry.h"

#include <doctest/doctest.h>

#include "net/tls/validity.h"

namespace ticketd::server {

TEST_CASE(
    "a warning is due 14, 7, 3 and 1 days before a certificate expires, and when it expires") {
  using std::chrono::days;
  using std::chrono::hours;
  asio::io_context loop;
  CertificateExpiry expiry(loop);
  const auto now =
      std::chrono::time_point_cast<std::chrono::seconds>(std::chrono::system_clock::now());
  const tls::Time end = now + days(100);
  const auto seconds = [](tls::Time at) {
    return static_cast<std::uint64_t>(at.time_since_epoch().count());
  };
  CHECK(expiry.earliest_s() == 0);
  expiry.set("clients", tls::CertificateFacts{{"a.example"}, "", now, end, "a.pem"});
  expiry.set("members", tls::CertificateFacts{{"a.example"}, "", now, end + days(900), "b.pem"});
  CHECK(expiry.earliest_s() == seconds(end));
  std::vector<long> warned;
  for (tls::Time at = end - days(20); at < end + days(3); at += hours(1)) {
    for (const std::string& reminder : expiry.reminders(at)) {
      warned.push_back(std::chrono::duration_cast<hours>(end - at).count());
      CHECK(reminder == "the certificate for clients in a.pem " +
                            std::string(at < end ? "expires at " : "expired at ") +
                            tls::in_words(end) + ": renew it");
    }
  }
  CHECK(warned == std::vector<long>{336, 168, 72, 24, 0});
  // The renewed certificate gets its own warnings.
  expiry.set("clients", tls::CertificateFacts{{"a.example"}, "", now, end + days(90), "a.pem"});
  CHECK(expiry.reminders(end).empty());
  CHECK(expiry.reminders(end + days(80)).size() == 1);
  expiry.set("clients", std::nullopt);
  CHECK(expiry.earliest_s() == seconds(end + days(900)));
  CHECK(expiry.reminders(end + days(89)).empty());
}

TEST_CASE("authorities that expire before the certificate are reported in its place") {
  using std::chrono::days;
  asio::io_context loop;
  CertificateExpiry expiry(loop);
  const tls::Time begins = tls::now() + days(1), ends = begins + days(100);
  const tls::CertificateFacts own{{"a.example"}, "", begins, ends, "a.pem"};
  for (const days later : {days(-1), days(1)}) {
    expiry.set("clients", own, {.file = "ca.pem", .ends = ends + later});
    CHECK(expiry.reminders(ends).at(0).contains(later < days(0) ? " ca.pem " : " a.pem "));
    CHECK(expiry.is_any_premature(begins - days(1)));
    CHECK_FALSE(expiry.is_any_premature(begins));
  }
}

}  // namespace ticketd::server
