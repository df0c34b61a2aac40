// The spellings of dates.
#include "cli/lists/table/dates.h"

#include <doctest/doctest.h>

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
           {{"04.03.25", "14.03.25"}, "2025-03-04"},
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

}  // namespace
}  // namespace ticketd::cli
