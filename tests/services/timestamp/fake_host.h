// A services::Host whose confirmations, commits and calls happen only when a test asks for them.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "services/service.h"
#include "services/timestamp/timestamps.h"
#include "tests/services/map_records.h"

namespace ticketd::timestamp {

/// Runs one Timestamps. It leads unless the test says otherwise.
class FakeHost : public services::Host {
 public:
  static constexpr std::uint64_t kStartUs = 1'800'000'000'000'000;
  static constexpr raft::Micros kSecondUs = 1'000'000;
  static constexpr raft::Micros kTimeout = 4 * kSecondUs;

  struct Call {
    std::uint64_t count = 0;
    raft::Micros timeout = 0;
    std::function<void(services::LeaderReply)> reply;
  };

  FakeHost() { service.start(*this); }

  /// Lets time pass on both clocks, and runs a turn.
  void pass(raft::Micros span) {
    steady = steady + span;
    wall_us += span;
    turn();
  }
  services::Wakeup turn() { return service.run({steady, is_leader}); }
  void confirm(bool is_confirmed = true) {
    for (const auto& done : std::exchange(confirmations, {})) done(is_confirmed);
  }
  /// Runs a turn, and applies all entries that were proposed.
  void commit() {
    turn();
    for (const std::string& entry : std::exchange(proposed, {})) apply(entry);
  }
  void apply(const std::string& entry) {
    const std::unique_ptr<services::Command> command = service.machine().decode(entry).value();
    store.apply(store.position().index + 1, current_term, command.get());
    service.applied({store.position().index, current_term}, *command);
  }
  std::uint64_t bound() const { return bound_in(store); }

  raft::Time now() override { return steady; }
  std::uint64_t clock_us() const override { return wall_us; }
  services::Life life() const override { return stage; }
  raft::Term term() const override { return current_term; }
  bool leads() const override { return is_leader; }
  const services::StateStore& state() const override { return store; }
  raft::LogFormat log_format() const override { return format; }
  std::string why_closed() const override { return why_fenced; }
  std::string lack_of_space() override { return {}; }
  bool has_disk_backlog() const override { return false; }
  bool is_disk_busy() const override { return false; }
  raft::Micros timeout() const override { return kTimeout; }
  void find_leader(std::function<void(services::Leader)> done) override {
    done(services::LeaderHere{});
  }
  void wake(std::uint8_t /*service*/) override { ++wakes; }
  std::uint64_t time_us() override { return 0; }
  Result<services::LogPosition> propose(std::string command) override {
    if (refuses_entries) return Error{"leadership is being transferred"};
    proposed.push_back(std::move(command));
    return services::LogPosition{store.position().index + proposed.size(), current_term};
  }
  void announce(raft::Index /*index*/) override {}
  void confirm_read(std::function<void(bool)> done) override {
    confirmations.push_back(std::move(done));
  }
  void cache(std::vector<std::string> /*keys*/, std::function<void()> done) override { done(); }
  void cache(services::Range /*range*/, std::function<void()> done) override { done(); }
  void ask_leader(const services::StateMachine& /*machine*/, std::string request,
                  raft::Micros time_left, bool /*idempotent*/,
                  std::function<void(services::LeaderReply)> done) override {
    calls.push_back({decode_number(request).value(), time_left, std::move(done)});
  }

  raft::Time steady{5 * kSecondUs};
  std::uint64_t wall_us = kStartUs;
  services::Life stage = services::Life::kServing;
  raft::Term current_term{1};
  bool is_leader = true, refuses_entries = false;
  raft::LogFormat format = raft::kTimestampsSince;
  std::string why_fenced;
  unsigned wakes = 0;
  std::vector<std::string> proposed;
  std::vector<std::function<void(bool)>> confirmations;
  std::deque<Call> calls;
  services::MapRecords records;
  services::StateStore store{records, {}};
  Timestamps service;
};

/// Collects answers as text that a test can compare: "7+3" for three timestamps from `origin` + 7
/// on, or the reason of a refusal.
class Answers {
 public:
  explicit Answers(std::uint64_t origin) : origin_(origin) {}

  void add(const Answer& answer) {
    if (!text_.empty()) text_ += ' ';
    if (const auto* taken = std::get_if<Taken>(&answer)) {
      text_ += std::to_string(taken->first - origin_) + '+' + std::to_string(taken->count);
      return;
    }
    const auto& refusal = std::get<services::Refusal>(answer);
    message = refusal.message;
    text_ += refusal.why == services::Reason::kBusy             ? "busy"
             : refusal.why == services::Reason::kNoLeader       ? "no-leader"
             : refusal.why == services::Reason::kSequenceBehind ? "behind"
                                                                : "other";
  }
  /// Returns the answers since the last call.
  std::string next() { return std::exchange(text_, {}); }

  /// The message of the last refusal.
  std::string message;

 private:
  const std::uint64_t origin_;
  std::string text_;
};

}  // namespace ticketd::timestamp
