// An application's list of documents, and its comparison with the register.
#include "cli/lists/document_list.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/random.h"
#include "cli/series/comparison.h"
#include "cli/series/line_sender.h"
#include "net/wire/codec.h"
#include "services/series/encoding.h"
#include "services/series/text/register_csv.h"
#include "tests/cli/scripted_cluster.h"
#include "tests/services/series/largest.h"

namespace ticketd::cli {
namespace {

ListRules rules_for(const series::Definition& definition, const std::string& period = "") {
  return {.numberings = {{"invoices", series::Numbering(definition)}}, .period = period};
}

const series::Definition kYearly{"I-{period}-{number:3}"};
const ListRules kInvoices = rules_for(kYearly);
const ListRules kBareNumbers = rules_for({"{number:3}"});

/// Returns the documents as in "26/1=a 26/2=b (void: late)", or the error.
std::string documents_in(const std::string& saved, const ListRules& rules = kInvoices) {
  const Result<DocumentList> list = parse_documents(saved, rules);
  if (!list) return list.error().message;
  std::string text;
  for (const auto& [name, one] : list->series) {
    if (rules.is_for_all) text += " " + name + ":";
    for (const Listed& each : one.documents.all()) {
      text +=
          " " + each.place.period + "/" + std::to_string(each.place.number) + "=" + each.reference;
      if (each.state == series::State::kBefore) text += "(before)";
      if (each.state == series::State::kVoid) {
        text += " (void: " + one.reason_for(each.reference) + ")";
      }
    }
    for (const std::string& reference : one.unnumbered_voids) {
      text += " " + reference + " (void: " + one.reasons.at(reference) + ")";
    }
  }
  return text.substr(text.empty() ? 0 : 1);
}

void check_refused(const std::vector<std::pair<std::string, std::string>>& cases,
                   const ListRules& rules = kInvoices) {
  for (const auto& each : cases) {
    CAPTURE(each.first);
    const std::string result = documents_in(each.first, rules);
    CAPTURE(result);
    CHECK(result.find(each.second) != std::string::npos);
  }
}

std::string as_utf16(const std::string& ascii) {
  std::string bytes = "\xff\xfe";
  for (const char letter : ascii) bytes += {letter, '\0'};
  return bytes;
}

TEST_CASE("a list of documents means the same however it was saved") {
  const std::string psql =
      " id  |  no\n-----+------\n a   | I-26-001\n b c | I-26-002\n(2 rows)\n\n";
  const std::string mysql =
      "+-----+----------+\n| id  | number   |\n+-----+----------+\n| a   | I-26-001 |\n"
      "| d   | NULL     |\n| b c | I-26-002 |\n+-----+----------+\n3 rows in set\n";
  for (const std::string& saved : std::vector<std::string>{
           psql, mysql, "a,I-26-001\nb c,I-26-002\n", "b c\tI-26-002\na\tI-26-001",
           "reference,number\na|I-26-001\nb c|I-26-002\n",
           "\ufeffreference;number\r\na;I-26-001\r\nb c;I-26-002\r\n;\r\n",
           "sep=;\r\"id\";\"invoice\"\r\"a\";\"I-26-001\"\r\"b c\";\"I-26-002\"\r",
           as_utf16("id\tno\r\na\tI-26-001\r\nb c\tI-26-002\r\n"),
           "Invoices,,,\n,order,invoice,\n,a,I-26-001,\n,b c,I-26-002,\n",
           "# exported\nid,no\na, I-26-001\n\ufeffid,no\nb\\x20c,I-26-002\n",
           "a   I-26-001\n'b c' I-26-002\n"}) {
    CAPTURE(saved);
    CHECK(documents_in(saved) == "26/1=a 26/2=b c");
  }
}

TEST_CASE("a reference may contain other separators, and a number may lack its zeros or period") {
  CHECK(documents_in("x|1;2,I-26-001\n\"y,\"\"z\",I-27-001\n") == "26/1=x|1;2 27/1=y,\"z");
  CHECK(documents_in("7,1\n8,002\n9,3.0\n,4\n", kBareNumbers) == "/1=7 /2=8 /3=9 /4=");
  CHECK(documents_in("a,1\nb,I-27-002\nc,I-26-003\n", rules_for(kYearly, "26")) == "26/1=a 26/3=c");
  CHECK(documents_in("NA,I-26-001\nNULL,I-26-002\ndraft,\n") == "26/1=NA 26/2=");
  for (const char* only_header : {"reference,number\n", " id | no\n----+----\n(0 rows)\n"}) {
    CHECK(documents_in(only_header).empty());
  }
}

TEST_CASE("a list that could be misread is refused, with its line and the cause") {
  check_refused(
      {{"", "no line with a reference"},
       {"psql: error: connection refused\n", "no line with a reference"},
       {"PK\x03\x04", "workbook"},
       {"a,I-26-001\nb,I-26-2\n", "line 2: 'I-26-2' is not a number in the format"},
       {"a,I-26-001\nb,2\n", "with its period"},
       {"a,I-26-001\nb;I-26-002\nc,I-26-003\n", "one column"},
       {"a,I-26-001\nb,error\n", "line 2: 'error' is not a number"},
       {"a,2026,I-26-001\n", "3 columns"},
       {"I-26-001,order-1\n", "swap the columns"},
       {"| long | I-26-001 |\n| er   |          |\n", "may continue the reference above"},
       {"# 17,I-26-001\n", "a comment or a document"},
       {"1.23457E+17,I-26-001\n", "a spreadsheet has changed"},
       {"4711.0,I-26-001\n", "a spreadsheet has changed"},
       {"'007,I-26-001\n", "begins with a quote"},
       {"a ,I-26-001\n", "ends with a space"},
       {"a\u200b,I-26-001\n", "invisible"},
       {"M\xfcller,I-26-001\n", "not UTF-8"},
       {"a\\b,I-26-001\n", "\\x5c"},
       {"\"=\"\"007\"\"\",I-26-001\n", "formula"},
       {"\"a\nb\",I-26-001\n", "quote is not closed"},
       {std::string(256, 'x') + ",I-26-001\n", "1 to 255 bytes"},
       {"id,number,date\na,I-26-001,2026-03-01\n", "--column number=number --column reference=id"},
       {"reference,number,Number\n", "'Number#2'"},
       {"reference,number,name\na,I-26-001,Smith, John\n", "the header has 3 columns"},
       {"reference,number,state\na,I-26-001\n", "the header has 3 columns"},
       {"reference,number,state\na,I-26-001,canceled\n", "write issued, void or draft"},
       {"reference,number,state\na,I-26-001,lost\n", "write issued, void or draft"},
       {"reference,number,state\na,I-26-001,draft\n", "this draft has the number"},
       {"number,text,reference,void_time\n1,,a,\n", "the column text is empty"},
       {"reference,number,state\na,I-26-001,reference,number\n", "a document and a header"},
       {"reference|number|note\na|I-26-001|\"Pro\nb|I-26-002|27\"\n", "look like documents"},
       {"reference,number,series\na,I-26-001,\n", "does not name its series"},
       {"reference,number,note\na,I-26-001,\"x\ny\"\nb,2,\n", "line 4"},
       {"reference,number,note\na,I-26-001,\"x\nb,I-26-002,\n", "quote is not closed"}});
  check_refused({{"a,A3\n", "above the max"}}, rules_for({"A{number}", 1, 2}));
  ListRules complete = kBareNumbers;
  complete.use = ListUse::kResume;
  check_refused({{"a,1\nb,1", "truncated"}}, complete);
}

TEST_CASE("a list that can be read in two ways is refused, unless its header decides") {
  const ListRules any_period = rules_for({"{period}-{number}"});
  check_refused({{"shop|17,2026-1\nshop|18,2026-2\n", "or at another separator"}}, any_period);
  CHECK(documents_in("id,no\nshop|17,2026-1\n", any_period) == "2026/1=shop|17");
  CHECK(documents_in("4711;5,00\n", kBareNumbers) == "/5=4711");
  check_refused({{"number,order\n1,4711\n", "--column number=number"},
                 {"invoice,reference\n1,4711\n", "--column number=invoice"}},
                kBareNumbers);
  CHECK(documents_in("number,reference\n1,4711\n", kBareNumbers) == "/1=4711");
  check_refused({{"a,1005\nb,6\n", "only some"}}, rules_for({"1{number:3}"}));
  check_refused({{"reference,period,number\na,26,25001\n", "the column period has '26'"}},
                rules_for({"{period}{number:3}", 1, 999}));
}

TEST_CASE("a header picks the columns by their names, in any order, and others are ignored") {
  for (const char* saved :
       {"reference,number,state,reason\na,I-26-001,issued,\nb,I-26-002,void,late\nc,,void,gone\n"
        "d,,draft,\ne,tbd,draft,\n",
        "Invoices of 2026;;;;\r\nReason;Address;NUMBER;State;Reference\r\n"
        ";\"1 Main St\r\n\"\"Rear\"\"; left\";I-26-001;;a\r\nlate;5\" pipe;I-26-002;Void;b\r\n"
        "gone;'t Hof;NULL;void;c\r\n",
        " id | reference | number   | state  | reason\n----+----\n  1 | a         | I-26-001 | "
        "issued | \n  2 | b         | I-26-002 | void   | late\n  3 | c         |          | void "
        "  | gone\n(3 rows)\n",
        "note|number|reference|state|reason\n|I-26-001|a|issued|\n|I-26-002|b|void|late\n"
        "||c|void|gone\n",
        "note,reference,number,state,reason\n\"two\nlines\",a,I-26-001,,\n,b,I-26-002,void,late\n"
        ",c,,void,gone\n",
        "reference,period,number,state,reason\na,26,1,,\nb,26,2,void,late\nc,,,void,gone\n",
        // Two applications have joined their exports.
        "number,reference\nI-26-001,a\n\ufeffstate\treference\treason\tnumber\n"
        "void\tb\tlate\tI-26-002\nvoid\tc\tgone\t\\N\n",
        "series,reference,number,state,reason\ninvoices,a,I-26-001,,\ncredits,x,C-1,,\n"
        "invoices,b,I-26-002,void,late\ninvoices,c,,void,gone\n"}) {
    CAPTURE(std::string(saved));
    CHECK(documents_in(saved) == "26/1=a 26/2=b (void: late) c (void: gone)");
  }
}

TEST_CASE("a list for all series names the series of each line") {
  ListRules all{.is_for_all = true};
  all.add({{"credits", {"C-{number}"}}, {"invoices", kYearly}, {"new"}});
  CHECK(documents_in("number;series;reference\nI-26-001;invoices;a\nC-1;credits;a\n", all) ==
        "credits: /1=a invoices: 26/1=a new:");
  check_refused({{"reference,number\na,C-1\n", "--all needs a header"},
                 {"series,reference,number\ncredits,a,C-1\nreference,number\nb,C-2\n", "line 4"},
                 {"series,reference,number\ninvoices,a,C-1\n", "not a number in the format I-"},
                 {"series,reference,number\nx,a,1\ny,a,1\n", "not created: 'x', 'y'"}},
                all);
}

TEST_CASE("the register's own CSV is a list, whatever its cells contain") {
  const std::vector<std::string> pieces{
      "'", "\"", ",",   ";",    "=",   "-",       " ",      "\\",     "\n",        "\t",    "|",
      "#", "a",  "007", "NULL", "1.0", "1.2E+17", "\u00a0", "\u201c", "reference", "number"};
  Random random(1);
  const auto any_text = [&] {
    std::string text;
    for (std::uint64_t left = random.between(1, 3); left > 0; --left) {
      text += pieces[random.below(pieces.size())];
    }
    return text;
  };
  for (int round = 0; round < 2'000; ++round) {
    using series::State;
    const series::RegisterCsv csv({}, round % 2 == 0 ? ',' : ';');
    const series::Definition definition{round % 3 == 0 ? "{period}-{number:2}"
                                                       : "'{period};=\\{number}\""};
    const series::Format format = series::Format::parse(definition.format).value();
    const auto row = [&](State state, const std::string& reference, std::uint64_t number,
                         const std::string& reason) {
      return csv.row({state, reference, "26", number, format.text("26", number), {}, true, reason});
    };
    const std::string issued = any_text(), voided = any_text(), reason = any_text();
    const std::string saved = csv.header() + row(State::kBefore, "", 2, "") +
                              row(State::kIssued, issued, 3, "") +
                              row(State::kVoid, voided, 4, reason) + row(State::kLost, "", 5, "");
    CAPTURE(saved);
    std::string expected = "26/2=(before) 26/3=" + issued;
    expected.append(" 26/4=").append(voided).append(" (void: ").append(reason).append(") 26/5=");
    REQUIRE(documents_in(saved, rules_for(definition)) == expected);
  }
}

TEST_CASE("a list's date and fingerprint are compared with the register's, if it has the columns") {
  const series::Numbering numbering(kYearly);
  series::Document document{.reference = "a", .period = "26", .number = 1, .text = "I-26-001"};
  document.date = series::Date::of(2026, 3, 31);
  document.fingerprint = "9f2c";
  const auto report_for = [&](const std::string& columns, const std::string& cells) {
    const std::string saved = "reference,number," + columns + "\na,I-26-001," + cells + "\n";
    const SeriesList list = parse_documents(saved, kInvoices).value().series.at("invoices");
    if (list.bad_details) return list.bad_details->message;
    std::string report = "same";
    RegisterComparison(list.documents, numbering, [&](const Difference& difference) {
      report = difference.text(numbering);
    }).add(document);
    return report;
  };
  for (const auto& [columns, cells, expected] : std::vector<std::array<std::string, 3>>{
           {"Fingerprint,Date", "9f2c,2026-03-31", "same"},
           {"date", "2026-03-31 00:00:00", "same"},
           {"note", "2026-04-01", "same"},
           {"date", "2026-04-01", "has the date 2026-04-01, but the register has 2026-03-31"},
           {"date", "NULL", "has no date"},
           {"fingerprint", "9F2C", "has another fingerprint"},
           {"fingerprint", "", "has no fingerprint"},
           {"date", "2026-03-31 22:00:00", "same"},
           {"date", "31.03.26", "same"},
           {"date", "03/04/2026", "--date-order"},
           {"date", "soon", "line 2: 'soon' is not a date"},
           {"fingerprint", "1.2E+17", "a spreadsheet has changed"},
           {"date,date", "2026-03-31,2026-03-31", "two columns"}}) {
    const std::string report = report_for(columns, cells);
    CHECK_MESSAGE(report.find(expected) != std::string::npos, report);
  }
}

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
    return parse_documents("No,Date,Voided At\n11,2025-03-01,\n" + line, rules).value().doubt;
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

TEST_CASE("a check reads two columns of digits as a pair, even if the first is called document") {
  CHECK(documents_in("document,counter\n4711,1\n", kBareNumbers) == "/1=4711");
}

TEST_CASE("a long reason is cut between characters") {
  const std::string kept(254, 'x');
  CHECK(documents_in("reference,number,state,reason\na,,void," + kept + "ä\n") ==
        "a (void: " + kept + ")");
}

TEST_CASE("a long list is read in parts, wherever they end" * doctest::test_suite("slow")) {
  Random random(1);
  for (const std::string line_end : {"\n", "\r\n", "\r"}) {
    std::string rows;
    std::string expected;
    for (int number = 1; number <= 1'500; ++number) {
      const std::string digits = std::to_string(number);
      rows.append("\ufeffr").append(digits).append(",").append(digits).append(",\"street");
      rows.append(line_end).append(random.below(60), 'x').append("\"").append(line_end);
      expected.append(" /").append(digits).append("=r").append(digits);
    }
    // The shift moves the end of a part through a whole row, and so between CR and LF.
    for (std::size_t shift = 0; shift < 90; shift += line_end == "\r\n" ? 1U : 15U) {
      std::string saved = "reference,number,a";
      saved.append(shift, 'a').append(line_end).append(rows);
      if (shift % 15 == 0) REQUIRE(documents_in(saved, kBareNumbers) == expected.substr(1));
      saved.append("r,x,").append(line_end);
      REQUIRE(documents_in(saved, kBareNumbers).starts_with("line 3002: "));
    }
  }
}

TEST_CASE("a packed list keeps every field, and sorts like the register") {
  Random random(1);
  const auto text = [&random]() -> std::string {
    const std::array<std::string, 5> texts{"", "b", "9f2c", "2c5ea4c0-4067-11e9-8bad-9b1deb4d3b7d",
                                           std::string(128, 'z')};
    return texts.at(random.below(texts.size()));
  };
  const auto fields = [](const Listed& each) {
    return std::tie(each.place.period, each.place.number, each.reference, each.line, each.state,
                    each.is_bare, each.imprint.date, each.imprint.format, each.date,
                    each.fingerprint);
  };
  PackedList packed;
  std::vector<Listed> plain;
  for (std::size_t line = 0; line < 3'000; ++line) {
    Listed& listed = plain.emplace_back(Listed{{text(), random.below(50) << 57},
                                               text(),
                                               line,
                                               static_cast<series::State>(random.below(5)),
                                               random.chance(1, 2),
                                               {{random.below(1 << 20)}, random.below(20)}});
    if (random.chance(1, 2)) listed.date = series::Date{random.below(3)};
    if (random.chance(1, 2)) listed.fingerprint = text();
    packed.add(listed);
  }
  packed.sort();
  std::ranges::sort(plain, {}, fields);
  REQUIRE(packed.size() == plain.size());
  for (std::size_t i = 0; i < plain.size(); ++i) {
    const Listed unpacked = packed[i];
    REQUIRE((fields(unpacked) == fields(plain[i])));
  }
}

TEST_CASE("the largest lines are sent in requests that a node accepts") {
  struct Leader : ScriptedCluster {
    using ScriptedCluster::ScriptedCluster;
    Result<net::Reply> call_leader(const std::vector<std::string>& /*addresses*/,
                                   const net::Call& call) override {
      std::string frame;
      net::encode(net::Request{1, call}, frame);
      CHECK(frame.size() <= net::kClientBytesMax);
      const auto request = series::decode_request(std::get<net::ServiceCall>(call).request);
      lines += std::get<series::Insert>(request.value()).documents.size();
      return net::Reply(net::ServiceReply{services::kOutcomeTag + encode(series::Outcome{})});
    }
    std::size_t lines = 0;
  } leader(kTwo);
  SeriesClient client(leader, {}, std::chrono::seconds(1));
  Progress progress;
  LineSender sender(client, series::largest::kText, series::Source::kRegister, progress, 0);
  for (std::uint64_t number = 0; number < 1'000; ++number) {
    series::Document line = series::largest::kDocument;
    line.number = series::kNumberMax - number;
    line.reference.replace(0, 4, std::to_string(1'000 + number));
    REQUIRE(sender.add(std::move(line)).ok());
  }
  REQUIRE(sender.flush().ok());
  CHECK(leader.lines == 1'000);
}

TEST_CASE("the comparison reports each kind of difference, and nothing else") {
  using series::State;
  const DocumentList list =
      parse_documents(
          "p,I-25-001\nlow,I-26-000\nold,I-26-002\na,I-26-004\nx,I-26-006\nd,I-26-007\n"
          "f,I-26-009\n,I-26-010\nh,I-26-013\nq,I-27-001\na,I-26-004\n"
          "reference,number,state\ni,I-26-011,void\nj,I-26-012,void\n",
          kInvoices)
          .value();
  const series::Numbering numbering(kYearly);
  std::string report;
  RegisterComparison comparison(list.series.at("invoices").documents, numbering,
                                [&](const Difference& difference) {
                                  const std::string text = difference.text(numbering);
                                  report += text.substr(0, text.find(": ") + 10) + "\n";
                                });
  std::uint64_t number = 3;
  for (const auto& [state, reference] :
       std::vector<std::pair<State, std::string>>{{State::kBefore, ""},
                                                  {State::kIssued, "a"},
                                                  {State::kIssued, "b"},
                                                  {State::kIssued, "c"},
                                                  {State::kVoid, "d"},
                                                  {State::kVoid, "e"},
                                                  {State::kLost, ""},
                                                  {State::kLost, ""},
                                                  {State::kIssued, "i"},
                                                  {State::kVoid, "j"}}) {
    comparison.add({state, reference, "26", number, numbering.text("26", number, {})});
    ++number;
  }
  comparison.finish();
  CHECK(report ==
        "used but unknown: I-25-001\nlisted twice: I-26-004\nissued but unused: I-26-005\n"
        "used for another reference: I-26-006\nvoid but used: I-26-007\n"
        "used but unknown: I-26-009\nvoid only in the list: I-26-011\n"
        "used but unknown: I-26-013\nused but unknown: I-27-001\n");
  CHECK(comparison.from_before() == 2);
  CHECK(comparison.unlisted_voids() == 1);
}

}  // namespace
}  // namespace ticketd::cli
