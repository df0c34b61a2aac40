// How the file of `ticketd series take --file` is read.
#include "cli/lists/take_file.h"

#include <doctest/doctest.h>

#include "services/series/records.h"
#include "services/series/series.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

struct TakesCase {
  std::string file, expected, options{};
};

/// Returns "LINE:REFERENCE DATE FINGERPRINT PERIOD;" for each take, or the error.
std::string takes_in(const TakesCase& each) {
  const auto command = parsed<SeriesCommand>("series take s --file f " + each.options);
  const auto file = parse_takes(each.file, command.list, std::get<series::Take>(*command.request));
  if (!file) return file.error().message;
  std::string text;
  std::size_t index = 0;
  for (const series::TakeList& batch : file->batches) {
    for (const series::PackedTake& take : batch.read()) {
      text += std::to_string(file->lines[index++]) + ":" + series::unpacked(take.reference);
      if (take.date.is_set()) text += " " + take.date.text();
      if (!take.fingerprint.empty())
        text += " " + series::single_take(series::TakeMany{"s"}, take).fingerprint;
      if (!take.period.empty()) text.append(" ").append(take.period);
      text += ";";
    }
  }
  return text;
}

TEST_CASE("a file of takes is a list of similar references, or a table with a header") {
  const std::string uuid = "6f1c2a7e-5b0d-4c3e-9a41-2d8e7f60b1c9";
  const std::vector<TakesCase> cases{
      {"a-9\n\na-10\n", "1:a-9;3:a-10;"},
      {uuid, "1:" + uuid + ";"},
      {"\ufeffReference\r\nx\r\n\ufeffReference\r\ny\r\n", "2:x;4:y;"},
      {"reference\n", ""},
      {"id,due\nx,no\ny,yes\n", "3:y;", "--column reference=id --where due=yes"},
      {"reference\n\x9a\n", "2:š;", "--encoding windows-1250"},
      {"id,to\nx,Caf\xe9\n", "2:x;", "--column reference=id"},
      {"id,\"to\nwhom\"\nx,\"a\nb\"\n", "3:x;", "--column reference=id"},
      {"id\n\"a,b\"\nc d\n", "1:id;2:a,b;3:c d;", "--no-header"},
      {" id \n----\n  7\n(1 row)\n", "3:7;", "--column reference=id"},
      {"+----+\n| id |\n+----+\n|  7 |\n", "4:7;", "--column reference=id"},
      {"period;fingerprint;reference\nA;f;x\n;;y\n", "2:x f A;3:y B;", "--period B"},
      {"reference,date\nx,03/04/2025\ny,03/14/2025\nz,\n",
       "2:x 2025-03-04;3:y 2025-03-14;4:z 2025-01-01;", "--date 2025-01-01"},
      {"reference,date\nx,26-03-15\n", "2:x 2026-03-15;", "--date-order ymd"},
      {"id,to,date\nx,\"a\nb\",1 May 2025\ny,,2025-05-02", "2:x 2025-05-01;4:y 2025-05-02;",
       "--column reference=id"}};
  for (const TakesCase& each : cases) CHECK(takes_in(each) == each.expected);
}

TEST_CASE("a file of takes is refused wherever a line could be misread") {
  const std::vector<TakesCase> cases{
      {"", "has no reference"},
      {"id\n1\n2\n", "add --no-header"},
      {"Column1\na-1\n", "add --no-header"},
      {"0\n4711\n", "add --no-header"},
      {"id,due\nx,no\n", "matches no line", "--column reference=id --where due=yes"},
      {"id,due\nx,yes\ny,ye", "truncated", "--column reference=id --where due=yes"},
      {"a-1\na-2\n", "the title 'due'", "--where due=yes"},
      {"reference\n\x9a\n", "--encoding"},
      {"id,due\nx,s\xed\ny,si\n", "--encoding", "--column reference=id --where due=si"},
      {"id1\n", "may be a header"},
      {"a-1\na-2\nend\n", "line 3: 'end'"},
      {"a-1 2025-03-31\na-2 2025-03-31\n", "add --no-header"},
      {"reference\nx\n", "may be a header", "--no-header"},
      {"a-1\nreference\na-2\n", "line 1: this line is above the header"},
      {"a-1,2025-03-31\n", "several columns", "--no-header"},
      {"reference\nx\nERROR: no connection\n", "line 3"},
      {"reference,Datum\nx,1.1.2025\n", "columns ignored: 'Datum'"},
      {"x\n", "no line has the title 'id'", "--column reference=id"},
      {"reference,period\nx,A\nperiod,reference\nA,y\n", "may be a header"},
      {"reference\nx\nTotal\n", "may be a sum"},
      {"reference,period\n# x,A\n", "may be a comment"},
      {"reference\n#N/A\n", "reference is missing"},
      {"reference\n999\n1.000\n", "line 3: the reference '1.000' looks like"},
      {"reference\n1.2E+17\n", "spreadsheet"},
      {"reference,period\nx,2026.0\n", "spreadsheet"},
      {"a-10\na-1", "truncated"},
      {"id,a,b\nx,,\"\ny,,\"\n", "look like rows", "--column reference=id"},
      {"reference,date\nx\n", "2 columns"},
      {"reference,date\nx,\n", "date is missing"},
      {"reference,period\nx,\n", "period is missing"},
      {"reference,date\nx,03/04/2025\n", "--date-order"},
      {"reference,date\nx,26-03-15\n", "--date-order"},
      {"reference,period\nx,A\ny,A\nx,B\n", "line 4: line 2 has the same reference"}};
  for (const TakesCase& each : cases) {
    const std::string message = takes_in(each);
    CAPTURE(each.file);
    CAPTURE(message);
    CHECK(message.contains(each.expected));
  }
}

}  // namespace
}  // namespace ticketd::cli
