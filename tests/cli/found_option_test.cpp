// Permission to found a cluster is for one start, so nothing may store it.
#include <doctest/doctest.h>

#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

Result<Invocation> parse_found(const std::string& line, const std::string& variable,
                               const std::string& file) {
  const auto read = [file](const std::string&) { return Result(file); };
  return parse_arguments(split(line + " --config ticketd.conf"), {{variable}, read});
}

TEST_CASE("`found = yes` in a file or a variable is refused, and the error names the place") {
  for (const char* line : {"", "start --id 1", "--cluster 127.0.0.1:1", "--saddr :1",
                           "--check-config", "config", "status"}) {
    CAPTURE(line);
    const auto in_file = parse_found(line, "", "debug = no\nfound = yes    # default\n");
    REQUIRE_FALSE(in_file.ok());
    CHECK(in_file.error().message.starts_with("ticketd.conf:2: found: yes is only allowed on"));
    const auto in_variable = parse_found(line, "TICKETD_FOUND=yes", "found = no\n");
    REQUIRE_FALSE(in_variable.ok());
    CHECK(in_variable.error().message.starts_with("TICKETD_FOUND: yes is only allowed on"));
    CHECK(parse_found(line, "TICKETD_FOUND=no", "").ok());
    CHECK(parse_found(line, "", "found = no\n").ok());
  }
}

TEST_CASE("--found yes overrides `found = no`") {
  const auto invocation = parse_found("--found yes", "TICKETD_FOUND=no", "found = no\n");
  REQUIRE(invocation.ok());
  CHECK(std::get<RunCommand>(invocation->command).node.found == true);
}

TEST_CASE("a file that `ticketd config` has written keeps --found no, but not --found yes") {
  const auto saved = [](const std::string& options) {
    const auto again = parse_found("", "", parsed<ConfigCommand>("config " + options).text);
    REQUIRE(again.ok());
    return std::get<RunCommand>(again->command).node.found;
  };
  CHECK(saved("--found no") == false);
  CHECK_FALSE(saved("--found yes").has_value());
  CHECK_FALSE(saved("").has_value());
}

}  // namespace
}  // namespace ticketd::cli
