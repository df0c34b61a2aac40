// POST /timestamp.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "http/routes/timestamps.h"
#include "net/access/file.h"
#include "tests/http/server_fixture.h"
#include "tests/services/fake_timestamps.h"

namespace ticketd::http {
namespace {

struct TimestampServer : ServerFixture {
  TimestampServer() {
    server = *Server::open(loop, {}, monitor);
    std::vector<Route> routes = ticket_routes(service, {});
    routes.push_back(timestamp_route(timestamps));
    server->start(std::move(routes));
  }
  ~TimestampServer() {
    timestamps.hold = false;
    timestamps.answer_all();
    server.reset();
  }

  std::string post(const std::string& target, const std::string& headers = "") {
    return exchange(last_request("POST " + target, headers));
  }
  std::uint64_t counted(metrics::Outcome outcome) const {
    metrics::Requests requests = std::as_const(*server).requests(io::Transport::kPlain);
    return requests.of(&metrics::kTimestamp).count(outcome);
  }

  timestamp::testing::FakeTimestamps timestamps;
};

TEST_CASE_FIXTURE(TimestampServer, "timestamps come as a number, a range or JSON") {
  CHECK(body_of(post("/timestamp")) == "100");
  CHECK(body_of(post("/timestamp?count=1&highest=")) == "101-101");
  CHECK_FALSE(timestamps.last->highest);
  CHECK(body_of(post("/timestamp?count=1000&highest=7")) == "102-1101");
  CHECK(timestamps.last->highest == 7);
  CHECK(body_of(post("/timestamp?count=2", "Accept: application/json\r\n")) ==
        R"({"first":"1102","last":"1103","count":2})");
  CHECK(counted(metrics::Outcome::kDone) == 4);
}

TEST_CASE_FIXTURE(TimestampServer, "bad parameters of a timestamp are refused as for a sequence") {
  for (const std::string query : {"?highest=x", "?higest=1", "?Count=2", "?count=1&count=1"}) {
    CHECK(status_of(post("/timestamp" + query)) == "400 Bad Request");
    CHECK(body_of(post("/timestamp" + query)) == body_of(post("/seq/a" + query)));
  }
  for (const std::string count : {"0", "1001", "x", ""}) {
    CHECK(body_of(post("/timestamp?count=" + count)) ==
          "count must be a whole number from 1 to 1000\n");
  }
  const std::string keyed = post("/timestamp", "Idempotency-Key: k\r\n");
  CHECK(status_of(keyed) == "400 Bad Request");
  CHECK(body_of(keyed).starts_with("remove the header Idempotency-Key"));
  CHECK_FALSE(timestamps.last);
  CHECK(counted(metrics::Outcome::kRefused) == 13);
}

TEST_CASE_FIXTURE(TimestampServer,
                  "a refusal of timestamps has the status and name of its reason") {
  const auto refused_as = [this](services::Reason why, const std::string& query) {
    timestamps.refusal = {why, "words"};
    const std::string answer = post("/timestamp" + query);
    return status_of(answer) + ", " + header(answer, "Ticketd-Error");
  };
  CHECK(refused_as(services::Reason::kSequenceBehind, "") == "409 Conflict, sequence-behind");
  CHECK(refused_as(services::Reason::kNoLeader, "") == "503 Leader unavailable, no-leader");
  CHECK(refused_as(services::Reason::kBusy, "?count=2") == "503 Service Unavailable, busy");
  CHECK(counted(metrics::Outcome::kRefused) == 1);
  CHECK(counted(metrics::Outcome::kNotDone) == 2);
}

TEST_CASE_FIXTURE(TimestampServer, "a wrong method or path shows how to take a timestamp") {
  const std::string read = exchange(last_request("GET /timestamp"));
  CHECK(status_of(read) == "405 Method Not Allowed");
  CHECK(body_of(read).ends_with("curl -X POST http://h/timestamp\n"));
  CHECK(body_of(post("/timestamps")) == "Not found. Take a timestamp with POST /timestamp.\n");
}

TEST_CASE_FIXTURE(TimestampServer, "a timestamp over HTTP needs take for all names") {
  const auto ask_with = [this](const std::string& grants) {
    server->options().guard->install(*access::parse_rules("* - " + grants, "f"));
    return body_of(post("/timestamp"));
  };
  for (const std::string grants : {"read", "take:orders", "take:orders*"}) {
    CHECK(ask_with(grants).starts_with(
        "a token is required to take timestamps, which need `take` without names: send it"));
  }
  CHECK(ask_with("take") == "100");
}

TEST_CASE_FIXTURE(TimestampServer, "an HTTP connection has at most 5,000 timestamps pending") {
  const auto pending = [this](const std::string& query, std::size_t requests) {
    const auto client = connect();
    std::string bytes;
    for (std::size_t i = 0; i < requests; ++i) {
      bytes += "POST /timestamp" + query + " HTTP/1.1\r\nHost: h\r\n\r\n";
    }
    timestamps.hold = true;
    client->send(bytes + last_request("POST /timestamp"));
    REQUIRE(until([this] { return !timestamps.waiting.empty(); }));
    const std::size_t together = timestamps.waiting.size();
    timestamps.hold = false;
    timestamps.answer_all();
    CHECK(client->wait_for_end());
    return together;
  };
  CHECK(pending("?count=1000", 20) == 5);
  CHECK(pending("", 99) == 100);
  CHECK(counted(metrics::Outcome::kDone) == 121);
}

}  // namespace
}  // namespace ticketd::http
