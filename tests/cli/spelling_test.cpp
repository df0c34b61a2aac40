// The forms in which options and values may be written.
#include <doctest/doctest.h>

#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("short options may be separate, combined, or joined with their value") {
  const auto run = parsed<RunCommand>("-dg -I 3 start -Pdir -H [::1] -p1 -t 2 -s 20 -if");
  CHECK(run.daemonize);
  CHECK(run.begin.node == raft::NodeId(3));
  CHECK(run.node.path == "dir");
  CHECK(run.node.host == "::1");
  CHECK(run.node.raft_port == 1);
  CHECK(run.node.http_port == 2);
  CHECK(run.node.map_bytes == 20u << 20);
  CHECK(run.pid_file == "f");
  CHECK(parse("-dg -I 3 start")->log.level == LogOptions::Level::kDebug);
  CHECK(parse("-d -I 3 start")->log.level == LogOptions::Level::kInfo);
}

TEST_CASE("long options may contain '-' or '_', and may come before or after the command") {
  for (const char* line :
       {"start --id 1 --db_size 50", "start --id 1 --db-size 50", "start --id=1 --db_size=50",
        "--db-size=50 start --id=1", "--db-size 50 --id 1 start", "--id 1 start --db_size=50"}) {
    CAPTURE(line);
    CHECK(parsed<RunCommand>(line).node.map_bytes == 50u << 20);
  }
}

TEST_CASE("everything after '--' is an argument, not an option") {
  CHECK(parsed<NextCommand>("-P p -- next --count 2 -- --stale").count == 2);
  CHECK(parsed<NextCommand>("-P p -- next --count 2 -- --stale").sequence == "--stale");
  CHECK_FALSE(parse("-- -d").ok());
}

TEST_CASE("the value of an option may look like an option or a command") {
  CHECK(parsed<RunCommand>("--path my-dir_x").node.path == "my-dir_x");
  CHECK(parsed<RunCommand>("--path=my-dir_x").node.path == "my-dir_x");
  CHECK(parsed<RunCommand>("--path=--db-size=5").node.path == "--db-size=5");
  CHECK(parsed<RunCommand>("--path --my-dir").node.path == "--my-dir");
  CHECK(parsed<RunCommand>("-P --my-dir").node.path == "--my-dir");
  CHECK(parsed<RunCommand>("-dP --my-dir").node.path == "--my-dir");
  CHECK(parsed<RunCommand>("--path start").node.path == "start");
  CHECK(parsed<RunCommand>("--path=a=b").node.path == "a=b");
}

TEST_CASE("an empty argument is neither a command nor a sequence name") {
  CHECK_FALSE(parse_arguments({""}).ok());
  CHECK_FALSE(parse_arguments({"remove", ""}).ok());
  // An empty KEY, as from an unset shell variable, must not select the unnamed sequence.
  for (const std::string command : {"next", "get"}) {
    const Result<Invocation> empty = parse_arguments({command, ""});
    REQUIRE_FALSE(empty.ok());
    CHECK(empty.error().message == command + ": KEY must be 1 to 255 bytes long, not 0");
    CHECK(parse_arguments({command, std::string(255, 'x')}).ok());
    CHECK_FALSE(parse_arguments({command, std::string(256, 'x')}).ok());
  }
  CHECK_FALSE(parse_arguments({"list", "--prefix", std::string(256, 'x')}).ok());
  CHECK_FALSE(parse_arguments({"list", "--after", std::string(256, 'x')}).ok());
  CHECK_FALSE(parse_arguments({"--path", ""}).ok());
}

}  // namespace
}  // namespace ticketd::cli
