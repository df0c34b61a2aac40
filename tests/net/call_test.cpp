// Each request between members gets exactly one result, even if the connection breaks.
#include <doctest/doctest.h>

#include <algorithm>

#include "tests/net/network.h"

namespace ticketd::net {
namespace {

constexpr raft::Micros kLong = 60'000'000;

/// Collects the results of a call.
struct CallResults {
  std::vector<CallResult> results;

  std::function<void(CallResult)> callback() {
    return [this](CallResult result) { results.push_back(std::move(result)); };
  }
  bool done() const { return !results.empty(); }
  bool failed_as(CallFailure failure) const {
    return results.size() == 1 && results[0] == CallResult(failure);
  }
};

TEST_CASE("a call reaches the peer, and the caller gets the reply") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  b.answer = [](const Call& call) -> Reply {
    return ChangeReply{1000, std::get<ChangeCall>(call).value};
  };
  a.connect_to(b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  CallResults waiting;
  a.transport().call(b.id(), ChangeCall{ticket::Kind::kTake, "orders", 17, "", kLong}, kLong,
                     waiting.callback());
  CHECK(!waiting.done());
  REQUIRE(run_until(loop, [&] { return waiting.done(); }));
  CHECK(waiting.results == std::vector{CallResult(Reply(ChangeReply{1000, 17}))});
}

TEST_CASE("a member may forward requests, and a client may not") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  CHECK_FALSE(a.transport().is_connected(b.id()));
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  CHECK(a.transport().is_connected(b.id()));
  const ForwardCall change{{{.sequence = "orders"}}, kLong, {0xa5, 12, raft::Term(7)}};
  a.transport().call(b.id(), change, kLong, [](const CallResult&) {});
  REQUIRE(run_until(loop, [&] { return b.requests.size() == 1; }));
  CHECK(b.requests[0].first == Call(change));

  BareSocket client = BareSocket::dial(loop, b.port());
  client.write(ClientHello{});
  client.write(Request{1, change});
  client.write(Request{2, StatusCall{}});
  REQUIRE(run_until(loop, [&] { return b.requests.size() >= 2; }));
  CHECK(b.requests[1].first == Call(StatusCall{}));
}

TEST_CASE("replies may arrive in any order, and each reaches its own call") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  constexpr std::size_t kCount = 1000;
  std::vector<std::uint64_t> answers(kCount);
  std::size_t answered = 0;
  for (std::uint64_t i = 0; i < kCount; ++i) {
    a.transport().call(b.id(), ChangeCall{ticket::Kind::kAdvance, "", i, "", kLong}, kLong,
                       [&, i](CallResult result) {
                         answers[i] += std::get<ChangeReply>(std::get<Reply>(result)).first;
                         ++answered;
                       });
  }
  REQUIRE(run_until(loop, [&] { return b.requests.size() == kCount; }));
  // Answer the odd calls first, then the even ones, each in reverse order.
  for (const std::size_t step : {1U, 0U}) {
    for (std::size_t i = kCount - 2 + step; i < kCount; i -= 2) {
      b.requests[i].second(ChangeReply{std::get<ChangeCall>(b.requests[i].first).value + 5, 1});
    }
  }
  REQUIRE(run_until(loop, [&] { return answered == kCount; }));
  for (std::uint64_t i = 0; i < kCount; ++i) {
    CHECK(answers[i] == i + 5);
  }
}

TEST_CASE("a call without a connection fails asynchronously with kNotSent") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  CallResults unknown;
  CallResults connecting;
  a.transport().call(member(9), StatusCall{}, kLong, unknown.callback());
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  a.transport().call(member(2), StatusCall{}, kLong, connecting.callback());
  CHECK(!unknown.done());
  CHECK(!connecting.done());
  CHECK(run_until(loop, [&] { return unknown.failed_as(CallFailure::kNotSent); }));
  CHECK(run_until(loop, [&] { return connecting.failed_as(CallFailure::kNotSent); }));
}

