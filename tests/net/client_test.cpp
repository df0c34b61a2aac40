// The blocking client. The nodes that it calls run on a separate thread.
#include "net/client.h"

#include <doctest/doctest.h>

#include <asio/executor_work_guard.hpp>
#include <atomic>
#include <future>
#include <thread>

#include "net/exchange.h"
#include "tests/net/network.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kTimeout{2000};
constexpr milliseconds kShort{300};

/// Runs the event loop on a separate thread until this object is destroyed.
class LoopThread {
 public:
  explicit LoopThread(asio::io_context& loop)
      : loop_(loop), thread_([this] {
          while (!stop_) {
            loop_.restart();
            loop_.run_for(milliseconds(5));
          }
        }) {}
  ~LoopThread() {
    stop_ = true;
    thread_.join();
  }

 private:
  asio::io_context& loop_;
  std::atomic<bool> stop_ = false;
  std::thread thread_;
};

/// A node that answers with the given function, and counts the calls.
struct Server {
  Server(asio::io_context& loop, std::uint64_t id, std::function<Reply(const Call&)> answer)
      : node(loop, id) {
    node.answer = [this, answer = std::move(answer)](const Call& call) {
      ++asked;
      return answer(call);
    };
    node.refusal.reset();
  }
  std::string address() const { return address_of(node.port()); }

  TestNode node;
  std::atomic<int> asked = 0;
};

ErrorReply error(services::Reason code, std::string leader = "") {
  return {code, "the reason", std::move(leader), false};
}

Reply take_17(const Call&) { return ChangeReply{1000, 17}; }

ChangeCall take(std::uint64_t count, std::string key = "") {
  return {ticket::Kind::kTake, "", count, std::move(key), 0};
}

/// Returns an address where nothing listens.
std::string dead_address() {
  asio::io_context loop;
  return address_of(BareListener(loop).port());
}

std::string fault(const Result<Reply>& result) { return result ? "" : result.error().message; }

TEST_CASE("a client's call reaches the node, and the client gets the reply") {
  asio::io_context loop;
  Server server(loop, 1, take_17);
  const LoopThread thread(loop);
  Client client(kTimeout);
  for (int i = 0; i < 3; ++i) {
    const Result<Reply> reply = client.call(server.address(), take(17));
    REQUIRE_MESSAGE(reply.ok(), fault(reply));
    CHECK(*reply == Reply(ChangeReply{1000, 17}));
  }
  CHECK(client.call("localhost:" + std::to_string(server.node.port()), StatusCall{}).ok());
  CHECK(server.asked == 4);
}

TEST_CASE("the error says why a call could not be sent") {
  Client client(kTimeout);
  const std::string dead = dead_address();
  CHECK(fault(client.call(dead, StatusCall{})) ==
        "no node answers at " + dead + " (Connection refused): check that it is running");
  CHECK(fault(client.call("nonsense", StatusCall{})).find("write HOST:PORT") != std::string::npos);
  CHECK(fault(client.call("no.such.host.invalid:1", StatusCall{}))
            .find("cannot resolve the host name 'no.such.host.invalid'") != std::string::npos);
  CHECK(fault(client.call(dead, ChangeCall{ticket::Kind::kTake, std::string(256, 'x'), 1, "",
                                           0})) == "sequence is longer than 255 bytes");
  CHECK(fault(client.call_leader({}, StatusCall{})) == "no address of a member was given");
}

TEST_CASE("the client does not call a node of a different cluster") {
  asio::io_context loop;
  Server server(loop, 1, take_17);
  const LoopThread running(loop);
  Client client(kTimeout);
  client.expect_cluster(kCluster);
  CHECK(client.call(server.address(), StatusCall{}).ok());
  client.expect_cluster(kCluster + 1);
  const Result<Reply> refused = client.call(server.address(), StatusCall{});
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().message.find("another cluster") != std::string::npos);
  CHECK(server.asked == 1);
}

