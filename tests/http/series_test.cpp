// The parameters of series, and the register as CSV. tests/process/series_test.py tests the routes.
#include "http/routes/series.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "http/routes/parameters.h"
#include "http/routes/series_batch.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/views.h"
#include "tests/services/series/largest.h"

namespace ticketd::http {
namespace {

/// Returns the value of `period`, or the status and the text of the refusal.
std::string period_in(std::string_view target, std::string_view body = {}, bool is_form = true) {
  static constexpr std::string_view kNames[] = {"period", "max"};
  const Parameters given({.target = target, .form = is_form, .body = body},
                         {.names = kNames, .reads_body = true, .is_strict = true});
  if (!given.refusal()) return given.text("period").value_or("none");
  return std::to_string(static_cast<int>(given.refusal()->status)) + " " + given.refusal()->body;
}

TEST_CASE("a parameter may be in the query, in a form or in a JSON object") {
  CHECK(period_in("/?period=a%2Fb+c") == "a/b c");
  CHECK(period_in("/?max=1", "%70eriod=26") == "26");
  CHECK(period_in("/", R"( {"period": "26"})") == "26");
  CHECK(period_in("/", R"({"period": 26})", false) == "26");
  CHECK(period_in("/", R"({"period": null})", false) == "none");
  CHECK(period_in("/?", "\n", false) == "none");
}

TEST_CASE("no parameter is ignored") {
  const std::string unknown =
      "400 unknown parameter 'perod': this request takes period, max. Correct or remove it\n";
  CHECK(period_in("/?perod=26") == unknown);
  CHECK(period_in("/", "perod") == unknown);
  CHECK(period_in("/", R"({"perod": null})") == unknown);
  const std::string twice = "400 period is given more than once\n";
  CHECK(period_in("/?period=1&period=1") == twice);
  CHECK(period_in("/?period=1", R"({"period": 2})") == twice);
  CHECK(period_in("/", R"({"period": 1, "period": 2})") == twice);
  for (const char* body :
       {R"({"period": 26.5})", R"({"period": {"a": 1}})", R"({"period": 1)", R"({"period": 1} x)",
        R"({"period": {}})", R"({"period": []})", R"({"period": true})",
        R"({"period": null, "period": 1})", "period=%ff", "%1b[2J=1"}) {
    CHECK(period_in("/", body).starts_with("400 "));
    CHECK(period_in("/", body).find('\x1b') == std::string::npos);
  }
  CHECK(period_in("/", "period=26", false).starts_with("415 "));
  CHECK(period_in("/", R"({"period": )" + std::string(60'000, '[')).starts_with("400 "));
}

TEST_CASE("a JSON value that is neither a string nor an integer of 64 bits is refused by name") {
  for (const std::string value : {"18446744073709551615", "-9223372036854775808"}) {
    CHECK(period_in("/", R"({"period":)" + value + "}") == value);
  }
  for (const std::string& value :
       std::vector<std::string>{"26.0", "1e2", "[0.99999999999999999999,99999999999999999999e1]",
                                std::string(9'000, '[') + std::string(9'000, ']')}) {
    CHECK(period_in("/", R"({"period":)" + value + "}") ==
          "400 period must be a string, or a whole number without a point or an exponent\n");
  }
}

TEST_CASE("a JSON body with an integer beyond 64 bits is refused") {
  for (const std::string value : {"18446744073709551616", "-9223372036854775809"}) {
    CHECK(period_in("/", R"({"period":)" + value + "}").starts_with("400 the body is not valid"));
  }
}

TEST_CASE("a JSON object may end with the terminator of a C string") {
  CHECK(period_in("/", std::string(R"({"period":"26"})") + '\0') == "26");
  CHECK(period_in("/", std::string("{}") + '\0' + R"({"period":"26"})").starts_with("400 "));
}

/// Returns the packed takes, or the text of the refusal.
std::string batch_in(const std::string& body) {
  series::TakeMany batch;
  const auto refusal = series_handlers::read_batch(body, batch);
  return refusal ? refusal->body : std::string(batch.takes.bytes());
}

TEST_CASE("in a batch, a whole number stands for its digits, and null for a missing field") {
  CHECK(batch_in(R"({"takes":[{"period":-1,"reference":18446744073709551615,"date":null}]})") ==
        batch_in(R"({"takes":[{"reference":"18446744073709551615","period":"-1"}]})"));
}

TEST_CASE("a malformed take of a batch is named") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {R"("b")", ": expected a JSON object"},
      {R"({"reference":null})", ": reference is missing"},
      {R"({"reference":1.0})", ": reference must be a string or a whole number"},
      {R"({"reference":")" + std::string(256, 'x') + "\"}", ": a reference must be 1 to 255"},
      {R"({"dat":null,"reference":"b"})", " ('b'): unknown field 'dat'"},
      {R"({"reference":"b","date":null,"date":null})", " ('b'): date is given more than once"},
      {R"({"reference":"b","period":[]})", " ('b'): period must be a string"},
      {R"({"reference":"b","fingerprint":""})", " ('b'): a fingerprint must be 1 to"}};
  for (const auto& each : cases) {
    const std::string text = batch_in(R"({"takes":[{"reference":"a"},)" + each.first + "]}");
    CHECK_MESSAGE(text.starts_with("nothing was taken, because of take 2" + each.second), text);
  }
}

TEST_CASE("the body of a batch is one JSON object with known fields") {
  CHECK(batch_in("").starts_with("the body is missing"));
  CHECK(batch_in("[]").starts_with("expected a JSON object"));
  CHECK(batch_in("{}").starts_with("takes must be an array"));
  CHECK(batch_in(R"({"takes":{}})").starts_with("takes must be an array"));
  CHECK(batch_in(R"({"takes":[],"takes":[]})").starts_with("takes is given more than once"));
  CHECK(batch_in(R"({"takes":[],"date":1})").starts_with("unknown field 'date'"));
  CHECK(batch_in(R"({"takes":[],"highest":true})").starts_with("highest must be a string"));
  for (const std::string& body : std::vector<std::string>{
           "a=b", "{}{}", "[\"\xff\"]", std::string(9'000, '[') + std::string(9'000, ']')}) {
    CHECK(batch_in(body).starts_with("the body is not valid JSON"));
  }
}

TEST_CASE("the largest series and the largest refusal fit into the room that a request reserves") {
  CHECK(json_for(series::largest::kSummary).text().size() <= kElementBytes);
  auto refusal = json_for(series::largest::kDocument);
  refusal.add("error", series::largest::kRefusal.message);
  CHECK(refusal.text().size() <= kElementBytes);
}

std::string cell_for(const std::string& reference, char separator = ',') {
  const std::string row = series::RegisterCsv({}, separator).row({.reference = reference});
  const std::size_t begin = row.find("issued") + 7;
  return row.substr(begin, row.rfind("1970-") - 1 - begin);
}

TEST_CASE("a cell of the register never becomes a formula, and keeps its digits") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"order-1", "order-1"},
      {"4711", "4711"},
      {"7498e991-6496-411e-9321-160726263534", "7498e991-6496-411e-9321-160726263534"},
      {"M\u00fcller", "M\u00fcller"},
      {"a,\"b\"", "\"a,\"\"b\"\"\""},
      {"=1+1", "'=1+1"},
      {"+A1", "'+A1"},
      {"-A1", "'-A1"},
      {"@SUM(A1)", "'@SUM(A1)"},
      {" =A1", "\"' =A1\""},
      {"\t=A1", "\\x09=A1"},
      {"a\r\n=A1", "a\\x0d\\x0a=A1"},
      {"a;=A1", "a\\x3b=A1"},
      {"'a", "''a"},
      {"007", "'007"},
      {"2026-03", "'2026-03"},
      {"1e5", "'1e5"},
      {"DEC-12", "'DEC-12"},
      {"True", "'True"},
      {"1234567890123456", "'1234567890123456"}};
  for (const auto& each : cases) CHECK(cell_for(each.first) == each.second);
  CHECK(cell_for("a,=A1", ';') == "a\\x2c=A1");
  CHECK(series::RegisterCsv({}, ';').header().starts_with("\ufeffnumber;text;"));
}

// LibreOffice Calc 7.4 changes these with "detect special numbers", in en-US, en-GB or de-DE.
TEST_CASE("a cell is marked if an English or a German spreadsheet would change it") {
  const std::vector<std::vector<std::string>> kinds{
      {"January 2026", "SEPT-26", "Dec-00001", "January 5, 2026", "5-Mar-26", "2026-May-05"},
      {"März 2026", "MÄR-26", "Mrz 2026", "Jänner-26", "5. Mai", "Okt-26", "5. Dezember 2026"},
      {"Friday, January 5, 2026", "Mon 1/5", "Tue2026-01-05", "Mo. 5.1.2026", "Mai-30Mo"},
      {"10:30", "100:00", "5 AM", "10:30 PM", "5 nachm.", "January 5 2026 3:00 PM"},
      {"2026-03-05", "5.3.", "3/5", "2026-03-05T10:30", "2026-03-05t10:30:15.123"},
      {"5%", "5 %", "$5", "£5", "5€", "5\u00a0€", "1.234,56 €", "($5)"},
      {"1.50", "1,000", "1 1/2", "(5)", "5-", "1E+5", "1,5E3"},
      {" 5", "5 ", "\u00a05", "\u202f5"},
      {"WAHR", "Falsch", " TRUE", "false "}};
  for (const std::vector<std::string>& texts : kinds) {
    for (const std::string& text : texts) {
      const std::string cell = cell_for(text);
      CHECK_MESSAGE((cell == "'" + text || cell == "\"'" + text + '"'), cell);
    }
  }
}

TEST_CASE("a cell that no spreadsheet changes has no mark") {
  for (const std::string text :
       {"INV-2026-00001", "SO-2026-00001", "SO4711", "PM-17", "E-2026-1", "T-1000", "2026-Q1",
        "2026-03-05T10:30:15Z", "12345678-1234-4123-8123-123456789012", "123456789012345", "May",
        "marketing-5", "may be number 2", "true or false", "5 EUR", " ", ""}) {
    CHECK_MESSAGE(!cell_for(text).contains('\''), text);
  }
}

}  // namespace
}  // namespace ticketd::http
