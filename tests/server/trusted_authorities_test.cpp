#include "server/security/trusted_authorities.h"

#include <doctest/doctest.h>

#include <filesystem>

#include "tests/net/tls/authority.h"

namespace ticketd::server {

namespace {

namespace fs = std::filesystem;

const SecurityOptions kNothing;
const std::vector<std::string> kNoStores;

std::string error_of(const Status& status) { return status ? "" : status.error().message; }

/// Writes a new file with the certificates of `other` and `authority`.
std::string bundle(tls::Authority& authority, tls::Authority& other) {
  return authority.write(other.content() + authority.content());
}

}  // namespace

TEST_CASE("an authority cannot be trusted for both members and clients, even in separate files") {
  tls::Authority shop("Shop CA");
  tls::Authority other("Other CA");
  const std::string copy = bundle(shop, other);
  TrustedAuthorities authorities(kNoStores);
  SecurityOptions options;
  options.client_certificate.ca = copy;
  const std::string expected = "the authority /CN=Shop CA is in " + shop.file() +
                               " (--peer-ca) and in " + copy + " (--client-ca)";
  const tls::Authorities members = tls::read_authorities(shop.file());
  CHECK(error_of(authorities.set_members(members, options)).starts_with(expected));
  options.peer_names = {"*.tickets.example"};
  CHECK(authorities.set_members(members, options));
  CHECK(authorities.set_clients(tls::read_authorities(copy)));
  // Members and clients now share an authority, so --peer-names can no longer be removed.
  CHECK(error_of(authorities.set_members(members, kNothing)).starts_with(expected));
}

TEST_CASE("members and clients cannot use two CAs if one CA has signed the other") {
  const tls::Authority shop("Shop CA");
  const tls::Authority below("Tickets CA", &shop);
  for (const bool members_below : {false, true}) {
    const tls::Authority& members = members_below ? below : shop;
    const tls::Authority& clients = members_below ? shop : below;
    TrustedAuthorities authorities(kNoStores);
    REQUIRE(authorities.set_members(tls::read_authorities(members.file()), kNothing));
    const std::string fault =
        error_of(authorities.set_clients(tls::read_authorities(clients.file())));
    CHECK(fault.starts_with("the authority /CN=Tickets CA"));
    CHECK(fault.contains("signed by an authority in "));
  }
}

TEST_CASE("a reload cannot add an authority for clients that is already trusted for members") {
  tls::Authority shop("Shop CA");
  tls::Authority other("Other CA");
  TrustedAuthorities authorities(kNoStores);
  REQUIRE(authorities.set_members(tls::read_authorities(shop.file()), kNothing));
  CHECK(authorities.set_clients(tls::read_authorities(other.file())));
  CHECK_FALSE(authorities.set_clients(tls::read_authorities(bundle(shop, other))));
  // The failed change left `other` trusted for clients, so members still cannot use it.
  CHECK_FALSE(authorities.set_members(tls::read_authorities(other.file()), kNothing));
  authorities.forget_clients();
  CHECK(authorities.set_members(tls::read_authorities(other.file()), kNothing));
  authorities.forget_members();
  CHECK(authorities.set_clients(tls::read_authorities(bundle(shop, other))));
}

TEST_CASE("a publicly trusted authority is refused for members") {
  tls::Authority shop("Shop CA");
  tls::Authority other("Other CA");
  const std::string store = bundle(shop, other);
  TrustedAuthorities authorities({"/nowhere.pem", store});
  const Status refused = authorities.set_members(tls::read_authorities(shop.file()), kNothing);
  CHECK(error_of(refused).starts_with("the authority /CN=Shop CA is in " + shop.file() +
                                      " (--peer-ca) and in " + store + ", a public trust store"));
  SecurityOptions options;
  options.peer_names = {"*.tickets.example"};
  CHECK(authorities.set_members(tls::read_authorities(shop.file()), options));
}

TEST_CASE("the system's certificate store is recognized under any path") {
  const fs::path store = "/etc/ssl/certs/ca-certificates.crt";
  if (!fs::exists(store)) return;
  const std::string renamed = store.parent_path() / "." / store.filename();
  CHECK_FALSE(TrustedAuthorities().set_members(tls::read_authorities(renamed), kNothing));
}

}  // namespace ticketd::server
