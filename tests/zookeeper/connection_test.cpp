#include "zookeeper/connection.h"

#include "tests/zookeeper/members.h"

namespace ticketd::zookeeper {
namespace {

using testing::Client;
using testing::kEphemeral;
using testing::kNoNode;
using testing::Members;

constexpr raft::Micros kSecond = 1'000'000;
constexpr std::int32_t kAuthFailed = -115;

struct Three : Members {
  Three() : Members(3) {}
  void cut(std::uint64_t id) { network.cut(raft::NodeId(id)); }

  const std::uint64_t leader = await_leader();
  const std::uint64_t follower = leader % 3 + 1;
  const std::uint64_t other = follower % 3 + 1;
};

TEST_CASE_FIXTURE(Three, "a member delays its responses while it has no contact with the leader") {
  Client client(*this, follower);
  Client writer(*this, other);
  CHECK(writer.error_of(writer.create("/a")) == 0);
  CHECK(client.ask(Op::kSync, "/") == 0);
  CHECK(client.ask(Op::kExists, "/a", true) == 0);
  cut(follower);
  run_for(3 * kSecond);
  const std::int32_t asked = client.send(Op::kExists, "/a");
  CHECK(writer.error_of(writer.remove("/a")) == 0);
  run_for(kSecond);
  CHECK_FALSE(client.has_received());
  network.heal();
  CHECK(client.error_of(asked) == 0);  // the read ran before the node was deleted
  const auto event = client.receive();
  REQUIRE(event);
  CHECK(event->xid == kEventXid);
  CHECK(client.ask(Op::kExists, "/a") == kNoNode);
}

TEST_CASE_FIXTURE(Three, "a client of an isolated member can continue its session on the leader") {
  Client client(*this, follower);
  CHECK(client.error_of(client.create("/alive", kEphemeral)) == 0);
  cut(follower);
  run_for(3 * kSecond);
  client.send(Op::kExists, "/");
  CHECK(run_until([&] { return client.ended(); }));
  CHECK_FALSE(client.has_received());
  Client again(*this, leader, client);
  CHECK(again.session == client.session);
  CHECK(again.ask(Op::kExists, "/alive") == 0);
}

TEST_CASE_FIXTURE(
    Three, "two clients that share a session can both read, but only the newer one can write") {
  Client first(*this, follower);
  CHECK(first.error_of(first.create("/of-both", kEphemeral)) == 0);
  Client second(*this, other, first);
  REQUIRE(second.session == first.session);
  for (int turn = 0; turn < 3; ++turn) {
    CHECK(first.ask(Op::kExists, "/of-both") == 0);
    CHECK(second.ask(Op::kExists, "/of-both") == 0);
    run_for(8 * kSecond);
  }
  CHECK(second.error_of(second.create("/by-second")) == 0);
  CHECK(first.error_of(first.create("/by-first")) == std::nullopt);
  CHECK(second.ask(Op::kExists, "/by-first") == kNoNode);
}

TEST_CASE_FIXTURE(Three, "if two clients share a session, either one can end it") {
  Client watcher(*this, leader);
  for (const bool first_closes : {true, false}) {
    CAPTURE(first_closes);
    Client first(*this, follower);
    CHECK(first.error_of(first.create("/of-both", kEphemeral)) == 0);
    Client second(*this, other, first);
    CHECK(first.ask(Op::kSync, "/") == 0);
    (first_closes ? first : second).send_body(Op::kClose, [](jute::Writer&) {});
    CHECK(run_until([&] { return first.ended() && second.ended(); }));
    CHECK(watcher.ask(Op::kExists, "/of-both") == kNoNode);
  }
}

TEST_CASE("the session of a silent client expires before its connection is closed") {
  const auto session = std::chrono::milliseconds(tree::Options().timeout_max_ms);
  CHECK(Options().limits.stalled_time > session * 5 / 4);
  CHECK(Options().limits.idle_time > session * 5 / 4);
}

TEST_CASE_FIXTURE(Three, "SASL authentication is refused") {
  Client client(*this, leader);
  CHECK(client.error_of(client.send_body(Op::kSasl, [](jute::Writer& out) { out.text(""); })) ==
        kAuthFailed);
  CHECK(run_until([&] { return client.ended(); }));
}

}  // namespace
}  // namespace ticketd::zookeeper
