// Upgrades: when a cluster with nodes of two releases activates the newer log format.
#include <doctest/doctest.h>
#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <memory>

#include "base/log/log_event.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;

/// Counts the log lines that have the event `log_format`.
struct LoggedActivations : spdlog::sinks::base_sink<spdlog::details::null_mutex> {
  void sink_it_(const spdlog::details::log_msg& /*line*/) override {
    const LogEvent* event = LogEvent::current();
    if (event != nullptr && event->name() == "log_format") ++count;
  }
  void flush_() override {}

  int count = 0;
};

/// Three voters. Node 3 runs an earlier release.
struct MixedReleases : Three {
  MixedReleases() { restart_with(3, raft::kOldestLogFormat); }

  /// Restarts the node with a release that reads log formats up to `format`.
  void restart_with(std::uint64_t id, raft::LogFormat format) {
    crash(id);
    reads[id] = format;
    restart(id);
    world.run_for(2 * kSecond);
  }
  net::Reply upgrade() { return ask(await_leader(), net::UpgradeCall{}); }
  /// Requests an upgrade. Returns the reason if it is refused, or an empty string.
  std::string refusal() {
    const net::Reply reply = upgrade();
    if (std::holds_alternative<net::DoneReply>(reply)) return {};
    const auto& error = std::get<net::ErrorReply>(reply);
    CHECK(error.code == Reason::kRefused);
    return error.message;
  }
  raft::LogFormat log_format(std::uint64_t id) {
    return std::get<net::StatusReply>(ask(id, net::StatusCall{})).log_format;
  }
};

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST_CASE("a new cluster has its log format before its first entry is committed") {
  for (const ticket::Kind kind : {ticket::Kind::kCreate, ticket::Kind::kIncrement}) {
    Cluster cluster;
    cluster.bootstrap(1, raft::kNewestLogFormat);
    const services::Host& host = *cluster.at(1).replica;
    CHECK(host.log_format() == raft::kNewestLogFormat);
    REQUIRE(cluster.world.run_until([&host] { return host.leads(); }));
    REQUIRE(host.state().position().index == raft::Index(0));
    const ticket::Answer answer = cluster.change(1, {.kind = kind, .sequence = "a", .value = 1});
    CHECK_FALSE(std::holds_alternative<services::Refusal>(answer));
  }
}

TEST_CASE("an upgrade activates the newer log format only if every member can read it") {
  MixedReleases cluster;
  // Node 3 must not lead, because an earlier release does not support upgrades.
  if (cluster.await_leader() == 3) cluster.restart_with(3, raft::kOldestLogFormat);
  CHECK(contains(cluster.refusal(), "node 3 "));
  CHECK(cluster.log_format(1) == raft::kOldestLogFormat);
  cluster.restart_with(3, raft::kNewestLogFormat);
  CHECK(cluster.refusal().empty());
  cluster.world.run_for(kSecond);
  for (const std::uint64_t id : {1U, 2U, 3U})
    CHECK(cluster.log_format(id) == raft::kNewestLogFormat);
  CHECK(contains(std::get<net::DoneReply>(cluster.upgrade()).message, "already"));
}

TEST_CASE("an upgrade is refused while a member is down, because its release is not certain") {
  Three cluster;
  const std::uint64_t silent = cluster.follower();
  cluster.crash(silent);
  cluster.world.run_for(2 * kSecond);
  const net::Reply reply = cluster.ask(cluster.await_leader(), net::UpgradeCall{});
  REQUIRE(std::holds_alternative<net::ErrorReply>(reply));
  CHECK(contains(std::get<net::ErrorReply>(reply).message,
                 "node " + std::to_string(silent) + " does not respond"));
}

TEST_CASE("a newer log format is activated once all members have supported it for a while") {
  MixedReleases cluster;
  cluster.upgrade_after = 60 * kSecond;
  for (const std::uint64_t id : {1U, 2U}) cluster.restart_with(id, raft::kNewestLogFormat);
  cluster.world.run_for(90 * kSecond);
  CHECK(cluster.log_format(1) == raft::kOldestLogFormat);
  cluster.restart_with(3, raft::kNewestLogFormat);
  cluster.world.run_for(50 * kSecond);
  CHECK(cluster.log_format(1) == raft::kOldestLogFormat);
  const auto usual_logger = spdlog::default_logger();
  const auto activations = std::make_shared<LoggedActivations>();
  spdlog::set_default_logger(std::make_shared<spdlog::logger>("test", activations));
  cluster.world.run_for(20 * kSecond);
  spdlog::set_default_logger(usual_logger);
  CHECK(cluster.log_format(1) == raft::kNewestLogFormat);
  CHECK(activations->count == 1);
}

TEST_CASE("a node that is downgraded after an upgrade stops with an explanation") {
  Three cluster;
  cluster.world.run_for(2 * kSecond);
  REQUIRE(std::holds_alternative<net::DoneReply>(
      cluster.ask(cluster.await_leader(), net::UpgradeCall{})));
  cluster.world.run_for(kSecond);
  const std::uint64_t late = cluster.follower();
  cluster.crash(late);
  cluster.reads[late] = raft::kOldestLogFormat;
  cluster.restart(late);
  REQUIRE(cluster.world.run_until([&] { return cluster.at(late).ended.has_value(); }));
  CHECK(*cluster.at(late).ended == End::kOutdated);
  CHECK(contains(cluster.at(late).end_message, "start the newer ticketd"));
}

TEST_CASE("a joining node must support the active log format, but need not support newer ones") {
  Three cluster;
  cluster.reads[4] = cluster.reads[5] = raft::kOldestLogFormat;
  CHECK(cluster.join(4));
  cluster.crash(4);
  cluster.reads.erase(4);
  cluster.restart(4);
  cluster.world.run_for(2 * kSecond);
  REQUIRE(std::holds_alternative<net::DoneReply>(
      cluster.ask(cluster.await_leader(), net::UpgradeCall{})));
  CHECK_FALSE(cluster.join(5));
  cluster.reads.erase(5);
  CHECK(cluster.join(5));
}

}  // namespace
}  // namespace ticketd::replica::testing
