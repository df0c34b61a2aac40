// A services::Host for a single member, whose entries are committed immediately.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "services/service.h"
#include "tests/services/map_records.h"

namespace ticketd::tree {

class Alone : public services::Host {
 public:
  /// Calls the service so that it proposes its pending work, then applies the entries.
  void turn(services::Service& service) {
    service.run({now(), true});
    if (proposed_.empty()) return;
    for (const std::string& entry : std::exchange(proposed_, {})) {
      const std::unique_ptr<services::Command> command = service.machine().decode(entry).value();
      state_.apply(state_.position().index + 1, raft::Term(1), command.get());
      service.applied({state_.position().index, raft::Term(1)}, *command);
    }
    service.run({now(), false});
  }

  raft::Time now() override { return clock; }
  std::uint64_t clock_us() const override { return clock.value; }
  services::Life life() const override { return services::Life::kServing; }
  raft::Term term() const override { return raft::Term(1); }
  bool leads() const override { return true; }
  const services::StateStore& state() const override { return state_; }
  services::StateStore& writable_state() { return state_; }
  raft::LogFormat log_format() const override { return raft::kNewestLogFormat; }
  std::string why_closed() const override { return {}; }
  bool has_disk_backlog() const override { return false; }
  bool is_disk_busy() const override { return false; }
  std::string lack_of_space() override { return why_full; }
  raft::Micros timeout() const override { return 1'000'000; }
  void find_leader(std::function<void(services::Leader)> done) override {
    done(services::LeaderHere{});
  }
  void wake(std::uint8_t /*service*/) override {}
  std::uint64_t time_us() override { return 1 + clock.value; }
  Result<services::LogPosition> propose(std::string command) override {
    proposed_.push_back(std::move(command));
    return services::LogPosition{state_.position().index + proposed_.size(), raft::Term(1)};
  }
  void announce(raft::Index index) override { announced = index; }
  void confirm_read(std::function<void(bool)> done) override { done(true); }
  void cache(std::vector<std::string>, std::function<void()> done) override { done(); }
  void cache(services::Range, std::function<void()> done) override {
    if (on_cache) on_cache();
    done();
  }
  void ask_leader(const services::StateMachine&, std::string, raft::Micros, bool,
                  std::function<void(services::LeaderReply)> done) override {
    done(services::Refusal{});
  }

  raft::Time clock{};
  raft::Index announced{};
  std::string why_full;
  /// Test hook that is called while a range of records is being read from the disk.
  std::function<void()> on_cache;

 private:
  services::MapRecords records_;
  services::StateStore state_{records_, {}};
  std::vector<std::string> proposed_;
};

}  // namespace ticketd::tree
