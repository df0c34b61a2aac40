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
       {"check" + options + "Shop=", saved, "/3="},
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
}

TEST_CASE("if counters have several types, the advice lets the user choose, and an import warns") {
  const std::string command = "import --column number=No";
  std::string sorted = "Type,No,x\n";
  for (int number = 1; number < 600; ++number) sorted += "Sale," + std::to_string(number) + ",\n";
  check_outcomes(
      {{"import", "Type,No,x\nSales,1,\nReceipt,2,\n", "refused", "--where Type=VALUE"},
       {"import", "Belegart,No,x\nRechnung,1,\nAngebot,2,\n", "refused", "--where Belegart=VALUE"},
       {"import", sorted + "Bill,7,\n", "refused", "--where Type=VALUE"},
       {command, "Type,No\nInvoice,1\nCredit,2\n", "/1= /2=", "differ in the column 'Type'"}},
      "{number}");
  for (const char* saved :
       {"Type,No,x\nInvoice,1,\nPayment,,\n", "Payment type,No,x\nInvoice,1,\nCash,2,\n"})
    CHECK(documents_in(saved, rules_of("import", "{number}")).ends_with("--column number=No"));
}

TEST_CASE("each of several joined tables has its own positions for all options") {
  check_outcomes({{"check --column number=No --column reference=Id --where Type=Sale",
                   "Type,No,Id\nSale,R1,a\nBill,R7,x\nId;Type;No\nb;Sale;R2\ny;Bill;R8\nreference,"
                   "number\nc,R3\n",
                   "/1=a /2=b /3=c", "all lines are read"}});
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
