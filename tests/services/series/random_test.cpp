// Compares random requests with the simulator's model, and checks properties that always hold.
#include "base/random.h"

#include <doctest/doctest.h>

#include <set>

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
  void put(std::string_view key, std::string value) override {
    loaded.emplace(key);
    MapRecords::put(key, std::move(value));
  }
  bool is_cached(std::string_view key) override { return loaded.contains(key); }

  std::set<std::string, std::less<>> loaded;
  int blocking_reads = 0;
};

std::string one_of(Random& random, std::initializer_list<const char*> texts) {
  return texts.begin()[random.below(texts.size())];
}

std::string any_name(Random& random) { return one_of(random, {"s", "s", "s", "s", "st", "t"}); }
std::string any_reference(Random& random) { return "r" + std::to_string(random.below(30)); }
/// The series "t" usually has no periods.
std::string any_period(Random& random, const std::string& name) {
  return (name == "t") != random.chance(1, 16) ? "" : one_of(random, {"26", "27", "27", "2"});
}

Request random_change(Random& random) {
  const std::string name = any_name(random), period = any_period(random, name);
  const std::string user = one_of(random, {"", "ann", "bob"});
  const auto usually = [&random] { return random.chance(3, 4); };
  switch (random.below(21)) {
    case 0:
    case 1:
    case 2: {
      const std::string format = period.empty() ? "{number}" : "{period}-{number}";
      Declare declare{name,
                      {usually() ? format : "x" + format, usually() ? 1 : random.below(3),
                       random.chance(1, 8) ? kNumberMax : random.between(3, 9)},
                      usually(),
                      usually(),
                      usually()};
      if (declare.is_explicit) declare.omit({!usually(), !usually(), !usually()});
      return declare;
    }
    case 3:
      return Delete{name};
    case 4:
    case 5:
      return Void{name, any_reference(random), one_of(random, {"why", "because"}), user};
    case 6:
      return Continue{name, period, random.below(6), user};
    case 7:
    case 8:
    case 9: {
      Add add{name, period, {{random.below(5)}}, user};
      while (random.chance(1, 2))
        add.numbers.push_back({add.numbers.back().number + (usually() ? 1 : 2)});
      std::uint64_t reference = random.below(30);
      for (Used& used : add.numbers) {
        if (random.chance(1, 2)) used.reference = "r" + std::to_string(reference++);
      }
      return add;
    }
    case 10:
      return random.chance(1, 2) ? Request(Pause{}) : Request(ResumeAll{});
    case 11:
      return Resume{name};
    case 12:
      return Void{name, one_of(random, {"1", "x1", "27-1", "27-2", "x27-1"}), "by number", user};
    case 13:
    case 14:
      return Correct{name, period, random.below(4), random.below(6), user};
    default:
      return Take{name, any_reference(random), period, user};
  }
}

/// Returns a read of each kind.
std::vector<Request> random_reads(Random& random) {
  const std::string name = any_name(random);
  const std::uint64_t limit = random.between(1, 4);
  return {Find{name, {any_reference(random), any_reference(random)}},
          Numbers{name, any_period(random, name), random.below(6), limit},
          Show{name, one_of(random, {"", "", "2", "26"}), limit}, ShowPause{name},
          List{one_of(random, {"", "", "s", "st"}), one_of(random, {"", "", "s", "st"}), limit}};
}

/// Compares the outcome with the model. If space is low, the leader answers only repetitions, and
/// without the log, so also checks that it would give the same answer.
Outcome ask_both(Applied<>& series, sim::SeriesModel& model, const Request& request) {
  CAPTURE(request.index());
  const bool may_be_repetition = std::holds_alternative<Declare>(request) ||
                                 std::holds_alternative<Take>(request) ||
                                 std::holds_alternative<Void>(request);
  const auto early = may_be_repetition ? answer_repetition(series.state, request) : std::nullopt;
  const Outcome outcome = series.ask(request);
  Outcome expected = is_change(request)
                         ? model.apply({1, series.wall_clock_s, {request}, series.version}).at(0)
                         : model.read(request).value();
  expected.message = outcome.message;
  REQUIRE(outcome == expected);
  if (early || (may_be_repetition && outcome.verdict == Verdict::kRepeated))
    REQUIRE(early == outcome);
  return outcome;
}

