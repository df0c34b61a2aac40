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
  CHECK(doubt_with("CN-1,2025-03-02,\n").contains("'CN-1' is skipped"));
  CHECK(doubt_with("1,,\n").ends_with("may be a sum"));
  CHECK(doubt_with("12,2025-03-02,2025-03-09\n").contains("'Voided At' would count"));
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

TEST_CASE("a column is suggested only if no other one fits as well") {
  const std::string days = "R1,2025-03-01,2025-03-02\n";
  const std::string uuid = "6f1c2a7e-5b0d-4c3e-9a41-2d8e7f60b1c9";
  check_outcomes(
      {{"import", "No,Datum plnění,Vystaveno\n" + days, "refused", "date=TITLE"},
       {"import", "No,Versanddatum,Ausgestellt\n" + days, "refused",
        "one of 'Ausgestellt', 'Versanddatum'"},
       {"import", "No,Invoice sent,Date\n" + days, "refused", "date=Date"},
       {"import", "No,Created,Date of issue\n" + days, "refused", "date='Date of issue'"},
       {"import", "Doklad,Stav,x\nR1,Hotovo,\nR2,Hotovo,\nR3,Zrušena,\n", "refused", "state=TITLE"},
       {"import", "Doklad,Vazba,x\nR1,R2,a\n", "refused", "number=TITLE"},
       {"resume", "No,key,x\nR1," + uuid + ",a\n", "refused", "reference=key"},
       {"resume", "No,key,id\nR1," + uuid + ",7\n", "refused", "reference=TITLE"}});
  check_outcomes({{"import", "Nr,Doklad,x\n1,41,a\n", "refused", "number=TITLE"},
                  {"import", "Memo,Invoice,x\nrent,41,a\n7,42,a\n", "refused", "number=Invoice"}},
                 "{number}");
}

TEST_CASE("an import takes printed numbers or bare counters, and keeps leading zeros") {
  check_outcomes({{"import", "number\nR001\n2\n", "refused", "only one of '2' and 'R001'"},
                  {"import", "number\n2\nR001\n", "refused", "only one of"},
                  {"import", "number\n1\n002\n", "/1= /2=", "the counter '1' is R001"},
                  {"import", "number\n1\nreference,number\nb,R002\n", "/1= /2=b"}},
                 "R{number:3}");
  check_outcomes({{"import", "number\n099\n100\n", "/99= /100="},
                  {"import", "number\n99\n100\n", "/99= /100="},
                  {"import", "number\n098\n99\n", "refused", "only one of"},
                  {"import", "number\n01\n", "refused", "{number:2}"},
                  {"import", "number\n000041\n", "refused", "{number:6}"}},
                 "{number:3}");
}

TEST_CASE("an import asks if a canceled document may count as issued") {
  const std::string command = "import --column number=No --column state=";
  const std::string header = "No,Status,Canceled\nR1,paid,\n";
  const std::string voided = "/1= /2= (void: " + std::string(kDefaultReason) + ")";
  check_outcomes(
      {{command + "Status", header + "R2,open,2025-03-04\n", "/1= /2= unclear-columns", "any-date"},
       {command + "Status", header + "R2,open,yes\n", "/1= /2= unclear-columns",
        "state=Canceled --void yes"},
       {command + "Status", "No,Status,Payment status\nR1,sent,canceled\n", "/1="},
       {command + "Status", header + "R2,void,2025-03-04\nR2,,2025-03-04\n", voided},
       {command + "Canceled --void any-date", header + "R2,open,2025-03-04\n", voided},
       {command + "Status --void gone", header, "/1=", "issued: 'paid'"},
       {command + "Status --void gone", "No,Status\nR1,\nR2,issued\n", "/1= /2="},
       {"import --column number=No --void gone", header, "/1= unmatched-option", "state=TITLE"}});
}

TEST_CASE("an import notices a voided document among many different memos") {
  std::string saved = "No,Memo\n";
  for (int number = 1; number < 600; ++number)
    saved += "R" + std::to_string(number) + "," + std::to_string(number) + "\n";
  const ListRules rules = rules_of("import --column number=No");
  CHECK(parse_documents(saved, rules)->questions.empty());
  CHECK(parse_documents(saved + "R600,Voided\n", rules)->questions.size() == 1);
}

