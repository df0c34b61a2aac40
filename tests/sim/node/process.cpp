#include "tests/sim/node/process.h"

#include <algorithm>
#include <utility>

#include "replica/local_member.h"
#include "tests/sim/checks/recovery_check.h"
#include "tests/sim/node/transport.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr Micros kHour = 3'600'000'000;
/// check_recovery() runs at every Nth start of a process.
constexpr std::uint32_t kLivesPerRecoveryCheck = 8;

/// Draws the value of the monotonic clock at a start: small, arbitrary, or shortly before an
/// overflow.
std::uint64_t draw_origin(Random& random) {
  constexpr std::uint64_t kWrap = std::uint64_t{1} << 32;
  const std::uint64_t before = random.below(60'000'000);
  switch (random.below(6)) {
    case 0:
      return 0;
    case 1:
      return before;
    case 2:
      return kWrap * 1'000 - before;  // overflow of unsigned 32-bit milliseconds
    case 3:
      return kWrap - before;  // overflow of unsigned 32-bit microseconds
    case 4:
      return kWrap / 2 * 1'000 - before;  // overflow of signed 32-bit milliseconds
    default:
      return random.below(std::uint64_t{1} << 52);
  }
}

}  // namespace

// --- Clock ---------------------------------------------------------------------------------------

void Clock::start(std::uint64_t origin, Micros now, std::int64_t rate_ppm) {
  origin_ = origin;
  base_ = now;
  rate_ppm_ = rate_ppm;
}

Micros Clock::moment_of(raft::Time time, Micros now) const {
  const raft::Time shown = at(now);
  if (time <= shown) return now;
  const raft::Time wanted = shown + std::min<Micros>(time - shown, kHour);
  constexpr std::uint64_t kMillion = 1'000'000;
  const auto rate = static_cast<std::uint64_t>(static_cast<std::int64_t>(kMillion) + rate_ppm_);
  const Micros about = base_ + (wanted.value - origin_) * kMillion / rate;
  // Start the search one microsecond early, because `about` is rounded.
  Micros moment = std::max(now, about > 1 ? about - 1 : 0);
  while (at(moment) < wanted) ++moment;
  return moment;
}

// --- Start and stop ------------------------------------------------------------------------------

Process::Process(Simulation& simulation, std::uint32_t index, raft::NodeId node,
                 std::string address)
    : simulation_(simulation), index_(index), node_id_(node), address_(std::move(address)) {
  replace_disk();
}

Process::~Process() = default;

void Process::replace_disk() {
  require(state_ == State::kDown, "the disk of a running process cannot be replaced");
  if (durable_) {
    durable_->lose();
    lost_durable_states_.push_back(std::move(durable_));
  }
  durable_ = std::make_unique<DurableState>();
  durable_->identity.node = node_id_;
  // The journal gets a random id, as on a real node.
  durable_->make_journal({simulation_.node_random.next(), simulation_.knobs.half_bytes});
  simulation_.oracle.add_disk(index_, *durable_);
  removed_ = false;
}

void Process::set_release(raft::LogFormat newest_format) {
  require(state_ != State::kUp, "the release of a running process cannot be changed");
  newest_format_ = newest_format;
}