/// Returns a change of one of the kinds in the bit set, or a Declare. Without some kinds, a run
/// stays in states that it would otherwise leave at once, such as a series that has issued no
/// number.
Request random_change_of(std::uint64_t kinds, std::uint8_t version, Random& random) {
  while (true) {
    Request change = random_change(random);
    if (version == 1 && needs_second_version(change)) continue;
    if ((kinds >> change.index() & 1) != 0 || std::holds_alternative<Declare>(change))
      return change;
  }
}

/// Checks that the register has no hole, and that the links and all counts agree with it.
void check_registers(Applied<>& series) {
  Counts all;
  std::uint64_t paused = 0;
  for (const Summary& summary : series.ask(List{}).series) {
    Counts of_series;
    for (const Period& period : series.ask(Show{summary.name}).periods) {
      Counts of_period;
      std::uint64_t next = summary.definition.start;
      for (const Document& line : series.ask(Numbers{summary.name, period.label}).documents) {
        if (line.state == State::kBefore) next = *line.number;
        REQUIRE(line.number == next++);
        for (Counts* counts : {&of_period, &of_series, &all}) {
          counts->issued += line.state == State::kIssued ? 1 : 0;
          counts->voids += line.state == State::kVoid ? 1 : 0;
          counts->lost += line.state == State::kLost ? 1 : 0;
        }
        if (line.reference.empty()) continue;
        REQUIRE(series.ask(Find{summary.name, {line.reference}}).documents.at(0) == line);
      }
      REQUIRE((period.last + 1 == next && period.last <= summary.definition.max));
      REQUIRE(period.counts == of_period);
    }
    REQUIRE(summary.counts == of_series);
    paused += summary.is_paused ? 1 : 0;
  }
  REQUIRE(totals_of(series.state).series == series.ask(List{}).series.size());
  REQUIRE(totals_of(series.state).counts == all);
  REQUIRE(totals_of(series.state).paused_series == paused);
  REQUIRE(series.state.position().digest == series.records.digest());
}

TEST_CASE("requests have the outcomes of a model, in one entry as in several, and leave no hole") {
  std::set<Verdict> seen;
  for (std::uint64_t seed = 0; seed < 240; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const std::uint64_t kinds = seed % 3 == 0 ? ~std::uint64_t{0} : random.next();
    Applied<> together, alone;
    sim::SeriesModel model;
    for (int entry = 0; entry < 20; ++entry) {
      together.wall_clock_s = ++alone.wall_clock_s;
      // The last 60 runs begin with the entries of an older release.
      together.version = alone.version = seed >= 180 && entry < 10 ? 1 : 2;
      std::vector<Request> requests(random.between(1, 12));
      std::vector<Outcome> outcomes;
      for (Request& request : requests) {
        request = random_change_of(kinds, alone.version, random);
        seen.insert(outcomes.emplace_back(ask_both(alone, model, request)).verdict);
      }
      REQUIRE(together.apply_all(requests) == outcomes);
      REQUIRE(together.records.records == alone.records.records);
      check_registers(together);
      for (const Request& read : random_reads(random)) ask_both(together, model, read);
    }
  }
  CHECK(seen.size() == 9);
}

TEST_CASE("a request names all records that it needs, in at most three rounds") {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Applied<ColdRecords> series;
    for (int step = 0; step < 100; ++step) {
      const Request request =
          step % 4 == 3 ? random_reads(random)[random.below(5)] : random_change(random);
      series.records.loaded.clear();
      for (int round = 0; round < 3; ++round) {
        std::vector<std::string> keys;
        add_missing(series.state, {&request, 1}, keys);
        series.records.loaded.insert(keys.begin(), keys.end());
      }
      series.ask(request);
      CAPTURE(request.index());
      REQUIRE(series.records.blocking_reads == 0);
    }
  }
}

}  // namespace
}  // namespace ticketd::series
