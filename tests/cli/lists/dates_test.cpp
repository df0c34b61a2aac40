// The spellings of dates.
#include "cli/lists/table/dates.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "tests/cli/lists/documents.h"

namespace ticketd::cli {
namespace {

TEST_CASE("the whole column decides what its dates mean") {
  // Each row has a column, and the possible meanings of its first date.
  for (const auto& [cells, expected] :
       std::vector<std::pair<std::vector<std::string>, std::string>>{
           {{"2025-03-04T23:59:00-08:00"}, "2025-03-04"},
           {{"2025/3/4 9:05 PM"}, "2025-03-04"},
           {{"20250304"}, "2025-03-04"},
           {{"Tuesday, March 4th, 2025"}, "2025-03-04"},
           {{"04-MAR-99"}, "1999-03-04"},
           {{"4. März 2025"}, "2025-03-04"},
           {{"4 de marzo de 2025"}, "2025-03-04"},
           {{"03/04/25", "03/14/25"}, "2025-03-04"},
           {{"04.03.25", "14.03.25"}, "2025-03-04 2004-03-25"},
           {{"04.03.25", "14.03.2025"}, "2025-03-04"},
           {{"04.03.25", "4.3.25", "14.03.25"}, "2025-03-04"},
           {{"26-03-05", "26-03-05"}, "2005-03-26 2026-03-05"},
           {{"26-03-05", "99-03-05"}, "2026-03-05"},
           {{"25.03.25", "24.12.24"}, "2025-03-25"},
           {{"01/01/02"}, "2002-01-01 2001-01-02"},
           {{"01/01/01", "01/01/02", "01/02/01"}, "2001-01-01 2001-01-01 2001-01-01"},
           {{"26-Mar-05"}, "2005-03-26 2026-03-05"},
           {{"26-Mar-05", "4 Mar 05"}, "2005-03-26"},
           {{"26-Mar-05", "03/14/2005"}, "2005-03-26"},
           {{"Mar 05 26"}, "2026-03-05"},
           {{"3/3/2025"}, "2025-03-03"},
           {{"03/04/2025", "14 Mar 2025"}, "2025-04-03 2025-03-04"},
           {{"25/03/04", "25/03/14"}, "2004-03-25 2025-03-04"}}) {
    DateColumn column;
    for (const std::string& cell : cells) REQUIRE(column.add(read_date(cell).value(), cell));
    std::string meanings;
    for (const DateOrder order : column.orders())
      meanings += " " + read_date(cells.front()).value().at(static_cast<std::size_t>(order)).text();
    const std::string& wanted = expected;
    CHECK(meanings.substr(1) == wanted);
  }
  for (const std::string text : {"45720", "1741046400", "2025-02-30", "Mar 2025", "Mar 4 10:30",
                                 "4 jui 2025", "1,020.00", "1.3.2025 - 31.3.2025", "0000-00-00"}) {
    CHECK_MESSAGE(!read_date(text), text);
  }
}

TEST_CASE("a list has the only order of dates that its numbers and the calendar allow") {
  const std::string yearly = "R{year}-{number}", plain = "R{number}";
  const std::string ambiguous = "several orders", header = "number,date,period\n";
  // Each row has a format, lines, and their dates or a part of the error.
  for (const auto& [format, lines, expected] : std::vector<std::array<std::string, 3>>{
           {yearly, "R2025-1,14.03.25,\nR2025-2,25.04.25,\n", "=2025-03-14=2025-04-25"},
           {yearly, "R2014-1,14.03.25,\n", "=2014-03-25"},
           {yearly, "1,14.03.25,2025\n", "=2025-03-14"},
           {"R{year}{month}-{number}", "R202503-1,03/04/2025,\n", "=2025-03-04"},
           {plain, "R1,14.03.25,\nR2,31.03.25,\n", "=2025-03-14=2025-03-31"},
           {yearly, "R2025-1,14.03.25,\nR2025-2,14.03.24,\n", "=2025-03-14=2024-03-14"},
           // The spelling goes first, so that a check reports the wrong date.
           {"R{year}{month}-{number}", "R202503-1,03/04/2025,\nR202504-1,14/04/2025,\n",
            "=2025-04-03=2025-04-14"},
           {yearly, "R2025-1,03/04/25,\n", "is 2025-03-04, or write"},
           {yearly, "R2025-1,14.03.25,\nR2025-2,25.03.14,\n", "contradict their numbers"},
           {plain, "R1,14.03.25,\n", ambiguous},
           {plain, "R1,01/02/2026,\n", ambiguous}}) {
    for (const std::string action : {"import", "resume", "check"}) {
      series::Definition definition{format};
      definition.restart = series::default_restart(series::Format::parse(format).value());
      definition.has_ordered_dates = true;
      ListRules rules = rules_of(action);
      rules.numberings = rules_for(definition).numberings;
      rules.now_s = 1'768'000'000;  // January 9, 2026
      const Result<DocumentList> list = parse_documents(header + lines, rules);
      std::string result = list ? "" : list.error().message;
      if (list) {
        for (const Listed& each : list->series.at("invoices").documents.all())
          result += "=" + each.date.value().text();
      }
      CHECK_MESSAGE(result.contains(expected), action, " ", lines, result);
    }
  }
}

TEST_CASE("the advice on columns offers only the orders of dates that the numbers allow") {
  const ListRules rules = rules_of("import", "R{year}-{number}");
  const std::string decided = documents_in("Nr;Datum;Ort\nR2025-1;14.03.25;a\n", rules);
  CHECK(decided.contains("--column date=Datum"));
  CHECK(!decided.contains("--date-order"));
  const std::string open = documents_in("Nr;Datum;Ort\nR2025-1;03.04.25;a\n", rules);
  CHECK((open.contains("--date-order dmy") && open.contains("--date-order mdy")));
  CHECK(!open.contains("--date-order ymd"));
}

TEST_CASE("a column has several orders exactly if they give its dates different meanings") {
  const std::vector<std::string> cells{"01/01/01", "01/01/02",   "01/02/01",   "02/01/01",
                                       "01/02/03", "13/01/13",   "13/01/14",   "01/13/14",
                                       "40/01/02", "01/02/2003", "2003-02-01", "13-Jan-14"};
  const std::size_t count = cells.size();
  for (std::size_t choice = 0; choice < count * count * count; ++choice) {
    DateColumn column;
    std::array<std::vector<series::Date>, kDateOrderWords.size()> meanings;
    std::string added;
    for (const std::size_t index : {choice, choice / count, choice / count / count}) {
      const std::string& cell = cells[index % count];
      const DateReadings readings = read_date(cell).value();
      if (!column.add(readings, cell)) continue;
      added.append(" ").append(cell);
      for (std::size_t order = 0; order < readings.size(); ++order)
        meanings.at(order).push_back(readings.at(order));
    }
    std::set<std::vector<series::Date>> possible;
    for (const auto& dates : meanings) {
      if (std::ranges::all_of(dates, &series::Date::is_set)) possible.insert(dates);
    }
    CAPTURE(added);
    REQUIRE(column.orders().size() == possible.size());
    REQUIRE(column.check_order().ok() == (possible.size() == 1));
  }
}

}  // namespace
}  // namespace ticketd::cli
