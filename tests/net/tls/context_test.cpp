#include "net/tls/context.h"

#include <doctest/doctest.h>

#include "tests/net/tls/authority.h"

namespace ticketd::tls {

namespace {

std::string error_of(const CertificateFiles& files) {
  const auto made = Context::for_clients(files);
  return made ? "" : made.error().message;
}

}  // namespace

TEST_CASE("a TLS context knows the names, the issuer and the validity of its certificate") {
  Authority authority("Shop CA");
  const auto made = Context::for_clients(
      {authority.issue({"DNS:a.example,DNS:*.b.example,IP:10.0.0.7,IP:::1"}), "", ""});
  REQUIRE(made);
  const CertificateFacts& facts = *(*made)->certificate();
  CHECK(format_names(facts) == "a.example, *.b.example, 10.0.0.7, ::1");
  CHECK(facts.issuer == "/CN=Shop CA");
  CHECK(facts.ends - facts.begins == std::chrono::days(31));
}

TEST_CASE("the error for a wrong certificate or key file names the file and the problem") {
  Authority authority("Shop CA");
  const std::string good = authority.issue({"DNS:a.example"});
  const std::string other = authority.issue({"DNS:a.example"});
  const std::string text = authority.write("hello\n");
  const std::string content = content_of(good);
  const std::string bare = authority.write(content.substr(0, content.find("-----BEGIN PRIVATE")));
  CHECK(error_of({good, "", ""}).empty());
  CHECK(error_of({good, good, authority.file()}).empty());
  CHECK(error_of({"/nowhere.pem", "", ""}) ==
        "cannot read /nowhere.pem: No such file or directory");
  CHECK(error_of({good, "", "/nowhere.pem"}).starts_with("cannot read /nowhere.pem"));
  CHECK(error_of({text, "", ""}).starts_with(text + " contains no certificate in PEM format"));
  CHECK(error_of({good, "", text}).starts_with(text + " contains no certificate in PEM format"));
  const std::string no_key = bare + " contains no private key in PEM format: set its file with ";
  CHECK(error_of({bare, "", ""}) == no_key + "--tls-key");
  const auto member = Context::for_members(CertificateFiles{bare, "", authority.file()});
  REQUIRE_FALSE(member);
  CHECK(member.error().message == no_key + "--peer-key");
  CHECK(error_of({good, other, ""}) ==
        "the key in " + other + " does not match the certificate in " + good);
}

TEST_CASE("the error for a weak certificate says that it is weak") {
  Authority authority("Shop CA");
  const std::string weak = authority.issue({.names = "DNS:a.example", .rsa_bits = 1024});
  CHECK(error_of({weak, "", ""})
            .starts_with("a certificate in " + weak +
                         " is too weak (ee key too small): use one with"));
}

TEST_CASE("the node's own certificate must be the first in its file") {
  Authority authority("Shop CA");
  const std::string good = authority.issue({"DNS:a.example"});
  const std::string behind = authority.write(authority.content() + content_of(good));
  CHECK(error_of({behind, "", ""}) ==
        "the first certificate in " + behind + " does not match the key in " + behind +
            ", but a later one does: put the node's own certificate first");
}

TEST_CASE("an encrypted key is refused without a prompt, and the error says how to decrypt it") {
  Authority authority("Shop CA");
  const std::string good = authority.issue({"DNS:a.example"});
  const std::string key = authority.write(
      "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n"
      "DEK-Info: AES-128-CBC,00112233445566778899AABBCCDDEEFF\n\nAAAAAAAAAAAAAAAAAAAAAA==\n"
      "-----END RSA PRIVATE KEY-----\n");
  CHECK(error_of({good, key, ""}) == "the key in " + key +
                                         " is encrypted. Decrypt it with `openssl pkey -in " + key +
                                         "`, and use the output as the key file");
}

}  // namespace ticketd::tls
