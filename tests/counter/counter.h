// An example of a service that shares the log with tickets: a counter. Like every service, it
// consists of a command, a state machine, the service itself, and HTTP routes. Copy these files to
// start a new service.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "http/router.h"
#include "services/proposer.h"
#include "services/service.h"

namespace ticketd::counter {

/// Adds the amounts of all requests that share a log entry.
class Add final : public services::Command {
 public:
  Add(std::uint64_t time_us, std::vector<std::uint64_t> amounts)
      : time_us_(time_us), amounts_(std::move(amounts)) {}
  std::string encode() const;

  std::uint64_t time_us() const override { return time_us_; }
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override;
  void apply(services::StateStore& state) override;
  /// The counter's value after each amount was added. Empty until the command is applied.
  const std::vector<std::uint64_t>& counts() const { return counts_; }

 private:
  const std::uint64_t time_us_;
  const std::vector<std::uint64_t> amounts_;
  std::vector<std::uint64_t> counts_;
};

class StateMachine final : public services::StateMachine {
 public:
  std::uint8_t number() const override { return 200; }
  raft::LogFormat first_log_format() const override { return 5; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override;
  bool accepts(std::string_view key, std::string_view value) const override;
};

/// A request is an amount to add. Its outcome is the new count.
struct Traits {
  using Request = std::uint64_t;
  using Outcome = std::uint64_t;
  using Answer = services::Answer<Outcome>;
  static Answer done(std::span<const Outcome> run) { return run.front(); }
  static std::string encode(std::uint64_t number);
  static std::optional<std::uint64_t> decode_request(std::string_view bytes);
  static std::optional<std::uint64_t> decode_outcome(std::string_view bytes) {
    return decode_request(bytes);
  }
};

class Counter : public services::Service {
 public:
  /// Adds `amount` to the counter. Works on any member, not only on the leader.
  void add(std::uint64_t amount, std::function<void(Traits::Answer)> done) {
    proposer_.forward(machine_, amount, std::move(done));
  }
  /// Returns the count on this member, which may lag behind the leader's.
  std::uint64_t value() const;

  const services::StateMachine& machine() const override { return machine_; }
  void start(services::Host& host) override;
  void propose() override;
  void hold_back() override { proposer_.hold_back(); }
  void applied(services::LogPosition place, const services::Command* command) override;
  void replaced(raft::Index index) override { proposer_.replaced(index); }
  void not_leading() override { proposer_.not_leading(); }
  std::optional<raft::Time> next_deadline() const override { return proposer_.next_deadline(); }
  void tick(raft::Time now) override { proposer_.tick(now); }
  bool is_idle() const override { return proposer_.is_idle(); }
  void close() override { proposer_.close(); }
  bool serve(std::string_view request, raft::Micros timeout,
             std::function<void(services::LeaderReply)> reply) override {
    return proposer_.serve(request, timeout, std::move(reply));
  }

 private:
  const StateMachine machine_{};
  services::Host* host_ = nullptr;
  services::Proposer<Traits> proposer_;
};

/// Returns the routes GET /count, and POST /count with an amount in the body. `counter` must
/// outlive the routes.
std::vector<http::Route> routes(Counter& counter);

}  // namespace ticketd::counter
