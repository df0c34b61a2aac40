// Test fixture with a Redis server on a loopback socket, and its clients. The test controls the
// answers of the ticket service and of the node. Everything runs on one event loop, which the test
// drives until a condition holds.
#pragma once

#include <doctest/doctest.h>

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "redis/commands.h"  // before kTicket, which CommandId::kTicket would otherwise shadow
#include "redis/server.h"
#include "tests/net/io/client.h"
#include "tests/services/fake_timestamps.h"
#include "tests/services/ticket/fake_service.h"

namespace ticketd::redis {

using namespace std::chrono_literals;
using io::testing::Client;
using io::testing::run_until;
using ticket::testing::FakeService;

/// Returns a cluster of three members. The first one is this node, which leads.
inline NodeView three_members() {
  NodeView view;
  view.cluster_id = 0xabcdef0123456789;
  view.term = 7;
  view.self = {1, 1};
  view.leader = MemberId{1, 1};
  for (std::uint64_t node = 1; node <= 3; ++node) {
    const std::string last = std::to_string(node);
    view.members.push_back({.id = {node, 2 * node - 1},
                            .voter = node < 3,
                            .peer = "127.0.0.1:900" + last,
                            .redis = "127.0.0.1:700" + last,
                            .applied_index = 40 + node});
  }
  view.stats = {{"applied_index", "41"}, {"last_contact", "0"}, {"sequences", "5"}, {"term", "7"}};
  return view;
}

class FakeOperations : public Operations {
 public:
  explicit FakeOperations(FakeService& service) : service_(service) {}

  void find_leader(std::function<void(services::Leader)> done) override {
    service_.find_leader(std::move(done));
  }
  NodeView view() override { return seen; }
  bool has_cached_sequence(std::string_view name) override {
    return has_cache && service_.sequences.contains(std::string(name));
  }
  void add_voter(MemberChange call, Done done) override {
    added = std::move(call);
    answer(std::move(done));
  }
  void remove_server(MemberChange call, Done done) override {
    if (!service_.leads()) return done({services::Reason::kNoLeader, "words"});
    removed = std::move(call);
    answer(std::move(done));
  }
  void make_snapshot(Done done) override {
    ++snapshots;
    answer(std::move(done));
  }

  NodeView seen = three_members();
  bool has_cache = true;
  Outcome outcome;
  /// If true, calls wait until the test answers them.
  bool hold = false;
  std::vector<Done> waiting;
  /// The arguments of the last calls.
  std::optional<MemberChange> added;
  std::optional<MemberChange> removed;
  std::size_t snapshots = 0;

 private:
  FakeService& service_;

  void answer(Done done) {
    if (hold) {
      waiting.push_back(std::move(done));
    } else {
      done(outcome);
    }
  }
};

struct ServerFixture {
  ~ServerFixture() {
    service.answer_all();
    timestamps.answer_all();
    for (auto& done : std::exchange(operations.waiting, {})) done({});
    server.reset();
    loop.poll();
  }

  void start(Options options = {}) {
    options.version = "test";
    Result<std::unique_ptr<Server>> opened = Server::open(loop, std::move(options));
    REQUIRE(opened.ok());
    server = std::move(*opened);
    server->start(service, timestamps, operations, transact, series_api);
  }
  /// Starts the server with these limits for its connections.
  void start_limited(const io::Limits& limits) {
    Options options;
    options.limits = limits;
    start(std::move(options));
  }
  std::unique_ptr<Client> connect(bool reading = true) {
    return std::make_unique<Client>(loop, server->port(), reading);
  }
  bool until(const std::function<bool()>& done) { return run_until(loop, done); }

  /// Sends `bytes`, closes the client's side, and returns everything that the server sends.
  std::string exchange(const std::string& bytes) {
    if (server == nullptr) {
      start();
    }
    auto client = connect();
    client->send(bytes);
    client->half_close();
    CHECK(client->wait_for_end());
    return client->received;
  }

  asio::io_context loop{1};
  FakeService service;
  timestamp::testing::FakeTimestamps timestamps;
  FakeOperations operations{service};
  /// Tests that use locks or series set these before start().
  Server::Transact transact;
  SeriesApi series_api;
  std::unique_ptr<Server> server;
};

inline std::string repeated(const std::string& text, std::size_t times) {
  std::string result;
  for (std::size_t i = 0; i < times; ++i) {
    result += text;
  }
  return result;
}

/// Returns "+1\r\n+2\r\n..." up to `last`.
inline std::string tickets_to(std::size_t last) {
  std::string result;
  for (std::size_t i = 1; i <= last; ++i) {
    result += "+" + std::to_string(i) + "\r\n";
  }
  return result;
}

inline const std::string kTicket = "*1\r\n$6\r\nTICKET\r\n";

inline std::string bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

}  // namespace ticketd::redis
