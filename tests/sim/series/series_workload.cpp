#include "tests/sim/series/series_workload.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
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
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Draws the clients' requests. New series and periods begin throughout a run, so that faults also
/// hit their first numbers.
class SeriesRequests {
 public:
  explicit SeriesRequests(Random& random)
      : random_(random), first_kind_(random.below(3)), drafts_(1) {}

  /// `model` only helps to draw requests that can succeed.
  series::Request draw(const SeriesModel& model) {
    // A user that no other request has identifies the request in the log.
    const std::string user = "user-" + std::to_string(++count_);
    const std::uint64_t newest = count_ / kRequestsPerSeries;
    const std::uint64_t index = random_.chance(3, 4) ? newest : random_.below(newest + 1);
    const std::string name = name_of(index);
    const OneSeriesModel* one = model.all().contains(name) ? &model.all().at(name) : nullptr;
    if (random_.chance(1, one != nullptr ? 12 : 2)) {
      const std::string format = one != nullptr ? one->definition.format : format_of(index);
      series::Declare declare{name, {format, start_of(index), max(index)}};
      if (kind_of(index) != Kind::kDated) return declare;
      declare.definition.restart = series::Restart::kMonthly;
      declare.names_restart = declare.names_dates = declare.definition.has_ordered_dates = true;
      return declare;
    }
    if (one != nullptr && random_.chance(1, one->issues_numbers() ? 128 : 4)) {
      return series::SetOperatorPause{name, one->issues_numbers()};
    }
    if (one != nullptr && !one->periods.empty() && random_.chance(1, 8)) {
      return draw_for_numbers(*one, index, user);
    }
    if (random_.chance(1, 32)) return draw_for_spare(user);
    if (random_.chance(1, 32)) return series::List{"s", random_.chance(1, 2) ? name : "", limit()};
    const std::uint64_t kind = random_.below(100);
    if (kind < 35) {
      series::Take fresh = take(add_reference(index), user);
      if (one != nullptr && random_.chance(1, 3)) fresh.highest = highest(*one);
      return fresh;
    }
    if (kind < 39) return series::Void{name, reference(add_reference(index)), "never placed", user};
    if (kind < 44) {
      const std::uint64_t last = random_.chance(1, 8) ? 0 : start_of(index) - 1 + random_.below(8);
      return series::Continue{name, period(index, random_.below(3)), last, user};
    }
    if (kind < 52) {
      return series::Numbers{name, period(index), random_.below(start_of(index) + 20), limit()};
    }
    if (kind < 60) return series::Show{name, random_.chance(1, 4) ? period(index) : "", limit()};
    const std::uint64_t id = old_reference();
    const std::string owner = name_of(drafts_[id].series);
    if (kind < 80) return take(id, user);
    if (kind < 88) return series::Void{owner, reference(id), "by " + user, user, fingerprint(id)};
    series::Find find{owner, {reference(id)}};
    while (random_.chance(1, 3)) find.references.push_back(reference(old_reference()));
    return find;
  }

  /// Returns the takes of a pipeline, some of which repeat a reference. Before log format 7,
  /// the whole group must be refused if one of them has a date or a fingerprint.
  std::vector<series::Request> draw_group() {
    const std::uint64_t index = count_ / kRequestsPerSeries;
    std::vector<series::Request> takes;
    for (std::uint64_t left = random_.between(2, 5); left > 0; --left) {
      const std::string user = "user-" + std::to_string(++count_);
      if (random_.chance(3, 4)) add_reference(index);
      takes.emplace_back(take(drafts_.size() - 1, user));
    }
    return takes;
  }

  /// Most takes have the date and the period of the one before, or few batches would succeed.
  series::TakeMany draw_batch(const SeriesModel& model) {
    const std::string user = "user-" + std::to_string(++count_);
    if (repeated_batch_ && random_.chance(1, 4)) {
      repeated_batch_->user = user;
      return *repeated_batch_;
    }
    const std::uint64_t index = count_ / kRequestsPerSeries;
    const auto one = model.all().find(name_of(index));
    std::vector takes{take(add_reference(index), user)};
    if (one != model.all().end() && random_.chance(1, 4)) takes[0].highest = highest(one->second);
    for (std::uint64_t left = log_uniform(random_, 1, 12); left > 0; --left) {
      series::Take next = takes.back();
      if (random_.chance(1, 4)) {
        next = take(random_.chance(1, 2) ? old_reference() : add_reference(index), user);
      } else if (random_.chance(7, 8)) {
        next.reference = reference(drafts_.size());
        next.fingerprint = fingerprint(drafts_.size());
        drafts_.push_back({index, next.date});
      }
      takes.push_back(std::move(next));
    }
    if (random_.chance(1, 4)) repeat_later(batch_of(takes));
    return batch_of(takes);
  }

  /// Makes this the batch that clients send again from time to time.
  void repeat_later(const series::TakeMany& batch) { repeated_batch_ = batch; }

