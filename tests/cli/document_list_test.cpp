// An application's list of documents, and its comparison with the register.
#include "cli/series/document_list.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "cli/series/comparison.h"

namespace ticketd::cli {
namespace {

const ListRules kInvoices{{"I-{period}-{number:3}"}};
const ListRules kBareNumbers{{"{number:3}"}};

/// Returns the documents as in "26/1=a 26/2=b", or the error.
std::string documents_in(const std::string& saved, const ListRules& rules = kInvoices) {
  const Result<DocumentList> list = parse_documents(saved, rules);
  if (!list) return list.error().message;
  std::string text;
  for (const Listed& each : list->documents) {
    text += (text.empty() ? "" : " ") + each.place.period + "/" +
            std::to_string(each.place.number) + "=" + each.reference;
  }
  return text;
}

std::string as_utf16(const std::string& ascii) {
  std::string bytes = "\xff\xfe";
  for (const char letter : ascii) bytes += {letter, '\0'};
  return bytes;
}

TEST_CASE("a list of documents means the same however it was saved") {
  const std::string psql =
      " id  |  no\n-----+------\n a   | I-26-001\n b c | I-26-002\n(2 rows)\n\n";
  const std::string mysql =
      "+-----+----------+\n| id  | number   |\n+-----+----------+\n| a   | I-26-001 |\n"
      "| d   | NULL     |\n| b c | I-26-002 |\n+-----+----------+\n3 rows in set\n";
  for (const std::string& saved : std::vector<std::string>{
           psql, mysql, "a,I-26-001\nb c,I-26-002\n", "b c\tI-26-002\na\tI-26-001\na\tI-26-001",
           "\ufeffreference;number\r\na;I-26-001\r\nb c;I-26-002\r\n;\r\n",
           "sep=;\r\"id\";\"invoice\"\r\"a\";\"I-26-001\"\r\"b c\";\"I-26-002\"\r",
           as_utf16("id\tno\r\na\tI-26-001\r\nb c\tI-26-002\r\n"),
           "Invoices,,,\n,order,invoice,\n,a,I-26-001,\n,b c,I-26-002,\n",
           "# exported\nid,no\na, I-26-001\n\ufeffid,no\nb\\x20c,I-26-002\n",
           "a   I-26-001\n'b c' I-26-002\n"}) {
    CAPTURE(saved);
    CHECK(documents_in(saved) == "26/1=a 26/2=b c");
  }
}

TEST_CASE("a reference may contain other separators, and a number may lack its zeros or period") {
  CHECK(documents_in("x|1;2,I-26-001\n\"y,\"\"z\",I-27-001\n") == "26/1=x|1;2 27/1=y,\"z");
  CHECK(documents_in("7,1\n8,002\n9,3.0\n,4\n", kBareNumbers) == "/1=7 /2=8 /3=9 /4=");
  CHECK(documents_in("a,1\nb,I-27-002\nc,I-26-003\n", {kInvoices.definition, "26"}) ==
        "26/1=a 26/3=c");
  CHECK(documents_in("NA,I-26-001\nNULL,I-26-002\ndraft,\n") == "26/1=NA 26/2=");
  for (const char* only_header : {"reference,number\n", " id | no\n----+----\n(0 rows)\n"}) {
    CHECK(documents_in(only_header).empty());
  }
}

TEST_CASE("a list that could be misread is refused, with its line and the cause") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "no line with a reference"},
      {"psql: error: connection refused\n", "no line with a reference"},
      {"PK\x03\x04", "workbook"},
      {"a,I-26-001\nb,I-26-2\n", "line 2: 'I-26-2' is not a number in the format"},
      {"a,I-26-001\nb,2\n", "with its period"},
      {"a,I-26-001\nb;I-26-002\n", "one column"},
      {"a,I-26-001\nb,error\n", "line 2: 'error' is not a number"},
      {"a,2026,I-26-001\n", "3 columns"},
      {"I-26-001,order-1\n", "swap the columns"},
      {"| long | I-26-001 |\n| er   |          |\n", "may continue the reference above"},
      {"# 17,I-26-001\n", "a comment or a document"},
      {"1.23457E+17,I-26-001\n", "a spreadsheet has changed"},
      {"4711.0,I-26-001\n", "a spreadsheet has changed"},
      {"'007,I-26-001\n", "begins with a quote"},
      {"a ,I-26-001\n", "ends with a space"},
      {"a\u200b,I-26-001\n", "invisible"},
      {"M\xfcller,I-26-001\n", "not UTF-8"},
      {"a\\b,I-26-001\n", "\\x5c"},
      {"\"=\"\"007\"\"\",I-26-001\n", "formula"},
      {"\"a\nb\",I-26-001\n", "quote is not closed"},
      {std::string(256, 'x') + ",I-26-001\n", "1 to 255 bytes"}};
  for (const auto& each : cases) {
    CAPTURE(each.first);
    const std::string result = documents_in(each.first);
    CAPTURE(result);
    CHECK(result.find(each.second) != std::string::npos);
  }
  CHECK(documents_in("a,A3\n", {{"A{number}", 1, 2}}).find("above the max") != std::string::npos);
  CHECK(documents_in("number,order\n1,4711\n", kBareNumbers).find("swap") != std::string::npos);
  CHECK(documents_in("a,1005\nb,6\n", {{"1{number:3}"}}).find("only some") != std::string::npos);
  CHECK(documents_in("a,1\nb,1", {kBareNumbers.definition, "", true}).find("truncated") !=
        std::string::npos);
}

TEST_CASE("the comparison reports each kind of difference, and nothing else") {
  using series::State;
  const DocumentList list =
      parse_documents(
          "p,I-25-001\nlow,I-26-000\nold,I-26-002\na,I-26-004\nx,I-26-006\nd,I-26-007\n"
          "f,I-26-009\n,I-26-010\nh,I-26-011\nq,I-27-001\n",
          kInvoices)
          .value();
  const series::Format format = series::Format::parse(kInvoices.definition.format).value();
  std::string report;
  RegisterComparison comparison(list.documents, 1, [&](const Difference& difference) {
    const std::string text = difference.text(format);
    report += text.substr(0, text.find(": ") + 10) + "\n";
  });
  std::uint64_t number = 3;
  for (const auto& [state, reference] :
       std::vector<std::pair<State, std::string>>{{State::kBefore, ""},
                                                  {State::kIssued, "a"},
                                                  {State::kIssued, "b"},
                                                  {State::kIssued, "c"},
                                                  {State::kVoid, "d"},
                                                  {State::kVoid, "e"},
                                                  {State::kLost, ""},
                                                  {State::kLost, ""}}) {
    comparison.add({state, reference, "26", number, format.text("26", number)});
    ++number;
  }
  comparison.finish();
  CHECK(report ==
        "used but unknown: I-25-001\nused but unknown: I-26-000\nissued but unused: I-26-005\n"
        "used for another reference: I-26-006\nvoid but used: I-26-007\n"
        "used but unknown: I-26-009\nused but unknown: I-26-011\nused but unknown: I-27-001\n");
  CHECK(comparison.from_before() == 1);
}

}  // namespace
}  // namespace ticketd::cli
