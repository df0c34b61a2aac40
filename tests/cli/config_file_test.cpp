#include "cli/options/config_file.h"

#include <doctest/doctest.h>

#include <utility>

namespace ticketd::cli {
namespace {

std::string file_fault(const std::string& text) {
  const auto lines = parse_config(text, "f");
  REQUIRE_FALSE(lines.ok());
  return lines.error().message;
}

TEST_CASE("a line of a configuration file sets an option, and # starts a comment") {
  const auto lines = parse_config(
      "# all of it\r\n"
      "path = a dir#1 # where\n"
      "\n"
      "  raft-port=9001\r\n"
      "\t# host = x\n"
      "zookeeper_super = u:x= #\n"
      "debug = yes",
      "f");
  REQUIRE(lines.ok());
  std::vector<std::pair<std::string, std::string>> found;
  std::vector<std::size_t> numbers;
  for (const ConfigLine& line : *lines) {
    found.emplace_back(line.row->name, line.value);
    numbers.push_back(line.number);
  }
  CHECK(found == std::vector<std::pair<std::string, std::string>>{{"path", "a dir#1"},
                                                                  {"raft_port", "9001"},
                                                                  {"zookeeper_super", "u:x="},
                                                                  {"debug", "yes"}});
  CHECK(numbers == std::vector<std::size_t>{2, 4, 6, 7});
  CHECK(parse_config("", "f")->empty());
  CHECK(parse_config("\xef\xbb\xbfpath = a", "f")->size() == 1);
  CHECK(parse_config("# all of it\rpath = a\rraft_port = 1", "f")->size() == 2);
  CHECK(parse_config("path = a # 5\u00a0m", "f")->front().value == "a");
}

TEST_CASE("an error in a configuration file is reported with its line number") {
  const std::pair<std::string, std::string> wrong[] = {
      {"\nraft_prt = 1", "f:2: unknown option 'raft_prt'; did you mean raft_port?"},
      {"= 1", "f:1: unknown option ''"},
      {"p = 1", "f:1: unknown option 'p'"},
      {"a\xff\\ = 1", "f:1: unknown option 'a\\xff\\x5c'"},
      {std::string(61, 'x'),
       "f:1: '" + std::string(60, 'x') + "...' has no '='; write NAME = VALUE"},
      {"[node]", "f:1: '[node]' has no '='; write NAME = VALUE"},
      {"raft_port: 1", "f:1: 'raft_port: 1' has no '='; write NAME = VALUE"},
      {"path =", "f:1: path needs a value: DIR; to use the default, remove the line"},
      {"debug = # yes", "f:1: debug needs a value: yes or no; to use the default, remove the line"},
      {"path = \"a\"", "f:1: path: write \"a\" without the quotes"},
      {"path = 'a'", "f:1: path: write 'a' without the quotes"},
      {"path = a\npath = a", "f:2: path is already set on line 1"},
      {"path =\u00a0/var/lib",
       "f:1: the line contains a no-break space or another invisible blank: type it again"},
      {"\xff\xfep", "f: line 1 is not UTF-16LE: save the file as UTF-8"},
      {"path = a\x01", "f:1: unexpected control character; check that this is a text file"},
      {std::string("path = a\0b", 10),
       "f: there is a zero byte, as in UTF-16 without a byte order mark: save the file as UTF-8"},
  };
  for (const auto& [text, message] : wrong) {
    CHECK(file_fault(text) == message);
  }
}

TEST_CASE("config_line() comments out a value if the file format cannot represent it") {
  const OptionRow& path = *find_option("path");
  CHECK(config_line(path, "a b#c") == "path = a b#c");
  CHECK(config_line(path, "#a") == "path =#a");
  for (const std::string value : {"a #b", " a", "a ", "'a'", "a\nb", "a\rb"}) {
    CAPTURE(value);
    const std::string line = config_line(path, value);
    CHECK(line.starts_with("# path = "));
    CHECK(!line.contains('\n'));
    CHECK(parse_config(line, "f")->empty());
  }
}

}  // namespace
}  // namespace ticketd::cli
