// The bytes of entries and records must never change, and damaged ones must do no harm.
#include "services/series/encoding.h"

#include <doctest/doctest.h>

#include "base/hash.h"
#include "base/random.h"
#include "services/limits.h"
#include "tests/services/series/applied.h"
#include "tests/services/series/largest.h"
#include "tests/sim/series/one_series_model.h"

namespace ticketd::series {
namespace {

LogEntry every_change() {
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

LogEntry every_change_of_version_2() {
  LogEntry entry = every_change();
  entry.version = 2;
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
  entry.requests.insert(
      entry.requests.end(),
      {higher_max, Continue{"s", "25", 700}, Correct{"s", "25", 70, 700, "eve"}, dated,
       Take{"d", "a", "", "bob", date, "9f2c"}, Void{"d", "a", "why", "cy", "9f2c"},
       Insert{"d", "2026-02", Source::kImport, {gap, imported}, "dee"},
       Close{"d", "2026-02", 2, "eve"},
       Reformat{"d", "R{year}{month}{number}", 2, Restart::kMonthly},
       Take{"d", "b", "", "", date, "no hash"}, VoidNumber{"d", "R2026032", "twice", "fay"},
       SetOperatorPause{"d"}, Close{"s"}});
  return entry;
}

LogEntry every_change_of_version_3() {
  LogEntry entry = every_change_of_version_2();
  entry.version = 3;
  entry.uncomposed_periods = {"e\u0301"};
  const Document below_start{.reference = "old", .number = 4, .text = "2025-4"};
  entry.requests.insert(
      entry.requests.end(),
      {Declare{"y", {"{year}-{number}", 5}}, Insert{"y", "2025", Source::kImport, {below_start}},
       Continue{"y", "2025", 6, "ann"}, Continue{"y", "2026", 0},
       Take{"y", "a", "", "bob", Date::of(2026, 3, 31), "", "2025-6"},
       CloseUntil{"y", Date::of(2025, 12, 31), "cy"}, Reformat{"y", "R{year}-1{number}"},
       Reformat{"y", "R{year}-{number}"}});
  return entry;
}

/// Has a known reference, one that comes twice, and each way to pack a text.
LogEntry entry_with_batches() {
  const Date date = Date::of(2026, 3, 31);
  const Take lower{"s", "123e4567-e89b-12d3-a456-426614174000", "26", "bob", date, "9f2c", "26-1"};
  const Take upper{"s", "123E4567-E89B-12D3-A456-426614174000", "26", "", date, "no hash"};
  const Take known{"s", "a", "26"};
  return {7,
          1'798'000'000,
          {Declare{"s", {"{period}-{number}"}}, known,
           sim::batch_of({lower, upper, known, {"s", "b", "27"}, lower})},
          3};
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

TEST_CASE("the records of log format 9 keep their bytes") {
  LogEntry entry = every_change_of_version_3();
  entry.version = 4;
  entry.requests.insert(
      entry.requests.end(),
      {Declare{"m"}, BeginReplacement{"m", {"M{number}"}, 5}, Continue{"m", "", 7, "ann", 6},
       Void{"m", "a", "why", "ann", "", 6}, EndReplacement{"m", 6}, BeginRecoveryPause{},
       CloseUntil{"m", Date::of(2025, 12, 31), "cy", true}});
  CHECK(hash64(encode(entry)) == 9'299'095'914'778'290'728U);
  Applied<> series;
  for (const Outcome& outcome : series.apply_entry(encode(entry)))
    CHECK_MESSAGE(outcome.verdict == Verdict::kDone, outcome.message);
  CHECK(series.state.position().digest == 345'163'811'709'318'399U);
  for (const auto& record : series.records.records)
    CHECK(series.machine.accepts(record.first, record.second));
}

TEST_CASE("an entry with a batch, its records and its reply keep their bytes") {
  const std::string entry = encode(entry_with_batches());
  CHECK(hash64(entry) == 16'906'574'592'354'637'276U);
  Applied<> series;
  const Outcome outcome = series.apply_entry(entry).back();
  CHECK(texts_of(outcome) == std::vector<std::string>{"26-2", "26-3", "26-1", "27-1", "26-2"});
  CHECK(series.state.position().digest == 15'667'219'536'647'283'290U);
  CHECK(hash64(encode(outcome)) == 15'813'722'649'645'259'115U);
}

TEST_CASE("a list of takes is refused unless each text is packed in the one valid way") {
  const auto is_accepted = [](const PackedTake& take) {
    TakeMany batch{"s"};
    REQUIRE((batch.takes.add({"first"}) && batch.takes.add(take)));
    return decode_entry(encode(LogEntry{1, 1, {batch}})).ok();
  };
  const std::string digits(16, '\x12'), letters(16, '\xab');
  for (const std::string& bytes : {"\xff" + digits, "\xfe" + letters, std::string("text")}) {
    CHECK(is_accepted({bytes, {}, bytes}));
  }
  // Digits without a letter count as lowercase.
  for (const std::string& bytes :
       std::vector<std::string>{"\xfe" + digits, "\xff", "\xfe", "\xc3", largest::kText + "x"}) {
    CHECK_FALSE(is_accepted({bytes}));
    CHECK_FALSE(is_accepted({"a", {}, bytes}));
    CHECK_FALSE(is_accepted({"a", {}, "", bytes}));
  }
  CHECK_FALSE(is_accepted({""}));
  CHECK_FALSE(is_accepted({"123e4567-e89b-12d3-a456-426614174000"}));
  CHECK_FALSE(is_accepted({"a", {}, "9f2c"}));
  CHECK_FALSE(is_accepted({"a", {}, std::string(2 + kFingerprintBytesMax / 2, '\xff')}));
  CHECK_FALSE(is_accepted({"a", Date::of(Date::kYearMax + 1, 1, 1)}));
  using namespace std::string_view_literals;
  CHECK(TakeList::decode("\0\1a"sv));
  // No take, half a take, an unknown field, and each field without need.
  for (const auto bytes : {""sv, "\0\2a"sv, "\10\1a"sv, "\1\1a\0"sv, "\2\1a\0"sv, "\4\1a\0"sv}) {
    CHECK_FALSE(TakeList::decode(bytes));
  }
}

TEST_CASE("a call is refused if any take of its batch is invalid") {
  for (const PackedTake& take :
       std::vector<PackedTake>{{".."}, {"b", Date::of(2026, 2, 30)}, {"b", {}, "", "2\n6"}}) {
    TakeMany batch{"s"};
    CHECK_FALSE(check(batch).ok());
    REQUIRE(batch.takes.add({"a"}));
    CHECK(decode_request(encode(batch)));
    REQUIRE(batch.takes.add(take));
    CHECK_FALSE(decode_request(encode(batch)));
  }
}

TEST_CASE("a batch is full at 10,000 takes or 1 MiB, and then still fits into a call") {
  TakeMany many{"s"}, large{largest::kText, {}, largest::kStamp.user, largest::kText};
  while (add_take(many.takes, "a").value()) {
  }
  CHECK(many.takes.size() == 10'000);
  CHECK(too_large(many.takes).message.starts_with("a batch may have 10,000 takes"));
  const std::string bytes(many.takes.bytes());
  CHECK_FALSE(TakeList::decode(bytes + bytes.substr(0, bytes.size() / 10'000)));
  for (const std::string& reference : {largest::kText, std::string("a")}) {
    while (add_take(large.takes, reference).value()) {
    }
  }
  CHECK(TakeList::kBytesMax - large.takes.bytes().size() <= 10);
  CHECK(too_large(large.takes).message.starts_with("a batch may have 1 MiB"));
  for (const std::string& call : {encode(many), encode(large)}) {
    CHECK(call.size() < services::kMaxCallBytes);
    CHECK(decode_request(call));
  }
}

TEST_CASE("the largest outcome and the largest refusal of a batch fit into a reply") {
  const NumberRun run{largest::kPeriod, kNumberMax, 1, largest::kDocument.date, kReformatsMax};
  for (const Outcome& outcome :
       {Outcome{.series = {largest::kSummary}, .runs = std::vector(TakeList::kTakesMax, run)},
        refuse_batch(largest::kRefusal, TakeList::kTakesMax - 1, largest::kText)}) {
    const std::string reply = encode(outcome);
    CHECK(reply.size() < services::kMaxCallBytes);
    CHECK(decode_outcome(reply) == outcome);
  }
}

TEST_CASE("an outcome keeps its exact verdict and its details") {
  const Outcome exact{.verdict = Verdict::kDateClosed,
                      .message = "no",
                      .details = {{"earliest_date", "2026-01-01"}},
                      .series = {{.name = "s", .closed_until = Date::of(2025, 12, 31)}}};
  CHECK(decode_outcome(encode(exact)) == exact);
}

TEST_CASE("a verdict of a future release is read as its general one") {
  std::string bytes = encode(Outcome{Verdict::kDateClosed, "no"});
  REQUIRE(bytes.back() == static_cast<char>(Verdict::kDateClosed));
  bytes.pop_back();
  for (const char* varint : {"\x7f", "\xb4\x02"})
    CHECK(decode_outcome(bytes + varint) == Outcome{Verdict::kConflict, "no"});
}

TEST_CASE("an entry of log format 6 is applied by the rules of its time") {
  const std::vector<Request> requests{Declare{"s", {"I-{number}"}}, Take{"s", "a"},
                                      Void{"s", "I-1", "by number"}};
  CHECK(Applied<>().apply_entry(encode(LogEntry{1, 1, requests, 1})).back().verdict ==
        Verdict::kDone);
  CHECK(Applied<>().apply_all(requests).back().verdict == Verdict::kNumberAsReference);
}

TEST_CASE("a damaged entry is refused, or applied without a crash") {
  Random random(1);
  std::size_t refused = 0;
  const std::string second = encode(every_change_of_version_2()),
                    third = encode(every_change_of_version_3()),
                    batches = encode(entry_with_batches());
  for (int round = 0; round < 7'000; ++round) {
    std::string entry = round % 7 < 2 ? second : round % 7 < 5 ? third : batches;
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
  CHECK((refused > 700 && refused < 6'300));
}

TEST_CASE("entries with a read or a newer version, and invalid calls, are refused") {
  CHECK_FALSE(decode_entry(encode(LogEntry{1, 1, {List{}}})).ok());
  std::string newer = encode(LogEntry{1, 1, {Delete{"s"}}});
  ++newer[1];
  CHECK(decode_entry(newer).error().message.contains("upgrade"));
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