 private:
  /// kDated restarts monthly and has ordered dates, so it needs log format 7.
  enum class Kind : std::uint8_t { kWithPeriod, kPlain, kDated };
  struct Draft {
    /// The index of its series.
    std::uint64_t series = 0;
    series::Date date{};
  };

  /// A few takes have another date than their draft, or one in the future.
  series::Take take(std::uint64_t id, const std::string& user) {
    auto [index, day] = drafts_[id];
    if (random_.chance(1, 16)) day = random_.chance(1, 4) ? series::Date::of(9000, 1, 1) : date();
    const std::string label = kind_of(index) == Kind::kDated ? "" : period(index);
    return {name_of(index), reference(id), label, user, day, fingerprint(id)};
  }

  /// Returns the last number, or sometimes the next one, which a concurrent take may yet reach.
  std::string highest(const OneSeriesModel& one) {
    const series::Summary now = one.summary();
    return random_.chance(3, 4) ? now.last_text
                                : one.text_for(now.last_period, one.next(now.last_period));
  }

  /// Imports a document at either end of the period, or gives an imported one its date.
  series::Insert draw_import(const OneSeriesModel& one, const std::string& label,
                             const std::string& user) {
    const OneSeriesModel::Period& numbers = one.periods.at(label);
    const std::uint64_t number =
        numbers.first > 0 && random_.chance(1, 2) ? numbers.first - 1 : numbers.next();
    series::Document line{
        .reference = "old-" + user, .number = number, .text = one.text_for(label, number)};
    if (numbers.last().is_imported && random_.chance(1, 2)) {
      line = numbers.last();
      line.date = date();
    }
    return {one.name, label, series::Source::kImport, {line}, user};
  }

  /// Returns a request that refers to the numbers that the series has.
  series::Request draw_for_numbers(const OneSeriesModel& one, std::uint64_t index,
                                   const std::string& user) {
    const auto skipped = static_cast<std::ptrdiff_t>(random_.below(one.periods.size()));
    const auto& [label, numbers] = *std::next(one.periods.begin(), skipped);
    const std::uint64_t kind = random_.below(10);
    if (kind < 2) {
      // The prefix 1 can make the texts of two formats collide.
      const std::string prefix = std::array{"", "1", "A", "B"}.at(random_.below(4));
      return series::Reformat{one.name, prefix + format_of(index), max(index)};
    }
    // The current period is seldom closed, because its takes would then all fail.
    if (kind < 4 && (label != one.periods.rbegin()->first || random_.chance(1, 8))) {
      return series::Close{one.name, label, numbers.next() - 1, user};
    }
    if (kind == 4 || kind == 8) return draw_import(one, label, user);
    if (kind == 9) {
      // The 28th stays open for the check of a recovery.
      const series::Date day = date_of_request(count_ + random_.below(kRequestsPerPeriod));
      if (day.day() < 28) return series::CloseUntil{one.name, day, user};
    }
    if (numbers.lines.empty()) return series::FindNumber{one.name, numbers.last().text};
    if (kind == 6 && numbers.last().is_imported)
      return series::Continue{one.name, label, numbers.next() + 1, user};
    const std::string& text = numbers.lines[random_.below(numbers.lines.size())].text;
    if (kind == 5) return series::FindNumber{one.name, text};
    return series::VoidNumber{one.name, text, "entered twice", user};
  }

  /// Declares, continues and deletes a series that never issues a number. After a
  /// deletion, nothing of it may come back.
  series::Request draw_for_spare(const std::string& user) {
    switch (random_.below(6)) {
      case 0:
        return series::Delete{"spare"};
      case 1:
        return series::Continue{"spare", "", random_.below(8), user};
      case 2:
        return series::Show{"spare"};
      default:
        return series::Declare{"spare"};
    }
  }

  static constexpr std::uint64_t kRequestsPerSeries = 250;
  static constexpr std::uint64_t kRequestsPerPeriod = 80;

  static std::string name_of(std::uint64_t index) { return "series-" + std::to_string(index); }
  Kind kind_of(std::uint64_t index) const { return static_cast<Kind>((first_kind_ + index) % 3); }
  std::string format_of(std::uint64_t index) const {
    constexpr std::array kFormats{"INV-{period}-{number}", "{number}", "{yy}{month}-{number:3}"};
    return kFormats.at(static_cast<std::size_t>(kind_of(index)));
  }
  std::uint64_t max(std::uint64_t index) {
    return start_of(index) + random_.below(count_ / 4 + 16);
  }
  /// The numbers from 250 on soon need a second byte, which must not change their order.
  static std::uint64_t start_of(std::uint64_t index) { return index % 2 == 1 ? 250 : 1; }

