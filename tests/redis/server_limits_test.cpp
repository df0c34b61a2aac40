// Protocol errors, limits and shutdown.
#include <doctest/doctest.h>

#include <string>

#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

TEST_CASE_FIXTURE(
    ServerFixture,
    "a malformed request is answered after the earlier ones, and ends the connection") {
  CHECK(exchange("PING\r\n*x\r\nPING\r\n") ==
        "+PONG\r\n-ERR Protocol error: invalid multibulk length\r\n");
  service.hold = true;
  auto client = connect();
  client->send(kTicket + "*1\r\n:1\r\n" + kTicket);
  REQUIRE(until([&] { return service.waiting.size() == 1; }));
  loop.poll();
  CHECK(client->received.empty());
  service.waiting[0](ticket::Done{1, 1});
  service.waiting.clear();
  REQUIRE(client->wait_for_end());
  CHECK(client->received == "+1\r\n-ERR Protocol error: expected '$', got ':'\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "a request that exceeds a size limit gets a protocol error") {
  for (const char* start :
       {"*65\r\n$4\r\n", "*65\r\n$12\r\nSERIES.CLOSE\r\n$1\r\n", "*2147483648\r\n"}) {
    CHECK(exchange(start) == "-ERR Protocol error: invalid multibulk length\r\n");
  }
  CHECK(exchange("*5\r\n" + bulk("MGET") + repeated(bulk(std::string(16'384, 'x')), 4)) ==
        "-ERR Protocol error: too big request\r\n");
  CHECK(exchange("*1\r\n$16385\r\n") == "-ERR Protocol error: invalid bulk length\r\n");
  CHECK(exchange(std::string(65'537, 'x')) == "-ERR Protocol error: too big inline request\r\n");
  const std::string echoed(16'384, 'x');
  CHECK(exchange("*2\r\n$4\r\nECHO\r\n$16384\r\n" + echoed + "\r\n") ==
        "$16384\r\n" + echoed + "\r\n");
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "a client that closes its side of the connection in the middle of a request gets an error") {
  CHECK(exchange("PING\r\n*1\r\n$4\r\nPI") ==
        "+PONG\r\n-ERR Protocol error: the connection ended in the middle of a request\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "an HTTP request is refused before its body is read") {
  const std::string reply = "-ERR Protocol error: this port does not speak HTTP\r\n";
  for (const std::string line :
       {"POST / HTTP/1.1", "GET / HTTP/1.1", "PUT /a HTTP/1.0", "POST /"}) {
    CHECK(exchange(line + "\r\nHost: h\r\n\r\nTICKET\r\n") == reply);
  }
  CHECK_FALSE(service.changed);
}

TEST_CASE_FIXTURE(ServerFixture, "a new client gets an error if the connection limit is reached") {
  start_limited({.connections = 2});
  auto first = connect();
  auto second = connect();
  second->send("PING\r\n");
  REQUIRE(second->wait_for("+PONG\r\n"));
  auto third = connect();
  third->send("PING\r\n");
  REQUIRE(third->wait_for_end());
  CHECK(third->received == "-ERR max number of clients reached\r\n");
  third.reset();
  first.reset();
  REQUIRE(until([&] { return server->connections() == 1; }));
  auto fourth = connect();
  fourth->send("PING\r\n");
  CHECK(fourth->wait_for("+PONG\r\n"));
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "the output for a client that never reads is limited, then the client is disconnected") {
  start_limited({.output_bytes = 10'000, .stalled_time = 100ms});
  auto client = connect(false);
  const std::string many = repeated(kTicket, 10'000);
  // The replies to these requests are far larger than the socket buffers.
  for (int i = 0; i < 400; ++i) {
    client->send(many);
  }
  REQUIRE(until([&] { return server->connections() == 1; }));
  REQUIRE(until([&] { return server->connections() == 0; }));
  // The server stopped reading long before all requests were sent.
  CHECK(service.last < 3'000'000);
}

TEST_CASE_FIXTURE(ServerFixture, "a client that is slow to start reading still gets every reply") {
  start_limited({.output_bytes = 4096, .stalled_time = 20s});
  auto client = connect(false);
  client->send(repeated("*2\r\n$4\r\nECHO\r\n$100\r\n" + std::string(100, 'x') + "\r\n", 50'000) +
               "PING\r\n");
  loop.run_for(50ms);
  client->read();
  CHECK(client->wait_for("+PONG\r\n"));
}

TEST_CASE_FIXTURE(ServerFixture, "an idle client is disconnected") {
  start_limited({.idle_time = 50ms});
  auto client = connect();
  CHECK(client->wait_for_end());
  CHECK(client->received.empty());
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a request that does not arrive completely within the time limit is refused") {
  start_limited({.request_time = 50ms});
  auto client = connect();
  client->send("*1\r\n$4\r\nPI");
  REQUIRE(client->wait_for_end());
  CHECK(client->received == "-ERR Protocol error: the request was not complete after 50 ms\r\n");
}

TEST_CASE_FIXTURE(ServerFixture,
                  "close() ends idle connections, but still answers pending requests") {
  service.hold = true;
  start_limited({.parting_time = 0ms});
  auto idle = connect();
  auto busy = connect();
  busy->send(kTicket);
  REQUIRE(until([&] { return service.waiting.size() == 1 && server->connections() == 2; }));
  bool closed = false;
  server->close([&] { closed = true; });
  REQUIRE(idle->wait_for_end());
  CHECK_FALSE(closed);
  std::exchange(service.waiting, {})[0](ticket::Done{1, 1});
  REQUIRE(busy->wait_for_end());
  CHECK(busy->received == "+1\r\n");
  idle.reset();
  busy.reset();
  CHECK(until([&] { return closed; }));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "on shutdown clients are redirected to the new leader, then disconnected") {
  start_limited({.parting_time = 200ms});
  auto client = connect();
  client->send(kTicket);
  REQUIRE(client->wait_for("+1\r\n"));
  service.leader = services::LeaderThere{{"", {{"redis", "l:1"}}}};
  bool closed = false;
  server->close([&] { closed = true; });
  for (int i = 0; i < 2; ++i) {
    client->received.clear();
    client->send(kTicket);
    REQUIRE(client->wait_for("-MOVED 0 l:1\r\n"));
  }
  REQUIRE(client->wait_for_end());
  client.reset();
  CHECK(until([&] { return closed; }));
}

TEST_CASE_FIXTURE(ServerFixture, "a server that is not ready answers that there is no leader") {
  Result<std::unique_ptr<Server>> opened = Server::open(loop, {});
  REQUIRE(opened.ok());
  server = std::move(*opened);
  server->turn_away();
  CHECK(exchange("PING\r\n") == "-CLUSTERDOWN No Raft leader\r\n");
  server->start(service, timestamps, operations, transact, series_api);
  CHECK(exchange("PING\r\n") == "+PONG\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "large batches share a budget until they have arrived") {
  constexpr std::size_t kBudgetBytes = 300'000;
  const Options options;
  options.budget->free_bytes = kBudgetBytes;
  series_api.ask = [](const series::Request& /*request*/, const series::Done& done) {
    done(series::Outcome{services::Verdict::kNoSeries, "asked"});
  };
  start(options);
  const auto batch_of = [](std::size_t takes) {
    return "*" + std::to_string(2 + 2 * takes) + "\r\n" + bulk("series.mtake") + bulk("s") +
           repeated(bulk("REF") + bulk("a"), takes);
  };
  const std::string large = batch_of(2'000);
  auto first = connect();
  first->send(large.substr(0, 100));
  REQUIRE(until([&] { return options.budget->free_bytes < kBudgetBytes; }));
  CHECK(exchange(large).starts_with("-TRYAGAIN "));
  CHECK(exchange(batch_of(100)).starts_with("-NOSERIES asked"));
  first->send(large.substr(100));
  REQUIRE(until([&] { return first->received.starts_with("-NOSERIES asked"); }));
  CHECK(options.budget->free_bytes == kBudgetBytes);
}

}  // namespace
}  // namespace ticketd::redis
