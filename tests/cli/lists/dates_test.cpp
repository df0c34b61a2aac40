// The spellings of dates.
#include "cli/lists/table/dates.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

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
