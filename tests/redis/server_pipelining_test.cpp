#include <doctest/doctest.h>

#include <string>

#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

TEST_CASE_FIXTURE(ServerFixture, "ten thousand pipelined requests are answered in order") {
  CHECK(exchange(repeated(kTicket, 10'000)) == tickets_to(10'000));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "pipelined requests are answered in order, even if they complete out of order") {
  service.hold = true;
  start();
  auto client = connect();
  // Alternate between two encodings of TICKET, so that the server does not combine the requests.
  client->send(repeated(kTicket + "TICKET\r\n", 500));
  REQUIRE(until([&] { return service.waiting.size() == 1000; }));
  for (std::size_t i = 1000; i > 1; --i) {
    service.waiting[i - 1](ticket::Done{i, 1});
  }
  loop.poll();
  CHECK(client->received.empty());
  service.waiting[0](ticket::Done{1, 1});
  service.waiting.clear();
  REQUIRE(client->wait_for("+1000\r\n"));
  CHECK(client->received == tickets_to(1000));
}

TEST_CASE_FIXTURE(ServerFixture, "identical adjacent requests are combined") {
  service.hold = true;
  start();
  auto client = connect();
  client->send(repeated("TICKET a COUNT 5\r\n", 3) + repeated("TICKET a IDEMPOTENT x\r\n", 2) +
               repeated("TICKET.GET a\r\n", 2));
  REQUIRE(until([&] { return service.waiting.size() == 3; }));
  CHECK(service.changed->key == "x");
  CHECK(service.changed->times == 1);
  service.waiting[0](ticket::Done{.first = 10, .count = 5, .times = 3});
  service.waiting[1](ticket::Done{25, 1});
  service.waiting[2](ticket::Done{25, 1, true});
  service.waiting.clear();
  REQUIRE(service.queries_waiting.size() == 2);
  for (auto& done : std::exchange(service.queries_waiting, {})) {
    done(ticket::QueryResult{.found = {{"a", 25}}});
  }
  const std::string rest = ":25\r\n:25\r\n:25\r\n:25\r\n";
  REQUIRE(client->wait_for("*2\r\n:20\r\n:24\r\n" + rest));
  CHECK(client->received == "*2\r\n:10\r\n:14\r\n*2\r\n:15\r\n:19\r\n*2\r\n:20\r\n:24\r\n" + rest);
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "if a sequence runs out during a run of identical requests, only the remaining ones fail") {
  service.answer = ticket::Done{.first = 7, .count = 1, .times = 2};
  CHECK(exchange(repeated("TICKET a\r\n", 3)) ==
        ":7\r\n:8\r\n-ERR the sequence would exceed 18446744073709551615; no numbers were taken "
        "[sequence-used-up]\r\n");
  service.answer = services::Unknown{"words"};
  const std::string unknown = exchange("TICKET a\r\n");
  CHECK(unknown.starts_with("-UNKNOWN outcome unknown: words."));
  CHECK(exchange(repeated("TICKET a\r\n", 3)) == unknown + unknown + unknown);
  service.leader = services::LeaderThere{{"", {{"redis", "l:1"}}}};
  CHECK(exchange(repeated(kTicket, 2)) == "-MOVED 0 l:1\r\n-MOVED 0 l:1\r\n");
}

TEST_CASE_FIXTURE(ServerFixture,
                  "commands that the node answers itself keep their place in the pipeline") {
  service.hold = true;
  start();
  auto client = connect();
  client->send(
      "PING\r\nTICKET\r\nECHO x\r\nHELLO 3\r\nCLIENT GETNAME\r\nTICKET a\r\nNONE\r\n"
      "CLUSTER KEYSLOT a\r\nRAFT.LEADER\r\n");
  REQUIRE(until([&] { return service.waiting.size() == 2; }));
  REQUIRE(client->wait_for("+PONG\r\n"));
  service.waiting[1](ticket::Done{5, 1});
  loop.poll();
  CHECK(client->received == "+PONG\r\n");
  service.waiting[0](ticket::Done{9, 1});
  service.waiting.clear();
  REQUIRE(client->wait_for("+127.0.0.1:9001\r\n"));
  const std::string& all = client->received;
  CHECK(all.starts_with("+PONG\r\n+9\r\n$1\r\nx\r\n%7\r\n"));
  CHECK(all.ends_with("_\r\n:5\r\n-ERR unknown command 'NONE'\r\n:15495\r\n+127.0.0.1:9001\r\n"));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a pipelined read sees all earlier ticket requests, and no later ones") {
  service.hold = true;
  start();
  auto client = connect();
  client->send("TICKET a\r\nticket a\r\nTICKET.GET a\r\nTICKET.GET b\r\nTICKET a\r\nPING\r\n");
  REQUIRE(until([&] { return service.waiting.size() == 2; }));
  auto takes = std::exchange(service.waiting, {});
  takes[1](ticket::Done{1, 1});
  loop.poll();
  CHECK(service.queries_waiting.empty());
  takes[0](ticket::Done{0, 1});
  // Both reads are now pending. The third ticket request waits until both are answered.
  REQUIRE(service.queries_waiting.size() == 2);
  CHECK(service.waiting.empty());
  auto reads = std::exchange(service.queries_waiting, {});
  reads[0](ticket::QueryResult{.found = {{"a", 1}}});
  CHECK(service.waiting.empty());
  reads[1](services::Refusal{services::Reason::kBusy, "words"});
  REQUIRE(service.waiting.size() == 1);
  std::exchange(service.waiting, {})[0](ticket::Done{2, 1});
  REQUIRE(client->wait_for("+PONG\r\n"));
  CHECK(client->received == ":0\r\n:1\r\n:1\r\n-TRYAGAIN words [busy]\r\n:2\r\n+PONG\r\n");
}

TEST_CASE_FIXTURE(ServerFixture,
                  "thousands of alternating ticket requests and reads are answered in order") {
  std::string expected;
  for (int i = 0; i < 5'000; ++i) {
    expected += ":" + std::to_string(i) + "\r\n:" + std::to_string(i) + "\r\n";
  }
  CHECK(exchange(repeated("TICKET a\r\nTICKET.GET a\r\n", 5'000)) == expected);
}

/// A pipeline whose second take waits behind a read, and therefore finds a backlog when it starts.
struct Backlog : ServerFixture {
  /// Sends the pipeline, and answers the take and the read that come before `backlog`.
  void send(const std::string& backlog) {
    service.hold = true;
    start();
    client = connect();
    client->send("TICKET a\r\nTICKET.GET a\r\n" + backlog);
    REQUIRE(until([&] { return service.waiting.size() == 1; }));
    std::exchange(service.waiting, {}).at(0)(ticket::Done{0, 1});
    std::exchange(service.queries_waiting, {}).at(0)(ticket::QueryResult{.found = {{"a", 0}}});
  }
  void answer_group(ticket::GroupAnswer answer) {
    REQUIRE(service.group_waiting.size() == 1);
    std::exchange(service.group_waiting, {}).at(0)(std::move(answer));
  }

  std::unique_ptr<Client> client;
};

TEST_CASE_FIXTURE(Backlog,
                  "reads between changes share their log entry, and hold back later ones") {
  send("TICKET a\r\nTICKET.GET a\r\nTICKET a\r\nTICKET.MGET b\r\n");
  CHECK(service.changed_together == std::vector<ticket::Request>{{.sequence = "a"},
                                                                 {ticket::Kind::kRead, "a", 0},
                                                                 {.sequence = "a"},
                                                                 {ticket::Kind::kRead, "b", 0}});
  client->send("TICKET a\r\n");
  REQUIRE(until([&] { return server->total_commands() == 7; }));
  CHECK(service.waiting.empty());
  answer_group(std::vector<ticket::Answer>{ticket::Done{1, 1}, ticket::Done{1, 1},
                                           ticket::Done{2, 1}, ticket::Done{}});
  CHECK(service.waiting.size() == 1);
  CHECK(client->wait_for(":0\r\n:0\r\n:1\r\n:1\r\n:2\r\n*1\r\n:-1\r\n"));
}

TEST_CASE_FIXTURE(Backlog, "a read is served although the changes around it are refused") {
  send("TICKET a\r\nTICKET.GET a\r\nTICKET a\r\nTICKET.GET b\r\nTICKET.MGET a b\r\nTICKET a\r\n");
  service.hold = false;
  service.sequences = {{"a", 0}, {"b", 7}};
  answer_group(services::Refusal{services::Reason::kNoSpace, "x"});
  const std::string refused = "-NOSPACE x [no-space]\r\n";
  CHECK(client->wait_for(refused + ":0\r\n" + refused + ":7\r\n*2\r\n:0\r\n:7\r\n:1\r\n"));
}

TEST_CASE_FIXTURE(Backlog, "a read fails if it could see a later change whose outcome is unknown") {
  send("TICKET a\r\nTICKET.GET a\r\nTICKET a\r\n");
  answer_group(services::Unknown{"x"});
  CHECK(service.queries_waiting.empty());
  CHECK(client->wait_for("[outcome-unknown]\r\n-TRYAGAIN x; try again [busy]\r\n-UNKNOWN"));
}

TEST_CASE_FIXTURE(Backlog, "a read does not keep a take with a token from being repeated") {
  send("TICKET a IDEMPOTENT x\r\nTICKET.GET a\r\n");
  CHECK(service.group_waiting.empty());
  CHECK(service.waiting.size() == 1);
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a pipelined HELLO does not change the protocol version of earlier replies") {
  service.hold_leader = true;
  start();
  auto client = connect();
  client->send("CLUSTER SHARDS\r\nHELLO 3\r\nCLUSTER SHARDS\r\n");
  REQUIRE(until([&] { return !service.leader_waiting.empty(); }));
  loop.poll();
  service.hold_leader = false;
  std::exchange(service.leader_waiting, {})[0](services::LeaderHere{});
  REQUIRE(client->wait_for("*1\r\n%2\r\n"));
  CHECK(client->starts_with("*1\r\n*4\r\n$5\r\nslots\r\n"));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a read does not run concurrently with the ticket requests before or after it") {
  service.hold_leader = true;
  start();
  auto client = connect();
  client->send("TICKET\r\nTICKET a\r\nPING\r\nTICKET\r\nTICKET.GET a\r\nTICKET\r\n");
  REQUIRE(until([&] { return service.leader_waiting.size() == 3; }));
  loop.poll();
  REQUIRE(service.leader_waiting.size() == 3);
  CHECK(client->received.empty());
  service.hold_leader = false;
  for (auto& found : std::exchange(service.leader_waiting, {})) found(services::LeaderHere{});
  REQUIRE(client->wait_for("+3\r\n"));
  CHECK(client->received == "+1\r\n:0\r\n+PONG\r\n+2\r\n:0\r\n+3\r\n");
}

TEST_CASE_FIXTURE(ServerFixture,
                  "requests beyond the pipeline limit wait until earlier requests are answered") {
  service.hold = true;
  start_limited({.pipeline = 3});
  auto client = connect();
  client->send(repeated(kTicket, 100));
  std::size_t answered = 0;
  while (answered < 100) {
    REQUIRE(until([&] { return !service.waiting.empty(); }));
    loop.poll();
    const std::uint32_t times = service.changed->times;
    CHECK(service.waiting.size() == 1);
    CHECK(times <= 3);
    service.waiting.front()(ticket::Done{.first = answered + 1, .count = 1, .times = times});
    service.waiting.clear();
    answered += times;
  }
  REQUIRE(client->wait_for("+100\r\n"));
  CHECK(client->received == tickets_to(100));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a client that half-closes its connection still gets every reply") {
  service.hold = true;
  start();
  auto client = connect();
  client->send(repeated(kTicket + "TICKET\r\n", 2) + kTicket + "PING\r\n");
  client->half_close();
  REQUIRE(until([&] { return service.waiting.size() == 5; }));
  loop.run_for(20ms);
  for (std::size_t i = 0; i < 5; ++i) {
    service.waiting[i](ticket::Done{i + 1, 1});
  }
  service.waiting.clear();
  REQUIRE(client->wait_for_end());
  CHECK(client->received == tickets_to(5) + "+PONG\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "QUIT is answered in order, and later requests are ignored") {
  service.hold = true;
  start();
  auto client = connect();
  client->send(kTicket + "QUIT\r\n" + kTicket + "PING\r\n");
  REQUIRE(until([&] { return service.waiting.size() == 1; }));
  loop.poll();
  service.waiting[0](ticket::Done{1, 1});
  service.waiting.clear();
  REQUIRE(client->wait_for_end());
  CHECK(client->received == "+1\r\n+OK\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "answers for a client that has disconnected are dropped safely") {
  service.hold = true;
  start();
  auto client = connect();
  client->send(kTicket + "TICKET a\r\nTICKET b\r\n");
  REQUIRE(until([&] { return service.waiting.size() == 3; }));
  client->socket().set_option(asio::socket_base::linger(true, 0));  // close with a reset
  client->socket().close();
  client.reset();
  REQUIRE(until([&] { return server->connections() == 0; }));
  for (auto& done : std::exchange(service.waiting, {})) {
    done(ticket::Done{1, 1});
  }
  loop.poll();
}

}  // namespace
}  // namespace ticketd::redis