TEST_CASE("a call times out, and a late reply is ignored") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  CallResults late;
  CallResults patient;
  const Clock::time_point began = Clock::now();
  const Clock::duration before = loop_time();
  a.transport().call(b.id(), StatusCall{}, kLong, patient.callback());
  a.transport().call(b.id(), StatusCall{}, 100'000, late.callback());
  REQUIRE(run_until(loop, [&] { return late.done(); }));
  CHECK(Clock::now() - began >= std::chrono::milliseconds(100));
  CHECK(loop_time() - before < std::chrono::seconds(2));
  REQUIRE(b.requests.size() == 2);
  b.requests[1].second(DoneReply{"late"});
  b.requests[0].second(DoneReply{"in time"});
  REQUIRE(run_until(loop, [&] { return patient.done(); }));
  CHECK(late.failed_as(CallFailure::kNoReply));
  CHECK(patient.results == std::vector{CallResult(Reply(DoneReply{"in time"}))});
  CHECK(a.ready());
}

TEST_CASE("pending calls fail when the connection breaks") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  std::optional<BareSocket> b = listener.welcome(loop, kWelcome);
  REQUIRE(b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  CallResults waiting[3];
  for (CallResults& each : waiting) {
    a.transport().call(member(2), StatusCall{}, kLong, each.callback());
  }
  b->close();
  REQUIRE(run_until(loop, [&] { return waiting[2].done(); }));
  for (const CallResults& each : waiting) {
    CHECK(each.failed_as(CallFailure::kNoReply));
  }
  CHECK(a.unreachable == std::vector{member(2)});
}

TEST_CASE("pending calls fail when the peer is removed or the transport closes") {
  for (const bool close : {false, true}) {
    asio::io_context loop;
    TestNode a(loop, 1);
    TestNode b(loop, 2);
    a.connect_to(b);
    REQUIRE(run_until(loop, [&] { return a.ready(); }));
    CallResults sent;
    CallResults not_sent;
    a.transport().call(b.id(), StatusCall{}, kLong, sent.callback());
    a.transport().call(member(9), StatusCall{}, kLong, not_sent.callback());
    if (close) {
      a.transport().close();
      CHECK(sent.done());  // the call was reported as failed before close() returned
      CHECK(not_sent.done());
      CallResults after;
      a.transport().call(b.id(), StatusCall{}, kLong, after.callback());
      CHECK(!after.done());
      CHECK(run_until(loop, [&] { return after.failed_as(CallFailure::kNotSent); }));
    } else {
      a.transport().set_peers({});
      CHECK(!sent.done());
    }
    CHECK(run_until(loop, [&] { return sent.done() && not_sent.done(); }));
    CHECK(sent.failed_as(CallFailure::kNoReply));
    CHECK(not_sent.failed_as(CallFailure::kNotSent));
    CHECK(a.unreachable.empty());
  }
}

TEST_CASE("a callback may close its own transport") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  CallResults others;
  int calls = 0;
  const auto close = [&](CallResult) {
    ++calls;
    a.transport().close();
  };
  a.transport().call(b.id(), StatusCall{}, 1, close);
  for (int i = 0; i < 3; ++i) {
    a.transport().call(b.id(), StatusCall{}, 1, others.callback());
  }
  REQUIRE(run_until(loop, [&] { return others.results.size() == 3; }));
  CHECK(calls == 1);
}

TEST_CASE("a request may be answered after its connection or the transport has closed") {
  asio::io_context loop;
  auto node = std::make_unique<TestNode>(loop, 1);
  std::vector<BareSocket> clients;
  for (int i = 0; i < 2; ++i) {
    clients.push_back(BareSocket::dial(loop, node->port()));
    clients.back().write(ClientHello{});
    clients.back().write(Frame(Request{1, StatusCall{}}));
  }
  REQUIRE(run_until(loop, [&] { return node->requests.size() == 2; }));
  clients[0].close();
  REQUIRE(run_until(loop, [&] { return node->transport().counters().accepted_connections == 1; }));
  auto requests = std::move(node->requests);
  requests[0].second(DoneReply{"the client is gone"});
  requests[1].second(DoneReply{"queued"});
  node->stop();
  Responder spare = requests[1].second;
  node.reset();
  requests.clear();
  run_for(loop, std::chrono::milliseconds(20));
}

TEST_CASE("a response after close() is dropped") {
  asio::io_context loop;
  TestNode node(loop, 1);
  BareSocket client = BareSocket::dial(loop, node.port());
  client.write(ClientHello{});
  client.write(Frame(Request{1, StatusCall{}}));
  REQUIRE(run_until(loop, [&] { return node.requests.size() == 1; }));
  node.transport().close();
  node.requests[0].second(DoneReply{"too late"});
  CHECK(run_until(loop, [&] { return client.is_closed(); }));
}

