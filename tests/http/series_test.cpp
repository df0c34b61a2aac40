// The parameters of series, and the register as CSV. tests/process/series_test.py tests the routes.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "http/routes/series_formats.h"
#include "http/routes/strict_parameters.h"

namespace ticketd::http {
namespace {

/// Returns the value of `period`, or the status and the text of the refusal.
std::string period_in(std::string_view target, std::string_view body = {}, bool is_form = true) {
  const StrictParameters given({.target = target, .form = is_form, .body = body},
                               {"period", "max"});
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
  const std::string unknown = "400 unknown parameter 'perod': this request takes period, max\n";
  CHECK(period_in("/?perod=26") == unknown);
  CHECK(period_in("/", "perod") == unknown);
  CHECK(period_in("/", R"({"perod": null})") == unknown);
  const std::string twice = "400 period is given more than once\n";
  CHECK(period_in("/?period=1&period=1") == twice);
  CHECK(period_in("/?period=1", R"({"period": 2})") == twice);
  CHECK(period_in("/", R"({"period": 1, "period": 2})") == twice);
  for (const char* body : {R"({"period": 26.5})", R"({"period": {"a": 1}})", R"({"period": 1)",
                           R"({"period": 1} x)", "period=%ff", "%1b[2J=1"}) {
    CHECK(period_in("/", body).starts_with("400 "));
    CHECK(period_in("/", body).find('\x1b') == std::string::npos);
  }
  CHECK(period_in("/", "period=26", false).starts_with("415 "));
  CHECK(period_in("/", R"({"period": )" + std::string(60'000, '[')).starts_with("400 "));
}

std::string cell_for(const std::string& reference, char separator = ',') {
  const std::string row = RegisterCsv{separator}.row({.reference = reference});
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
  CHECK(RegisterCsv{';'}.header().starts_with("\ufeffnumber;text;"));
}

}  // namespace
}  // namespace ticketd::http
