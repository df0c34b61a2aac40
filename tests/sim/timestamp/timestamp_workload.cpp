#include "tests/sim/timestamp/timestamp_workload.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "replica/recovery.h"
#include "replica/replica.h"
#include "services/timestamp/timestamps.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/timestamp/timestamp_audit.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Clients send requests to random members, and do not wait for the answers. Only runs with these
/// clients give the members wall clocks, which Fault::kClocks sets forward and back.
class TimestampWorkload final : public Workload {
 public:
  TimestampWorkload(Simulation& simulation, unsigned clients)
      : simulation_(simulation),
        clients_(clients),
        has_good_clocks_(!simulation.plan.faults.has(Fault::kClocks)),
        random_(stream(simulation.plan.seed, "clients of timestamps")),
        clocks_random_(stream(simulation.plan.seed, "wall clocks")),
        audit_(has_good_clocks_) {}

  /// A member that wins an election just before a request's time is up waits for a majority for
  /// another request timeout.
  static Micros timeout(const Knobs& knobs) { return Drills::longest(2 * knobs.request_timeout); }

  void begin() override {
    for (unsigned i = 0; i < clients_; ++i) ask_later();
    if (clients_ > 0 && !has_good_clocks_) set_clocks_later();
  }
  void committed(const services::Command& command) override {
    const auto* raise = dynamic_cast<const timestamp::Raise*>(&command);
    if (raise == nullptr) return;
    const raft::Index index = reference().last();
    audit_.committed(index, reference().term(index), raise->bound());
  }
  void stop() override { is_stopped_ = true; }
  WorkloadCounts counts() const override {
    return {served_, refused_, behind_, audit_.raises(), single_jumps_, common_jumps_};
  }

  void configure_member(const Process& process, replica::ReplicaOptions& options) const override {
    if (clients_ == 0) return;
    options.wall_clock_us = [this, &process] {
      return now_us() + common_error_us_ + (&process == wrong_ ? single_error_us_ : 0);
    };
  }
  void after_event() override {
    if (clients_ == 0 || !has_good_clocks_) return;
    for (const auto& process : simulation_.processes()) {
      if (!process->runs() || !process->replica().leads()) continue;
      audit_.leads(process->replica().term(), process->replica().clock_us(), now_us());
    }
  }
  void check_recovery(services::StateStore& /*state*/,
                      const replica::RecoveryPlan& plan) const override {
    const std::uint64_t bound = audit_.bound_at(plan.last_index);
    std::vector<std::string> expected;
    if (bound != 0) expected.push_back(timestamp::Raise(bound, true).encode());
    const services::Resumed resumed{.log_format = plan.members.log_format()};
    require(timestamp::StateMachine().recovery(plan.records, resumed) == expected,
            "`ticketd recover` would not continue the timestamps after ", bound);
  }
  void add_totals(const MemberReport& report, Totals& totals) const override {
    const std::string status = report.process.service<timestamp::Timestamps>().status();
    const auto shown = timestamp::Report::decode(status).value_or(timestamp::Report{});
    totals.push_back({"the bound of the timestamps", shown.bound, audit_.bound()});
  }
  RequestKinds request_kinds() override {
    const auto ask = [this](Process& process, const RequestKind::Done& done) {
      send(process, {}, [done](const timestamp::Answer& answer) { done(response_of(answer)); });
    };
    // After the clocks were set back, a term's first take waits for one step at half speed.
    return {{.name = "a timestamp",
             .need = Need::kChange,
             .ask = ask,
             .is_repeated = true,
             .delay_max = has_good_clocks_ ? 0 : 2 * timestamp::kStepUs}};
  }

  /// The clocks may still be wrong by days, in either direction.
  void check_after_faults() override {
    const raft::Configuration& members =
        reference().configuration(reference().last()).configuration;
    if (clients_ == 0 || members.log_format() < raft::kTimestampsSince) return;
    for (const auto& process : simulation_.processes()) {
      if (process->up() && simulation_.is_member(*process) &&
          !simulation_.minority.includes(*process) && simulation_.is_reachable(*process)) {
        await_timestamp(*process);
      }
    }
  }
  void run_drills(Drills& drills) override {
    drills.drill(clients_ > 0 && drills.has_room(), [&] { flood(drills); });
  }

