// The bytes of entries and records must never change, and damaged ones must do no harm.
#include "services/series/encoding.h"

#include <doctest/doctest.h>

#include "base/hash.h"
#include "base/random.h"
#include "services/limits.h"
#include "tests/services/series/applied.h"

namespace ticketd::series {
namespace {

Batch every_change() {
  return {7,
          1'798'000'000,
          {Declare{"s", {"I-{period}-{number:3}", 2, 900}}, Declare{"t"}, Delete{"t"},
           Continue{"s", "26", 254, "ann"}, Take{"s", "a", "26", "bob"},
           Take{"s", "123e4567-e89b-12d3-a456-426614174000", "26"}, Void{"s", "a", "why", "cy"},
           Void{"s", "b", "early"}, Pause{}, Add{"s", "27", {{2}, {3, "c"}}, "dee"}, Resume{"s"},
           ResumeAll{}},
          1};
}

Batch every_change_of_version_2() {
  Batch batch = every_change();
  batch.version = 2;
  Declare higher_max{"s", {.max = 999}};
  higher_max.omit({.format = true, .start = true});
  batch.requests.insert(batch.requests.end(),
                        {higher_max, Continue{"s", "25", 700}, Correct{"s", "25", 70, 700, "eve"}});
  return batch;
}

TEST_CASE("an entry of log format 6 and the records that it writes keep their bytes") {
  const std::string entry = encode(every_change());
  CHECK(hash64(entry) == 6'580'312'734'777'114'302U);
  Applied<> series;
  for (const Outcome& outcome : series.apply_entry(entry)) CHECK(outcome.verdict == Verdict::kDone);
  CHECK(series.state.position().digest == 14'860'739'022'668'760'362U);
  for (const auto& record : series.records.records) {
    CHECK(series.machine.accepts(record.first, record.second));
    CHECK_FALSE(series.machine.accepts(record.first, record.second + '\0'));
  }
}

TEST_CASE("an entry of log format 7 and the records that it writes keep their bytes") {
  const std::string entry = encode(every_change_of_version_2());
  CHECK(hash64(entry) == 8'176'642'782'217'568'522U);
  Applied<> series;
  for (const Outcome& outcome : series.apply_entry(entry)) CHECK(outcome.verdict == Verdict::kDone);
  CHECK(series.state.position().digest == 11'696'819'979'662'542'096U);
}

TEST_CASE("an entry of log format 6 is applied by the rules of its time") {
  const std::vector<Request> requests{Declare{"s", {"I-{number}"}}, Take{"s", "a"},
                                      Void{"s", "I-1", "by number"}};
  CHECK(Applied<>().apply_entry(encode(Batch{1, 1, requests, 1})).back().verdict == Verdict::kDone);
  CHECK(Applied<>().apply_all(requests).back().verdict == Verdict::kConflict);
  Batch mixed = every_change_of_version_2();
  mixed.version = 1;
  CHECK_FALSE(decode_batch(encode(mixed)).ok());
}

TEST_CASE("a damaged entry is refused, or applied without a crash") {
  Random random(1);
  std::size_t refused = 0;
  for (int round = 0; round < 5'000; ++round) {
    std::string entry = encode(every_change_of_version_2());
    for (int i = 0; i <= round % 3; ++i) {
      entry[random.between(1, entry.size() - 1)] =
          static_cast<char>(random.below(round % 2 ? 8 : 256));
    }
    Applied<> series;
    if (series.machine.decode(entry)) {
      series.apply_entry(entry);
      REQUIRE(series.state.position().digest == series.records.digest());
    } else {
      ++refused;
    }
  }
  CHECK((refused > 500 && refused < 4'500));
}

TEST_CASE("entries with a read or a newer version, and invalid calls, are refused") {
  CHECK_FALSE(decode_batch(encode(Batch{1, 1, {List{}}})).ok());
  std::string newer = encode(every_change_of_version_2());
  ++newer[1];
  CHECK(decode_batch(newer).error().message.find("upgrade") != std::string::npos);
  for (const Request& request : std::vector<Request>{
           Take{"s", ".."}, Declare{"s", {"x"}}, Add{"s", "", {{2, "a"}, {2, "b"}}},
           Add{"s", "", {{1, "a"}, {2, "a"}}}, Numbers{"s", "", 0, kPageMax + 1}}) {
    CHECK_FALSE(decode_request(encode(request)));
  }
}

TEST_CASE("the largest page of the register fits into a reply between members") {
  const Stamp stamp{kNumberMax, std::string(kUserBytesMax, 'u')};
  const std::string text(kTextBytesMax, 't'), period(kPeriodBytesMax, 'p');
  const std::string number(kFormatBytesMax + kPeriodBytesMax + 19, 'n');
  Outcome page;
  page.documents.assign(kPageMax,
                        {State::kVoid, text, period, kNumberMax, number, stamp, true, text, stamp});
  const std::string bytes = encode(page);
  CHECK(bytes.size() < services::kMaxCallBytes);
  CHECK(decode_outcome(bytes) == page);
}

}  // namespace
}  // namespace ticketd::series
