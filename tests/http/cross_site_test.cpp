#include "http/parser/cross_site.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

namespace ticketd::http {
namespace {

using Headers = std::vector<std::pair<std::string_view, std::string_view>>;

bool is_foreign(const Headers& headers, std::string_view host) {
  CrossSiteCheck cross_site;
  for (const auto& [name, value] : headers) cross_site.add(name, value);
  return cross_site.is_cross_site(host);
}

}  // namespace

TEST_CASE("a request without browser headers is not treated as cross-site") {
  for (const std::string_view host : {"", "tickets.example:8000", "localhost"}) {
    CHECK_FALSE(is_foreign({}, host));
    CHECK_FALSE(is_foreign({{"Accept", "x"}, {"X-Forwarded-Host", "shop.example"}}, host));
  }
}

TEST_CASE("Sec-Fetch-Site is trusted unless the page was loaded over plain HTTP") {
  constexpr std::string_view kHost = "tickets.example:8000";
  // The node may be behind a proxy with a different address.
  for (const std::string_view origin : {"https://tickets.example:8000", "https://shop.example",
                                        "http://localhost:8000", "null", ""}) {
    CHECK_FALSE(is_foreign({{"Origin", origin}, {"sec-fetch-site", "same-origin"}}, kHost));
    for (const std::string_view relation : {"cross-site", "same-site", "Same-Origin"}) {
      CHECK(is_foreign({{"origin", origin}, {"Sec-Fetch-Site", relation}}, kHost));
    }
  }
  // Requests from browser extensions are trusted, because the user has granted them access.
  CHECK_FALSE(is_foreign({{"Origin", "chrome-extension://id"}, {"Sec-Fetch-Site", "none"}}, kHost));
}

TEST_CASE("to prevent DNS rebinding, a plain HTTP origin with a host name is not trusted") {
  for (const std::string_view host : {"rebound.example:8000", "tickets", "127.0.0.1.example",
                                      "localhost.example", "notlocalhost", "1.2.3.4x"}) {
    const std::string origin = "http://" + std::string(host);
    CHECK(is_foreign({{"Origin", origin}}, host));
    CHECK(is_foreign({{"Origin", origin}, {"Sec-Fetch-Site", "same-origin"}}, host));
    // An HTTPS page counts as a different site, because one host may run different servers for HTTP
    // and HTTPS.
    CHECK(is_foreign({{"Origin", "https://" + std::string(host)}}, host));
  }
  for (const std::string_view host :
       {"localhost:8000", "tickets.localhost", "127.0.0.1:8000", "192.0.2.1", "[::1]:8000"}) {
    CHECK_FALSE(is_foreign({{"Origin", "http://" + std::string(host)}}, host));
    CHECK(is_foreign({{"Origin", "http://192.0.2.2"}}, host));
    for (const std::string_view hidden : {"null", "http://", "https://", "x"}) {
      CHECK(is_foreign({{"Origin", hidden}}, host));
    }
  }
}

}  // namespace ticketd::http