 private:
  using Done = std::function<void(const timestamp::Answer&)>;

  /// The true time at which a run begins, in 2027.
  static constexpr std::uint64_t kBeginningUs = 1'800'000'000'000'000;
  static constexpr Micros kErrorMax = kSecond * 3'600 * 24 * 4;

  std::uint64_t now_us() const { return kBeginningUs + simulation_.events.now(); }
  const ReferenceLog& reference() const { return simulation_.oracle.reference; }
  Process& any_process() {
    return *simulation_.processes()[random_.below(simulation_.processes().size())];
  }

  // --- Clients -----------------------------------------------------------------------------------

  /// After a rest, the next request has to wait for an entry.
  void ask_later() {
    const Micros usual = 50 * kMillisecond + 2 * simulation_.knobs.think_time_max;
    const Micros longest = random_.chance(1, 16) ? 2 * timestamp::kLeadUs : usual;
    simulation_.events.after(1 + random_.below(longest), [this] {
      if (is_stopped_) return;
      Process* former = simulation_.former_leader();
      Process& process = former != nullptr && random_.chance(1, 2) ? *former : any_process();
      if (process.up()) send_pipeline(process);
      ask_later();
    });
  }

  void send_pipeline(Process& process) {
    std::vector<timestamp::Request> requests(random_.chance(1, 8) ? random_.between(2, 12) : 1);
    for (timestamp::Request& request : requests) {
      if (random_.chance(1, 2)) request.count = log_uniform(random_, 1, timestamp::kCountMax);
      if (random_.chance(1, 4)) request.highest = audit_.largest();
      if (random_.chance(1, 8))
        request.highest = audit_.largest() + log_uniform(random_, 1, kSecond);
    }
    process.in_one_turn([this, &process, requests] {
      for (const timestamp::Request& request : requests) send(process, request, nullptr);
    });
  }

  void send(Process& process, const timestamp::Request& request, Done done) {
    const bool is_old = process.replica().log_format() < raft::kTimestampsSince;
    const RequestTraits traits{.need = Need::kChange, .may_be_busy = is_old || is_flooding_};
    const TimestampAudit::Sent sent = audit_.send(request, process.index(), now_us());
    const auto ask = [&process, request](const Calls::Done<timestamp::Taken>& reply) {
      process.service<timestamp::Timestamps>().take(
          request, [reply](const auto& answer) { std::visit(reply, answer); });
    };
    const auto deliver = [this, sent, done = std::move(done)](const auto& reply) {
      const timestamp::Answer answer = known(reply);
      audit_.answered(sent, answer, now_us());
      const auto* refusal = std::get_if<services::Refusal>(&answer);
      const bool is_behind =
          refusal != nullptr && refusal->why == services::Reason::kSequenceBehind;
      ++(refusal == nullptr ? served_ : is_behind ? behind_ : refused_);
      if (done) done(answer);
    };
    simulation_.calls.send<timestamp::Taken>(process, "a request for timestamps", traits,
                                             timeout(simulation_.knobs), ask, deliver);
  }

  /// An outcome is unknown only if the process has died, which is as good as a refusal.
  static timestamp::Answer known(const services::Answer<timestamp::Taken>& reply) {
    if (const auto* taken = std::get_if<timestamp::Taken>(&reply)) return *taken;
    if (const auto* refusal = std::get_if<services::Refusal>(&reply)) return *refusal;
    return services::Refusal{services::Reason::kNoLeader, "the process has ended"};
  }

  /// Asks until it is served. Allows for a report of low space, and for a leader that dies.
  std::uint64_t await_timestamp(Process& process) {
    const Micros deadline = simulation_.events.now() + LivenessChecks::kSpaceReportTimeout +
                            LivenessChecks::follower_timeout(simulation_.knobs);
    while (true) {
      require(process.up(), "process ", process.index(), " is down after the end of the faults");
      std::optional<timestamp::Answer> answer;
      send(process, {}, [&answer](const timestamp::Answer& given) { answer = given; });
      const auto is_answered = [&answer] { return answer.has_value(); };
      require(simulation_.run_until(is_answered, 2 * timeout(simulation_.knobs), 1),
              "a request for a timestamp is never answered");
      if (const auto* taken = std::get_if<timestamp::Taken>(&*answer)) return taken->first;
      require(simulation_.events.now() < deadline, "after the end of the faults, a timestamp is ",
              sim::text_of(response_of(*answer)), " at process ", process.index());
      simulation_.run_for(100 * kMillisecond);
    }
  }

