// Compares random requests with the simulator's model, and checks properties that always hold.
#include "base/random.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "services/series/series.h"
#include "tests/seed.h"
#include "tests/services/series/applied.h"
#include "tests/services/series/random_requests.h"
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

/// Most runs begin with the entries of older releases, and are upgraded up to three times.
std::uint8_t version_at(std::uint64_t seed, int percent) {
  if (seed % 4 == 0 && percent < 35) return 1;
  if (seed % 2 == 0 && seed % 8 != 0 && percent < 60) return 2;
  return seed % 5 < 2 && percent < 75 ? 3 : 4;
}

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

TEST_CASE("requests have the outcomes of a model, in one entry as in several, and leave no hole" *
          doctest::test_suite("slow")) {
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
  CHECK(done_kinds.size() == 20);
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
