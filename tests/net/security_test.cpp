// Which connections a port accepts, and the errors for all others.
#include "net/security.h"

#include <doctest/doctest.h>

#include "net/wire/codec.h"

namespace ticketd::net {
namespace {

using tls::Mode;

Security secured(Mode mode, const std::string& lines) {
  return {mode, tls::Context::for_members(*tls::parse_cluster_keys(lines, "cluster.key")), {}};
}

std::string identity(const std::string& line) {
  return tls::parse_cluster_keys(line, "")->identities();
}

TEST_CASE("the TLS mode decides how the node dials and which connections it accepts") {
  const std::string key = tls::new_cluster_key();
  const std::string id = identity(key);
  struct Expected {
    Mode mode;
    bool accepts_plain, accepts_tls, dials_tls;
  };
  for (const Expected& each :
       {Expected{Mode::kOff, true, false, false}, Expected{Mode::kAccept, true, true, false},
        Expected{Mode::kPrefer, true, true, true}, Expected{Mode::kRequire, false, true, true}}) {
    const std::string mode = to_string(each.mode);
    CAPTURE(mode);
    const Security security = secured(each.mode, key);
    CHECK(security.takes(protection_of(nullptr)) == each.accepts_plain);
    CHECK(security.takes(id) == each.accepts_tls);
    CHECK(security.outgoing_protection() == (each.dials_tls ? id : protection_of(nullptr)));
    CHECK(security.check_first_frame(nullptr, ClientHello{}).ok() == each.accepts_plain);
  }
}

TEST_CASE("the first cluster key is used for dialing, and every listed key is accepted") {
  const std::string old = tls::new_cluster_key(), fresh = tls::new_cluster_key();
  const Security both = secured(Mode::kRequire, fresh + "\n" + old);
  CHECK(both.outgoing_protection() == identity(fresh));
  CHECK(both.takes(identity(old)));
  CHECK(both.report().keys == identity(fresh) + ", " + identity(old));
  CHECK_FALSE(secured(Mode::kRequire, fresh).takes(identity(old)));
}

TEST_CASE("a peer's explanation after a TLS alert is quoted and truncated in the error") {
  std::string received("\x15\x03\x03\x00\x02\x02\x28", 7);
  CHECK(explanation_after_alert(received).empty());
  std::string refusal = received;
  encode(Refused{Refused::Reason::kRemoved, 1, {}, "go\naway"}, refusal);
  CHECK(explanation_after_alert(refusal) == "; it says \"go\\x0aaway\"");
  CHECK(explanation_after_alert(refusal.substr(0, refusal.size() - 1)).empty());
  encode(Welcome{}, received);
  CHECK(explanation_after_alert(received).empty());
  std::string long_one;
  encode(Refused{Refused::Reason::kRemoved, 1, {}, std::string(1'000, 'x')}, long_one);
  CHECK(explanation_after_alert(long_one).size() < 250);
}

}  // namespace
}  // namespace ticketd::net
