#include "tests/sim/series/series_workload.h"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "replica/recovery.h"
#include "replica/services.h"
#include "services/series/checks.h"
#include "services/series/series.h"
#include "tests/sim/series/series_audit.h"
#include "tests/sim/series/series_recovery.h"
#include "tests/sim/series/series_requests.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Clients send requests to random members, and do not wait for the answers.
class SeriesWorkload final : public Workload {
 public:
  SeriesWorkload(Simulation& simulation, unsigned clients)
      : simulation_(simulation),
        clients_(clients),
        random_(stream(simulation.plan.seed, "clients of series")),
        requests_(random_) {}

  /// A request may take two request timeouts if the member retries it just before the first one
  /// ends. The extra sixteenth allows for the slowest clock.
  static Micros timeout(const Knobs& knobs) { return 2 * knobs.request_timeout * 17 / 16; }

  void begin() override {
    for (unsigned i = 0; i < clients_; ++i) ask_later();
  }
  void committed(const services::Command& command) override {
    const auto* applied = dynamic_cast<const series::EntryCommand*>(&command);
    if (applied == nullptr) return;
    const ReferenceLog& reference = simulation_.oracle.reference;
    std::vector<series::Outcome> outcomes(applied->effects().decisions.size());
    for (std::size_t i = 0; i < outcomes.size(); ++i) outcomes[i] = applied->outcome(i);
    audit_.committed(reference.last(), series::decode_entry(reference.payload()).value(), outcomes);
  }
  void stop() override { is_stopped_ = true; }
  WorkloadCounts counts() const override {
    return {answered_, refused_, unknown_, issued_, replayed_, voided_, batches_, recoveries_};
  }

  void configure(const Process& process, std::uint64_t seed,
                 replica::ServiceOptions& options) const override {
    constexpr std::uint64_t kAfterAllDatesMs = 3'000'000'000'000;  // the year 2065
    options.series.wall_clock_ms = [&process] {
      return kAfterAllDatesMs + process.wall_clock_ms();
    };
    // Two batches with a few takes then fill the gate. Between far sites, that would be overload.
    if (seed % 2 == 0 && simulation_.knobs.round_trip_max == 0) {
      options.series.take_weight = services::BulkGate::kAdmittedWeightMax / 8;
    }
  }
  /// The pause comes from a log entry or, in an older log format, from --forward.
  void check_recovery(services::StateStore& state,
                      const replica::RecoveryPlan& plan) const override {
    if (clients_ == 0) return;
    replica::RecoveryPlan chosen = plan;
    chosen.old_beginning = 0;
    chosen.forward = ++recoveries_ % 2 == 0 ? 0 : 1'000;
    const store::Founding founding =
        replica::new_cluster(chosen, plan.members.members().front(), plan.last_term + 1);
    check_series_recovery(state, founding.entries, audit_);
  }

  void add_totals(const MemberReport& report, Totals& totals) const override {
    std::uint64_t issued = 0, voids = 0, imported = 0;
    for (const auto& [name, one] : audit_.model().all()) {
      for (const auto& [label, period] : one.periods) {
        for (const series::Document& line : period.lines) {
          if (line.state == series::State::kGap) continue;
          ++(line.state == series::State::kVoid ? voids : issued);
          imported += line.is_imported ? 1 : 0;
        }
      }
    }
    totals.push_back(report.metric("ticketd_series", audit_.model().all().size()));
    totals.push_back(report.metric("ticketd_series_paused", audit_.model().paused_series()));
    totals.push_back(
        report.metric("ticketd_series_nearly_full", audit_.model().nearly_full_series()));
    totals.push_back(report.metric(R"(ticketd_series_numbers{state="issued"})", issued));
    totals.push_back(report.metric(R"(ticketd_series_numbers{state="void"})", voids));
    totals.push_back(report.metric(R"(ticketd_series_numbers{state="lost"})", 0));
    totals.push_back({"the traffic of series",
                      report.process.service<series::Series>().numbers_applied(),
                      issued + voids - imported, Total::Kind::kCounter});
  }

