#include "redis/inline_words.h"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <optional>
#include <string>
#include <vector>

namespace ticketd::redis {
namespace {

using Words = std::vector<std::string>;

std::optional<Words> split(const std::string& line) {
  std::string text;
  std::vector<Word> positions;
  if (!split_words(line, text, positions)) {
    return std::nullopt;
  }
  Words words;
  for (const Word& word : positions) {
    words.push_back(text.substr(word.at, word.size));
  }
  return words;
}

TEST_CASE("words are separated by white space") {
  CHECK(split("") == Words{});
  CHECK(split(" \t ") == Words{});
  CHECK(split("PING") == Words{"PING"});
  CHECK(split("  ticket\tkey \v COUNT  3 ") == Words{"ticket", "key", "COUNT", "3"});
}

TEST_CASE("quoted words may contain spaces, or be empty") {
  CHECK(split(R"(echo "a b" 'c d' "" '')") == Words{"echo", "a b", "c d", "", ""});
  CHECK(split(R"(a"b c")") == Words{"ab c"});
  CHECK(split(R"("it's" 'say "x"')") == Words{"it's", R"(say "x")"});
}

TEST_CASE("double quotes allow the escapes of C") {
  CHECK(split(R"("\n\r\t\b\a\\\"\q")") == Words{"\n\r\t\b\a\\\"q"});
  CHECK(split(R"("\x41\x0a\xFf\x4")") == Words{"A\n\xffx4"});
  CHECK(split(R"('\n\'\x41')") == Words{R"(\n'\x41)"});
  CHECK(split(R"(\n \x41)") == Words{R"(\n)", R"(\x41)"});
}

TEST_CASE("a line is refused if a quote is not closed, or if text follows a closing quote") {
  for (const char* line :
       {R"(")", R"(')", R"(a "b)", R"("\")", R"('\')", R"("a"b)", R"('a''b')", R"("a\)"}) {
    CAPTURE(line);
    CHECK(split(line) == std::nullopt);
  }
}

/// Quotes a word, with every byte escaped.
std::string quoted(const std::string& word) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string result = "\"";
  for (const char c : word) {
    const auto byte = static_cast<unsigned char>(c);
    result += "\\x";
    result += kDigits[byte / 16];
    result += kDigits[byte % 16];
  }
  return result + "\"";
}

TEST_CASE("splitting a line of quoted random words returns the original words") {
  CHECK(rc::check("round trip", [](const Words& words) {
    std::string line;
    for (const std::string& word : words) {
      line += " " + quoted(word);
    }
    RC_ASSERT(split(line) == words);
  }));
}

}  // namespace
}  // namespace ticketd::redis
