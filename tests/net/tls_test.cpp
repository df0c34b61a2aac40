// Members that use TLS, or are switching to it. Handshakes run on separate threads.
#include <doctest/doctest.h>

#include "net/tls/cluster_key.h"
#include "tests/net/network.h"
#include "tests/net/tls/authority.h"
#include "tests/net/tls/pair.h"

namespace ticketd::net {
namespace {

using tls::Mode;

Security with_keys(Mode mode, const std::string& lines) {
  return {mode, tls::Context::for_members(*tls::parse_cluster_keys(lines, "cluster.key")), {}};
}

TcpOptions options_with(Security security, raft::Micros renewal_time = 10'000'000) {
  TcpOptions options = TestNode::defaults();
  options.security = std::move(security);
  options.renewal_time = renewal_time;
  return options;
}

/// Two members that dial each other.
struct TwoNodes {
  TwoNodes(const Security& first, const Security& second, raft::Micros renewal_time = 10'000'000)
      : a(loop, 1, options_with(first, renewal_time)),
        b(loop, 2, options_with(second, renewal_time)) {
    a.connect_to(b);
    b.connect_to(a);
  }
  bool connect() {
    return run_until(loop, [this] { return a.ready() && b.ready(); });
  }

  asio::io_context loop;
  TestNode a, b;
};

TEST_CASE("members with the same key can exchange calls, small messages and large messages") {
  const Security security = with_keys(Mode::kRequire, tls::new_cluster_key());
  TwoNodes nodes(security, security);
  REQUIRE(nodes.connect());
  for (std::uint64_t number = 1; number <= 100; ++number)
    nodes.a.send(nodes.b.id(), numbered(number));
  nodes.a.send(nodes.b.id(), large(5 << 20));
  REQUIRE(run_until(nodes.loop, [&] { return nodes.b.messages.size() == 101; }));
  for (std::uint64_t number = 1; number <= 100; ++number) {
    CHECK(number_of(nodes.b.messages[number - 1]) == number);
  }
  nodes.b.answer = [](const Call&) { return DoneReply{"done"}; };
  std::optional<CallResult> result;
  nodes.a.transport().call(nodes.b.id(), StatusCall{}, 5'000'000,
                           [&](CallResult answer) { result = std::move(answer); });
  REQUIRE(run_until(nodes.loop, [&] { return result.has_value(); }));
  CHECK(*result == CallResult(Reply(DoneReply{"done"})));
  CHECK(nodes.a.unreachable.empty());
}

TEST_CASE("members can connect if their TLS modes are adjacent, such as accept and prefer") {
  const std::string key = tls::new_cluster_key();
  const Mode modes[] = {Mode::kOff, Mode::kAccept, Mode::kPrefer, Mode::kRequire};
  for (std::size_t step = 0; step + 1 < std::size(modes); ++step) {
    CAPTURE(step);
    TwoNodes nodes(with_keys(modes[step], key), with_keys(modes[step + 1], key));
    CHECK(nodes.connect());
  }
}

TEST_CASE("members cannot connect if one has no TLS and the other requires it") {
  const std::string key = tls::new_cluster_key();
  TwoNodes nodes(with_keys(Mode::kOff, key), with_keys(Mode::kRequire, key));
  const auto fault = [](TestNode& from, const TestNode& to) {
    return from.transport().unreachable(to.id());
  };
  REQUIRE(run_until(nodes.loop, [&] {
    return !fault(nodes.a, nodes.b).empty() && !fault(nodes.b, nodes.a).empty();
  }));
  CHECK(fault(nodes.a, nodes.b).contains("requires TLS with the cluster key"));
  CHECK(fault(nodes.a, nodes.b).contains("--cluster-key"));
  CHECK(fault(nodes.b, nodes.a).contains("this port speaks plain text"));
  CHECK(nodes.a.ready(0));
  CHECK(nodes.b.ready(0));
}

TEST_CASE("a member with a different cluster key is refused, and the error names both keys") {
  const Security ours = with_keys(Mode::kRequire, tls::new_cluster_key());
  const Security theirs = with_keys(Mode::kRequire, tls::new_cluster_key());
  TwoNodes nodes(ours, theirs);
  REQUIRE(run_until(nodes.loop,
                    [&] { return !nodes.a.transport().unreachable(nodes.b.id()).empty(); }));
  const std::string reason = nodes.a.transport().unreachable(nodes.b.id());
  CHECK(reason.contains(ours.outgoing_protection()));
  CHECK(reason.contains(theirs.outgoing_protection()));
  CHECK(nodes.b.hellos.empty());
}

TEST_CASE("no calls or connections are lost while members switch to TLS and back") {
  const std::string key = tls::new_cluster_key();
  TwoNodes nodes({}, {});
  REQUIRE(nodes.connect());
  // The answers are delayed, so that some calls are always pending.
  std::size_t answered = 0, asked = 0;
  std::vector<std::string> faults;
  const auto ask = [&] {
    ++asked;
    nodes.a.transport().call(nodes.b.id(), StatusCall{}, 5'000'000, [&](const CallResult& result) {
      ++answered;
      if (!std::holds_alternative<Reply>(result)) faults.emplace_back("a call was lost");
    });
  };
  const auto answer_oldest = [&] {
    if (nodes.b.requests.size() < 3) return;
    nodes.b.requests.front().second(DoneReply{});
    nodes.b.requests.erase(nodes.b.requests.begin());
  };
  for (const Mode mode :
       {Mode::kAccept, Mode::kPrefer, Mode::kRequire, Mode::kPrefer, Mode::kAccept, Mode::kOff}) {
    const std::string step = to_string(mode);
    CAPTURE(step);
    for (TestNode* node : {&nodes.a, &nodes.b})
      node->transport().set_security(with_keys(mode, key));
    const Clock::time_point began = Clock::now();
    REQUIRE(run_until(nodes.loop, [&] {
      ask();
      answer_oldest();
      const bool settled =
          nodes.a.transport().tls_report()->settled && nodes.b.transport().tls_report()->settled;
      return settled && Clock::now() - began > std::chrono::milliseconds(200);
    }));
  }
  nodes.b.answer = [](const Call&) { return DoneReply{}; };
  for (auto& [call, respond] : std::exchange(nodes.b.requests, {})) respond(DoneReply{});
  REQUIRE(run_until(nodes.loop, [&] { return answered == asked; }));
  CHECK(faults.empty());
  CHECK(nodes.a.unreachable.empty());
  CHECK(nodes.b.unreachable.empty());
  CHECK(nodes.a.disconnected.empty());
  CHECK(nodes.b.disconnected.empty());
}

TEST_CASE("connections that the new TLS settings forbid are closed") {
  const std::string key = tls::new_cluster_key();
  TwoNodes nodes({}, {}, 100'000);
  REQUIRE(nodes.connect());
  nodes.b.transport().set_security(with_keys(Mode::kRequire, key));
  CHECK(run_until(nodes.loop, [&] { return nodes.a.ready(0) && nodes.b.ready(0); }));
  // Replacing the key also closes the connections.
  const std::string fresh = tls::new_cluster_key();
  nodes.a.transport().set_security(with_keys(Mode::kRequire, key));
  REQUIRE(nodes.connect());
  nodes.b.transport().set_security(with_keys(Mode::kRequire, fresh));
  CHECK(run_until(nodes.loop, [&] { return nodes.a.ready(0) && nodes.b.ready(0); }));
}

TEST_CASE("a member's certificate must match its host and be allowed by --peer-names") {
  tls::Authority authority("Members");
  const auto certified = [&](const std::string& names, std::vector<std::string> patterns) {
    return Security{Mode::kRequire,
                    *tls::Context::for_members({authority.issue({names}), "", authority.file()}),
                    std::move(patterns)};
  };
  const Security good = certified("IP:127.0.0.1", {});
  CHECK(TwoNodes(good, good).connect());
  CHECK(TwoNodes(good, certified("IP:127.0.0.1", {"127.0.0.1"})).connect());

  TwoNodes wrong_host(certified("DNS:client.example", {}), good);
  REQUIRE(run_until(wrong_host.loop, [&] {
    return !wrong_host.a.refusals.empty() &&
           !wrong_host.b.transport().unreachable(wrong_host.a.id()).empty();
  }));
  CHECK(wrong_host.a.refusals[0].message.contains(
      "is for client.example, but the member's address is 127.0.0.1"));
  CHECK(wrong_host.b.transport().unreachable(wrong_host.a.id()) ==
        "the peer's certificate is for client.example, not for 127.0.0.1");
  CHECK(wrong_host.b.hellos.empty());

  TwoNodes elsewhere(good, certified("IP:127.0.0.1", {"*.tickets.example"}));
  REQUIRE(run_until(elsewhere.loop, [&] { return !elsewhere.a.refusals.empty(); }));
  CHECK(elsewhere.a.refusals[0].message == "the host 127.0.0.1 is not allowed by --peer-names");
}

TEST_CASE("with --peer-names, a command's certificate needs at least one allowed name") {
  tls::Authority authority("Members");
  const auto certified = [&](const std::string& names) {
    return *tls::Context::for_members({authority.issue({names}), "", authority.file()});
  };
  const auto allows = [&](std::vector<std::string> patterns, const std::string& names) {
    const Security node{Mode::kRequire, certified("IP:127.0.0.1"), std::move(patterns)};
    tls::Pair ends(node.context, certified(names), "127.0.0.1");
    ends.carry();
    REQUIRE(ends.is_open());
    return node.check_first_frame(ends.dialed.channel.get(), ClientHello{}).ok();
  };
  const std::vector<std::string> patterns{"admin.example", "*.tickets.example"};
  CHECK(allows({}, ""));
  CHECK(allows({}, "DNS:other.example"));
  CHECK(allows(patterns, "DNS:admin.example"));
  CHECK(allows(patterns, "DNS:other.example,DNS:a.tickets.example"));
  CHECK_FALSE(allows(patterns, "DNS:other.example"));
  CHECK_FALSE(allows(patterns, ""));
}

TEST_CASE("a connection with an unfinished TLS handshake is closed") {
  asio::io_context loop;
  const Security security = with_keys(Mode::kRequire, tls::new_cluster_key());
  TcpOptions options = options_with(security);
  options.handshake_time = to_duration(kElectionTimeout);
  TestNode node(loop, 1, options);
  BareSocket silent = BareSocket::dial(loop, node.port());
  silent.write("\x16\x03\x01");
  BareSocket wrong = BareSocket::dial(loop, node.port());
  wrong.write("\x16 is not all that there is to TLS");
  CHECK(run_until(loop, [&] { return silent.is_closed() && wrong.is_closed(); }));
  CHECK(run_until(loop, [&] { return node.transport().counters().accepted_connections == 0; }));
}

}  // namespace
}  // namespace ticketd::net
