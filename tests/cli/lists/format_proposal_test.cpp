// The format that is proposed for a missing series.
#include "cli/lists/guesses/format_proposal.h"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

namespace ticketd::cli {
namespace {

TEST_CASE("a proposed format prints the numbers of the list, or there is none") {
  for (const auto& each : std::vector<std::pair<std::string, std::string>>{
           {"Client,Invoice No,Date\nElm,000041,2025-03-14\n", "{number:6}"},
           {"number\n2025\n2026\n", "{number}"},
           {"reference,number\na,R1000\nb,R0999\nc,C1\n", "R{number:4}"},
           {"Sales\nID;Name;Sum\nRE-2024-0811;Elm;5\nRE-2025-0001;Fir;6\n", "RE-{year}-{number:4}"},
           {"number\n7/2025\n12/2025\n", "{number}/{year}"},
           {"number\n20250001\n", "{year}{number:4}"},
           {"number,date\n250001,14.03.2025\n", "{yy}{number:4}"},
           {"number,date\nF2503-001,2025-03-14\n", "F{yy}{month}-{number:3}"},
           {"\"Client\nname\",Invoice No,Notes\nElm,000041,\"a\nnumber\nb\"\n", "{number:6}"},
           {"number\n25-0001\n", "none"},
           {"number\nR1\nC1\n", "none"},
           {"number\n{1}\n", "none"},
           {"a,b,c\n1,2,3\n", "none"},
           {"number\n", "none"},
           {"", "none"}}) {
    CHECK_MESSAGE(format_of_list(each.first, {}).value_or("none") == each.second, each.first);
  }
}

}  // namespace
}  // namespace ticketd::cli
