// Properties that hold for any sequence of requests. tests/sim/series has the independent model.
#include "base/random.h"

#include <doctest/doctest.h>

#include <set>

#include "tests/services/series/applied.h"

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

Request random_change(Random& random) {
  const std::string name = random.chance(1, 4) ? "t" : "s";
  const std::string period = random.chance(1, 2) ? "26" : "27";
  const auto reference = [&random] { return "r" + std::to_string(random.below(30)); };
  switch (random.below(16)) {
    case 0:
    case 1:
      return Declare{name, {"{period}-{number}", random.between(1, 2), random.between(8, 20)}};
    case 2:
      return Delete{name};
    case 3:
    case 4:
      return Void{name, reference(), "why"};
    case 5:
      return Continue{name, period, random.below(5)};
    case 6:
    case 7: {
      const std::uint64_t first = random.below(8);
      return Add{name, period, {{first}, {first + 1, reference()}}};
    }
    case 8:
      return random.chance(1, 3) ? Request(Pause{}) : Request(ResumeAll{});
    case 9:
      return Resume{name};
    default:
      return Take{name, reference(), period};
  }
}

/// Returns a change of one of the kinds in the bit set, or a Declare. Without some kinds, a run
/// stays in states that it would otherwise leave at once, such as a series that has issued no
/// number.
Request random_change_of(std::uint64_t kinds, Random& random) {
  while (true) {
    Request change = random_change(random);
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
  REQUIRE(totals_of(series.state).counts == all);
  REQUIRE(totals_of(series.state).paused_series == paused);
  REQUIRE(series.state.position().digest == series.records.digest());
}

TEST_CASE("requests have the same effect in one entry as in several, and leave no hole") {
  std::set<Verdict> seen;
  for (std::uint64_t seed = 0; seed < 180; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const std::uint64_t kinds = seed % 3 == 0 ? ~std::uint64_t{0} : random.next();
    Applied<> together, alone;
    for (int entry = 0; entry < 12; ++entry) {
      std::vector<Request> requests(random.between(1, 12));
      std::vector<Outcome> outcomes;
      for (Request& request : requests) {
        request = random_change_of(kinds, random);
        seen.insert(outcomes.emplace_back(alone.ask(request)).verdict);
      }
      REQUIRE(together.apply_all(requests) == outcomes);
      REQUIRE(together.records.records == alone.records.records);
      check_registers(together);
    }
  }
  CHECK(seen.size() == 7);
}

TEST_CASE("a request names all records that it needs, in at most three rounds") {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Applied<ColdRecords> series;
    for (int step = 0; step < 100; ++step) {
      const Request request =
          step % 5 == 4 ? Request(Find{"s", {"r1", "r2"}})
                        : (step % 9 == 8 ? Request(Numbers{"s", "26"}) : random_change(random));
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
