// How the blocking client and probes find the protocol version of a node.
#include <doctest/doctest.h>

#include <thread>

#include "net/client.h"
#include "net/exchange.h"
#include "tests/net/network.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

constexpr std::chrono::milliseconds kHandshakesTimeout{2000};
const ChangeCall kTake17{ticket::Kind::kTake, "", 17, "", 0};

TEST_CASE("the client tries an older protocol version if the node closes the connection") {
  asio::io_context loop;
  BareListener listener(loop);
  std::thread old_node([&] {
    std::optional<BareSocket> client;
    for (std::uint8_t version = kProtocolVersion; version >= kOldestProtocolVersion; --version) {
      client.reset();  // closes the connection
      if (!run_until(loop, [&] {
            if (!client) client = listener.accept();
            return client && client->next().has_value();
          })) {
        return;
      }
    }
    client->speak(kOldestProtocolVersion);
    client->write(Welcome{kCluster, member(1), 1, raft::Index(1)});
    client->expect(Expected::kRequests);
    if (run_until(loop, [&] { return client->next().has_value(); })) {
      client->write(Response{1, ChangeReply{1000, 17}});
    }
  });
  const Result<Reply> reply = Client(kHandshakesTimeout).call(address_of(listener.port()), kTake17);
  old_node.join();
  REQUIRE_MESSAGE(reply.ok(), reply.error().message);
  CHECK(*reply == Reply(ChangeReply{1000, 17}));
}

TEST_CASE("a probe tries an older protocol version if the node closes the connection") {
  asio::io_context loop;
  BareListener listener(loop);
  std::vector<int> versions;
  std::thread old_node([&] {
    while (versions.empty() || versions.back() > kOldestVersionOfProbes) {
      std::optional<BareSocket> dialer;
      if (!run_until(loop, [&] {
            if (!dialer) {
              dialer = listener.accept();
              if (dialer) dialer->expect(Expected::kHello);
            }
            return dialer && dialer->next().has_value();
          })) {
        return;
      }
      versions.push_back(dialer->heard_version());
      if (versions.back() > kOldestVersionOfProbes) continue;  // hang up like an old release
      dialer->speak(kOldestVersionOfProbes);
      dialer->write(std::get<Probed>(sample("Probed")));
    }
  });
  const auto answers = probe(address_of(listener.port()), Clock::now() + kHandshakesTimeout, {});
  old_node.join();
  const Result<Probed>& probed = answers.value().at(0).node;
  REQUIRE_MESSAGE(probed.ok(), probed.error().message);
  Probed expected = std::get<Probed>(sample("Probed"));
  expected.activity = Activity::kMayIssue;  // older versions do not carry it
  CHECK(*probed == expected);
  CHECK(versions == std::vector<int>{9, 8, 7, 6, 5, 4, 3});
}

/// Plays a node of this release behind a proxy that closes the first `broken` connections. Returns
/// the protocol version of the request or probe that it answered, or 0 if there was none.
int answer_after_broken_handshakes(asio::io_context& loop, BareListener& listener, int broken) {
  std::optional<BareSocket> client;
  const bool answered = run_until(loop, [&] {
    if (std::optional<BareSocket> next = listener.accept()) {
      client = std::move(next);
      client->expect(Expected::kHello);
    }
    const std::optional<Frame> frame = client ? client->next() : std::nullopt;
    if (!frame) return false;
    client->speak(client->heard_version());
    if (broken-- > 0) {
      client.reset();
    } else if (std::holds_alternative<ClientHello>(*frame)) {
      client->write(Welcome{kCluster, member(1), raft::kNewestLogFormat, raft::Index(1)});
      client->expect(Expected::kRequests);
    } else {
      const bool is_probe = std::holds_alternative<Probe>(*frame);
      client->write(is_probe ? sample("Probed") : Frame(Response{1, ChangeReply{1000, 17}}));
      return true;
    }
    return false;
  });
  return answered ? client->heard_version() : 0;
}

TEST_CASE("closed connections do not make the client take a node for an older release") {
  for (int broken = 1; broken <= kProtocolVersion - kOldestProtocolVersion; ++broken) {
    asio::io_context loop;
    BareListener listener(loop);
    int version = 0;
    std::thread node([&] { version = answer_after_broken_handshakes(loop, listener, broken); });
    const Result<Reply> reply =
        Client(kHandshakesTimeout).call(address_of(listener.port()), kTake17);
    node.join();
    REQUIRE_MESSAGE(reply.ok(), reply.error().message);
    CHECK(version == kProtocolVersion);
  }
}

TEST_CASE("closed connections do not make a probe take a node for a release without probes") {
  asio::io_context loop;
  BareListener listener(loop);
  std::thread node([&] {
    answer_after_broken_handshakes(loop, listener, kProtocolVersion - kOldestVersionOfProbes + 1);
  });
  const auto answers = probe(address_of(listener.port()), Clock::now() + kHandshakesTimeout, {});
  node.join();
  const Result<Probed>& probed = answers.value().at(0).node;
  REQUIRE_MESSAGE(probed.ok(), probed.error().message);
  CHECK(*probed == std::get<Probed>(sample("Probed")));
}

}  // namespace
}  // namespace ticketd::net
