// Lists of several files, and lines that --where selects.
#include <doctest/doctest.h>

#include <fstream>

#include "tests/cli/lists/documents.h"
#include "tests/cli/temporary_directory.h"

namespace ticketd::cli {
namespace {

TEST_CASE("--where selects the lines that have one of its values in each of its columns") {
  const std::string saved = "Type,Shop,No\nSale,a,R1\nBill,a,77x\nCredit,a,R2\nSale,,R3\n";
  const std::string options = " --column number=No --where ", command = "import" + options;
  check_outcomes(
      {{command + "type=sale", saved, "/1= /3=", "leaves out: 2"},
       {command + "Type=Sale --where Type=Credit --where Shop=a", saved, "/1= /2="},
       {"check --strict" + options + "Shop=", saved, "/3="},
       {command + "Type=Sale", "Type,No\n", ""},
       {command + "Type=Sail", saved, "refused", "'Bill', 'Credit', 'Sale'"},
       {command + "Type=Bill --where Shop=", saved, "refused", "in all of its columns"},
       {command + "Type=Sail --where Type=Credit", saved, "/2= unmatched-option", "Type=Sail"},
       {"check" + options + "Type=Sail --where Type=Credit", saved, "/2=", "Warning: --where"},
       {command + "Kind=Sale", saved, "refused", "The titles are 'No', 'Shop', 'Type'"},
       {"check --where Kind=Sale", "reference,number\na,R1\n", "refused", "the title 'Kind'"},
       {"check --where Kind=Sale", "a,R1\n", "refused", "add a header"},
       {"resume --where x=1", "reference,number,x\na,R1,1\nb,C1,2\n", "/1=a"},
       {"resume --where x=1", "reference,number,x\na,R1,1\nb,R2,2\n", "/1=a skipped-lines"}});
}

TEST_CASE("a file that mixes series gets the advice to select lines") {
  const std::string command = "import --column number=No";
  check_outcomes({{"import", "Type,No,x\nSale,R1,a\nBill,B1,a\n", "refused", "--where"},
                  {command, "Type,No\nSale,R1\nBill,R1/B\n", "refused", "--where"},
                  {command, "Type,No\nSale,R1\nBill,B1\n", "/1= unclear-columns", "--where"}});
  check_outcomes({{command, "Type,No\nInvoice,1\nPayment,2\n", "/1= /2= unclear-columns",
                   "--where Type=Invoice"},
                  {command, "Type,No\nInvoice,1\nPayment,\n", "/1="}},
                 "{number}");
}

TEST_CASE("each of several files has its own header and its own order of dates") {
  const TemporaryDirectory directory;
  std::vector<std::string> paths;
  for (const char* text :
       {"No;Day\nR3;03/14/2025\nR1;03/04/2025\n", "number,date\nR2,14/03/2025\nR1,04/03/2025\n"})
    std::ofstream(paths.emplace_back(directory / std::to_string(paths.size()))) << text;
  const DocumentList list =
      read_documents(paths, rules_of("check --column number=No --column date=Day")).value();
  const PackedList& documents = list.series.at("invoices").documents;
  std::string dates;
  for (const Listed& each : documents.all()) dates += " " + each.date.value().text();
  CHECK(dates == " 2025-03-04 2025-03-04 2025-03-14 2025-03-14");
  CHECK(documents[1].where() == "line 3 of '" + paths[1] + "'");
  CHECK_FALSE(read_documents(paths, rules_of("check --column number=No --column date=Dai")).ok());
}

}  // namespace
}  // namespace ticketd::cli