  /// Half of the references are UUIDs, in pairs that differ only in case.
  static std::string reference(std::uint64_t id) {
    if (id % 4 >= 2) return "order-" + std::to_string(id);
    const char* digits = id % 4 == 0 ? "0123456789abcdef" : "0123456789ABCDEF";
    Random random(id / 4);
    std::string uuid = "xxxxxxxx-xxxx-4xxx-xxxx-xxxxxxxxxxxx";
    for (char& letter : uuid) {
      if (letter == 'x') letter = digits[random.below(16)];
    }
    return uuid;
  }
  /// A third of the references have a fingerprint. A few requests have a wrong fingerprint.
  std::string fingerprint(std::uint64_t id) {
    if (random_.chance(1, 16)) return "of another document";
    return id % 3 == 0 ? std::to_string(id) : "";
  }
  /// Returns the id of a new reference. If dates are optional, a quarter of drafts have one.
  std::uint64_t add_reference(std::uint64_t index) {
    const bool has_date = kind_of(index) == Kind::kDated || random_.chance(1, 4);
    drafts_.push_back({index, has_date ? date() : series::Date{}});
    return drafts_.size() - 1;
  }
  /// Returns the id of any reference, or of one so recent that its request may still be open.
  std::uint64_t old_reference() {
    const std::uint64_t all = drafts_.size();
    return all - 1 - random_.below(random_.chance(1, 2) ? all : std::min<std::uint64_t>(all, 3));
  }

  /// Returns the date that the requests have reached, or sometimes one from a while ago.
  series::Date date(std::uint64_t months_ahead = 0) {
    const std::uint64_t back = random_.chance(1, 8) ? random_.below(kRequestsPerPeriod) : 0;
    return date_of_request(count_ + (1 + months_ahead) * kRequestsPerPeriod - back);
  }
  static series::Date date_of_request(std::uint64_t at) {
    const auto months = static_cast<unsigned>(at / kRequestsPerPeriod);
    const auto day = static_cast<unsigned>(at % kRequestsPerPeriod * 28 / kRequestsPerPeriod);
    return series::Date::of(2026 + months / 12, 1 + months % 12, 1 + day);
  }
  /// Returns the current or the previous month, plus `ahead`. A few requests lack the period that
  /// their series needs, or have one that it does not allow, or that is not in NFC.
  std::string period(std::uint64_t index, std::uint64_t ahead = 0) {
    if ((kind_of(index) != Kind::kPlain) == random_.chance(1, 32)) return "";
    return label_of(date(ahead), series::Restart::kMonthly) +
           (random_.chance(1, 64) ? "e\u0301" : "");
  }
  std::uint64_t limit() { return log_uniform(random_, 1, 64); }

  Random& random_;
  const std::uint64_t first_kind_;
  std::uint64_t count_ = 0;
  /// The index is the id of the reference.
  std::vector<Draft> drafts_;
  std::optional<series::TakeMany> repeated_batch_;
};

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
    const auto* batch = dynamic_cast<const series::BatchCommand*>(&command);
    if (batch == nullptr) return;
    const ReferenceLog& reference = simulation_.oracle.reference;
    std::vector<series::Outcome> outcomes(batch->effects().decisions.size());
    for (std::size_t i = 0; i < outcomes.size(); ++i) outcomes[i] = batch->outcome(i);
    audit_.committed(reference.last(), series::decode_batch(reference.payload()).value(), outcomes);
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
    // Two batches with a few takes then fill the gate.
    if (seed % 2 == 0) options.series.take_weight = services::BulkGate::kAdmittedWeightMax / 8;
  }
  /// The pause comes from a log entry or, in an older log format, from --forward.
  void check_recovery(services::StateStore& state,
                      const replica::RecoveryPlan& plan) const override {
    if (clients_ == 0) return;
    replica::RecoveryPlan chosen = plan;
    chosen.beginning = chosen.forward = ++recoveries_ % 2 == 0 ? 0 : 1'000;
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
    const auto taken = std::make_shared<std::string>();
    add("a take in a series", kSpace, [taken](Text id) {
      *taken = id;
      return Requests{Take{kExample, id}};
    });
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
    if (simulation_.knobs.first_log_format < raft::kTakeManySince) return kinds;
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
    if (!process.up() || process.newest_format() < raft::kSeriesSince) return;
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
    if (series::is_one_of<series::Delete, series::SetOperatorPause>(request)) return Need::kChange;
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
    const auto answered = [=, this, &process, release = process.newest_format(),
                           sent = simulation_.events.now()](const services::Answer<Answers>& all) {
      const auto* answers = std::get_if<Answers>(&all);
      for (std::size_t i = 0; i < requests.size(); ++i) {
        const series::Answer answer =
            answers != nullptr ? answers->at(i) : series::Answer(std::get<services::Unknown>(all));
        simulation_.refusals.check_part(process, sim::text_of(requests[i]), {needs[i]}, sent,
                                        response_of(answer));
        audit_.answered(ids[i], answer, release);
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