void Process::start() {
  require(state_ != State::kUp && !durable_->lost,
          "cannot start a process that is already running or has lost its disk");
  if (!recover()) return;
  state_ = State::kUp;
  newest_format_ever_ = std::max(newest_format_ever_, newest_format_);
  Random& random = simulation_.node_random;
  const bool random_clock = simulation_.plan.faults.has(Fault::kClocks);
  const std::uint64_t origin = random_clock ? draw_origin(random) : simulation_.knobs.clock_origin;
  drift_ppm_ = random_clock && !simulation_.healed()
                   ? static_cast<std::int64_t>(random.below(100'000)) - 50'000
                   : 0;
  clock_.start(origin, simulation_.events.now(), drift_ppm_);
  life_began_ = local_now();
  paused_until_ = 0;
  resumed_at_ = simulation_.events.now();
  stopping_ = turn_due_ = false;
  ended_.reset();
  armed_.reset();
  const bool is_open = until_damage([this] {
    disk_ = std::make_unique<SimulatedDisk>(simulation_, *this, *durable_);
    transport_ = std::make_unique<SimulatedTransport>(simulation_, *this);
    make_member();
  });
  if (!is_open) {
    take_down();
    return start();
  }
  simulation_.log(*this, "starts as ", durable_->member(), " with a log of (",
                  durable_->compacted.index, ", ", durable_->last_index(), "]");
  simulation_.oracle.started(index_, life_, replica().node());
  simulation_.election_checks.started(index_);
  enter([this] {
    transport_->start(replica());
    replica().start();
  });
}

/// Recovers the state from the disk. If the disk is damaged, replaces it and returns false.
bool Process::recover() {
  if (durable_->has_met_damage && durable_->intact_records) {
    state_ = State::kDown;
    simulation_.faults.repair(*this);
    return false;
  }
  durable_->has_met_damage = false;
  durable_->was_damaged = durable_->intact_records.has_value();
  const Result<store::Recovered> recovered = durable_->recover_at_start();
  if (recovered) {
    require(durable_->matches(recovered->batch), durable_->member(),
            " did not restart with exactly what it saved");
    require(!durable_->has_bit_rot, durable_->member(), " accepted a damaged journal");
    durable_->store(recovered->batch);
    if (life_ % kLivesPerRecoveryCheck == 1) {
      simulation_.statistics.recoveries += check_recovery(*durable_, simulation_);
    }
    return true;
  }
  simulation_.log(*this, "cannot start from its disk: ", recovered.error().message);
  require(durable_->has_bit_rot, durable_->member(),
          " considers its intact journal corrupt: ", recovered.error().message);
  ++simulation_.statistics.rot_found;
  state_ = State::kDown;
  simulation_.faults.replace(*this);
  return false;
}

/// The caller may still use the replica, so the process only stands still until a later event.
void Process::meet_damage(const std::string& message) {
  require(durable_->was_damaged, durable_->member(), " has an intact disk, but says: ", message);
  simulation_.log(*this, "restarts: ", message);
  ++simulation_.statistics.damage_met;
  durable_->has_met_damage = true;
  paused_until_ = simulation_.events.now() + 1;
  simulation_.events.push_action(simulation_.events.now(), index_, life_, [this] {
    crash();
    simulation_.events.after(kSecond / 10, [this] { simulation_.operators.restart(*this); });
  });
}

replica::Replica& Process::replica() { return member_->replica(); }
const replica::Replica& Process::replica() const { return member_->replica(); }
ticket::Api& Process::tickets() { return member_->tickets(); }
ticket::Issuer& Process::issuer() { return services_->tickets; }
const std::vector<services::Service*>& Process::all_services() const { return services_->all; }

void Process::make_member() {
  replica::ReplicaOptions options;
  options.raft = simulation_.knobs.raft;
  options.raft.self = durable_->member();
  options.raft.seed = simulation_.node_random.next();
  options.cluster_id = durable_->identity.cluster_id;
  options.addresses = addresses();
  options.request_timeout = simulation_.knobs.request_timeout;
  options.search_time = simulation_.knobs.search_time;
  options.durability = simulation_.knobs.durability;
  options.processor_us = [this] { return jumped_; };  // only pauses count as starvation
  options.version = "simulated";
  options.newest_format = newest_format_;
  options.upgrade_after = simulation_.knobs.upgrade_after;
  options.verify_interval = simulation_.knobs.verify_interval;
  options.verify_step_records = simulation_.knobs.verify_step_records;
  options.verify_step_bytes = simulation_.knobs.verify_step_bytes;
  options.applied_bytes_per_turn = simulation_.knobs.applied_bytes_per_turn;
  options.unapplied_bytes_max = simulation_.knobs.unapplied_bytes_max;
  options.verify_after = options.raft.seed % (1 + options.verify_interval);
  for (const auto& workload : simulation_.workloads) workload->configure_member(*this, options);
  replica::ReplicaCallbacks callbacks;
  callbacks.verified = [this] { ++simulation_.statistics.verifications; };
  callbacks.ended = [this](replica::End why, const std::string& message) { ended(why, message); };
  make_services(options.raft.seed);
  member_ =
      std::make_unique<replica::LocalMember>(std::move(options), *services_, durable_->open(),
                                             *this, *disk_, *transport_, std::move(callbacks));
}

void Process::make_services(std::uint64_t seed) {
  replica::ServiceOptions options;
  options.tickets.key_limits = {simulation_.knobs.key_age_us, simulation_.knobs.keys_max};
  options.tickets.allow_delete = simulation_.knobs.allow_delete;
  for (const auto& workload : simulation_.workloads) workload->configure(*this, seed, options);
  services_ = std::make_unique<replica::Services>(options);
}

void Process::take_down() {
  simulation_.oracle.stopped(index_);
  simulation_.network.process_died(*this);
  const std::uint32_t life = life_++;
  elapsed_before_ = elapsed();
  state_ = State::kDown;
  member_.reset();
  services_.reset();
  transport_.reset();
  disk_.reset();
  deferred_.clear();
  running_.clear();
  is_in_one_turn_ = false;
  turn_handler_ = nullptr;
  alarm_handler_ = nullptr;
  simulation_.clients.process_died(index_, life);
  for (const auto& workload : simulation_.workloads) workload->process_ended(*this);
  simulation_.calls.process_ended(*this, false);
  if (simulation_.observer != nullptr) simulation_.observer->on_down(*this, life);
}

void Process::crash(Fate of_writes) {
  if (!up()) return;
  note_crash();
  disk_->crash(of_writes);
  take_down();
}

void Process::cut_power() {
  require(up(), "cannot cut the power of a process that is not running");
  note_crash();
  simulation_.log(*this, "loses its unflushed data in a power cut");
  simulation_.record_fault(Fault::kPowerCuts, *this);
  disk_->cut_power();
  take_down();
}

void Process::note_crash() {
  simulation_.log(*this, "crashes", disk_->writing() ? " during a write" : "");
  ++simulation_.statistics.crashes;
  simulation_.record_fault(Fault::kCrashes, *this);
}

void Process::stop() {
  if (!up() || std::exchange(stopping_, true)) return;
  simulation_.log(*this, "begins to shut down");
  ++simulation_.statistics.stops;
  on_loop([this] {
    replica().shut_down([this] {
      // Close the replica in a separate event, outside its own turn, as the server does.
      simulation_.events.push_action(simulation_.events.now(), index_, life_, [this] {
        const bool is_closed = until_damage([this] {
          replica().close();
          transport_->close();
          disk_->close();
        });
        simulation_.clients.check_answers();
        if (!is_closed) return;
        simulation_.calls.process_ended(*this, true);
        simulation_.log(*this, "stops");
        take_down();
        if (simulation_.healed()) {
          simulation_.events.after(1'000, [this] { simulation_.operators.restart(*this); });
        }
      });
    });
  });
}

void Process::ended(replica::End why, const std::string& message) {
  if (why == replica::End::kDamaged) throw DamageFound(message);
  ended_ = why;
  end_message_ = message;
  simulation_.log(*this, "exits: ", message);
  simulation_.events.push_action(simulation_.events.now(), index_, life_, [this] {
    if (ended_ == replica::End::kOutdated) return simulation_.operators.upgrade_outdated(*this);
    require(ended_ == replica::End::kRemoved, durable_->member(), " exits: ", end_message_);
    require(!simulation_.is_member(*this), durable_->member(),
            " believes that it was removed, but is a member");
    replica().close();
    transport_->close();
    simulation_.clients.check_answers();
    simulation_.calls.process_ended(*this, true);
    ++simulation_.statistics.removed;
    removed_ = true;
    take_down();
  });
}

bool Process::paused() const { return paused_until_ > simulation_.events.now(); }

void Process::pause(Micros span) {
  if (!up()) return;
  simulation_.log(*this, "pauses for ", span, " us");
  paused_until_ = std::max(paused_until_, simulation_.events.now() + span);
  resumed_at_ = paused_until_;
}

void Process::jump_clock(Micros ahead) {
  if (!up()) return;
  simulation_.log(*this, "sees its clock jump ahead by ", ahead, " us");
  clock_.jump(ahead);
  jumped_ += ahead;
  for (const auto& workload : simulation_.workloads) workload->clock_jumped(ahead);
  // Treat the clock jump like a pause. Timeouts that were due during the jump fire late, and the
  // checks must not blame the node for that.
  resumed_at_ = std::max(resumed_at_, simulation_.events.now());
  if (armed_) arm(clock_.moment_of(wanted_, simulation_.events.now()));
}

void Process::set_drifting(bool drifts) {
  clock_.start(local_now().value, simulation_.events.now(), drifts ? drift_ppm_ : 0);
  if (armed_) arm(clock_.moment_of(wanted_, simulation_.events.now()));
}

// --- Events --------------------------------------------------------------------------------------

void Process::on_loop(std::function<void()> action) {
  if (is_in_one_turn_ && !durable_->has_met_damage) return action();
  if (!paused()) return enter(action);
  simulation_.events.push_action(
      paused_until_, index_, life_,
      [this, action = std::move(action)]() mutable { on_loop(std::move(action)); });
}

void Process::in_one_turn(std::function<void()> action) {
  on_loop([this, action = std::move(action)] {
    is_in_one_turn_ = true;
    action();
    is_in_one_turn_ = false;
  });
}

bool Process::holds_nothing() const { return member_->holds_nothing(); }

void Process::run_deferred() {
  if (simulation_.knobs.turn_delay_max > 0 && !simulation_.healed()) {
    if (std::exchange(turn_due_, true)) return;
    const Micros delay = simulation_.node_random.below(simulation_.knobs.turn_delay_max + 1);
    simulation_.events.push({.at = simulation_.events.now() + delay,
                             .process = index_,
                             .life = life_,
                             .slot = 0,
                             .kind = EventKind::kTurn});
    return;
  }
  while (!deferred_.empty()) {
    running_.swap(deferred_);
    for (const auto& turn : running_) turn();
    running_.clear();
  }
}

void Process::turn() {
  turn_due_ = false;
  enter([this] {
    running_.swap(deferred_);
    for (const auto& turn : running_) turn();
    running_.clear();
  });
}

/// Call this after every event of the process. Checks its state and its answers to clients.
void Process::after_event() {
  simulation_.oracle.observed(index_, replica().node());
  simulation_.upgrades.observed(*this);
  if (disk_->space().low || disk_->space().full) simulation_.refusals.note_low_space();
  simulation_.clients.check_answers();
  simulation_.calls.deliver_answers();
  for (const auto& workload : simulation_.workloads) workload->after_event();
  if (simulation_.observer != nullptr) simulation_.observer->after_event(*this);
}

// --- replica::Loop -------------------------------------------------------------------------------

raft::Time Process::now() { return clock_.at(simulation_.events.now()); }
raft::Time Process::local_now() const { return clock_.at(simulation_.events.now()); }

Micros Process::elapsed() const { return elapsed_before_ + (up() ? local_now() - life_began_ : 0); }

Micros Process::moment_after(Micros span) const {
  return clock_.moment_of(local_now() + span, simulation_.events.now());
}

void Process::defer_turn() {
  deferred_.emplace_back([this] {
    turn_handler_();
    replica().check_skipped_work();
  });
}

void Process::set_alarm(raft::Time when) {
  wanted_ = when;
  const Micros now = simulation_.events.now();
  // Most calls only postpone the alarm, for example after a heartbeat. Keep the scheduled event
  // unless it would fire too late. If the event fires early, alarm() schedules another one.
  const bool early_enough = armed_ && (*armed_ <= now || clock_.at(*armed_ - 1) < when);
  if (!early_enough) arm(clock_.moment_of(when, now));
}

void Process::arm(Micros at) {
  armed_ = at;
  simulation_.events.push(
      {.at = at, .process = index_, .life = life_, .slot = 0, .kind = EventKind::kAlarm});
}

void Process::alarm() {
  const Micros now = simulation_.events.now();
  if (!armed_ || *armed_ > now) return;  // a later set_alarm() replaced this event
  armed_.reset();
  if (clock_.at(now) < wanted_) return arm(clock_.moment_of(wanted_, now));
  ++simulation_.statistics.timers;
  enter([this] { alarm_handler_(); });
}

}  // namespace ticketd::sim
