#include "net/tls/validity.h"

#include <doctest/doctest.h>

#include "tests/net/tls/authority.h"

namespace ticketd::tls {

TEST_CASE("the error for an invalid certificate contains its date and the current time") {
  const Time noon{std::chrono::hours(12)};
  const CertificateFacts facts{{}, "", noon, noon + std::chrono::hours(1), "a.pem"};
  CHECK(validity_error(facts, noon).empty());
  CHECK(validity_error(facts, noon + std::chrono::hours(1)).empty());
  CHECK(validity_error(facts, noon - std::chrono::minutes(1)) ==
        "the certificate in a.pem is not valid before 1970-01-01 12:00 UTC; the time here is "
        "1970-01-01 11:59 UTC");
  CHECK(validity_error(facts, noon + std::chrono::hours(2)) ==
        "the certificate in a.pem expired at 1970-01-01 13:00 UTC; the time here is 1970-01-01 "
        "14:00 UTC");
}

TEST_CASE("a valid certificate can be replaced only by a valid one") {
  Authority authority("Shop CA");
  const auto make = [&](int begins, int ends) {
    const auto made =
        Context::for_clients({authority.issue({"DNS:a.example", begins, ends}), "", ""});
    REQUIRE(made);
    return *made;
  };
  const auto good = make(-1, 1);
  const auto renewed = make(-1, 30);
  const auto early = make(1, 30);
  const auto expired = make(-30, -1);
  CHECK(check_successor(*renewed, good.get(), now()));
  CHECK_FALSE(check_successor(*early, good.get(), now()));
  CHECK_FALSE(check_successor(*expired, good.get(), now()));
  // An invalid certificate is accepted if the current one is missing or also invalid.
  CHECK(check_successor(*early, nullptr, now()));
  CHECK(check_successor(*early, expired.get(), now()));
  CHECK(check_successor(*renewed, expired.get(), now()));
}

TEST_CASE("a certificate matches only the hosts that it names") {
  Authority authority("Shop CA");
  const auto made =
      Context::for_clients({authority.issue({"DNS:*.a.example,IP:10.0.0.7"}), "", ""});
  REQUIRE(made);
  CHECK(matches_any_host(**made, {"x.example", "t.a.example"}));
  CHECK(matches_any_host(**made, {"10.0.0.7"}));
  CHECK_FALSE(matches_any_host(**made, {"a.example", "10.0.0.8", "ignored.example"}));
}

}  // namespace ticketd::tls
