// Limits on the memory, connections, descriptors and time that peers can use.
#include <doctest/doctest.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/net/network.h"

namespace ticketd::net {
namespace {

constexpr std::size_t kQueueMax = 1 << 20;

TcpOptions small_queue() {
  TcpOptions options = TestNode::defaults();
  options.max_queue_bytes = kQueueMax;
  return options;
}

/// A node and its only peer, a bare socket that the test controls.
struct Pair {
  explicit Pair(int receive_bytes, TcpOptions options = small_queue())
      : listener(loop, receive_bytes), node(loop, 1, options) {
    node.transport().set_peers({{member(2), address_of(listener.port())}});
    peer = listener.welcome(loop, kWelcome);
    REQUIRE(peer);
    REQUIRE(run_until(loop, [&] { return node.ready(); }));
  }

  asio::io_context loop;
  BareListener listener;
  TestNode node;
  std::optional<BareSocket> peer;
};

TEST_CASE("a peer that never reads is disconnected, and its send queue stays bounded") {
  Pair pair(4096);
  const Clock::duration before = loop_time();
  std::uint64_t sent = 0;
  std::size_t most = 0;
  REQUIRE(run_until(pair.loop, [&] {
    pair.node.send(member(2), large(100'000, ++sent));
    most = std::max(most, pair.node.transport().counters().queued_bytes);
    return !pair.node.unreachable.empty();
  }));
  CHECK(most > kQueueMax / 2);
  CHECK(most <= kQueueMax + (64 << 10));
  CHECK(pair.node.transport().counters().messages_dropped > 0);
  CHECK(loop_time() - before < 20 * to_duration(kElectionTimeout));
  CHECK(pair.node.unreachable.size() == 1);
}

TEST_CASE("a slow peer stays connected as long as it reads") {
  // Use a longer timeout, so that a pause of the test process does not make the peer look silent.
  TcpOptions options = small_queue();
  options.election_timeout = 2 * kElectionTimeout;
  Pair pair(4096, options);
  for (std::uint64_t i = 1; i <= 5; ++i) {
    pair.node.send(member(2), large(100'000, i));
  }
  int reads_left = 160;  // four of these timeouts
  Clock::time_point next_read = Clock::now();
  REQUIRE(run_until(pair.loop, [&] {
    if (Clock::now() >= next_read) {
      pair.peer->read(400);
      --reads_left;
      next_read += std::chrono::milliseconds(10);
    }
    return reads_left == 0;
  }));
  CHECK(pair.node.ready());
  CHECK(pair.node.unreachable.empty());
  CHECK(pair.peer->bytes_read() < 200'000);  // the peer really was slow
  CHECK(pair.peer->bytes_read() > 20'000);
}

TEST_CASE("votes and heartbeats can be queued even if log entries have filled the send queue") {
  Pair pair(4096);
  const auto dropped = [&] { return pair.node.transport().counters().messages_dropped; };
  std::uint64_t queued = 0;
  // Queue entries of decreasing sizes until not even the smallest one fits.
  for (const std::size_t bytes : {100'000U, 10'000U, 1'000U, 1U}) {
    const std::uint64_t before = dropped();
    while (dropped() == before) {
      pair.node.send(member(2), large(bytes, ++queued));
    }
    --queued;
  }
  for (std::uint64_t i = 0; i < 100; ++i) {
    pair.node.send(member(2), numbered(i));
  }
  CHECK(dropped() == 4);
  // All queued entries arrive in order, then the heartbeats.
  pair.peer->expect(Expected::kControl);
  std::uint64_t entries = 0;
  std::uint64_t heartbeats = 0;
  REQUIRE(run_until(pair.loop, [&] {
    while (const std::optional<Frame> frame = pair.peer->next()) {
      const auto& message = std::get<raft::Message>(*frame);
      if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
        CHECK(append->prev_log_index.value == entries++);
      } else {
        ++heartbeats;
      }
    }
    return heartbeats == 100;
  }));
  CHECK(entries == queued);
}

TEST_CASE("the queue for a peer is also limited while there is no connection") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode node(loop, 1, small_queue());
  node.transport().set_peers({{member(2), address_of(listener.port())}});
  for (std::uint64_t i = 1; i <= 100; ++i) {
    node.send(member(2), large(100'000, i));
    node.send(member(2), chunk(i, 100'000));
  }
  CHECK(node.transport().counters().queued_bytes <= 2 * (kQueueMax + (64 << 10)));
  CHECK(node.transport().counters().messages_dropped >= 170);
}

/// Connects a client to `node`, and completes the handshake.
BareSocket client_of(asio::io_context& loop, TestNode& node) {
  BareSocket client = BareSocket::dial(loop, node.port());
  client.write(ClientHello{});
  std::optional<Frame> answer;
  REQUIRE(run_until(loop, [&] { return (answer = client.next()).has_value(); }));
  REQUIRE(std::holds_alternative<Welcome>(*answer));
  client.expect(Expected::kResponses);
  return client;
}

TEST_CASE("a client that does not read its responses is disconnected") {
  asio::io_context loop;
  TestNode node(loop, 1);
  node.answer = [](const Call&) { return DoneReply{std::string(kProseBytesMax, 'x')}; };
  BareSocket client = client_of(loop, node);
  std::string requests;
  for (std::uint64_t id = 1; id <= 100; ++id) {
    encode(Frame(Request{id, StatusCall{}}), requests);
  }
  std::uint64_t batches = 0;
  REQUIRE(run_until(loop, [&] {
    ++batches;
    client.write(requests);
    return node.transport().counters().accepted_connections == 0;
  }));
  CHECK(batches > 10);
}

TEST_CASE("a service call ends with kUnknown if its reply does not fit into the send queue") {
  asio::io_context loop;
  TestNode node(loop, 1);
  node.answer = [](const Call&) { return ServiceReply{std::string(500'000, 'x')}; };
  BareSocket client = client_of(loop, node);
  std::string requests;
  for (std::uint64_t id = 1; id <= 100; ++id) {
    encode(Frame(Request{id, ServiceCall{1, "change", 0}}), requests);
  }
  client.write(requests);
  std::optional<ErrorReply> error;
  REQUIRE(run_until(loop, [&] {
    while (const std::optional<Frame> frame = client.next()) {
      const auto* failed = std::get_if<ErrorReply>(&std::get<Response>(*frame).reply);
      if (failed != nullptr) error = *failed;
    }
    return error.has_value();
  }));
  CHECK(error->code == services::Reason::kUnknown);
}

TEST_CASE("a query gets a busy error if its response does not fit into the queue") {
  asio::io_context loop;
  TestNode node(loop, 1);
  const ticket::Found found{std::string(ticket::kMaxNameBytes, 'x'), ~0ull};
  node.answer = [&](const Call&) {
    return QueryReply{raft::Index(1), {ticket::kMaxListed, found}, false};
  };
  BareSocket client = client_of(loop, node);
  constexpr std::size_t kRequests = 100;
  std::string requests;
  for (std::uint64_t id = 1; id <= kRequests; ++id) {
    encode(Frame(Request{id, QueryCall{ticket::Listing{}, false, 0}}), requests);
  }
  client.write(requests);
  std::size_t complete = 0;
  std::size_t busy = 0;
  REQUIRE(run_until(loop, [&] {
    while (const std::optional<Frame> frame = client.next()) {
      const Reply& reply = std::get<Response>(*frame).reply;
      const auto* error = std::get_if<ErrorReply>(&reply);
      busy += error != nullptr && error->code == services::Reason::kBusy ? 1U : 0U;
      complete += std::holds_alternative<QueryReply>(reply) ? 1U : 0U;
    }
    return complete + busy == kRequests;
  }));
  CHECK(complete >= 10);
  CHECK(busy >= 10);
  CHECK(!client.is_closed());
}

TEST_CASE("a client gets a busy error if it has too many pending requests") {
  asio::io_context loop;
  TestNode node(loop, 1);
  BareSocket client = client_of(loop, node);
  std::string requests;
  for (std::uint64_t id = 1; id <= 10'001; ++id) {
    encode(Frame(Request{id, StatusCall{}}), requests);
  }
  client.write(requests);
  std::optional<Frame> answer;
  REQUIRE(run_until(loop, [&] { return (answer = client.next()).has_value(); }));
  const auto& response = std::get<Response>(*answer);
  CHECK(response.id == 10'001);
  CHECK(std::get<ErrorReply>(response.reply).code == services::Reason::kBusy);
  CHECK(node.requests.size() == 10'000);
  node.requests[0].second(DoneReply{"one"});
  REQUIRE(run_until(loop, [&] { return (answer = client.next()).has_value(); }));
  client.write(Frame(Request{10'002, StatusCall{}}));
  CHECK(run_until(loop, [&] { return node.requests.size() == 10'001; }));
}

TEST_CASE("an idle client is disconnected, but not while it waits for a response") {
  asio::io_context loop;
  TcpOptions options = TestNode::defaults();
  options.idle_timeout = 100'000;
  TestNode node(loop, 1, options);
  BareSocket idle = client_of(loop, node);
  BareSocket waiting = client_of(loop, node);
  waiting.write(Frame(Request{1, StatusCall{}}));
  CHECK(run_until(loop, [&] { return idle.is_closed(); }));
  run_for(loop, 2 * to_duration(options.idle_timeout));
  CHECK(!waiting.is_closed());
  REQUIRE(node.requests.size() == 1);
  node.requests[0].second(DoneReply{"late"});
  CHECK(run_until(loop, [&] { return waiting.next().has_value(); }));
  CHECK(run_until(loop, [&] { return waiting.is_closed(); }));
}

TEST_CASE("at the connection limit, clients are refused but members can still connect") {
  asio::io_context loop;
  TcpOptions options = TestNode::defaults();
  options.max_connections = 20;  // half of them are reserved for members
  TestNode node(loop, 1, options);
  std::vector<BareSocket> clients;
  for (int i = 0; i < 10; ++i) {
    clients.push_back(client_of(loop, node));
  }
  BareSocket late = BareSocket::dial(loop, node.port());
  late.write(ClientHello{});
  std::optional<Frame> answer;
  REQUIRE(run_until(loop, [&] { return (answer = late.next()).has_value(); }));
  CHECK(std::get<Refused>(*answer).reason == Refused::Reason::kTooManyConnections);
  late.close();

  TestNode other(loop, 2);
  other.connect_to(node);
  CHECK(run_until(loop, [&] { return other.ready(); }));
  clients.pop_back();
  REQUIRE(run_until(loop, [&] { return node.transport().counters().accepted_connections <= 10; }));
  clients.pop_back();
  REQUIRE(run_until(loop, [&] { return node.transport().counters().accepted_connections <= 9; }));
  client_of(loop, node);
}

TEST_CASE("connections that never send a handshake cannot lock members out") {
  asio::io_context loop;
  TcpOptions options = TestNode::defaults();
  options.max_connections = 4;
  options.election_timeout = 60'000'000;  // no handshake times out
  TestNode node(loop, 1, options);
  constexpr std::ptrdiff_t kBound = 64;
  std::vector<BareSocket> silent;
  const auto dial = [&] { silent.push_back(BareSocket::dial(loop, node.port())); };
  const auto closed = [&] {
    return std::count_if(silent.begin(), silent.end(),
                         [](BareSocket& each) { return each.is_closed(); });
  };
  while (silent.size() < 100) {
    dial();
  }
  REQUIRE(run_until(loop, [&] { return closed() == 100 - kBound; }));
  CHECK(node.transport().counters().accepted_connections == kBound);
  CHECK(silent.front().is_closed());  // the oldest was closed
  CHECK(!silent.back().is_closed());
  // While the member completes its handshake, open another silent connection in each turn of the
  // event loop.
  TestNode other(loop, 2);
  other.connect_to(node);
  REQUIRE(run_until(loop, [&] {
    dial();
    return other.ready();
  }));
  run_until(loop, [&] { return closed() == std::ssize(silent) - kBound; });
  CHECK(node.transport().counters().accepted_connections == kBound + 1);
  CHECK(other.ready());
}

TEST_CASE("a connection flood from one address does not evict clients from other addresses") {
  asio::io_context loop;
  TcpOptions options = TestNode::defaults();
  options.election_timeout = 60'000'000;  // no handshake times out
  TestNode node(loop, 1, options);
  BareSocket slow = BareSocket::dial(loop, node.port());
  REQUIRE(run_until(loop, [&] { return node.transport().counters().accepted_connections == 1; }));
  std::vector<BareSocket> others;
  while (others.size() < 200) {
    asio::ip::tcp::socket socket(loop, asio::ip::tcp::v4());
    socket.bind({asio::ip::make_address("127.0.0.2"), 0});
    socket.connect({asio::ip::make_address("127.0.0.1"), node.port()});
    others.emplace_back(std::move(socket));
  }
  constexpr std::size_t kBound = 64;
  REQUIRE(run_until(loop, [&] { return others[others.size() - kBound].is_closed(); }));
  CHECK(!others[others.size() - kBound + 1].is_closed());
  slow.write(ClientHello{});
  std::optional<Frame> answer;
  REQUIRE(run_until(loop, [&] { return (answer = slow.next()).has_value(); }));
  CHECK(std::holds_alternative<Welcome>(*answer));
}

TEST_CASE("a member can replace its own connection even at the limit of member connections") {
  asio::io_context loop;
  TcpOptions options = TestNode::defaults();
  options.max_connections = 4;
  TestNode node(loop, 1, options);
  std::vector<BareSocket> members;
  const auto connect_member = [&](std::uint64_t id) {
    Hello hello = node.hello();
    hello.from = member(id);
    hello.to = node.id();
    members.push_back(BareSocket::dial(loop, node.port()));
    members.back().write(hello);
    std::optional<Frame> answer;
    REQUIRE(run_until(loop, [&] { return (answer = members.back().next()).has_value(); }));
    return *answer;
  };
  for (std::uint64_t id = 2; id <= 5; ++id) {
    CHECK(std::holds_alternative<Welcome>(connect_member(id)));
  }
  CHECK(std::get<Refused>(connect_member(6)).reason == Refused::Reason::kTooManyConnections);
  CHECK(std::holds_alternative<Welcome>(connect_member(5)));
  CHECK(run_until(loop, [&] { return members[3].is_closed(); }));
}

TEST_CASE("a node stops accepting connections while it has no free descriptor") {
  asio::io_context loop;
  TestNode node(loop, 1);
  BareSocket dialer = BareSocket::dial(loop, node.port());  // in the backlog, not yet accepted
  dialer.write(ClientHello{});
  rlimit before{};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &before) == 0);
  // Lower the limit to the first free descriptor, so that the process cannot open another one.
  const int lowest_free = dup(0);
  close(lowest_free);
  rlimit none = before;
  none.rlim_cur = static_cast<rlim_t>(lowest_free);
  REQUIRE(setrlimit(RLIMIT_NOFILE, &none) == 0);
  run_for(loop, std::chrono::milliseconds(300));
  const std::uint64_t failures = node.transport().counters().accept_failures;
  const bool received = dialer.next().has_value();
  setrlimit(RLIMIT_NOFILE, &before);
  CHECK(!received);
  CHECK(failures >= 1);
  CHECK(failures <= 4);
  CHECK(run_until(loop, [&] { return dialer.next().has_value(); }));
}

}  // namespace
}  // namespace ticketd::net