  RequestKinds request_kinds() override {
    using namespace series;
    using enum Need;
    using Requests = std::vector<Request>;
    RequestKinds kinds;
    // `make` gets a text that no other request has.
    const auto add = [&](std::string name, Need need,
                         const std::function<Requests(const std::string& unused)>& make) {
      const auto ask = [this, make](Process& process, const RequestKind::Done& done) {
        send(process, make(example_name(simulation_.statistics.requests)), done);
      };
      const Request first = make("").front();
      const bool is_repeated = is_one_of<Take, TakeMany, Void>(first);
      kinds.push_back({std::move(name), need, ask, is_repeated});
    };
    using Text = const std::string&;
    add("a repeated declaration", kChange, [](Text) { return Requests{Declare{kExample}}; });
    add("a repeated take", kChange, [](Text user) {
      return Requests{Take{kExample, "a", "", user}};
    });
    add("a repeated void", kChange, [](Text why) { return Requests{Void{kExample, "b", why}}; });
    add("a repeated take after a new one", kChange, [](Text id) {
      return Requests{Take{kExample, id}, Take{kExample, "a", "", id}};
    });
    add("a new take after a repeated one", kSpace, [](Text id) {
      return Requests{Take{kExample, "a", "", id}, Take{kExample, id}};
    });
    add("a declaration", kSpace, [](Text name) { return Requests{Declare{name}}; });
    // A number is voided only after its take was answered, because a take whose answer is lost
    // must end as unknown if its repetition finds a void.
    const auto taken = std::make_shared<std::string>();
    const auto take = [this, taken](Process& process, const RequestKind::Done& done) {
      const std::string id = example_name(simulation_.statistics.requests);
      send(process, {Take{kExample, id}}, [taken, id, done](const Response& response) {
        *taken = id;
        done(response);
      });
    };
    kinds.push_back({.name = "a take in a series", .ask = take, .is_repeated = true});
    // Each reference is voided only once, because a repetition needs no space.
    add("a void of an issued number", kSpace, [taken](Text id) {
      return Requests{Void{kExample, std::exchange(*taken, id), "why"}};
    });
    add("a void", kSpace, [](Text id) { return Requests{Void{kExample, id, "why"}}; });
    add("a continuation", kSpace, [](Text user) {
      return Requests{Continue{kExample, "", 0, user}};
    });
    add("a deletion of a series", kChange, [](Text) { return Requests{Delete{kExample}}; });
    add("a search for a reference", kLeader, [](Text) { return Requests{Find{kExample, {"a"}}}; });
    add("a register", kLeader, [](Text) { return Requests{Numbers{kExample, "", 0, 3}}; });
    add("a read of a series", kLeader, [](Text) { return Requests{Show{kExample}}; });
    add("a list of series", kLeader, [](Text) { return Requests{List{"", "", 3}}; });
    add("a repeated batch", kChange, [](Text user) {
      return Requests{batch_of({{kExample, "a", "", user}, {kExample, "c"}})};
    });
    add("a batch", kSpace, [](Text id) {
      return Requests{batch_of({{kExample, "a"}, {kExample, "in a batch " + id}})};
    });
    return kinds;
  }

 private:
  /// Waits for 100 us to half a second, so that some requests share a log entry.
  void ask_later() {
    simulation_.events.after(log_uniform(random_, 100, kSecond / 2), [this] {
      if (is_stopped_) return;
      if (has_budget()) ask(random_process());
      ask_later();
    });
  }

  /// Keeps pace with the ticket clients, so that the requests of series do not dominate a long run.
  bool has_budget() const {
    const std::uint64_t seconds = simulation_.events.now() / kSecond;
    return sent_ < clients_ * (simulation_.clients.done() / 16 + seconds / 4);
  }

  /// Prefers a leader that does not know yet that it was deposed.
  Process& random_process() {
    Process* deposed = simulation_.former_leader();
    if (deposed != nullptr && random_.chance(1, 2)) return *deposed;
    return *simulation_.processes()[random_.below(simulation_.processes().size())];
  }

  void ask(Process& process) {
    if (!process.up()) return;
    ++sent_;
    const auto ignore = [](const Response& /*response*/) {};
    if (random_.chance(1, 16)) {
      // Batches that arrive together must take turns at the gate.
      for (std::uint64_t left = random_.between(1, 3); left > 0 && process.up(); --left) {
        send(process, {requests_.draw_batch(audit_.model())}, ignore);
      }
      return;
    }
    const bool is_group = random_.chance(1, 12);
    send(process, is_group ? requests_.draw_group() : std::vector{requests_.draw(audit_.model())},
         ignore);
  }