TEST_CASE("a list has the encoding of its byte order mark, or of --encoding, or else UTF-8") {
  const std::string command = "import --void Ruš", header = "reference,number,state,reason\n";
  const std::string czech = header + "a,R1,Ru\x9a,\xe8\n", unicode = header + "a,R1,Ruš,č\n";
  check_outcomes(
      {{command, czech, "refused", "line 2 is not UTF-8"},
       {command + " --encoding windows-1250", czech, "/1=a (void: č)"},
       {command + " --encoding windows-1250", "\ufeff" + unicode, "/1=a (void: č)"},
       {command + " --encoding windows-1250", "\ufeff" + czech, "refused", "byte order mark"},
       {command + " --encoding windows-1250", unicode, "refused", "omit --encoding"},
       {command + " --encoding utf8", unicode, "/1=a (void: č)"},
       {"import --encoding windows-1250", header + "a,R1,,\n", "/1=a"},
       {"import --encoding iso-2022-jp", header + "\x1b$BI=\x1b(B,R1,,\n", "/1=表"},
       // Only the end shows that this file is not UTF-8, which would have one letter for ÓŁ.
       {"import --encoding windows-1250",
        "reference,number,x\n\xd3\xa3,R1," + std::string(70'000, 'x') + "\n\xb3,R2,\n",
        "/1=ÓŁ /2=ł"},
       {command + " --encoding utf-8", czech, "refused", "line 2 is not utf-8"},
       {command + " --encoding czech", czech, "refused", "iconv --list"},
       {"import --column number=č", "\xe8,a,b\nR1,,\n", "refused", "--encoding"},
       // The second bytes of these letters are a backslash and a bar in ASCII.
       {"import --encoding cp932",
        "reference|number|x\na|R1|" + std::string(70'000, 'x') + "\n\x95\x5c\x83\x7c|R2|\n",
        "/1=a /2=表ポ"}});
}

TEST_CASE("the encoding matters only in the cells that are used") {
  const std::string header = "reference;number;state;reason;Empf\xe4nger\r\n", asks = "--encoding";
  for (const std::string action : {"check", "resume", "import"}) {
    const std::string named = action + " --column reference=Id --column number=Nr";
    check_outcomes(
        {{action, "M\xe4rz;;;;\r\n" + header + "a;R1;;caf\xe9;Caf\xe9\r\n", "/1=a"},
         {action, header + "a;R1;;;x\r\n\xe9;;draft;;\r\n", "/1=a"},
         {action + " --encoding windows-1252", "reference,number,x\na,R1,Café\n", "/1=a"},
         {named + " --where Typ=A", "Id;Nr;Typ\na;R1;A\n\xe9;C1;B\n", "/1=a"},
         {action, header + "\xe9;R1;;;\r\n", "refused", "'\\xe9' on line 2"},
         {action, header + "a;R1\xa0;;;\r\n", "refused", asks},
         {action + " --void Storno", header + "a;R1;Storno\xa0;;\r\n", "refused", asks},
         {action, "reference,number,state\xa0\na,R1,void\n", "refused", asks},
         {action, "reference,number,date\na,R1,4. M\xe4rz 2025\n", "refused", asks},
         {action, "reference,number,fingerprint\na,R1,\xe9\n", "refused", asks},
         {named + " --where Typ=Gebühr", "Id;Nr;Typ\na;R1;Geb\xfchr\n", "refused", asks},
         {named + " --column date=Fällig", "Id;Nr;F\xe4llig\na;R1;\n", "refused", asks},
         // The first reference is valid UTF-8 only by chance.
         {action, "reference,number,x\n\xd3\xa3,R1," + std::string(200'000, 'x') + "\nb,R2,\xb3\n",
          "refused", "line 3 is not UTF-8"},
         // In cp932, the second byte of this letter is a bar.
         {action, "reference|number|x\na|R1|\x83\x7c\n", "refused", asks}});
  }
  const std::string with_reason = header + "a;R1;void;caf\xe9;\r\n";
  check_outcomes(
      {{"check", with_reason, "/1=a (void: caf)"},
       {"resume", with_reason, "refused", asks},
       {"import", "Nr;Empf\xe4nger;Ort\nR1;a;b\n", "refused", "--column number=Nr"},
       {"import", "Num\xe9ro;Rue;Lieu\nR1;a;b\n", "refused", "letters of 'Num\\xe9ro'"}});
}

TEST_CASE("a line break in a quoted cell never starts a header or a row") {
  const std::string notes = "\"Thanks.\nPlease pay,by,transfer,soon\nnumber\nreference,5\"";
  const std::string long_notes = '"' + std::string(300, '\n') + "number\n\"";
  const std::string named = "import --column number=No";
  check_outcomes(
      {{"import", "No,Notes,Unit,Currency\nR1," + notes + ",h,EUR\nR2," + notes + ",h,EUR\n",
        "refused", "--column number=No"},
       {"import", "No,Notes,Unit\nR1," + long_notes + ",h\n", "refused", "--column number=No"},
       {named, "No,Notes\nR1," + notes + "\nR2,\n", "/1= /2="},
       {named, "\"Ash Ltd\nNo,Street\"\nNo,Name,Unit\nR1,a,b\n", "/1="},
       {named, "\"Sales\nNo,Name,Unit\nR1,5\" disk,b\n", "refused", "line 1: a quote"},
       {named, "No,\"Net\namount\",Unit\nR1,5,h\nR2\n", "refused", "line 4: "},
       {"check", "reference,number,\"Net\namount\"\na,R1,5\n", "/1=a"},
       {"check", "\"x\nR2\ny\"\nreference,number,z\na,R1,\n", "refused", "may be a document"}});
  ListRules rules = rules_of("import");
  rules.options.titles[ColumnRole::kNumber] = "Invoice No";
  CHECK(documents_in("Name,\"Invoice\nNo\",Unit\na,R1,h\n", rules) == "/1=");
}

}  // namespace
}  // namespace ticketd::cli
