// Files that list sequences and their last numbers. Both ticketd and people write such files.
#include "cli/number_list.h"

#include <doctest/doctest.h>

#include "base/escaped.h"

namespace ticketd::cli {
namespace {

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
  CHECK(parse_numbers(text).value() == numbers);
}

TEST_CASE("a list of sequences may use any line endings, and may have a byte order mark") {
  const Numbers two = {{"", 7}, {"a", 0}};
  for (const std::string text : {"\t7\na\t0\n", "\t7\r\na\t0\r\n", "\xef\xbb\xbf\t7\na\t0",
                                 "a\t0\n\n\n\t7\n\n", "a\t0\n\t7\n\t3\n", "\t7\ra\t0\r"}) {
    CAPTURE(text);
    CHECK(parse_numbers(text).value() == two);
  }
  CHECK(parse_numbers("").value().empty());
}

TEST_CASE("a --floor file is refused if its last line may be truncated") {
  CHECK(parse_floors("a\t15\n").value() == Numbers{{"a", 15}});
  CHECK(parse_floors("a\t15\r").value() == Numbers{{"a", 15}});
  CHECK(parse_floors("").value().empty());
  CHECK(parse_floors("a\t1500\nb\t15").error().message.find("may be truncated") !=
        std::string::npos);
}

TEST_CASE("an invalid line in a list of sequences is reported with its line number") {
  struct Bad {
    std::string text;
    std::string message;
  };
  for (
      const Bad& bad :
      {Bad{"a\t1\nb 2\n", "line 2: there is no tab between key and number"},
       Bad{"a\t1\n\nb\tc\t2\n",
           "line 3: there is more than one tab; a tab in a key is written \\x09"},
       Bad{"a\t-1\n",
           "line 1: the number must be a whole number from 0 to 18446744073709551615, "
           "not '-1'"},
       Bad{"a\t1 \n", "line 1: the number must be a whole number"},
       Bad{"a\t18446744073709551616", "line 1: the number must be"},
       Bad{"a\t\n", "line 1: the number"}, Bad{"a\t\x1b[2J\n", "not '\\x1b[2J'"},
       Bad{"a\\tb\t1\n", "line 1: a backslash is only allowed in \\xHH, which stands for one byte"},
       Bad{"a\t1\nM\xfcnchen\t4711\n",
           "line 2: the key 'M\\xfcnchen' contains control characters or bytes that are not UTF-8"},
       Bad{"a\x01 \\x41\t1\n",
           "line 1: the key 'a\\x01 A' contains control characters or bytes that are not"},
       Bad{"a\\x4\t1\n", "line 1: a backslash is only allowed"},
       Bad{"a\\x-1\t1\n", "line 1: a backslash is only allowed"},
       Bad{std::string(256, 'a') + "\t1\n", "line 1: the key is longer than 255 bytes"},
       Bad{"\xff\xfe\x61\n", "the file is encoded in UTF-16: convert it"}}) {
    CAPTURE(bad.text);
    const auto parsed = parse_numbers(bad.text);
    REQUIRE_FALSE(parsed.ok());
    CAPTURE(parsed.error().message);
    CHECK(parsed.error().message.find(bad.message) != std::string::npos);
  }
}

}  // namespace
}  // namespace ticketd::cli