  /// A change that the log has decided already is a repetition, and needs no space.
  Need need_of(const series::Request& request) const {
    if (!series::is_change(request)) return Need::kLeader;
    if (series::is_one_of<series::Delete, series::SetOperatorPause, series::EndReplacement>(
            request))
      return Need::kChange;
    const std::optional<series::Outcome> decided = audit_.model().read(request);
    return decided && !decided->documents.empty() ? Need::kChange : Need::kSpace;
  }

  /// Sends one request alone, or several takes as a group. `done` gets the response of the last
  /// one.
  void send(Process& process, const std::vector<series::Request>& requests,
            const RequestKind::Done& done) {
    using Answers = std::vector<series::Answer>;
    std::vector<std::uint64_t> ids;
    std::vector<Need> needs;
    for (const series::Request& request : requests) {
      require(series::check(request).ok(), "a client has drawn an invalid series request");
      needs.push_back(need_of(request));
      ids.push_back(audit_.sent(request));
    }
    const auto ask = [&process, requests](const Calls::Done<Answers>& reply) {
      auto& service = process.service<series::Series>();
      if (requests.size() > 1) return service.ask_together(requests, reply);
      service.ask(requests.front(),
                  [reply](series::Answer one) { reply(Answers{std::move(one)}); });
    };
    const auto answered = [=, this, &process,
                           sent = simulation_.events.now()](const services::Answer<Answers>& all) {
      const auto* answers = std::get_if<Answers>(&all);
      for (std::size_t i = 0; i < requests.size(); ++i) {
        const series::Answer answer =
            answers != nullptr ? answers->at(i) : series::Answer(std::get<services::Unknown>(all));
        simulation_.refusals.check_part(process, sim::text_of(requests[i]), {needs[i]}, sent,
                                        response_of(answer));
        audit_.answered(ids[i], answer);
        count(requests[i], answer);
        const auto* batch = std::get_if<series::TakeMany>(&requests[i]);
        if (batch != nullptr && std::holds_alternative<services::Unknown>(answer)) {
          requests_.repeat_later(*batch);
        }
        if (i + 1 == requests.size()) done(response_of(answer));
      }
    };
    simulation_.calls.send<Answers>(process, "a series request", {}, timeout(simulation_.knobs),
                                    ask, answered);
  }

  void count(const series::Request& request, const series::Answer& answer) {
    const auto* outcome = std::get_if<series::Outcome>(&answer);
    if (outcome == nullptr) {
      ++(std::holds_alternative<services::Refusal>(answer) ? refused_ : unknown_);
      return;
    }
    const bool is_take = std::holds_alternative<series::Take>(request);
    const bool is_void = series::is_one_of<series::Void, series::VoidNumber>(request);
    ++answered_;
    issued_ += is_take && outcome->verdict == series::Verdict::kDone;
    replayed_ += is_take && outcome->verdict == series::Verdict::kRepeated;
    for (const series::NumberRun& run : outcome->runs)
      (run.is_new ? issued_ : replayed_) += run.count;
    batches_ += outcome->runs.empty() ? 0U : 1U;
    voided_ += is_void && outcome->verdict == series::Verdict::kDone;
  }

  Simulation& simulation_;
  const unsigned clients_;
  Random random_;
  SeriesRequests requests_;
  SeriesAudit audit_;
  std::uint64_t sent_ = 0, answered_ = 0, refused_ = 0, unknown_ = 0;
  std::uint64_t issued_ = 0, replayed_ = 0, voided_ = 0, batches_ = 0;
  mutable std::uint64_t recoveries_ = 0;
  bool is_stopped_ = false;
};

unsigned draw_series_clients(std::uint64_t seed) {
  Random random = stream(seed, "series");
  return static_cast<unsigned>(random.chance(1, 4) ? random.between(2, 6) : 0);
}

}  // namespace

WorkloadType series_workload() {
  return {.name = "series",
          .make = make_workload<SeriesWorkload>,
          .timeout = SeriesWorkload::timeout,
          .report =
              "series requests: {} answered, {} refused, {} unknown\n"
              "  {} numbers issued, {} replayed, {} voids, {} batches; {} recoveries resumed",
          .draw_clients = draw_series_clients};
}

}  // namespace ticketd::sim