TEST_CASE("the client detects a port that does not belong to a node") {
  asio::io_context loop;
  BareListener silent(loop);  // the kernel accepts the connection, but nothing answers
  const Clock::time_point began = Clock::now();
  const Clock::duration before = loop_time();
  auto called = std::async(std::launch::async, [port = silent.port()] {
    return Client(kShort).call(address_of(port), StatusCall{});
  });
  const auto work = asio::make_work_guard(loop);
  REQUIRE(run_until(loop,
                    [&] { return called.wait_for(milliseconds(0)) == std::future_status::ready; }));
  const std::string reason = fault(called.get());
  CHECK(reason.find("no answer in time") != std::string::npos);
  CHECK(Clock::now() - began >= kShort);
  CHECK(loop_time() - before < 10 * kShort);

  std::optional<BareSocket> accepted;
  REQUIRE(run_until(loop, [&] { return (accepted = silent.accept()).has_value(); }));
  BareListener web(loop);
  std::thread server([&] {
    std::optional<BareSocket> dialer;
    run_until(loop, [&] { return (dialer = web.accept()).has_value(); });
    dialer->write("HTTP/1.1 400 Bad Request\r\n\r\n");
    run_until(loop, [&] { return dialer->is_closed(); });
  });
  CHECK(fault(Client(kTimeout).call(address_of(web.port()), StatusCall{}))
            .find("check that this is its --raft-port") != std::string::npos);
  server.join();
}

TEST_CASE("the error contains the node's reason for refusing the connection") {
  asio::io_context loop;
  TestNode events(loop, 1);
  // This node has no identity yet.
  auto starting = TcpTransport::open(loop, TestNode::defaults());
  REQUIRE(starting.ok());
  (*starting)->start(events);
  const LoopThread thread(loop);
  CHECK(fault(Client(kTimeout).call(address_of((*starting)->port()), StatusCall{}))
            .find("refuses the connection: this node is starting") != std::string::npos);
}

/// Completes the handshake with one client, reads its request, then runs the given function.
struct Listener {
  explicit Listener(std::function<void(BareSocket&)> then)
      : listener(loop), thread([this, then = std::move(then)] {
          auto client = listener.welcome(loop, {kCluster, member(1), 1, raft::Index(1)});
          client->expect(Expected::kRequests);
          run_until(loop, [&] { return client->next().has_value(); });
          then(*client);
        }) {}
  ~Listener() { thread.join(); }

  asio::io_context loop;
  BareListener listener;
  std::thread thread;
};

TEST_CASE("if a request gets no reply, the error warns that it may still take effect") {
  {
    Listener breaks([](BareSocket& client) { client.close(); });
    CHECK(fault(Client(kTimeout).call(address_of(breaks.listener.port()), StatusCall{}))
              .find("(it closed the connection); the request may still take effect") !=
          std::string::npos);
  }
  Listener hangs(
      [&](BareSocket& client) { run_until(hangs.loop, [&] { return client.is_closed(); }); });
  CHECK(fault(Client(kShort).call(address_of(hangs.listener.port()), StatusCall{}))
            .find("(no answer in time); the request may still take effect") != std::string::npos);
}

TEST_CASE("the client finds the leader through any live member") {
  asio::io_context loop;
  Server leader(loop, 1, take_17);
  Server follower(
      loop, 2, [&](const Call&) { return error(services::Reason::kNotLeader, leader.address()); });
  const LoopThread thread(loop);
  const Result<Reply> reply =
      Client(kTimeout).call_leader({dead_address(), follower.address(), dead_address()}, take(17));
  REQUIRE_MESSAGE(reply.ok(), fault(reply));
  CHECK(*reply == Reply(ChangeReply{1000, 17}));
  CHECK(follower.asked == 1);
  CHECK(leader.asked == 1);
}

TEST_CASE("the client does not follow a redirect to a different cluster") {
  asio::io_context loop;
  Server foreign(loop, 2, take_17), leader(loop, 2, take_17);
  Hello another = foreign.node.hello();
  another.cluster_id = kCluster + 1;
  foreign.node.transport().set_self(another);
  std::atomic<int> asked = 0;
  Server follower(loop, 1, [&](const Call&) {
    return error(services::Reason::kNotLeader, asked++ == 0 ? foreign.address() : leader.address());
  });
  const LoopThread thread(loop);
  const Result<Reply> reply = Client(kTimeout).call_leader({follower.address()}, take(17));
  REQUIRE_MESSAGE(reply.ok(), fault(reply));
  CHECK(leader.asked == 1);
  CHECK(foreign.asked == 0);
}

