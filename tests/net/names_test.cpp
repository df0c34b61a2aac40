// Host names, which are resolved on separate threads.
#include <doctest/doctest.h>

#include <functional>
#include <thread>
#include <vector>

#include "tests/net/network.h"

namespace ticketd::net {
namespace {

TEST_CASE("a peer can be reached by its IPv6 address or its host name") {
  asio::io_context loop;
  for (const std::string host : {"::1", "localhost"}) {
    TcpOptions options = TestNode::defaults();
    options.host = host;
    std::unique_ptr<TestNode> b;
    try {
      b = std::make_unique<TestNode>(loop, 2, options);
    } catch (const std::runtime_error& error) {
      MESSAGE("SKIPPED: " << error.what());
      continue;
    }
    TestNode a(loop, 1);
    a.transport().set_peers({{b->id(), address_of(b->port(), host)}});
    CHECK(run_until(loop, [&] { return a.ready(); }));
    b->stop();
  }
}

TEST_CASE("a node tries all addresses of a peer's host name") {
  asio::io_context loop;
  TestNode b(loop, 2);  // listens only at 127.0.0.1, but localhost may resolve to ::1 first
  TestNode a(loop, 1);
  a.transport().set_peers({{b.id(), address_of(b.port(), "localhost")}});
  CHECK(run_until(loop, [&] { return a.ready(); }));
}

TEST_CASE("a node tries the next address of a host name if a different node answers at the first") {
  for (const auto reason : {Refused::Reason::kWrongMember, Refused::Reason::kWrongCluster}) {
    asio::io_context loop;
    TestNode other(loop, 3), b(loop, 2);
    other.refusal = Refused{reason, kCluster, {}, "this is another node"};
    TcpOptions options = TestNode::defaults();
    options.resolve = [&](const Address&, std::function<void(Result<Endpoints>)> done) {
      done(Endpoints{{asio::ip::address_v4::loopback(), other.port()},
                     {asio::ip::address_v4::loopback(), b.port()}});
    };
    TestNode a(loop, 1, options);
    a.transport().set_peers({{b.id(), "some.name:1"}});
    CHECK(run_until(loop, [&] { return a.ready(); }));
    CHECK(a.refusals.empty());
  }
}

TEST_CASE("the result of a slow name lookup is used for the next connection attempt") {
  asio::io_context loop;
  TestNode b(loop, 2);
  // The first lookup, for the control lane, is fast. The second one, for the bulk lane, outlasts
  // its connection attempt.
  int asked = 0;
  std::function<void(Result<Endpoints>)> slow;
  TcpOptions options = TestNode::defaults();
  const Endpoints found = {{asio::ip::address_v4::loopback(), b.port()}};
  options.resolve = [&](const Address&, std::function<void(Result<Endpoints>)> done) {
    if (++asked == 1) {
      done(found);
    } else {
      slow = std::move(done);
    }
  };
  TestNode a(loop, 1, options);
  bool answered = false;
  a.on_event = [&] {
    if (!a.unreachable.empty() && !answered) {  // the lookup ends between two attempts
      answered = true;
      slow(found);
    }
  };
  a.transport().set_peers({{b.id(), address_of(b.port(), "some.name")}});
  a.send(b.id(), chunk(0));
  REQUIRE(run_until(loop, [&] { return answered; }));
  a.send(b.id(), chunk(7));
  REQUIRE(run_until(loop, [&] { return b.messages.size() == 1; }));
  CHECK(b.messages[0].message == chunk(7));
  CHECK(asked == 2);
}

TEST_CASE("a node follows a name to a new address, however the earlier lookups have ended") {
  for (const bool is_late : {false, true}) {
    for (const bool fails : {false, true}) {
      CAPTURE(is_late);
      CAPTURE(fails);
      asio::io_context loop;
      TestNode before(loop, 2), after(loop, 2);
      const TestNode* named = &before;
      const auto found = [&named] {
        return Endpoints{{asio::ip::address_v4::loopback(), named->port()}};
      };
      bool is_prompt = false;
      std::vector<std::function<void(Result<Endpoints>)>> lookups;
      TcpOptions options = TestNode::defaults();
      options.resolve = [&](const Address&, std::function<void(Result<Endpoints>)> done) {
        is_prompt ? done(found()) : lookups.push_back(std::move(done));
      };
      TestNode a(loop, 1, options);
      a.on_event = [&] {
        if (is_late && a.unreachable.empty()) return;
        is_prompt = true;
        for (const auto& done : std::exchange(lookups, {})) {
          done(fails ? Result<Endpoints>(Error{"no such name"}) : found());
        }
      };
      // The bulk lane reports each failed attempt. A late lookup ends right after the first one.
      const auto is_reached = [&] {
        for (int attempt = 0; attempt < 20 && named->messages.empty(); ++attempt) {
          const std::size_t failures = a.unreachable.size();
          a.send(named->id(), chunk(0));
          run_until(loop,
                    [&] { return !named->messages.empty() || a.unreachable.size() > failures; });
        }
        return !named->messages.empty();
      };
      a.transport().set_peers({{before.id(), "some.name:1"}});
      a.on_event();
      REQUIRE(is_reached());
      named = &after;
      before.stop();
      CHECK(is_reached());
    }
  }
}

TEST_CASE("shutdown does not wait for names that are still being resolved") {
  std::vector<std::function<void(Result<Endpoints>)>> asked;
  for (const bool forget : {false, true}) {
    asio::io_context loop;
    TcpOptions options = TestNode::defaults();
    options.resolve = [&](const Address&, std::function<void(Result<Endpoints>)> done) {
      asked.push_back(std::move(done));
    };
    TestNode a(loop, 1, options);
    a.transport().set_peers({{member(2), "some.name:1"}, {member(3), "other.name:1"}});
    loop.poll();
    if (forget) {
      a.transport().set_peers({});
    }
  }
  REQUIRE(asked.size() >= 4);
  // The threads return their results after the node and the loop are gone.
  std::thread([&] {
    for (std::size_t i = 0; i < asked.size(); ++i) {
      asked[i](i % 2 == 0 ? Result<Endpoints>(Error{"no such name"})
                          : Result<Endpoints>({{asio::ip::address_v4::loopback(), 1}}));
    }
  }).join();
}

}  // namespace
}  // namespace ticketd::net
