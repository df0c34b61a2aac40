// The comparison of a list with the register.
#include "cli/series/comparison.h"

#include <doctest/doctest.h>

#include "tests/cli/lists/documents.h"

namespace ticketd::cli {
namespace {

TEST_CASE("a list's date and fingerprint are compared with the register's, if it has the columns") {
  const series::Numbering numbering(kYearly);
  series::Document document{.reference = "a", .period = "26", .number = 1, .text = "I-26-001"};
  document.date = series::Date::of(2026, 3, 31);
  document.fingerprint = "9f2c";
  const auto report_for = [&](const std::string& columns, const std::string& cells) {
    const std::string saved = "reference,number," + columns + "\na,I-26-001," + cells + "\n";
    const Result<DocumentList> parsed = parse_documents(saved, kInvoices);
    if (!parsed) return parsed.error().message;
    const SeriesList& list = parsed->series.at("invoices");
    if (list.bad_details) return list.bad_details->message;
    std::string report = "same";
    RegisterComparison(list.documents, numbering, [&](const Difference& difference) {
      report = difference.text(numbering);
    }).add(document);
    return report;
  };
  for (const auto& [columns, cells, expected] : std::vector<std::array<std::string, 3>>{
           {"Fingerprint,Date", "9f2c,2026-03-31", "same"},
           {"date", "2026-03-31 00:00:00", "same"},
           {"note", "2026-04-01", "same"},
           {"date", "2026-04-01", "has the date 2026-04-01, but the register has 2026-03-31"},
           {"date", "NULL", "has no date"},
           {"fingerprint", "9F2C", "has another fingerprint"},
           {"fingerprint", "", "has no fingerprint"},
           {"date", "2026-03-31 22:00:00", "same"},
           {"date", "31.03.2026", "same"},
           {"date", "3/31/26", "same"},
           {"date", "31.03.26", "--date-order"},
           {"date", "03/04/2026", "--date-order"},
           {"date", "soon", "line 2: 'soon' is not a date"},
           {"fingerprint", "1.2E+17", "a spreadsheet has changed"},
           {"date,date", "2026-03-31,2026-03-31", "two columns"}}) {
    const std::string report = report_for(columns, cells);
    CHECK_MESSAGE(report.contains(expected), report);
  }
}

TEST_CASE("the comparison reports each kind of difference, and nothing else") {
  using series::State;
  const DocumentList list =
      parse_documents(
          "p,I-25-001\nlow,I-26-000\nold,I-26-002\na,I-26-004\nx,I-26-006\nd,I-26-007\n"
          "f,I-26-009\n,I-26-010\nh,I-26-013\nq,I-27-001\na,I-26-004\n"
          "reference,number,state\ni,I-26-011,void\nj,I-26-012,void\n",
          kInvoices)
          .value();
  const series::Numbering numbering(kYearly);
  std::string report;
  RegisterComparison comparison(list.series.at("invoices").documents, numbering,
                                [&](const Difference& difference) {
                                  const std::string text = difference.text(numbering);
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
                                                  {State::kLost, ""},
                                                  {State::kIssued, "i"},
                                                  {State::kVoid, "j"}}) {
    comparison.add({state, reference, "26", number, numbering.text("26", number, {})});
    ++number;
  }
  comparison.finish();
  CHECK(report ==
        "used but unknown: I-25-001\nlisted twice: I-26-004\nissued but unused: I-26-005\n"
        "used for another reference: I-26-006\nvoid but used: I-26-007\n"
        "used but unknown: I-26-009\nvoid only in the list: I-26-011\n"
        "used but unknown: I-26-013\nused but unknown: I-27-001\n");
  CHECK(comparison.from_before() == 2);
  CHECK(comparison.unlisted_voids() == 1);
}

}  // namespace
}  // namespace ticketd::cli
