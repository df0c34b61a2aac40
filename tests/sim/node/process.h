// One simulated node, with its clock, event loop, disk and transport, and a real replica while it
// runs.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replica/loop.h"
#include "services/service.h"
#include "tests/sim/node/disk.h"
#include "tests/sim/node/durable_state.h"
#include "tests/sim/violation.h"

namespace ticketd::replica {
class LocalMember;
class Replica;
struct Services;
enum class End;
}  // namespace ticketd::replica

namespace ticketd::ticket {
class Api;
class Issuer;
}  // namespace ticketd::ticket

namespace ticketd::sim {

class SimulatedTransport;
class Simulation;

/// A monotonic clock with its own origin and rate. It may jump ahead.
class Clock {
 public:
  raft::Time at(Micros now) const { return raft::Time(origin_ + scaled(now - base_, rate_ppm_)); }
  /// Returns the earliest virtual time, from `now` on, at which this clock shows `time`. The result
  /// is capped at one hour ahead, as measured by this clock.
  Micros moment_of(raft::Time time, Micros now) const;
  void start(std::uint64_t origin, Micros now, std::int64_t rate_ppm);
  void jump(Micros ahead) { origin_ += ahead; }

 private:
  /// Adjusts `span` by `ppm` parts per million. The result is monotonic in `span`, because |ppm| is
  /// far below a million. Requires a span of at most a few days.
  static std::uint64_t scaled(Micros span, std::int64_t ppm) {
    return span + static_cast<std::uint64_t>(static_cast<std::int64_t>(span) * ppm / 1'000'000);
  }
  std::uint64_t origin_ = 0;
  Micros base_ = 0;
  std::int64_t rate_ppm_ = 0;
};

class Process : public replica::Loop {
 public:
  enum class State : std::uint8_t {
    kDown,
    /// The node has not been admitted yet. The simulated operators are asking the cluster to admit
    /// it.
    kJoining,
    kUp,
  };

  Process(Simulation& simulation, std::uint32_t index, raft::NodeId node, std::string address);
  ~Process() override;

  std::uint32_t index() const { return index_; }
  std::uint32_t life() const { return life_; }
  State state() const { return state_; }
  bool up() const { return state_ == State::kUp; }
  /// Returns true if the process is up and has finished starting.
  bool runs() const { return member_ != nullptr; }
  /// Returns true while the process is shutting down.
  bool stopping() const { return up() && stopping_; }
  const std::string& address() const { return address_; }
  raft::Addresses addresses() const { return {address_, {{"http", "http-" + address_}}}; }
  void move_to(std::string address) { address_ = std::move(address); }
  /// The newest log format that the installed release can read.
  raft::LogFormat newest_format() const { return newest_format_; }
  /// Installs another release. Requires that the process is not running.
  void set_release(raft::LogFormat newest_format);
  /// Returns true if the node has run a newer release before.
  bool was_downgraded() const { return newest_format_ < newest_format_ever_; }
  raft::NodeId node_id() const { return node_id_; }

  DurableState& durable() { return *durable_; }
  const DurableState& durable() const { return *durable_; }
  SimulatedDisk& disk() { return *disk_; }
  const SimulatedDisk& disk() const { return *disk_; }
  SimulatedTransport& transport() { return *transport_; }
  replica::Replica& replica();
  const replica::Replica& replica() const;
  /// Returns the ticket service that the node's front ends use.
  ticket::Api& tickets();
  const std::vector<services::Service*>& all_services() const;
  /// Answers requests on this node only, without forwarding them.
  ticket::Issuer& issuer();
  /// Returns the service of this type, such as lock::Locks. Requires a running process.
  template <class Wanted>
  Wanted& service() {
    for (services::Service* each : all_services()) {
      if (auto* found = dynamic_cast<Wanted*>(each)) return *found;
    }
    fail("process ", index_, " lacks a service that a workload needs");
  }

  /// See replica::LocalMember::holds_nothing(). Requires a running process.
  bool holds_nothing() const;

  // --- Start and stop ----------------------------------------------------------------------------
  /// Starts from the disk, unless recovery finds it damaged. Requires a stopped process with an
  /// identity.
  void start();
  /// Kills the process, like kill -9. With high durability, this also cuts the machine's power.
  void crash(Fate of_writes = Fate::kDrawn);
  /// Cuts the machine's power. With medium or low durability, the node may have lost acknowledged
  /// data, so its disk must be replaced afterwards.
  void cut_power();
  /// Begins a clean shutdown.
  void stop();
  /// Gives a stopped process an empty disk.
  void replace_disk();
  void set_joining(bool joining) { state_ = joining ? State::kJoining : State::kDown; }
  /// Returns true if the node knows that the cluster has removed it.
  bool removed() const { return removed_; }

