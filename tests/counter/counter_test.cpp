// Runs an additional service next to tickets.
#include "tests/counter/counter.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/metrics/page.h"
#include "net/access/file.h"
#include "net/access/token.h"
#include "server/status/page.h"
#include "tests/counter/front_ends.h"
#include "tests/http/server_fixture.h"
#include "tests/replica/cluster.h"
#include "tests/services/tree/alone.h"

namespace ticketd::counter {
namespace {

struct Counting : replica::testing::Cluster {
  Counting() {
    more_services = [this](std::uint64_t id) {
      counters[id] = std::make_unique<Counter>();
      return std::vector<services::Service*>{counters[id].get()};
    };
    bootstrap(1);
    REQUIRE(join(2));
    REQUIRE(join(3));
  }
  std::optional<std::uint64_t> add(std::uint64_t id, std::uint64_t amount) {
    bool answered = false;
    std::optional<std::uint64_t> count;
    counters.at(id)->ask({amount}, [&](const Counter::Answer& answer) {
      answered = true;
      const auto* result = std::get_if<std::uint64_t>(&answer);
      if (result != nullptr) count = *result;
    });
    REQUIRE(world.run_until([&] { return answered; }));
    return count;
  }
  std::map<std::uint64_t, std::unique_ptr<Counter>> counters;
};

TEST_CASE("a refusal by the leader reaches the member that forwarded the request") {
  const services::Codec<std::uint64_t> codec{encode_number, decode_number};
  using services::Reason;
  for (const Reason why : {Reason::kNoLeader, Reason::kBusy, Reason::kNoSpace}) {
    const Counter::Answer sent = services::Refusal{why, "not now"};
    const auto received = decode_answer(encode_answer(sent, codec), codec);
    CHECK(std::get<services::Refusal>(received).why == why);
    CHECK(std::get<services::Refusal>(received).message == "not now");
  }
  CHECK(std::holds_alternative<services::Unknown>(decode_answer(std::string(), codec)));
}

TEST_CASE("after a lost reply, a read is repeated, but a change that is not idempotent is not") {
  struct Host : tree::Alone {
    void ask_leader(const services::StateMachine& /*machine*/, std::string /*request*/,
                    raft::Micros /*timeout*/, bool /*idempotent*/,
                    std::function<void(services::LeaderReply)> done) override {
      if (++attempts == 1) return done(services::Unknown{});
      done(services::kOutcomeTag + encode_number(7));
    }
    int attempts = 0;
  };
  for (const std::uint64_t amount : {0U, 5U}) {
    Host host;
    Counter counter;
    counter.start(host);
    Counter::Answer answer;
    counter.ask({amount}, [&](Counter::Answer given) { answer = std::move(given); });
    CHECK(host.attempts == (amount == 0 ? 2 : 1));
    CHECK(std::holds_alternative<services::Unknown>(answer) == (amount != 0));
  }
}

TEST_CASE("a request is refused as soon as another service's entry has taken its place") {
  tree::Alone host;
  Counter counter;
  counter.start(host);
  std::optional<services::LeaderReply> answer;
  counter.serve(encode_number(5), host.timeout(), [&](auto given) { answer = std::move(given); });
  REQUIRE(counter.run({host.now(), true}).index == raft::Index(1));
  host.writable_state().apply(raft::Index(1), raft::Term(2), nullptr);
  CHECK(counter.run({host.now()}).index == services::Wakeup().index);
  REQUIRE(answer);
  CHECK(std::holds_alternative<services::Refusal>(*answer));
}

TEST_CASE("a request that has timed out is not proposed, even before its alarm has fired") {
  struct Host : tree::Alone {
    raft::Time now() override { return time; }
    raft::Time time;
  };
  Host host;
  Counter counter;
  counter.start(host);
  std::optional<services::LeaderReply> answer;
  counter.serve(encode_number(5), host.timeout(), [&](auto given) { answer = std::move(given); });
  host.time = raft::Time(host.timeout());
  host.turn(counter);
  REQUIRE(answer);
  CHECK(std::holds_alternative<services::Refusal>(*answer));
  CHECK(counter.value() == 0);
}

TEST_CASE("an added service works on every member, alongside the ticket service") {
  Counting cluster;
  const std::uint64_t leader = cluster.await_leader();
  CHECK(cluster.add(leader, 5) == 5);
  CHECK(std::get<ticket::Done>(cluster.take(leader)).first == 1);
  CHECK(cluster.add(leader % 3 + 1, 2) == 7);  // this member forwards the request to the leader
  CHECK(std::get<ticket::Done>(cluster.take(leader)).first == 2);
  CHECK(cluster.add((leader + 1) % 3 + 1, 0) == 7);
  for (const auto& counted : cluster.counters) {
    CAPTURE(counted.first);
    CHECK(cluster.world.run_until([&] { return counted.second->value() == 7; }));
  }
}

TEST_CASE("the state of an added service survives a failover and a restart from a snapshot") {
  Counting cluster;
  const std::uint64_t first = cluster.await_leader();
  CHECK(cluster.add(first, 40) == 40);
  cluster.crash(first);
  const std::uint64_t second = cluster.await_leader();
  CHECK(cluster.add(second, 2) == 42);
  cluster.at(second).disk->checkpoint(0);
  cluster.restart(first);
  CHECK(cluster.world.run_until([&] { return cluster.counters.at(first)->value() == 42; }));
}

/// An HTTP server with the counter's routes at one member.
struct Web {
  Web(Counting& its_cluster, std::uint64_t id, http::Options options = {})
      : cluster(its_cluster),
        server(std::move(*http::Server::open(loop, std::move(options), monitor))) {
    server->start(routes(*cluster.counters.at(id)));
  }
  /// Returns the status code and the body, as in "200 5".
  std::string ask(const std::string& target, const std::string& body = "",
                  const std::string& headers = "") {
    io::testing::Client client(loop, server->port());
    client.send(http::last_request(target, headers, body));
    REQUIRE(io::testing::run_until(loop, [&] {
      cluster.world.run_for(1'000);
      return client.ended;
    }));
    return http::status_of(client.received).substr(0, 4) + http::body_of(client.received);
  }
  std::uint64_t counted(const metrics::Operation& operation, metrics::Outcome outcome) const {
    const auto& rows = std::as_const(*server).requests(io::Transport::kPlain).rows();
    const auto row = std::ranges::find(rows, &operation, &metrics::Requests::Row::operation);
    REQUIRE((row != rows.end()));
    return row->count(outcome);
  }

  Counting& cluster;
  asio::io_context loop{1};
  http::FakeMonitor monitor;
  std::unique_ptr<http::Server> server;
};

TEST_CASE("the HTTP routes of a service work on every node, and their requests are counted") {
  Counting cluster;
  const std::uint64_t leader = cluster.await_leader();
  Web at_leader(cluster, leader);
  CHECK(at_leader.counted(kAddOperation, metrics::Outcome::kDone) == 0);
  Web at_follower(cluster, leader % 3 + 1);
  CHECK(at_leader.ask("POST /count", "5") == "200 5");
  CHECK(at_follower.ask("POST /count", "5") == "200 10");
  CHECK(at_follower.ask("POST /count", "five").starts_with("400 "));
  CHECK(at_follower.ask("GET /count") == "200 10");
  CHECK(at_follower.counted(kAddOperation, metrics::Outcome::kDone) == 1);
  CHECK(at_follower.counted(kAddOperation, metrics::Outcome::kRefused) == 1);
  CHECK(at_follower.counted(kReadOperation, metrics::Outcome::kDone) == 1);
  for (auto& [id, node] : cluster.nodes) node.disk->space_report().low = true;
  cluster.world.run_for(1'000'000);
  CHECK(at_leader.ask("POST /count", "5").starts_with("507 "));
  CHECK(at_leader.counted(kAddOperation, metrics::Outcome::kNotDone) == 1);
}

TEST_CASE("the HTTP routes of a service need their permissions") {
  Counting cluster;
  const std::string token = access::new_token();
  const std::string line = access::line_for("web", token);
  http::Options options;
  options.guard = std::make_shared<access::Guard>();
  options.guard->install(
      *access::parse_rules(line.substr(0, line.find("take")) + "read:count", "f"));
  Web web(cluster, cluster.await_leader(), options);
  const std::string bearer = "Authorization: Bearer " + token + "\r\n";
  CHECK(web.ask("GET /count").starts_with("401 "));
  CHECK(web.ask("POST /count", "5", bearer).starts_with("403 "));
  CHECK(web.ask("GET /count", "", bearer) == "200 0");
}

TEST_CASE("a service appears in the metrics, the status and the status page") {
  Counting cluster;
  const std::uint64_t leader = cluster.await_leader();
  REQUIRE(cluster.add(leader, 42) == 42);
  metrics::Page exported;
  cluster.counters.at(leader)->write_metrics(exported);
  CHECK(exported.take().ends_with("\nticketd_count 42\n"));

  status::Page page;
  page.view.node = cluster.at(leader).replica->report().status();
  page.view.parts.push_back(status_part());
  CHECK(status::status_text(page.view).contains("\ncounter  at 42\n"));
  CHECK(nlohmann::json::parse(status::status_json(page.view))["counter"]["count"] == 42);
  CHECK(status::html_of(page).contains("<h2>Counter</h2><p>42</p>"));
}

TEST_CASE("the event loop does not spin if a service's deadline is always in the past") {
  struct Late : Counter {
    services::Wakeup run(const services::Turn& /*turn*/) override {
      REQUIRE(++ticks <= 2'000);
      return {.time = raft::Time(0)};
    }
    int ticks = 0;
  };
  Late late;
  replica::testing::Cluster cluster;
  cluster.more_services = [&late](std::uint64_t) { return std::vector<services::Service*>{&late}; };
  cluster.bootstrap(1);
  cluster.await_leader();
  late.ticks = 0;
  cluster.world.run_for(1'000'000);
  CHECK(late.ticks >= 500);
}

}  // namespace
}  // namespace ticketd::counter
