// Calls that concern the cluster or this node: CLUSTER, TIME and RAFT.*.
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <utility>
#include <variant>

#include "redis/calls/calls.h"
#include "redis/connection.h"
#include "redis/replies/replies.h"
#include "redis/server.h"

namespace ticketd::redis {

namespace {

/// Upper bound for the size of a reply that describes the cluster. Allows for many members with
/// long names.
constexpr std::size_t kClusterBytes = 16 << 10;
/// Maximum size of the reply to a cluster operation, such as RAFT.ADDVOTER.
constexpr std::size_t kOutcomeBytes = 512;

class ClusterViewCall final : public LeaderCall {
 public:
  explicit ClusterViewCall(ClusterView view)
      : LeaderCall(Order::kChange, nullptr, kClusterBytes), view_(view) {}

  void start(Connection& connection) override { connection.find_leader(*this); }
  void on_leader(Connection& connection, const services::Leader& /*leader*/) override {
    connection.answer(*this, kNotCounted, [&](ReplyWriter& reply) {
      reply_cluster_view(view_, connection.server().operations().view(), reply);
    });
  }

 private:
  const ClusterView view_;
};

class TimeCall final : public Call {
 public:
  TimeCall() : Call(Order::kAlone, nullptr, kOutcomeBytes) {}

  void start(Connection& connection) override {
    if (connection.serving() && connection.server().awaits_clocks()) {
      const auto timer = std::make_shared<asio::steady_timer>(connection.server().loop(), kPoll);
      return timer->async_wait([this, &connection, timer](asio::error_code) { start(connection); });
    }
    connection.answer(*this, kNotCounted, [&](ReplyWriter& reply) {
      reply_time(connection.server().options().wall_clock_ms(), reply);
    });
  }

 private:
  static constexpr std::chrono::milliseconds kPoll{10};
};

/// Runs one of the Operations. A change runs only at the leader, and other nodes redirect it.
class OperationCall final : public LeaderCall {
 public:
  using Run = std::function<void(Operations&, Operations::Done)>;

  OperationCall(Order its_order, Run run)
      : LeaderCall(its_order, nullptr, kOutcomeBytes), run_(std::move(run)) {}

  void start(Connection& connection) override {
    order == Order::kChange ? connection.find_leader(*this) : run_once(connection);
  }
  void on_leader(Connection& connection, const services::Leader& leader) override {
    if (run_ && std::holds_alternative<services::LeaderHere>(leader)) return run_once(connection);
    connection.answer(*this, kNotCounted,
                      [&](ReplyWriter& reply) { reply_elsewhere(leader, 0, reply); });
  }

 private:
  void run_once(Connection& connection) {
    const Run run = std::exchange(run_, nullptr);
    run(connection.server().operations(), [this, &connection](const Outcome& outcome) {
      if (outcome.failure == services::Reason::kNoLeader && connection.serving()) {
        return connection.find_leader(*this);
      }
      connection.answer(*this, kNotCounted,
                        [&](ReplyWriter& reply) { reply_outcome(outcome, reply); });
    });
  }

  /// Null once it has run.
  Run run_;
};

ParsedCall change_call(Arguments arguments,
                       void (Operations::*run)(MemberChange, Operations::Done)) {
  const Result<MemberChange> change = parse_member_change(arguments);
  if (!change) return change.error();
  return {std::make_unique<OperationCall>(
      Order::kChange, [run, parsed = *change](Operations& operations, Operations::Done done) {
        (operations.*run)(parsed, std::move(done));
      })};
}

}  // namespace

std::unique_ptr<Call> time_call() { return std::make_unique<TimeCall>(); }

std::unique_ptr<Call> cluster_view_call(ClusterView view) {
  return std::make_unique<ClusterViewCall>(view);
}

ParsedCall add_voter(Arguments arguments, access::Principal& /*principal*/) {
  return change_call(arguments, &Operations::add_voter);
}

ParsedCall remove_server(Arguments arguments, access::Principal& /*principal*/) {
  return change_call(arguments, &Operations::remove_server);
}

ParsedCall make_snapshot(Arguments /*arguments*/, access::Principal& /*principal*/) {
  return {std::make_unique<OperationCall>(Order::kIndependent, &Operations::make_snapshot)};
}

}  // namespace ticketd::redis