TEST_CASE("a conversation stays with the leader while it leads, and never leaves its cluster") {
  asio::io_context loop;
  std::atomic<bool> first_leads = true;
  Server foreign(loop, 3, take_17), second(loop, 2, take_17);
  Hello another = foreign.node.hello();
  another.cluster_id = kCluster + 1;
  foreign.node.transport().set_self(another);
  Server first(loop, 1, [&](const Call& call) {
    return first_leads ? take_17(call) : error(services::Reason::kNotLeader, second.address());
  });
  const LoopThread thread(loop);
  Conversation conversation;
  const auto ask = [&](const std::string& address) {
    return Client(kTimeout).call_leader({address}, take(17), &conversation);
  };
  CHECK(ask(first.address()).ok());
  CHECK(ask(dead_address()).ok());
  first_leads = false;
  CHECK(ask(dead_address()).ok());
  CHECK(second.asked == 1);
  conversation.connection.close();
  CHECK_FALSE(Client(kShort).call_leader({foreign.address()}, take(17), &conversation).ok());
  CHECK(foreign.asked == 0);
}

TEST_CASE("the client retries during an election") {
  asio::io_context loop;
  std::atomic<int> before = 3;
  Server server(loop, 1, [&](const Call& call) -> Reply {
    const int left = before--;
    return left > 2   ? Reply(error(services::Reason::kNoLeader))
           : left > 0 ? Reply(error(services::Reason::kBusy))
                      : take_17(call);
  });
  const LoopThread thread(loop);
  const Result<Reply> reply = Client(kTimeout).call_leader({server.address()}, take(17));
  REQUIRE_MESSAGE(reply.ok(), fault(reply));
  CHECK(server.asked == 4);
}

TEST_CASE("a client can give up early if the cluster has lost its leader") {
  asio::io_context loop;
  ErrorReply leaderless = error(services::Reason::kNoLeader);
  leaderless.leaderless = true;
  std::atomic<bool> first_call = true;
  Server cut_off(loop, 1, [&](const Call&) { return leaderless; });
  Server other(loop, 2, [&](const Call&) {
    return first_call.exchange(false) ? error(services::Reason::kNoLeader) : leaderless;
  });
  const LoopThread thread(loop);
  Client client(kTimeout);
  client.do_not_wait_for_a_leader();
  CHECK(fault(client.call_leader({cut_off.address(), other.address()}, take(17))) ==
        "no leader answered; last: the reason");
  CHECK(cut_off.asked == 2);
  CHECK(other.asked == 2);
  CHECK(fault(Client(kShort).call_leader({cut_off.address()}, take(17))) ==
        "no leader answered within 300 ms; last: the reason");
}

TEST_CASE("members that redirect to each other do not cause a busy loop") {
  asio::io_context loop;
  std::string first_address;
  Server second(loop, 2,
                [&](const Call&) { return error(services::Reason::kNotLeader, first_address); });
  Server first(loop, 1,
               [&](const Call&) { return error(services::Reason::kNotLeader, second.address()); });
  first_address = first.address();
  const LoopThread thread(loop);
  CHECK(fault(Client(kShort).call_leader({first.address()}, StatusCall{})) ==
        "no leader answered within 300 ms; last: the reason");
  CHECK(first.asked + second.asked < 40);
}

TEST_CASE("after an unknown outcome, the client retries a read but not a ticket request") {
  asio::io_context loop;
  Server uncertain(loop, 1, [](const Call&) { return error(services::Reason::kUnknown); });
  Server certain(loop, 2, [](const Call&) { return DoneReply{"here"}; });
  const LoopThread thread(loop);
  const std::vector<std::string> both = {uncertain.address(), certain.address()};
  const Result<Reply> taken = Client(kTimeout).call_leader(both, take(1));
  REQUIRE(taken.ok());
  CHECK(*taken == Reply(error(services::Reason::kUnknown)));
  CHECK(uncertain.asked == 1);
  CHECK(certain.asked == 0);
  CHECK(*Client(kTimeout).call_leader(both, StatusCall{}) == Reply(DoneReply{"here"}));
  CHECK(uncertain.asked == 2);

  Listener breaks([](BareSocket& client) { client.close(); });
  const std::string broken = address_of(breaks.listener.port());
  const Result<Reply> lost = Client(kTimeout).call_leader({broken, certain.address()}, take(1));
  REQUIRE(lost.ok());
  CHECK(std::get<ErrorReply>(*lost).code == services::Reason::kUnknown);
  CHECK(std::get<ErrorReply>(*lost).message.find("may still take effect") != std::string::npos);
  Listener breaks_again([](BareSocket& client) { client.close(); });
  const Result<Reply> served = Client(kTimeout).call_leader(
      {address_of(breaks_again.listener.port())}, ServiceCall{1, "x", 0});
  REQUIRE(served.ok());
  CHECK(std::get<ErrorReply>(*served).code == services::Reason::kUnknown);
  CHECK(certain.asked == 1);
}

