// A long batch takes shortcuts, which must not show in its numbers or records.
#include <doctest/doctest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "base/random.h"
#include "tests/services/series/applied.h"
#include "tests/sim/series/one_series_model.h"

namespace ticketd::series {
namespace {

/// The references ascend, and some of them are too long for a length of one byte.
std::vector<Take> ascending_takes() {
  Random random(1);
  std::vector<Take> takes;
  for (unsigned i = 0; i < 320; ++i) {
    const std::string padding(random.chance(1, 8) ? random.between(118, 130) : 0, '-');
    takes.push_back({"s", std::to_string(1'000 + i) + padding, i < 300 ? "east" : "north", "ann",
                     Date::of(2026, 3, i < 310 ? 1 : 2), random.chance(1, 4) ? "9f2c" : ""});
  }
  return takes;
}

void check_like_single_takes(const std::vector<Take>& known, const std::vector<Take>& takes) {
  Applied<> together, singly;
  for (Applied<>* each : {&together, &singly}) {
    each->wall_clock_s = 1'780'000'000;
    each->ask(Declare{"s", {"{number:2}/{period}/{yy}", 1, 310}});
    for (const Take& take : known) each->ask(take);
  }
  std::vector<std::string> texts;
  for (const Outcome& outcome : singly.apply_all({takes.begin(), takes.end()})) {
    texts.push_back(outcome.documents.at(0).text);
  }
  CHECK(texts_of(together.ask(sim::batch_of(takes))) == texts);
  CHECK(together.records.records == singly.records.records);
  CHECK(together.state.position().digest == together.records.digest());
  for (const auto& record : together.records.records) {
    REQUIRE(together.machine.accepts(record.first, record.second));
  }
}

TEST_CASE("a long batch is like its single takes, wherever a reference is known or repeated") {
  const std::vector<Take> takes = ascending_takes();
  check_like_single_takes({}, takes);
  for (const unsigned position : {0U, 257U, 319U}) {
    CAPTURE(position);
    check_like_single_takes({takes[position]}, takes);
    std::vector<Take> with_repetition = takes;
    with_repetition.insert(with_repetition.begin() + position, takes[position]);
    check_like_single_takes({}, with_repetition);
  }
}

}  // namespace
}  // namespace ticketd::series
