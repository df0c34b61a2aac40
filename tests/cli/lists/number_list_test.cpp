// Files that list sequences and their last numbers. Both ticketd and people write such files.
#include "cli/lists/number_list.h"

#include <doctest/doctest.h>

#include "base/random.h"
#include "base/text/escaped.h"

namespace ticketd::cli {
namespace {

NumberList list_of(const std::string& text) {
  CAPTURE(text);
  Result<NumberList> list = parse_numbers(text);
  REQUIRE_MESSAGE(list.ok(), (list.ok() ? "" : list.error().message));
  return *std::move(list);
}

TEST_CASE("a sequence name can be written to a list and read back, whatever bytes it contains") {
  std::string every;
  for (int byte = 0; byte < 256; ++byte) every += static_cast<char>(byte);
  std::string text;
  Numbers numbers;
  for (const std::string& key :
       {std::string(), std::string("orders"), std::string("a\tb\r\nc"),
        std::string("\"quoted\" \\x41"), std::string("\xef\xbb\xbf"), std::string("\xc3\xa9\xff"),
        every.substr(0, 200), every.substr(56)}) {
    CHECK(unescaped(escaped(key)).value() == key);
    numbers[key] = ~std::uint64_t{0} - key.size();
    text += number_line(key, numbers[key]);
  }
  CHECK(list_of(text).numbers == numbers);
}

TEST_CASE("an export is read exactly, even if its keys look like the syntax of a table") {
  const std::string pieces[] = {"a",      "7",    " ",      "\t",     "\n",
                                "\"",     "'",    ",",      ";",      "|",
                                "#",      "--",   "+",      "(",      ")",
                                "\\",     "x41",  "\ufeff", "\u00a0", "\xff",
                                "\u2502", "\r",   "\u201c", " rows)", " rows in set",
                                "name",   "NULL", "(7"};
  Random random(1);
  for (int round = 0; round < 1'000; ++round) {
    Numbers numbers{{"", random.below(3)}};
    for (std::uint64_t keys = random.below(6); keys > 0; --keys) {
      std::string key;
      for (std::uint64_t size = 1 + random.below(4); size > 0; --size) {
        key += pieces[random.below(std::size(pieces))];
      }
      numbers[key] = random.below(2'000);
    }
    std::string text;
    for (const auto& [key, last] : numbers) text += number_line(key, last);
    CAPTURE(text);
    REQUIRE(list_of(text).numbers == numbers);
  }
  CHECK(list_of("\t0\n7 rows in set\t1\n").numbers.size() == 2);
}

TEST_CASE("a list of sequences may use any line endings, and may have a byte order mark") {
  const Numbers two = {{"", 7}, {"a", 0}};
  for (const std::string text :
       {"\t7\na\t0\n", "\t7\r\na\t0\r\n", "\xef\xbb\xbf\t7\na\t0\n", "\t7\n\n\na\t0\n\n",
        "\t7\na\t0\n\t3\n", "\t7\ra\t0\r", "# Z\xe4hler\r\n\"\",7\r\na,0\r\n"}) {
    CHECK(list_of(text).numbers == two);
  }
}

TEST_CASE("a list in UTF-16 needs a byte order mark or --encoding") {
  for (const std::u16string text :
       {u"\ufeffa\u00e9\u20ac\U0001f3ab\t7\r\n", u"a\u00e9\u20ac\U0001f3ab\t7\n"}) {
    std::string little, big;
    for (const char16_t unit : text) {
      little += {static_cast<char>(unit & 0xff), static_cast<char>(unit >> 8)};
      big += {static_cast<char>(unit >> 8), static_cast<char>(unit & 0xff)};
    }
    const Numbers expected{{"a\u00e9\u20ac\U0001f3ab", 7}};
    for (const auto& [saved, encoding] : {std::pair(little, "utf-16le"), {big, "utf-16be"}}) {
      CHECK(parse_numbers(saved, encoding).value().numbers == expected);
      if (text.front() == 0xfeff) {
        CHECK(list_of(saved).numbers == expected);
      } else {
        CHECK(parse_numbers(saved).error().message.contains("--encoding"));
      }
    }
  }
}

TEST_CASE("the tables of database clients and spreadsheets are read") {
  const Numbers two = {{"invoices", 4711}, {"tax", 12}};
  for (const char* text :
       {// psql: by default, with -t, -A, --csv, and with Unicode borders.
        "   name   | last \n----------+------\n invoices | 4711\n tax      |   12\n(2 rows)\n\n",
        " invoices | 4711\n tax      |   12\n\n", "name|last\ninvoices|4711\ntax|12\n(2 Zeilen)\n",
        "name,last\ninvoices,4711\ntax,12\n",
        "┌──────────┬──────┐\n│ invoices │ 4711 │\n│ tax      │   12 │\n└──────────┴──────┘\n",
        // mysql: in a pipe, and on a terminal.
        "name\tlast\ninvoices\t4711\ntax\t12\n",
        "+--+\n| name | n |\n+--+\n| invoices | 4711 |\n| tax | 12 |\n2 rows in set (0.00 sec)\n",
        // Spreadsheets.
        "sep=;\r\nOur counters;\r\n;\r\nName;Stand\r\ninvoices;4711,00\r\ntax;12\r\n;\r\n",
        "\"invoices\",\"4711\"\n\"tax\",\"12\"\n\"\",\"\"\n", ",invoices,,4711,\n,tax,,12.0,\n",
        "\t\ninvoices\t4711\t\n\t\n  \ntax\t12 \n",
        // Files that were typed or joined.
        "Last numbers\n\ninvoices, 4711\n# the rest\n'tax', 12\n", "invoices\t4711\ntax\t\t12\n",
        "NAME      LAST\ninvoices  4711\ntax         12\n",
        "\ufeffkey,n\ninvoices,4711\n\ufeffkey,n\ntax,12\n",
        " a | b\n---+---\n invoices | 4711\n tax | 12\nTime: 1.5 ms\n"}) {
    CAPTURE(text);
    CHECK(list_of(text).numbers == two);
  }
  CHECK(list_of("\"a,\"\"b\"\";c\",1\nit's 5\",2\na\\x20,3\n17,4\n").numbers ==
        Numbers{{"a,\"b\";c", 1}, {"it's 5\"", 2}, {"a ", 3}, {"17", 4}});
  CHECK(list_of("a,b;c|d\t1\ne#\t2\n").numbers == Numbers{{"a,b;c|d", 1}, {"e#", 2}});
}

TEST_CASE("the reader warns of lines that it skips or has to interpret") {
  const std::pair<const char*, const char*> cases[] = {
      {"Numbers\na,1\n", "line 1: skipped the title 'Numbers'"},
      {"name,last\na,1\n", "line 1: skipped the header 'name', 'last'"},
      {"TABLE_NAME\tAUTO_INCREMENT\na\t1\n", "line 1: if 'AUTO_INCREMENT' is the next number"},
      {"name\tlast\n\"a\"\t1\n", "line 2: removed the quotes"},
      {"\"a\"\t\"1\"\n", "line 1: removed the quotes"},
      {"a\t1\n\ufeffb\t1\n", "line 2: removed a byte order mark"},
      {"# a\t5\nb\t1\n", "line 1: skipped the comment '# a\\x095', which has a number"},
      {"b,1\n\"# a,5\",\n", "line 2: skipped the comment"},
      {"\t1\na \t1\n", "line 2: spaces, quotes and other marks are part of the keys"}};
  for (const auto& each : cases) {
    const NumberList list = list_of(each.first);
    REQUIRE_FALSE(list.warnings.empty());
    CHECK_MESSAGE(list.warnings.back().starts_with(each.second), list.warnings.back());
  }
  CHECK(list_of("\t1\na\t1\n").warnings.empty());
  CHECK(list_of("a|1\n").warnings.empty());
}

void check_refused(const std::string& text, const std::string& message) {
  CAPTURE(text);
  const auto parsed = parse_numbers(text);
  REQUIRE_FALSE(parsed.ok());
  CHECK_MESSAGE(parsed.error().message.contains(message), parsed.error().message);
}

TEST_CASE("a key that may be misread is refused, unless it is escaped or in an export") {
  for (const std::string key : {"Total", "SUM", "a:", "a =", "#a", "'007"}) {
    for (const char* separator : {",", ";", "\t"}) {
      check_refused(std::string("b") + separator + "1\n" + key + separator + "5\n", "line 2: ");
    }
    CHECK(list_of("\t0\n" + key + "\t5\n").numbers == Numbers{{"", 0}, {key, 5}});
  }
  CHECK(list_of("\\x54otal,1\n\\x23a\\x3a,2\n").numbers == Numbers{{"Total", 1}, {"#a:", 2}});
}

TEST_CASE("an empty key is refused, and the advice makes it the unnamed sequence") {
  const Numbers both{{"", 5}, {"a", 1}};
  check_refused("a,1\n,5\n", "write the key as \"\"");
  CHECK(list_of("a,1\n\"\",5\n").numbers == both);
  check_refused("a\t1\n\t5\n", "make it the first line");
  CHECK(list_of("\t5\na\t1\n").numbers == both);
}

TEST_CASE("a list that is cut inside a line is refused") {
  for (const std::string whole : {"a\t1200\nb\t4711\n", "\t12\nb\t4711\n", "a,12\nb,4711\n"}) {
    for (std::size_t size = 1; size < whole.size(); ++size) {
      CAPTURE(whole.substr(0, size));
      CHECK(parse_numbers(whole.substr(0, size)).ok() == (whole[size - 1] == '\n'));
    }
  }
}

TEST_CASE("a first line that may be a sequence is not skipped as a title") {
  for (const std::string first :
       {"a;500", "a\t500", "a 500", "a;500;", "\"a,500\"", "Sums 2026,"}) {
    for (const char* below : {"\n", "\n\n", "\n,\n", "\nname,last\n"}) {
      check_refused(first + below + "b,5\nc,6\n", "line 1: ");
    }
  }
  check_refused("a,\n\nb,5\n", "line 1: the key 'a' has no number");
  check_refused("a;NULL\n\nb,5\n", "line 1: there is no ','");
}

TEST_CASE("a first line with a message instead of a number is not skipped as a header") {
  for (const std::string key : {"orders", "counter:x", "counter", "api_key"}) {
    for (const char* message : {"WRONGTYPE Operation against a key holding the wrong kind of value",
                                "not counted", "no value", "(error) ERR", "unknown"}) {
      check_refused(key + "\t" + message + "\nb\t5\n", "line 1: the number must be");
    }
  }
  check_refused("orders\tdiscounted\nb\t5\n", "line 1: the number must be");
  for (const std::string header :
       {"shop\tmax(id)", "Series\tLast invoice number", "t\tlast_value"}) {
    CHECK(list_of(header + "\nb\t5\n").numbers == Numbers{{"b", 5}});
  }
}

TEST_CASE("formatting does not become part of a key") {
  for (const char* text : {"a 1500,00\nb 12,00\n", "a 1.500,00 \n", "a 15,0\nb 1,500\n"}) {
    check_refused(text, "line 1: the comma in");
  }
  CHECK(list_of("a 2026,0\nb 2026,7\n").numbers == Numbers{{"a 2026", 0}, {"b 2026", 7}});
  for (const std::string key : {"`a`", "**a**", "*a*"}) {
    check_refused("| name | last |\n|---|---|\n| " + key + " | 5 |\n", "Markdown");
  }
  check_refused("=\"007\",5\n", "formula");
  check_refused("\"=\"\"007\"\"\",5\n", "formula");
}

TEST_CASE("the output of list is refused if a key is ambiguous, and the advice makes it exact") {
  for (const char* key : {"\"q\"", "'a'", "\"\"", "\"open", "r ", " ", "a,", "`a`"}) {
    const std::string line = number_line(key, 5);
    check_refused(line, "add a first line with only a tab and 0");
    CHECK(!parse_floors(line).error().message.contains("a tab and 0"));
    check_refused("b\t1\n" + line, "line 2: ");
    CHECK(list_of("\t0\n" + line).numbers == Numbers{{"", 0}, {key, 5}});
  }
  CHECK(list_of("7 rows in set\t1\nb\t1\n").numbers.size() == 2);
  CHECK(list_of("b,1\n7 rows in set,1\n").numbers.size() == 2);
  CHECK(list_of("\t0\n# a\t1\n").numbers.contains("# a"));
}

TEST_CASE("a comment may contain anything, and does not affect the separator") {
  for (const std::string row : {"a,5\n", "a 5\n", "a\t5\n", "a;5\n", " a | 5\n"}) {
    for (const std::string comment : {"# old, do not use\n", "# exported 2026-12-26\n", "#\n",
                                      "# b\t7\n", "  # b;7\n", "# x, \"y\n"}) {
      const std::string first_lines = comment + row;
      CHECK(list_of(first_lines + comment).numbers == Numbers{{"a", 5}});
    }
  }
  CHECK(list_of("# old, do not use\na,5\n").warnings.empty());
}

TEST_CASE("a --floor file is refused if it is empty, or if its last line may be truncated") {
  CHECK(parse_floors("a\t15\n").value().numbers == Numbers{{"a", 15}});
  CHECK(parse_floors("a,15\r").value().numbers == Numbers{{"a", 15}});
  CHECK_FALSE(parse_floors("").ok());
  CHECK(parse_floors("a\t1500\nb\t15").error().message.contains("may be truncated"));
}

TEST_CASE("an invalid line in a list of sequences is reported with its line number") {
  struct Bad {
    std::string text;
    std::string message;
  };
  for (const Bad& bad :
       {Bad{"a\t1\nb 2\n", "line 2: there is no tab between key and number"},
        Bad{"a\t1\n\nb\tc\t2\n", "line 3: found 3 columns"},
        Bad{"", "the list is empty"},
        Bad{"\r\n \n", "the list is empty"},
        Bad{" a | b \n---+---\n(0 rows)\n", "no line with a key and a number"},
        Bad{"a \t1\n", "line 1: the key 'a ' begins or ends with a space"},
        Bad{"a|1\n b|1\n", "line 2: the key ' b' begins or ends with a space"},
        Bad{"\"a \",1\n", "line 1: the key 'a ' begins or ends with a space"},
        Bad{"a\u00a0\t1\n", "line 1: the key 'a\\xc2\\xa0' contains an invisible character"},
        Bad{"\u201ca\u201d,1\n", "begins with a typographic quote"},
        Bad{"a: 1\n", "ends with a separator"},
        Bad{"1) \"7\"\n", "ends with a separator"},
        Bad{"\"a\nb\",1\n", "line 1: a quote is not closed"},
        Bad{"a\n1\nb\n2\n", "line 2: the line has only a number"},
        Bad{"a;4,711\n", "line 1: the number must be"},
        Bad{"a;4.000\n", "write only digits"},
        Bad{"a,4.7E+15\nb,1\n", "write only digits"},
        Bad{"a,4,711\n", "found 3 columns"},
        Bad{"a 4,711\n", "line 1: the comma in 'a 4,711' may be a thousands separator"},
        Bad{"a,INV-7\nb,1\n", "line 1: the number must be"},
        Bad{"a\tNULL\nb\t1\n", "line 1: the key 'a' has no number"},
        Bad{"a|1\nb|\n", "line 2: the key 'b' has no number"},
        Bad{"name,last\na,unknown\nb,1\n", "line 2: the number must be"},
        Bad{"a 1\nb\t2\n", "line 1: there is no tab between key and number"},
        Bad{"a,7,\nb,,1\n", "line 2: the number is not in the same column"},
        Bad{"a|\nb|1\n", "line 1: the key 'a' has no number"},
        Bad{"a,unknown\nb,1\n", "line 1: the number must be"},
        Bad{"\"\",1\n\"\",2\n", "line 2: the key is empty here and in all lines above"},
        Bad{"7,a\n", "swap the columns"},
        Bad{"last,shop_id\n7,1\n", "swap the columns"},
        Bad{"-[ RECORD 1 ]\nname | a\nlast | 7\n", "without -x"},
        Bad{"PK\x03\x04", "save the list as CSV"},
        Bad{"App\\Invoice,1\n", "write a backslash in a key as \\x5c"},
        Bad{"a\t-1\n",
            "line 1: the number must be a whole number from 0 to 18446744073709551615, "
            "not '-1'"},
        Bad{"a\t18446744073709551616", "line 1: the number must be"},
        Bad{"a\t1\nb\t\n", "line 2: the key 'b' has no number"},
        Bad{"a\t\x1b[2J\n", "not '\\x1b[2J'"},
        Bad{"a\\tb\t1\n",
            "line 1: a backslash is only allowed in \\xHH, which stands for one byte"},
        Bad{"a\t1\nM\xfcnchen\t4711\n", "line 2 is not UTF-8"},
        Bad{"a\x01 \\x41\t1\n", "line 1: the key 'a\\x01 A' contains control characters"},
        Bad{"a\\x4\t1\n", "line 1: a backslash is only allowed"},
        Bad{"a\\x-1\t1\n", "line 1: a backslash is only allowed"},
        Bad{std::string(256, 'a') + "\t1\n", "line 1: the key is longer than 255 bytes"},
        Bad{"\xff\xfe\x61\xd8", "line 1 is not UTF-16LE"}}) {
    check_refused(bad.text, bad.message);
  }
}

}  // namespace
}  // namespace ticketd::cli
