// Compares random requests with the simulator's model, and checks properties that always hold.
#include "base/random.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <set>

#include "services/series/series.h"
#include "tests/seed.h"
#include "tests/services/series/applied.h"
#include "tests/sim/series/series_model.h"

namespace ticketd::series {
namespace {

/// Records that are cached only if they were loaded or written.
struct ColdRecords : services::MapRecords {
  std::optional<std::string> find(std::string_view key) override {
    blocking_reads += is_cached(key) ? 0 : 1;
    return MapRecords::find(key);
  }
  std::vector<services::Record> list(const services::Range& range) override {
    blocking_reads += loaded_prefixes.contains(range.prefix) ? 0 : 1;
    return MapRecords::list(range);
  }
  void put(std::string_view key, std::string_view value) override {
    loaded.emplace(key);
    MapRecords::put(key, value);
  }
  bool is_cached(std::string_view key) override { return loaded.contains(key); }

  std::set<std::string, std::less<>> loaded, loaded_prefixes;
  int blocking_reads = 0;
};

std::string one_of(Random& random, std::initializer_list<const char*> texts) {
  return texts.begin()[random.below(texts.size())];
}

/// 2026-12-30, so that some dates of any_date() are just within the limits, and some just beyond.
/// Ten seconds later, the next day begins at UTC+14.
constexpr std::uint64_t kTodayS = 1'798'588'800 + 35'990;

Date any_date(Random& random) {
  return Date::parse(random.chance(3, 4)
                         ? one_of(random, {"2026-12-01", "2026-12-31", "2026-12-31", "2026-01-15"})
                         : one_of(random, {"2027-01-01", "2027-01-02", "2027-12-31", "2028-01-01",
                                           "1999-12-31"}))
      .value();
}

/// Most runs begin with the entries of older releases, and are upgraded up to three times.
std::uint8_t version_at(std::uint64_t seed, int percent) {
  if (seed % 4 == 0 && percent < 35) return 1;
  if (seed % 2 == 0 && seed % 8 != 0 && percent < 60) return 2;
  return seed % 5 < 2 && percent < 75 ? 3 : 4;
}

/// Draws requests. The model only helps to draw some that can succeed.
class RandomRequests {
 public:
  RandomRequests(Random& random, const sim::SeriesModel& model)
      : random_(random),
        model_(model),
        main_kind_(random.below(kKinds)),
        base_(random.chance(1, 2) ? 0 : kBases.at(random.below(kBases.size()))) {}

  /// Returns a valid change of one of the kinds in the bit set, or a Declare. Without some kinds, a
  /// run stays in states that it would otherwise leave at once, such as a series that has issued no
  /// number.
  Request change(std::uint64_t kinds, std::uint8_t version) {
    while (true) {
      Request drawn = any_change(version);
      if (!decode_request(encode(drawn)) || version < version_in(describe(drawn).first_log_format))
        continue;
      if ((kinds >> drawn.index() & 1) != 0 || is_one_of<Declare>(drawn)) return drawn;
    }
  }

  /// Returns a read of each kind.
  std::vector<Request> reads() {
    choose_target();
    const std::uint64_t limit = random_.between(1, 4);
    return {
        Find{name_, {reference(), reference()}},
        FindNumber{name_, text(base_ + random_.below(8), any_date(random_))},
        Numbers{name_, period_, base_ + random_.below(6), limit},
        Show{name_, one_of(random_, {"", "", "2", "26"}), limit},
        ShowPause{name_},
        List{one_of(random_, {"", "", "s", "st"}), one_of(random_, {"", "", "s", "st"}), limit}};
  }