// --- Shutdown ------------------------------------------------------------------------------------

TEST_CASE("a transport may be closed or destroyed in any callback") {
  for (const std::string which :
       {"message", "status", "unreachable", "request", "hello", "refused"}) {
    for (const bool destroy : {false, true}) {
      CAPTURE(which);
      asio::io_context loop;
      TestNode a(loop, 1);
      TestNode b(loop, 2);
      bool ended = false;
      const auto arm = [&](TestNode& node) {
        node.on_event = [&] {
          if (!ended) {
            ended = true;
            destroy ? node.stop() : node.transport().close();
          }
        };
      };
      if (which == "hello" || which == "refused") {
        b.refusal = Refused{Refused::Reason::kStarting, 0, {}, ""};
        arm(which == "hello" ? b : a);
      }
      a.connect_to(b);
      if (!b.refusal) {
        REQUIRE(run_until(loop, [&] { return a.ready(); }));
        arm(which == "unreachable" ? a : b);
        a.send(b.id(), numbered(1));
        a.send(b.id(), chunk(1));
        a.send(b.id(), numbered(2));
      }
      if (which == "status") {
        a.transport().send(b.id(), MemberStatus{});
      } else if (which == "request") {
        a.transport().call(b.id(), StatusCall{}, kLong, [](CallResult) {});
      } else if (which == "unreachable") {
        b.stop();
      }
      CHECK(run_until(loop, [&] { return ended; }));
      run_for(loop, std::chrono::milliseconds(10));
    }
  }
}

TEST_CASE("the event loop may be destroyed while handlers are pending") {
  auto loop = std::make_unique<asio::io_context>();
  auto a = std::make_unique<TestNode>(*loop, 1);
  auto b = std::make_unique<TestNode>(*loop, 2);
  a->connect_to(*b);
  REQUIRE(run_until(*loop, [&] { return a->ready(); }));
  for (std::uint64_t i = 0; i < 10; ++i) {
    a->send(b->id(), numbered(i));
    a->send(b->id(), chunk(i));
  }
  a->transport().set_peers({b->as_peer(), {member(3), "localhost:1"}});
  a->transport().call(b->id(), StatusCall{}, kLong, [](CallResult) {});
  a->stop();
  b->stop();
  loop.reset();
}

TEST_CASE("dozens of large calls take turns, and other calls and heartbeats pass them") {
  constexpr std::size_t kCalls = 24;
  const std::string request(1 << 20, 'x');
  CallResults batches, others, hasty;
  TcpOptions patient = TestNode::defaults();
  patient.election_timeout = 5'000'000;
  asio::io_context loop;
  TestNode a(loop, 1, patient);
  TestNode b(loop, 2, patient);
  a.connect_to(b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  for (std::size_t i = 0; i < kCalls; ++i) {
    a.transport().call(b.id(), ServiceCall{'s', request, kLong}, kLong, batches.callback());
  }
  a.transport().call(b.id(), ServiceCall{'s', request, 1'000}, 1'000, hasty.callback());
  a.transport().call(b.id(), ServiceCall{'s', "small", kLong}, kLong, others.callback());
  a.transport().call(b.id(), ServiceCall{'z', request, kLong}, kLong, others.callback());
  a.send(b.id(), numbered(1));
  REQUIRE(run_until(loop, [&] { return !b.messages.empty() && hasty.done(); }));
  CHECK(std::get<ErrorReply>(std::get<Reply>(hasty.results[0])).code == services::Reason::kBusy);
  REQUIRE(b.requests.size() == 4);

  b.requests[0].second(ServiceReply{"done"});
  REQUIRE(run_until(loop, [&] { return b.requests.size() == 5; }));
  CHECK(std::get<ServiceCall>(b.requests[4].first).timeout_us < kLong);

  SUBCASE("the peer stops") { b.stop(); }
  SUBCASE("the caller stops") { a.stop(); }
  REQUIRE(run_until(loop, [&] { return batches.results.size() == kCalls; }));
  CHECK(std::ranges::count(batches.results, CallResult(CallFailure::kNoReply)) == 2);
  CHECK(std::ranges::count(batches.results, CallResult(CallFailure::kNotSent)) == 21);
}

}  // namespace
}  // namespace ticketd::net
