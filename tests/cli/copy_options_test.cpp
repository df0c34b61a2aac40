// The options of copy-tree.
#include <doctest/doctest.h>

#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("the options of copy-tree are parsed, and missing ones get defaults") {
  const auto plain = parsed<CopyTreeCommand>("copy-tree --from a:1,b:2 --from c:3 --to d:4").copy;
  CHECK(plain.from.servers == std::vector<std::string>{"a:1", "b:2", "c:3"});
  CHECK(plain.to.servers == std::vector<std::string>{"d:4"});
  CHECK(plain.top == "/");
  CHECK(plain.removal == copy::Removal::kNothing);
  const auto full = parsed<CopyTreeCommand>(
      "copy-tree --from a:1 --to d:4 --subtree /app --record f --delete copied --follow "
      "--container /locks/* --ttl /a=b/*=2m --from-auth x --to-auth y -o json");
  CHECK(full.copy.removal == copy::Removal::kCopied);
  CHECK(full.copy.follow);
  REQUIRE(full.copy.kinds.size() == 2);
  CHECK(full.copy.kinds[0].pattern == "/a=b/*");
  CHECK(full.copy.kinds[0].kind.ttl_ms == 120'000);
  CHECK(full.copy.kinds[1].kind.container);
  CHECK(full.from_auth == "x");
  CHECK(full.to_auth == "y");
  CHECK(full.json);
  const std::string both = "copy-tree --from a:1 --to d:4 ";
  CHECK(full.from_tls.ca.empty());
  const auto secure = parsed<CopyTreeCommand>(
      both + "--tls-ca to --from-tls-ca from --from-tls-cert me --to-tls-cert too");
  CHECK(secure.from_tls == tls::CertificateFiles{"me", "", "from"});
  CHECK(secure.to_tls == tls::CertificateFiles{"too", "", "to"});
  const auto inherited = parse_arguments(split(both), {{"TICKETD_TLS_CA=ca"}, {}});
  CHECK(std::get<CopyTreeCommand>(inherited.value().command).to_tls.ca.empty());
  CHECK(fault(both + "--from-tls-cert me").contains("add --from-tls-ca FILE"));
  CHECK(fault("copy-tree --to d:4").contains("--from HOST:PORT"));
  CHECK(fault(both + "--subtree /zookeeper/x").contains("reserved"));
  CHECK(fault(both + "--subtree app").contains("must be a path"));
  CHECK(fault(both + "--delete copied").contains("--record FILE"));
  CHECK(fault(both + "--delete none").contains("copied or all"));
  CHECK(fault(both + "--ttl /a").contains("--ttl"));
  CHECK(fault(both + "--follow --dry-run").contains("cannot be combined"));
}

}  // namespace
}  // namespace ticketd::cli