 private:
  /// A series has no periods, restarts in one of three ways, or has {period}.
  static constexpr std::uint64_t kKinds = 5, kWithPeriod = 4;
  /// Just below the numbers that need another digit, or another byte in a record or a key.
  static constexpr std::array<std::uint64_t, 6> kBases{96, 124, 252, 996, 65'532, 16'777'212};

  bool usually() { return random_.chance(3, 4); }
  std::string reference() { return "r" + std::to_string(random_.below(30)); }
  std::string fingerprint() { return one_of(random_, {"", "", "", "9f2c", "other"}); }
  Restart restart() const { return static_cast<Restart>(kind_ % kWithPeriod); }

  /// Chooses a series, a date and its period. A few requests are made for another kind of series.
  void choose_target() {
    name_ = one_of(random_, {"s", "s", "s", "s", "st", "t"});
    one_ = model_.all().contains(name_) ? &model_.all().at(name_) : &undeclared_;
    kind_ = name_ == "s" ? main_kind_ : name_ == "t" ? 0 : kWithPeriod;
    if (random_.chance(1, 16)) kind_ = random_.below(kKinds);
    choose_period();
  }
  void choose_period() {
    date_ = any_date(random_);
    period_ = kind_ == kWithPeriod ? one_of(random_, {"26", "27", "27", "2", "x2", "e\u0301"})
                                   : sim::label_of(date_, restart());
    // With {yy}, the text of an inserted line of 1999 would mean 2099.
    if (period_.starts_with("1999")) period_.replace(0, 4, "2026");
  }

  /// Some formats of each kind collide with each other.
  std::string format() {
    constexpr std::array kPeriods{"", "{year}", "{yy}{month}", "{yy}{month}{day}", "{period}-"};
    const std::string usual = kPeriods.at(kind_);
    if (random_.chance(1, 3)) return usual + "{number}";
    const std::string prefix = one_of(random_, {"", "", "x", "y"});
    const std::string extra = kind_ == 0   ? one_of(random_, {"", "", "", "{year}-"})
                              : kind_ == 1 ? one_of(random_, {"", "{month}"})
                                           : "";
    return prefix + usual + extra +
           one_of(random_, {"{number}", "{number:2}", "{number:3}", "1{number}"});
  }

  /// Prints a number in any format that the series has had.
  std::string text(std::uint64_t number, Date date) {
    const std::size_t index = random_.below(one_->earlier.size() + 1);
    const Definition& used = index < one_->earlier.size() ? one_->earlier[index] : one_->definition;
    if (!date.is_set() && one_->restarts()) date = sim::date_of_label(period_);
    return sim::NumberText{used.format, period_, number, date}.print();
  }

  Declare declaration() {
    Declare declare{name_,
                    {format(), base_ + (usually() ? 1 : random_.below(3)),
                     random_.chance(1, 8) ? kNumberMax : base_ + random_.between(3, 14)},
                    usually(),
                    usually(),
                    usually()};
    if (!declare.is_explicit) return declare;
    if (random_.chance(1, 4)) declare.definition.format = one_->definition.format;
    declare.names_restart = restart() != Restart::kNever ? usually() : !usually();
    if (declare.names_restart) declare.definition.restart = restart();
    declare.names_dates = random_.chance(1, 2);
    declare.definition.has_ordered_dates = declare.names_dates && usually();
    // The model tries a new format on each number from the start on, so the start must be near.
    declare.omit({!usually(), !usually() && base_ < 256, !usually()});
    return declare;
  }

  /// Returns a line for an Insert: a new one, or one of the register with small changes.
  Document line(std::uint64_t number) {
    Document drawn{
        .state =
            std::array{State::kIssued, State::kIssued, State::kVoid, State::kLost, State::kGap}.at(
                random_.below(5)),
        .number = number};
    if (drawn.state <= State::kVoid) {
      drawn.reference = reference();
      drawn.date = usually() ? date_ : Date{};
      drawn.fingerprint = fingerprint();
    }
    drawn.text = text(number, drawn.date);
    if (drawn.date.is_set() && random_.chance(1, 8)) drawn.date = any_date(random_);
    for (const Document& known : one_->read(Numbers{name_, period_, number, 1}).documents) {
      if (known.number != number || !usually()) continue;
      if (usually()) {
        drawn = known;
        if (known.is_imported && !known.date.is_set() && usually()) drawn.date = date_;
        if (usually()) return drawn;
      }
      drawn.state = known.state;
      drawn.reference = known.reference;
      if (known.reference.empty()) drawn = {known.state, "", "", number, text(number, {})};
    }
    drawn.recorded = {7, "carol"};
    drawn.is_recovered = usually();
    drawn.is_imported = usually();
    if (drawn.state != State::kVoid) return drawn;
    drawn.reason = "canceled";
    drawn.voided = {8, "dan"};
    return drawn;
  }

  /// Returns the last number for a Continue or a Correct.
  std::uint64_t last_number(std::uint8_t version) {
    // The model is too slow for a printed number that is accepted as a counter.
    if (version > 2 && one_->restarts() && !one_->is_paused &&
        sim::prints(one_->definition, ":3}")) {
      const std::string printed = one_->text_for(period_, 7);
      if (printed.find_first_not_of("0123456789") == std::string::npos && !usually())
        return std::stoull(printed);
    }
    return usually() ? base_ + random_.below(6) : 0;
  }

  Take take(const std::string& user, std::uint64_t number, std::uint8_t version) {
    const bool derives_period = restart() != Restart::kNever;
    const bool has_date = derives_period ? random_.chance(7, 8) : usually();
    Take drawn{
        name_,        reference(), derives_period ? "" : period_, user, has_date ? date_ : Date{},
        fingerprint()};
    if (version < 3 || usually()) return drawn;
    if (random_.chance(1, 3)) choose_target();
    drawn.highest = text(number, date_);
    return drawn;
  }

  /// Most takes have the date and the period of the one before, or few batches would succeed.
  TakeMany batch(const std::string& user, std::uint64_t number, std::uint8_t version) {
    std::vector takes{take(user, number, version)};
    for (std::uint64_t left = random_.below(5); left > 0; --left) {
      Take next = takes.back();
      const std::uint64_t share = random_.below(8);
      if (share == 0) {
        next = takes[random_.below(takes.size())];
        if (!usually()) next.fingerprint = fingerprint();
      } else if (share < 3) {
        choose_period();
        next = take(user, number, version);
      } else {
        next.reference = reference();
      }
      takes.push_back(std::move(next));
    }
    const bool has_only_known = !usually();
    for (Take& each : takes) {
      if (has_only_known || random_.chance(1, 8)) repeat_any_line(each);
    }
    return sim::batch_of(takes);
  }

  void repeat_any_line(Take& repeated) {
    std::uint64_t seen = 0;
    for (const auto& [label, period] : one_->periods) {
      for (const Document& known : period.lines) {
        if (known.reference.empty() || random_.below(++seen) > 0) continue;
        repeated.reference = known.reference;
        repeated.period = one_->restarts() ? "" : label;
        repeated.date = known.date;
        repeated.fingerprint = known.fingerprint;
      }
    }
  }

  Request any_change(std::uint8_t version) {
    choose_target();
    const std::string user = one_of(random_, {"", "ann", "bob"});
    const std::uint64_t next = one_->next(period_);
    std::uint64_t number =
        usually() ? next - std::min(next, random_.below(3)) : base_ + random_.below(6);
    if (random_.chance(1, 6)) return batch(user, number, version);
    const std::uint64_t share = random_.below(108);
    if (share < 10) return declaration();
    if (share < 12) return Delete{name_};
    if (share < 18) {
      return Void{name_, reference(), one_of(random_, {"why", "because"}), user, fingerprint()};
    }
    if (share < 20) return Void{name_, text(number, date_), "by number", user};
    if (share < 25) return VoidNumber{name_, text(number, date_), "by number", user};
    if (share < 29 || share >= 104) return Continue{name_, period_, last_number(version), user};
    if (share < 33)
      return Correct{name_, period_, last_number(version), usually() ? number : 0, user};
    // Only earlier releases send a LegacyInsert, and they know no series that restarts.
    if (share < 38 && !one_->restarts()) {
      LegacyInsert add{name_, period_, {}, user};
      for (std::uint64_t left = random_.between(1, 3); left > 0; --left) {
        add.numbers.push_back({number, random_.chance(1, 2) ? reference() : ""});
        number += usually() ? 1U : 2U;
      }
      return add;
    }
    if (share < 54) {
      const bool restores = one_->is_paused && usually();
      const auto source = restores ? Source::kRegister : static_cast<Source>(random_.below(3));
      Insert insert{name_, period_, source, {}, user};
      for (std::uint64_t left = random_.between(1, 3); left > 0; --left) {
        insert.documents.push_back(line(number));
        number += random_.chance(7, 8) ? 1U : 2U;
      }
      return insert;
    }
    if (share < 61) {
      return Reformat{name_, format(),
                      usually() ? std::nullopt : std::optional(base_ + random_.between(3, 14)),
                      usually() ? std::nullopt : std::optional(restart())};
    }
    if (share < 64) {
      const bool is_whole = random_.chance(1, 8);
      return Close{name_, is_whole ? "" : period_,
                   is_whole && usually() ? std::nullopt : std::optional(number), user, !usually()};
    }
    if (share < 67) return SetOperatorPause{name_, !usually()};
    if (share < 69) return BeginRecoveryPause{};
    if (share < 71) return EndAllRecoveryPauses{};
    if (share < 73) return EndRecoveryPause{name_};
    if (share < 75) {
      const std::string day =
          one_of(random_, {"2025-12-31", "2026-01-14", "2026-01-15", "2026-01-31", "2026-12-01",
                           "2026-12-31", "2027-01-01"});
      return CloseUntil{name_, Date::parse(day).value(), user};
    }
    return take(user, number, version);
  }

  Random& random_;
  const sim::SeriesModel& model_;
  const std::uint64_t main_kind_;
  /// Most numbers are a little higher than this one.
  const std::uint64_t base_;
  const sim::OneSeriesModel undeclared_{};
  /// The results of choose_target().
  std::string name_;
  const sim::OneSeriesModel* one_ = nullptr;
  std::uint64_t kind_ = 0;
  Date date_;
  std::string period_;
};

/// Also applies the takes one by one to a copy of the records, which must give the same result.
Outcome ask_batch(Applied<>& series, const Request& batch) {
  Applied<> singles;
  singles.records.records = series.records.records;
  singles.wall_clock_s = series.wall_clock_s;
  singles.version = series.version;
  Outcome outcome = series.ask(batch);
  REQUIRE(decode_outcome(encode(outcome)) == outcome);
  REQUIRE(has_promised_parts(batch, outcome));
  if (outcome.is_refused()) return outcome;
  std::vector<std::string> texts;
  for (const Take& take : sim::takes_of(batch)) {
    texts.push_back(singles.ask(take).documents.at(0).text);
  }
  REQUIRE(texts_of(outcome) == texts);
  REQUIRE(series.records.records == singles.records.records);
  return outcome;
}

/// Compares the outcome with the model. If space is low, the leader answers only repetitions, and
/// without the log, so also checks that it would give the same answer.
Outcome ask_both(Applied<>& series, sim::SeriesModel& model, const Request& request) {
  CAPTURE(request.index());
  const bool may_be_repetition = is_one_of<Declare, Take, TakeMany, Void, VoidNumber>(request);
  const auto early = may_be_repetition ? answer_repetition(series.state, request) : std::nullopt;
  const Outcome outcome =
      is_one_of<TakeMany>(request) ? ask_batch(series, request) : series.ask(request);
  const Outcome expected =
      is_change(request)
          ? model.apply({1, series.wall_clock_s, {request}, series.version}, {outcome}).at(0)
          : model.read(request).value();
  CAPTURE(outcome.message);
  REQUIRE(static_cast<int>(outcome.verdict) == static_cast<int>(expected.verdict));
  REQUIRE(sim::comparable(outcome) == expected);
  if (early || (may_be_repetition && outcome.verdict == Verdict::kRepeated))
    REQUIRE(early == outcome);
  return outcome;
}

/// Checks that each register equals the model, and has no hole and no text twice. The links and
/// all counts must agree with it.
void check_registers(Applied<>& series, sim::SeriesModel& model) {
  Counts all;
  for (const Summary& summary : ask_both(series, model, List{}).series) {
    REQUIRE(summary.definition.start <= summary.definition.max);
    Counts of_series;
    std::set<std::string> texts;
    for (const Period& period : ask_both(series, model, Show{summary.name}).periods) {
      Counts of_period;
      std::uint64_t next = std::min(summary.definition.start, period.first_line());
      for (const Document& line :
           ask_both(series, model, Numbers{summary.name, period.label}).documents) {
        REQUIRE(texts.insert(line.text).second);
        if (line.state == State::kBefore) next = *line.number;
        REQUIRE(line.number == next++);
        for (Counts* counts : {&of_period, &of_series, &all}) {
          counts->issued += line.state == State::kIssued ? 1 : 0;
          counts->voids += line.state == State::kVoid ? 1 : 0;
          counts->lost += line.state == State::kLost ? 1 : 0;
        }
        if (line.reference.empty()) continue;
        REQUIRE(series.ask(Find{summary.name, {line.reference}}).documents.at(0) == line);
        REQUIRE(series.ask(FindNumber{summary.name, line.text}).documents.at(0) == line);
      }
      REQUIRE((period.last + 1 == next && period.last <= summary.definition.max));
      REQUIRE(period.counts == of_period);
    }
    REQUIRE(summary.counts == of_series);
  }
  REQUIRE(totals_of(series.state).series == series.ask(List{}).series.size());
  REQUIRE(totals_of(series.state).counts == all);
  REQUIRE(totals_of(series.state).paused_series == model.paused_series());
  REQUIRE(totals_of(series.state).nearly_full_series == model.nearly_full_series());
  REQUIRE(series.state.position().digest == series.records.digest());
}

TEST_CASE("requests have the outcomes of a model, in one entry as in several, and leave no hole") {
  std::set<Verdict> seen;
  std::set<std::size_t> done_kinds;
  std::set<Source> done_sources;
  for (std::uint64_t seed = test_seed(); seed < test_seed() + 400; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const std::uint64_t kinds = seed % 3 == 0 ? ~std::uint64_t{0} : random.next();
    Applied<> together, alone;
    sim::SeriesModel model;
    RandomRequests draw(random, model);
    alone.wall_clock_s = kTodayS;
    for (int entry = 0; entry < 20; ++entry) {
      together.wall_clock_s = ++alone.wall_clock_s;
      together.version = alone.version = version_at(seed, 5 * entry);
      std::vector<Request> requests(random.between(1, 12));
      std::vector<Outcome> outcomes;
      for (Request& request : requests) {
        request = draw.change(kinds, alone.version);
        seen.insert(outcomes.emplace_back(ask_both(alone, model, request)).verdict);
        if (outcomes.back().verdict != Verdict::kDone) continue;
        done_kinds.insert(request.index());
        if (const auto* insert = std::get_if<Insert>(&request)) done_sources.insert(insert->source);
      }
      REQUIRE(together.apply_all(requests) == outcomes);
      REQUIRE(together.records.records == alone.records.records);
      check_registers(together, model);
      for (const Request& read : draw.reads()) ask_both(together, model, read);
    }
  }
  CHECK(seen.size() == 28);
  CHECK(done_kinds.size() == 17);
  CHECK(done_sources.size() == 3);
}

TEST_CASE("a request names all records that it needs, in at most three rounds") {
  for (std::uint64_t seed = test_seed(); seed < test_seed() + 60; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Applied<ColdRecords> series;
    series.wall_clock_s = kTodayS;
    sim::SeriesModel model;
    RandomRequests draw(random, model);
    for (int step = 0; step < 100; ++step) {
      series.version = version_at(seed, step);
      const Request request = step % 4 == 3 ? draw.reads()[random.below(6)]
                                            : draw.change(~std::uint64_t{0}, series.version);
      series.records.loaded.clear();
      series.records.loaded_prefixes.clear();
      for (int round = 0; round < 3; ++round) {
        std::vector<std::string> keys;
        for (const auto& range : add_missing(series.state, {&request, 1}, keys, series.version)) {
          series.records.loaded_prefixes.insert(range.prefix);
        }
        series.records.loaded.insert(keys.begin(), keys.end());
      }
      if (const auto page = range_of(series.state, request))
        series.records.loaded_prefixes.insert(page->prefix);
      const Outcome outcome = series.ask(request);
      if (is_change(request)) model.apply({1, kTodayS, {request}, series.version}, {outcome});
      CAPTURE(request.index());
      REQUIRE(series.records.blocking_reads == 0);
    }
  }
}

}  // namespace
}  // namespace ticketd::series
