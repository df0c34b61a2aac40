// Options for authentication and TLS.
#include <doctest/doctest.h>

#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

using server::Tls;

server::SecurityOptions security_of(const std::string& line) {
  CAPTURE(line);
  const Result<Invocation> invocation = parse_arguments(split(line));
  REQUIRE_MESSAGE(invocation.ok(), (invocation.ok() ? "" : invocation.error().message));
  return std::get<RunCommand>(invocation->command).node.security;
}

std::string fault_of(const std::string& line) {
  const Result<Invocation> invocation = parse_arguments(split(line));
  REQUIRE_FALSE(invocation.ok());
  return invocation.error().message;
}

}  // namespace

TEST_CASE("TLS is required if a key or certificate is given, unless an option sets another mode") {
  CHECK(security_of("") == server::SecurityOptions{});
  CHECK(security_of("--cluster-key k").peer_tls == Tls::kRequire);
  CHECK(security_of("--cluster-key k").client_tls == Tls::kOff);
  CHECK(security_of("--peer-cert c --peer-ca a").peer_tls == Tls::kRequire);
  CHECK(security_of("--cluster-key k --peer-tls prefer").peer_tls == Tls::kPrefer);
  CHECK(security_of("--cluster-key k --peer-tls off").peer_tls == Tls::kOff);
  CHECK(security_of("--tls-cert c").client_tls == Tls::kRequire);
  CHECK(security_of("--tls-cert c --client-tls accept").client_tls == Tls::kAccept);
}

TEST_CASE("inconsistent security options are refused with advice") {
  CHECK(fault_of("--peer-tls accept") == "--peer-tls: accept needs --cluster-key or --peer-cert");
  CHECK(fault_of("--client-tls require") == "--client-tls: require needs --tls-cert");
  CHECK(fault_of("--client-tls prefer --tls-cert c").starts_with("--client-tls: must be"));
  CHECK(fault_of("--cluster-key k --peer-cert c --peer-ca a") ==
        "--cluster-key and --peer-cert cannot be combined: use only one of them");
  CHECK(fault_of("--peer-cert c").starts_with("--peer-cert and --peer-ca require each other"));
  CHECK(fault_of("--peer-names x").starts_with("--peer-names requires"));
  CHECK(fault_of("--tls-key k").starts_with("--tls-key and --client-ca require"));
  CHECK(fault_of("--access a --open-access").starts_with("--open-access cannot be"));
}

TEST_CASE("a token is read from a file or the environment, never from the command line") {
  const auto token = [](const std::string& line, std::vector<std::string> environment) {
    const auto invocation = parse_arguments(split(line), {std::move(environment), {}});
    REQUIRE(invocation.ok());
    return invocation->token;
  };
  CHECK(token("next --token-file f --tls-ca c", {}).file == "f");
  CHECK(token("next --token-file f --tls-ca c", {}).authorities == "c");
  CHECK(token("next", {"TICKETD_TOKEN=tkt_x", "TICKETD_TLS_CA=c"}).text == "tkt_x");
  CHECK(token("next", {"TICKETD_TOKEN=tkt_x", "TICKETD_TLS_CA=c"}).authorities == "c");
  CHECK(fault_of("next --token tkt_x").contains("--token-file"));
  const auto shown = parse_arguments({"config"}, {{"TICKETD_TOKEN=tkt_x"}, {}});
  REQUIRE(shown.ok());
  CHECK(std::get<ConfigCommand>(shown->command).text.find("TOKEN") == std::string::npos);
}

}  // namespace ticketd::cli
