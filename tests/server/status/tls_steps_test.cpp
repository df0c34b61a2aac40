#include "server/status/tls_steps.h"

#include <doctest/doctest.h>

namespace ticketd::status {
namespace {

using tls::Mode;

std::vector<MemberRow> members(std::vector<std::optional<net::TlsReport>> reports) {
  std::vector<MemberRow> rows;
  for (auto& report : reports) {
    MemberRow& row = rows.emplace_back();
    row.member.id = {raft::NodeId(rows.size()), raft::Incarnation(1)};
    row.status.emplace();
    row.status->tls = std::move(report);
  }
  return rows;
}

net::TlsReport at(Mode mode, std::string keys = "ticketd-00000001", bool settled = true) {
  return {mode, std::move(keys), settled};
}

}  // namespace

TEST_CASE("no TLS migration advice is shown for a cluster that does not use TLS") {
  CHECK(tls_steps({}).empty());
  CHECK(tls_steps(members({net::TlsReport{}, std::nullopt})).empty());
}

TEST_CASE("if all members have the same TLS mode, the status suggests the next mode") {
  for (const auto& [mode, next] :
       {std::pair{Mode::kOff, "accept"}, {Mode::kAccept, "prefer"}, {Mode::kPrefer, "require"}}) {
    const std::string steps = tls_steps(members({at(mode), at(mode)}));
    CHECK(steps ==
          std::string(to_string(mode)) +
              " on all members, with ticketd-00000001; the next step is safe: --peer-tls " + next);
  }
  CHECK(tls_steps(members({at(Mode::kRequire), at(Mode::kRequire)})) ==
        "require on all members, with ticketd-00000001; the next step is safe");
}

TEST_CASE("the status says which member blocks the migration to TLS, and why") {
  const std::string wait = "the next step is not safe yet: ";
  const net::TlsReport accepts = at(Mode::kAccept);
  CHECK(tls_steps(members({accepts, accepts, at(Mode::kOff)})) ==
        wait + "node 1 has --peer-tls accept, but node 3 has off");
  CHECK(tls_steps(members({accepts, std::nullopt})) ==
        wait + "node 2 has not reported its TLS settings");
  CHECK(tls_steps(members({std::nullopt, accepts})) ==
        wait + "node 1 has not reported its TLS settings");
  CHECK(tls_steps(members({accepts, at(Mode::kAccept, "ticketd-00000002")})) ==
        wait + "node 1 has ticketd-00000001, but node 2 has ticketd-00000002");
  CHECK(tls_steps(members({accepts, at(Mode::kAccept, "ticketd-00000001", false)})) ==
        wait + "node 2 is still renewing its connections");
}

}  // namespace ticketd::status