  /// Asks for more timestamps than the lead has. Afterward they must return to the time.
  void flood(Drills& drills) {
    constexpr std::uint64_t kRequests = (timestamp::kLeadUs + kSecond / 4) / timestamp::kCountMax;
    Process& leader = *simulation_.leader();
    std::uint64_t answers = 0;
    is_flooding_ = true;
    leader.in_one_turn([&] {
      for (std::uint64_t i = 0; i < kRequests; ++i) {
        send(leader, {.count = timestamp::kCountMax}, [&answers](const auto&) { ++answers; });
      }
    });
    is_flooding_ = false;
    drills.await("a flood of requests for timestamps is answered",
                 {0, Drills::longest(simulation_.knobs.request_timeout)},
                 [&] { return answers == kRequests; });
    simulation_.run_for(timestamp::kLeadUs + kSecond / 4);
    const std::uint64_t first = await_timestamp(drills.random_process());
    require(!has_good_clocks_ || first <= now_us(), "drill: an idle cluster's timestamp is ",
            first - now_us(), " us ahead of the time");
  }

  // --- Wall clocks -------------------------------------------------------------------------------

  /// Sets all clocks to the same wrong time, or one clock to another time for a while.
  void set_clocks_later() {
    const Micros delay = clocks_random_.between(1, 4 * simulation_.knobs.fault_interval + kSecond);
    simulation_.events.after(delay, [this] {
      if (simulation_.healed()) return;
      simulation_.liveness.note_fault();
      if (clocks_random_.chance(1, 2)) {
        ++common_jumps_;
        common_error_us_ = draw_error_us();
      } else if (wrong_ == nullptr) {
        set_one_clock();
      }
      set_clocks_later();
    });
  }

  void set_one_clock() {
    ++single_jumps_;
    const Process* leader = simulation_.leader();
    wrong_ = leader != nullptr && clocks_random_.chance(1, 2) ? leader : &any_process();
    single_error_us_ = draw_error_us();
    simulation_.events.after(clocks_random_.between(1, 5 * kSecond), [this] {
      simulation_.liveness.note_fault();
      wrong_ = nullptr;
    });
  }

  /// An error that sets a clock back is negative, modulo 2^64.
  std::uint64_t draw_error_us() {
    const std::uint64_t size = log_uniform(clocks_random_, kMillisecond, kErrorMax);
    return clocks_random_.chance(1, 2) ? size : 0 - size;
  }

  Simulation& simulation_;
  const unsigned clients_;
  const bool has_good_clocks_;
  Random random_, clocks_random_;
  TimestampAudit audit_;
  bool is_stopped_ = false, is_flooding_ = false;
  /// The error of all wall clocks, and the additional error of the one at `wrong_`.
  std::uint64_t common_error_us_ = 0, single_error_us_ = 0;
  const Process* wrong_ = nullptr;
  std::uint64_t served_ = 0, refused_ = 0, behind_ = 0, single_jumps_ = 0, common_jumps_ = 0;
};

unsigned draw_timestamp_clients(std::uint64_t seed) {
  Random random = stream(seed, "timestamps");
  return static_cast<unsigned>(random.chance(1, 4) ? random.between(1, 4) : 0);
}

}  // namespace

WorkloadType timestamp_workload() {
  return {.name = "timestamp",
          .make = make_workload<TimestampWorkload>,
          .timeout = TimestampWorkload::timeout,
          .report =
              "requests for timestamps: {} served, {} refused, {} behind their highest\n"
              "  {} raises of the bound; wall clocks were set {} times at one node, {} at all",
          .draw_clients = draw_timestamp_clients};
}

}  // namespace ticketd::sim
