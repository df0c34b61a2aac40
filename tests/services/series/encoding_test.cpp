// The bytes of entries and records must never change, and damaged ones must do no harm.
#include "services/series/encoding.h"

#include <doctest/doctest.h>

#include "base/hash.h"
#include "base/random.h"
#include "services/limits.h"
#include "tests/services/series/applied.h"
#include "tests/services/series/largest.h"

namespace ticketd::series {
namespace {

Batch every_change() {
  return {7,
          1'798'000'000,
          {Declare{"s", {"I-{period}-{number:3}", 2, 900}}, Declare{"t"}, Delete{"t"},
           Continue{"s", "26", 254, "ann"}, Take{"s", "a", "26", "bob"},
           Take{"s", "123e4567-e89b-12d3-a456-426614174000", "26"}, Void{"s", "a", "why", "cy"},
           Void{"s", "b", "early"}, BeginRecoveryPause{},
           LegacyInsert{"s", "27", {{2}, {3, "c"}}, "dee"}, EndRecoveryPause{"s"},
           EndAllRecoveryPauses{}},
          1};
}

Batch every_change_of_version_2() {
  Batch batch = every_change();
  batch.version = 2;
  Declare higher_max{"s", {.max = 999}};
  higher_max.omit({.format = true, .start = true});
  const Declare dated{.series = "d",
                      .definition = {"{yy}{month}-{number}", 1, 3, Restart::kMonthly, true},
                      .names_restart = true,
                      .names_dates = true};
  const Date date = Date::of(2026, 3, 31);
  const Document imported{
      .reference = "old", .number = 2, .text = "2602-2", .date = Date::of(2026, 2, 1)};
  const Document gap{.state = State::kGap, .number = 1, .text = "2602-1"};
  batch.requests.insert(
      batch.requests.end(),
      {higher_max, Continue{"s", "25", 700}, Correct{"s", "25", 70, 700, "eve"}, dated,
       Take{"d", "a", "", "bob", date, "9f2c"}, Void{"d", "a", "why", "cy", "9f2c"},
       Insert{"d", "2026-02", Source::kImport, {gap, imported}, "dee"},
       Close{"d", "2026-02", 2, "eve"},
       Reformat{"d", "R{year}{month}{number}", 2, Restart::kMonthly},
       Take{"d", "b", "", "", date, "no hash"}, VoidNumber{"d", "R2026032", "twice", "fay"},
       SetOperatorPause{"d"}, Close{"s"}});
  return batch;
}

Batch every_change_of_version_3() {
  Batch batch = every_change_of_version_2();
  batch.version = 3;
  batch.uncomposed_periods = {"e\u0301"};
  const Document below_start{.reference = "old", .number = 4, .text = "2025-4"};
  batch.requests.insert(
      batch.requests.end(),
      {Declare{"y", {"{year}-{number}", 5}}, Insert{"y", "2025", Source::kImport, {below_start}},
       Continue{"y", "2025", 6, "ann"}, Continue{"y", "2026", 0},
       Take{"y", "a", "", "bob", Date::of(2026, 3, 31), "", "2025-6"},
       CloseUntil{"y", Date::of(2025, 12, 31), "cy"}, Reformat{"y", "R{year}-1{number}"},
       Reformat{"y", "R{year}-{number}"}});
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

TEST_CASE("an entry of log format 7, its records and the replies about them keep their bytes") {
  const std::string entry = encode(every_change_of_version_2());
  CHECK(hash64(entry) == 17'772'490'708'554'138'558U);
  Applied<> series;
  std::string calls;
  for (const Outcome& outcome : series.apply_entry(entry)) {
    CHECK_MESSAGE(outcome.verdict == Verdict::kDone, outcome.message);
    calls += encode(outcome);
  }
  CHECK(series.state.position().digest == 15'307'539'620'866'946'507U);
  for (const Request& read : std::vector<Request>{FindNumber{"d", "2602-2"}, ShowPause{"d"},
                                                  Numbers{"d", "2026-03"}, Show{"s"}}) {
    const Outcome outcome = series.ask(read);
    CHECK(decode_outcome(encode(outcome)) == outcome);
    calls += encode(read) + encode(outcome);
  }
  CHECK(hash64(calls) == 8'297'085'532'282'908'508U);
}

TEST_CASE("an entry of log format 8, its records and its replies keep their bytes") {
  const std::string entry = encode(every_change_of_version_3());
  CHECK(hash64(entry) == 3'886'939'439'818'726'580U);
  Applied<> series;
  std::string replies =
      encode(Outcome{Verdict::kDateClosed, "no", {{"earliest_date", "2026-01-01"}}});
  for (const Outcome& outcome : series.apply_entry(entry)) {
    CHECK_MESSAGE(outcome.verdict == Verdict::kDone, outcome.message);
    CHECK(decode_outcome(encode(outcome)) == outcome);
    replies += encode(outcome);
  }
  CHECK(series.state.position().digest == 4'552'730'517'166'642'387U);
  CHECK(hash64(replies) == 5'493'728'192'758'460'386U);
  for (const auto& record : series.records.records)
    CHECK(series.machine.accepts(record.first, record.second));
  CHECK_FALSE(
      series.machine.accepts("Ds", encode(StoredSeries{.past = {.is_format_unused = true}})));
}

TEST_CASE(
    "a caller of release 1.0.0 gets the general verdict, and no field that it does not know") {
  const Outcome exact{.verdict = Verdict::kDateClosed,
                      .message = "no",
                      .details = {{"earliest_date", "2026-01-01"}},
                      .series = {{.name = "s", .closed_until = Date::of(2025, 12, 31)}}};
  CHECK(decode_outcome(encode(exact)) == exact);
  CHECK(encode_for_older_caller(exact) ==
        encode(Outcome{.verdict = Verdict::kConflict, .message = "no", .series = {{"s"}}}));
  CHECK(encode_for_older_caller({Verdict::kDateMissing, "no"}) ==
        std::string("\3\2no\0\0\0\0\0", 9));
}

TEST_CASE("a verdict of a future release is read as its general one") {
  std::string bytes = encode(Outcome{Verdict::kDateClosed, "no"});
  REQUIRE(bytes.back() == static_cast<char>(Verdict::kDateClosed));
  bytes.pop_back();
  for (const char* varint : {"\x7f", "\xb4\x02"})
    CHECK(decode_outcome(bytes + varint) == Outcome{Verdict::kConflict, "no"});
}

TEST_CASE("before log format 8, neither highest nor a closing by date reaches the log") {
  for (Request request : std::vector<Request>{Take{.series = "s", .reference = "a", .highest = "1"},
                                              CloseUntil{"s", Date::of(2025, 12, 31)}}) {
    for (const raft::LogFormat format :
         {raft::kSeriesSince, raft::kSeriesDatesSince, raft::kMovingInSince}) {
      CHECK(rewrite_for(format, request) == (format == 8));
      CHECK(decode_batch(encode(Batch{1, 1, {request}, version_in(format)})).ok() == (format == 8));
    }
  }
}

TEST_CASE("an entry of log format 6 is applied by the rules of its time") {
  const std::vector<Request> requests{Declare{"s", {"I-{number}"}}, Take{"s", "a"},
                                      Void{"s", "I-1", "by number"}};
  CHECK(Applied<>().apply_entry(encode(Batch{1, 1, requests, 1})).back().verdict == Verdict::kDone);
  CHECK(Applied<>().apply_all(requests).back().verdict == Verdict::kNumberAsReference);
  Batch mixed = every_change_of_version_2();
  mixed.version = 1;
  CHECK_FALSE(decode_batch(encode(mixed)).ok());
}

TEST_CASE("a damaged entry is refused, or applied without a crash") {
  Random random(1);
  std::size_t refused = 0;
  for (int round = 0; round < 5'000; ++round) {
    std::string entry =
        encode(round % 5 < 2 ? every_change_of_version_2() : every_change_of_version_3());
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
  std::string newer = encode(every_change_of_version_3());
  ++newer[1];
  CHECK(decode_batch(newer).error().message.find("upgrade") != std::string::npos);
  for (const Request& request : std::vector<Request>{
           Take{"s", ".."}, Declare{"s", {"x"}}, LegacyInsert{"s", "", {{2, "a"}, {2, "b"}}},
           LegacyInsert{"s", "", {{1, "a"}, {2, "a"}}}, Numbers{"s", "", 0, kPageMax + 1}}) {
    CHECK_FALSE(decode_request(encode(request)));
  }
}

TEST_CASE("a date adds 5 bytes to a document, and a SHA-256 in hexadecimal digits 34 more") {
  const auto bytes_with = [](Date date, const std::string& fingerprint) {
    const auto packed_fingerprint = PackedFingerprint::of(fingerprint);
    CHECK(packed_fingerprint.text() == fingerprint);
    return encode(Line{.imprint = {date}, .fingerprint = packed_fingerprint}).size() -
           encode(Line{}).size();
  };
  const Date date = Date::of(2026, 3, 31);
  CHECK(bytes_with(date, "") == 5);
  CHECK(bytes_with(date, std::string(64, 'f')) == 5 + 34);
  CHECK(bytes_with(date, std::string(64, 'F')) == 5 + 34);
  for (const char* unpacked_text : {"abc", "aBcd", "abcg"}) {
    CHECK(bytes_with(date, unpacked_text) == 5 + 1 + std::string_view(unpacked_text).size());
  }
}

TEST_CASE("the largest page of the register, and the largest group of answers, fit into a reply") {
  const Outcome page{
      .series = {largest::kSummary},
      .periods = {{largest::kPeriod, kNumberMax, largest::kNumber, largest::kCounts}},
      .documents = std::vector(kPageMax, largest::kDocument)};
  CHECK(encode(page).size() < services::kMaxCallBytes);
  CHECK(decode_outcome(encode(page)) == page);
  const std::vector<Answer> group(services::kGroupRequestsMax, largest::kRefusal);
  CHECK(std::get<std::string>(encode_answers(group, kOutcomeCodec)).size() <
        services::kMaxCallBytes);
  CHECK(decode_outcome(encode(largest::kRefusal)) == largest::kRefusal);
}

TEST_CASE("series with many earlier formats are listed in pages that fit into a reply") {
  Applied<> series;
  const std::string record = encode(StoredSeries{.definition = largest::kDefinition,
                                                 .highest = kNumberMax,
                                                 .last_period = largest::kPeriod,
                                                 .last = kNumberMax,
                                                 .earlier = largest::kSummary.earlier});
  for (std::size_t i = 0; i < kPageMax; ++i) {
    series.records.put(series_key(largest::kText.substr(3) + std::to_string(i)), record);
  }
  std::size_t listed = 0;
  for (Outcome page{.series = {{}}, .more = true}; page.more; listed += page.series.size()) {
    page = series.ask(List{.after = page.series.at(page.series.size() - 1).name});
    CHECK(encode(page).size() < services::kMaxCallBytes);
  }
  CHECK(listed == kPageMax);
}

}  // namespace
}  // namespace ticketd::series