TEST_CASE("a write with an idempotency key is retried until its outcome is known") {
  asio::io_context loop;
  Server uncertain(loop, 1, [](const Call&) { return error(services::Reason::kUnknown); });
  Server certain(loop, 2, [](const Call& call) {
    return ChangeReply{7, 1, std::get<ChangeCall>(call).key == "again"};
  });
  Listener hangs(
      [&](BareSocket& client) { run_until(hangs.loop, [&] { return client.is_closed(); }); });
  const LoopThread thread(loop);
  const Result<Reply> reply = Client(kTimeout).call_leader(
      {uncertain.address(), address_of(hangs.listener.port()), certain.address()},
      take(1, "again"));
  REQUIRE_MESSAGE(reply.ok(), fault(reply));
  CHECK(*reply == Reply(ChangeReply{7, 1, true}));
  CHECK(uncertain.asked == 1);
}

TEST_CASE("a write is not reported as failed if an earlier attempt may have succeeded") {
  asio::io_context loop;
  Server uncertain(loop, 1, [](const Call&) { return error(services::Reason::kUnknown); });
  std::atomic<services::Reason> code = services::Reason::kNoSpace;
  Server other(loop, 2, [&](const Call&) { return error(code); });
  const LoopThread thread(loop);
  const std::vector<std::string> both = {uncertain.address(), other.address()};
  using services::Reason;
  for (const Reason refusal :
       {Reason::kNoSpace, Reason::kRefused, Reason::kKeysFull, Reason::kForbidden}) {
    code = refusal;
    CHECK(*Client(kTimeout).call_leader(both, take(1, "k")) == Reply(error(Reason::kUnknown)));
  }
  // These errors are final even after an attempt with an unknown outcome, because they come from
  // the state machine, which remembers the idempotency key.
  for (const Reason answer : {Reason::kOverflow, Reason::kBehind, Reason::kKeyReused}) {
    code = answer;
    CHECK(*Client(kTimeout).call_leader(both, take(1, "k")) == Reply(error(answer)));
  }
  code = Reason::kBusy;
  const Result<Reply> late = Client(kShort).call_leader(both, take(1, "k"));
  REQUIRE(late.ok());
  CHECK(std::get<ErrorReply>(*late).code == Reason::kUnknown);
  CHECK(std::get<ErrorReply>(*late).message.find("within 300 ms") != std::string::npos);
}

TEST_CASE("if one address of a host does not respond, the client has time to try the next one") {
  asio::io_context loop;
  Server server(loop, 1, take_17);
  BareListener silent(loop);  // the kernel accepts the connection, but no handshake follows
  const LoopThread thread(loop);
  const auto at = [](std::uint16_t port) {
    return asio::ip::tcp::endpoint(asio::ip::address_v4::loopback(), port);
  };
  const Clock::time_point began = Clock::now();
  const Outcome outcome = ask("name:1", {at(silent.port()), at(server.node.port())}, take(17),
                              std::nullopt, began + kTimeout, began + kTimeout, {});
  REQUIRE_MESSAGE(outcome.reply.ok(), fault(outcome.reply));
  CHECK(*outcome.reply == Reply(ChangeReply{1000, 17}));
  CHECK(Clock::now() - began >= kTimeout / 2);

  constexpr std::chrono::seconds kNeverReached{60};
  const Clock::time_point again = Clock::now();
  const Outcome none = ask("name:1", {at(silent.port()), at(silent.port())}, take(17), std::nullopt,
                           again + kShort, again + kNeverReached, {});
  CHECK(fault(none.reply).find("no handshake from the node at name:1") != std::string::npos);
  CHECK(!none.may_be_done);
  CHECK(Clock::now() - again < kNeverReached / 2);
}

TEST_CASE("the client returns a permanent refusal unchanged") {
  asio::io_context loop;
  Server server(loop, 1, [](const Call&) { return error(services::Reason::kRefused); });
  const LoopThread thread(loop);
  const Result<Reply> reply = Client(kTimeout).call_leader({server.address()}, StatusCall{});
  REQUIRE(reply.ok());
  CHECK(*reply == Reply(error(services::Reason::kRefused)));
  CHECK(server.asked == 1);
}

}  // namespace
}  // namespace ticketd::net
