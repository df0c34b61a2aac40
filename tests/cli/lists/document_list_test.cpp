// An application's own list of its documents.
#include <doctest/doctest.h>

#include "base/random.h"
#include "services/series/text/register_csv.h"
#include "tests/cli/lists/documents.h"

namespace ticketd::cli {
namespace {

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
       {"\"a\nb\",I-26-001\n", "control characters"},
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

}  // namespace
}  // namespace ticketd::cli
