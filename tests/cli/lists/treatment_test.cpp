// What each command does with a line that is not a plain entry.
#include "cli/lists/lines/treatment.h"

#include <doctest/doctest.h>

#include "tests/cli/lists/documents.h"

namespace ticketd::cli {
namespace {

TEST_CASE("the table has the kinds of lines in their order") {
  for (int value = 0; value <= static_cast<int>(LineKind::kMayBeEntry); ++value) {
    const auto kind = static_cast<LineKind>(value);
    CHECK(treatments_of(kind).kind == kind);
  }
}

TEST_CASE("only an import skips or merges a line that may be a document without a warning") {
  struct OddLine {
    std::string above, below, kind, strict;
    bool resume_refuses = false;
    bool may_be_sum = false;
  };
  const std::string columns = " --column number=No --column reference=Id";
  for (const OddLine& each :
       std::vector<OddLine>{{"", "Oak,b,R2\n", "repeated", "/1=a /2=b /2=b"},
                            {"", "Oak,,R2\n", "repeated", "/1=a /2= /2=b"},
                            {"", "Oak,a,R1\n", "repeated", "/1=a /1=a /2=b"},
                            {"", "Oak,c,C3\n", "other-format", "refused", true},
                            {"", "Total,,3\n", "not-a-row", "/1=a /2=b /3=", false, true},
                            {"", "Sum,,9\n", "not-a-row", "/1=a /2=b /9=", false, true},
                            {"", "Total,R3\n", "not-a-row", "refused"},
                            {"", "R3,c,Oak\n", "not-a-row", "refused"},
                            {"", "Oak,c,#REF!\n", "not-a-row", "refused"},
                            {"", "bill,key,note\nR3,c,\n", "not-a-row", "refused"},
                            {"", "# c,R3\n", "not-a-row", "refused"},
                            {"", "Oak c R3\n", "not-a-row", "refused", true},
                            {"uuid;bill\nc;R3\n", "", "not-a-row", "refused"},
                            {"c;3\n", "", "not-a-row", "refused"}}) {
    const std::string saved = each.above + "Name,Id,No\nElm,a,R1\nFir,b,R2\n" + each.below;
    const std::string question = each.kind == "repeated" ? "" : " skipped-lines";
    const std::string resumed = each.resume_refuses ? "refused" : "/1=a /2=b" + question;
    check_outcomes({{"check --no-strict" + columns, saved, "/1=a /2=b " + each.kind, "line "},
                    {"resume --no-strict" + columns, saved, resumed, "line "}});
    for (const std::string action : {"check", "resume"}) {
      const bool is_refused = each.strict == "refused" || (each.may_be_sum && action == "resume");
      const bool is_advised = !each.resume_refuses || action == "check";
      check_outcomes({{action + columns, saved, is_refused ? "refused" : each.strict}});
      const auto list = parse_documents(saved, rules_of(action + columns));
      INFO(action, "\n", saved);
      CHECK(is_advised == (is_refused ? list.error().message.ends_with(kAdviceForOldExport)
                                      : list->may_be_old_export));
    }
  }
}

TEST_CASE("a strict list may have titles, sums, drafts and any words for its states") {
  check_outcomes({{"check --draft new",
                   "Sales of 2026\n\"May 1-31, 2026\"\n"
                   "reference,number,state,amount\na,R1,paid,5\nb,tbd,new,R1\nTotal,,,5\n",
                   "/1=a"}});
}

TEST_CASE("an import reads nothing above the header, except a joined list of pairs") {
  const std::string command = "import --column number=No", table = "Name,No,Sum\nElm,R21,5\n";
  check_outcomes(
      {{command, "Buyers,Count,\n1,20,5\n" + table, "/21=", "skipped the title '1,20,5'"},
       {command, "1,20,5\n" + table, "refused", "above the header"},
       {command, "Sales\nNext,R22,\n" + table, "refused", "above the header"},
       {command, "x;R20\n" + table, "/21= unclear-columns"},
       {"import", "Next,R22\nreference,number\na,R21\n", "refused", "above the header"},
       {command, "From,,R21\n" + table + "Refund of,/,R21\n", "/21="},
       {"import", "17,1\n18,2\nreference,number\n19,3\n", "/1=17 /2=18 /3=19"},
       {"import", "Buyers,Count\n1,20\nreference,number\na,21\n", "refused", "above the header"},
       {"import", "a-1,R1\nreference,number\na-2,R2\n", "/1=a-1 /2=a-2"},
       {"check --column number=No", "Fir,R20,5\n" + table, "/20= /21="}});
  check_outcomes(
      {{command, "Buyers,Count\n1,20\nName,No\nElm,21\n", "refused", "above the header"}},
      "{number}");
}

TEST_CASE("a list without documents may have any title above an unknown header") {
  for (const char* command : {"import", "check", "resume"})
    check_outcomes({{command, "Elm, Oak, and Sons\nid,no\n", ""},
                    {command, "All;open;items\n id | no\n----+----\n(0 rows)\n", ""}});
}

TEST_CASE("resume asks if no column is the reference, and an unused one may be") {
  const std::string command = "resume --column number=No";
  check_outcomes({{command, "No,Key\nR1,\nR2,\nR3,k\n", "/1= /2= /3= unused-references", "'Key'"},
                  {command, "No,Key\nR1,k\nreference,number\nb,R2\n", "/1= /2=b unused-references"},
                  {command, "No,Name,Day\nR1,Elm,2025-03-01\nR2,Elm,2025-03-02\n", "/1= /2="}});
}

TEST_CASE("the questions about columns do not depend on the length of the list") {
  const ListRules resume = rules_of("resume --column number=No");
  const ListRules move = rules_of("import --column number=No --column state=Key --void gone");
  for (const int count : {3, 30, 600}) {
    std::string keys = "No,Key\n", blanks = keys;
    for (int number = 1; number <= count; ++number) {
      keys += "R" + std::to_string(number) + ",k" + std::to_string(number) + "\n";
      blanks += "R" + std::to_string(number) + ",\n";
    }
    CAPTURE(count);
    CHECK(parse_documents(keys, resume)->questions.size() == 1);
    CHECK(parse_documents(blanks, resume)->questions.empty());
    CHECK(parse_documents(blanks + "R601,k\n", resume)->questions.size() == 1);
    CHECK(parse_documents(keys, move)->questions.size() == 1);
    CHECK(parse_documents(keys + "R601,gone\n", move)->questions.empty());
  }
}

TEST_CASE("options do not change the meaning of a register that is joined to a list") {
  const std::string saved = "number,text,state,reference,void_time\n1,R1,before,,\n";
  check_outcomes({{"check --void gone", "reference,number\nb,R2\n" + saved, "/1=(before) /2=b"},
                  {"check --column number=No", "No\nR2\n" + saved, "/1=(before) /2="}});
}

}  // namespace
}  // namespace ticketd::cli
