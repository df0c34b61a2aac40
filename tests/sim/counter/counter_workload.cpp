#include "tests/sim/counter/counter_workload.h"

#include <utility>
#include <variant>

#include "tests/counter/counter.h"
#include "tests/sim/counter/counter_audit.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

/// Each client sends one request at a time to a random member. A third of the requests are reads.
class CounterWorkload final : public Workload {
 public:
  CounterWorkload(Simulation& simulation, unsigned clients)
      : simulation_(simulation),
        clients_(clients),
        random_(stream(simulation.plan.seed, "clients of the counter")) {}

  /// A request may take two request timeouts if the member retries it just before the first one
  /// ends. The extra sixteenth allows for the slowest clock.
  static Micros timeout(const Knobs& knobs) { return 2 * knobs.request_timeout * 17 / 16; }

  void begin() override {
    for (unsigned i = 0; i < clients_; ++i) ask_later();
  }
  void committed(const services::Command& command) override {
    const auto* add = dynamic_cast<const counter::Add*>(&command);
    if (add == nullptr) return;
    for (const std::uint64_t amount : add->amounts()) audit_.committed(amount);
  }
  void stop() override { is_stopped_ = true; }
  WorkloadCounts counts() const override { return {additions_, reads_, refused_, unknown_}; }

 private:
  using Answer = services::Answer<std::uint64_t>;

  /// Waits for 100 us to half a second, so that some requests share a log entry.
  void ask_later() {
    simulation_.events.after(log_uniform(random_, 100, kSecond / 2), [this] { ask(); });
  }

  void ask() {
    if (is_stopped_) return;
    const auto& processes = simulation_.processes();
    Process& process = *processes[random_.below(processes.size())];
    if (!process.up()) return ask_later();
    const std::uint64_t amount = random_.chance(1, 3) ? 0 : ++last_amount_;
    if (amount != 0) audit_.sent(amount);
    simulation_.calls.send<std::uint64_t>(
        process, "a request to the counter", {amount == 0 ? Need::kLeader : Need::kSpace},
        timeout(simulation_.knobs),
        [&process, amount](Calls::Done<std::uint64_t> done) {
          process.service<counter::Counter>().ask({amount}, std::move(done));
        },
        [this, amount, earliest = audit_.count()](const Answer& answer) {
          check(amount, earliest, answer);
          ask_later();
        });
  }

  void check(std::uint64_t amount, std::uint64_t earliest, const Answer& answer) {
    if (amount != 0) audit_.addition_answered(amount, answer);
    if (const auto* seen = std::get_if<std::uint64_t>(&answer)) {
      if (amount == 0) audit_.read_answered(earliest, *seen);
      ++(amount == 0 ? reads_ : additions_);
    } else {
      ++(std::holds_alternative<services::Refusal>(answer) ? refused_ : unknown_);
    }
  }

  Simulation& simulation_;
  const unsigned clients_;
  Random random_;
  CounterAudit audit_;
  std::uint64_t last_amount_ = 0;
  std::uint64_t additions_ = 0, reads_ = 0, refused_ = 0, unknown_ = 0;
  bool is_stopped_ = false;
};

std::unique_ptr<services::Service> make_counter() { return std::make_unique<counter::Counter>(); }

}  // namespace

WorkloadType counter_workload() {
  return {.name = "counter",
          .make = make_workload<CounterWorkload>,
          .timeout = CounterWorkload::timeout,
          .report = "counter: {} additions, {} reads, {} refused, {} unknown",
          .make_service = make_counter};
}

}  // namespace ticketd::sim