  bool paused() const;
  void pause(Micros span);
  /// Returns when the process's last pause or clock jump ended.
  Micros resumed_at() const { return resumed_at_; }
  void jump_clock(Micros ahead);
  /// Lets the clock run at its own rate, or exactly.
  void set_drifting(bool drifts);
  /// Returns the moment at which the node's clock will have advanced by `span`.
  Micros moment_after(Micros span) const;
  raft::Time local_now() const;
  std::uint64_t wall_clock_ms() const { return 1 + local_now().value / 1'000; }
  /// Returns how far the node's clock has advanced in total while its process was running,
  /// including jumps.
  Micros elapsed() const;

  // --- Events ------------------------------------------------------------------------------------
  /// Runs the action on this process's event loop: now, or when its pause ends.
  void on_loop(std::function<void()> action);
  /// Like on_loop(), but the action's own calls of on_loop() belong to the same event.
  void in_one_turn(std::function<void()> action);
  /// Runs the action now, followed by any event loop turns that the action deferred.
  template <class Action>
  void enter(Action&& action) {
    until_damage([&] {
      action();
      if (!deferred_.empty()) run_deferred();
    });
    after_event();
  }
  /// Runs code of this process. If that code meets damage, the process runs nothing more, and
  /// restarts. Returns false in that case.
  template <class Action>
  bool until_damage(const Action& action) {
    if (durable_->has_met_damage) return false;
    try {
      action();
    } catch (const DamageFound& found) {
      meet_damage(found.what());
    }
    return !durable_->has_met_damage;
  }
  void alarm();
  void turn();
  Micros paused_until() const { return paused_until_; }

  // --- replica::Loop -----------------------------------------------------------------------------
  raft::Time now() override;
  void defer(std::function<void()> turn) override { deferred_.push_back(std::move(turn)); }
  void defer_turn() override;
  void on_turn(std::function<void()> handler) override { turn_handler_ = std::move(handler); }
  void set_alarm(raft::Time when) override;
  void on_alarm(std::function<void()> handler) override { alarm_handler_ = std::move(handler); }

 private:
  bool recover();
  void meet_damage(const std::string& message);
  void make_member();
  void make_services(std::uint64_t seed);
  void run_deferred();
  void after_event();
  void ended(replica::End why, const std::string& message);
  void arm(Micros at);
  void note_crash();
  void take_down();

  Simulation& simulation_;
  std::uint32_t index_;
  raft::NodeId node_id_;
  std::string address_;
  raft::LogFormat newest_format_ = raft::kNewestLogFormat, newest_format_ever_ = 0;
  std::uint32_t life_ = 0;
  State state_ = State::kDown;
  bool removed_ = false;
  bool stopping_ = false;
  std::optional<replica::End> ended_;
  std::string end_message_;

  Clock clock_;
  std::int64_t drift_ppm_ = 0;
  /// Sum of all jumps of the clock.
  Micros jumped_ = 0;
  raft::Time life_began_;      // on the node's clock
  Micros elapsed_before_ = 0;  // elapsed() when the process last ended
  Micros paused_until_ = 0;
  Micros resumed_at_ = 0;
  bool turn_due_ = false;
  bool is_in_one_turn_ = false;
  std::vector<std::function<void()>> deferred_;
  std::vector<std::function<void()>> running_;
  std::function<void()> turn_handler_;
  std::function<void()> alarm_handler_;
  /// The time of the scheduled alarm event. If it is earlier than wanted_, alarm() schedules
  /// another event.
  std::optional<Micros> armed_;
  raft::Time wanted_;

  std::unique_ptr<DurableState> durable_;
  /// The disks that this node has lost. They are kept because the oracle still needs to know which
  /// entries the node acknowledged.
  std::vector<std::unique_ptr<DurableState>> lost_durable_states_;
  std::unique_ptr<SimulatedDisk> disk_;
  std::unique_ptr<SimulatedTransport> transport_;
  std::unique_ptr<replica::Services> services_;
  std::unique_ptr<replica::LocalMember> member_;
};

}  // namespace ticketd::sim
