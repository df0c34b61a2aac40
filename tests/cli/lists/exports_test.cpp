// The exports of other programs, and the advice about their columns.
#include <doctest/doctest.h>

#include "tests/cli/lists/documents.h"

namespace ticketd::cli {
namespace {

TEST_CASE("an import reports all bad lines, and refuses what it could misread") {
  ListRules rules = rules_for({"R{number}"});
  rules.use = ListUse::kImport;
  CHECK(documents_in("id,invoice_no\n7,R1\n", rules) == "/1=7");
  CHECK(documents_in("number\nR1\nR2\nR1\n", rules) == "/1= /2=");
  check_refused({{"invoice_no,id\nR3,1\n", "--column number=invoice_no --column reference=id"},
                 {"client,total\nAsh,100.00\n", "number=TITLE"},
                 {"Invoice,Amount,Note\n1,10,\n2,12,\n", "number=Invoice"},
                 {"R3,1\n", "swap"},
                 {"reference,number\na,\n", "no document"},
                 {"reference,number,Series\na,R1,R.#\n", "no document"},
                 {"number,date\nR1,13/1/2025\nR2,1/13/2025\nX3,\n", "above it\n  line 4: 'X3'"}},
                rules);
  rules.options.titles = {{ColumnRole::kNumber, "No"}};
  CHECK(documents_in("Client,No,Reference\nTotal,R1,x\nTotal,7,\n", rules) == "/1=");
  check_refused({{"No,No\nR1,R2\n", "no single column"},
                 {"No,a,b\nR1,,\nR2;x y z;\n", "line 3"},
                 {"No,a,b\nR1,,\nR 2,,\n", "line 3"}},
                rules);
}

TEST_CASE("an export may have credit notes, but no misspelled numbers") {
  ListRules rules = rules_for({"R{number:2}"});
  rules.options.titles = {{ColumnRole::kNumber, "No"}};
  const std::string mixed = "No,a,b\nR01,x,y\nRC02,x,y\n";
  CHECK(documents_in(mixed, rules) == "/1=");
  rules.use = ListUse::kImport;
  CHECK(documents_in(mixed, rules) == "/1=");
  check_refused({{mixed + "r03,x,y\n", "'r03' is not a number"},
                 {mixed + "R3,x,y\n", "'R3' is not a number"},
                 {mixed + "R03a,x,y\n", "'R03a' is not a number"},
                 {mixed + "R03,x\n", "all of its cells"},
                 {"No,a,b\nC02,x,y\n", "no document to import:\n  line 2: 'C02'"}},
                rules);
  rules.use = ListUse::kResume;
  check_refused({{mixed, "'RC02' is not a number"}}, rules);
}

TEST_CASE("an import asks about lines that may not be issued documents") {
  ListRules rules = kBareNumbers;
  rules.use = ListUse::kImport;
  rules.options.titles = {{ColumnRole::kNumber, "No"}, {ColumnRole::kDate, "Date"}};
  const auto doubt_with = [&rules](const std::string& line) {
    const auto list = parse_documents("No,Date,Voided At\n11,2025-03-01,\n" + line, rules);
    return list->questions.empty() ? "" : list->questions.front().text;
  };
  CHECK(doubt_with("12,2025-03-02,\n").empty());
  CHECK(doubt_with("CN-1,2025-03-02,\n").find("'CN-1' is skipped") != std::string::npos);
  CHECK(doubt_with("1,,\n").ends_with("may be a sum"));
  CHECK(doubt_with("12,2025-03-02,2025-03-09\n").ends_with("'Voided At' would count as issued."));
}

TEST_CASE("the advice is not misled by similar columns and states") {
  check_refused(
      {{"Corrects Invoice,Name,x\n,R1,a\n,R2,b\nR1,R3,c\n", "number=Name"},
       {"No,Subscription Status,Status\nR1,canceled,Paid\n", "state=Status"},
       {"No,Status,x\nR1,Not voided,\nR2,Void requested,\nR3,Voided,\n", "=Status --void Voided"},
       {"No,État,x\nR1,Payée,\n", "state='État'"},
       {"No,Type,x\nR1,Bill,\nR2,Bill,\nR3,Payment,\n", "'Bill' (2) 'Payment' (1)"},
       {"No,a,b\nR1,x,y,\n", "number=No"},
       {"R1\nR2\n", "need the header number"}},
      rules_for({"R{number}"}));
}

}  // namespace
}  // namespace ticketd::cli
