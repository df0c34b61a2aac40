// The commands that messages suggest to an operator.
#include "cli/options/suggested_commands.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

#include "cli/options/given.h"
#include "cli/options/option_sources.h"
#include "tests/cli/captured.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

/// Parses a command line on a machine with an installed service. `file` is its configuration.
SuggestedCommands commands_of(const std::vector<std::string>& arguments,
                              const std::string& file = "") {
  Surroundings surroundings;
  surroundings.read_file = [&](const std::string&) { return Result<std::string>(file); };
  surroundings.service_file = kServiceFile;
  Result<Given> given = read_arguments(arguments);
  REQUIRE(given.ok());
  REQUIRE(add_sources(*given, surroundings).ok());
  return SuggestedCommands(*given);
}

/// Returns the advice that a node without data gives in this working directory.
std::string beginning_in(const std::string& directory, const std::vector<std::string>& arguments) {
  const SuggestedCommands commands = commands_of(arguments);
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::current_path(directory);
  std::string advice = commands.beginning();
  std::filesystem::current_path(before);
  return advice;
}

constexpr const char* kPath = "path = /data\n";
constexpr const char* kList = "path = /data\ncluster = a:1,b:1";

}  // namespace

TEST_CASE("the suggested command to start a node repeats the given options, quoted for a shell") {
  const SuggestedCommands commands =
      commands_of({"recover", "-P", "my store's", "--yes", "--forward", "7", "--allow-delete=no",
                   "--redis-admin", "-p9001"});
  CHECK(commands.start() ==
        R"(ticketd --path 'my store'\''s' --raft-port 9001 --redis-admin --allow-delete=no)");
  CHECK(commands.with_options("ticketd drop").starts_with("ticketd drop --path "));
  CHECK(commands.stop_first() == "stop it first");
}

TEST_CASE("suggested commands use --path instead of TICKETD_PATH, which sudo would clear") {
  Surroundings surroundings;
  surroundings.environment = {"TICKETD_PATH=store2", "TICKETD_HTTP_PORT=8001"};
  Result<Given> given = read_arguments({"recover"});
  REQUIRE(given.ok());
  REQUIRE(add_sources(*given, surroundings).ok());
  CHECK(SuggestedCommands(*given).start() == "ticketd --path store2");
}

TEST_CASE("for the installed service, the suggested start command uses systemctl") {
  for (const std::vector<std::string>& line :
       {std::vector<std::string>{"recover"}, {"recover", "--config", kServiceFile}}) {
    const SuggestedCommands commands = commands_of(line, kPath);
    CHECK(commands.start() == "systemctl start ticketd");
    CHECK(contains(commands.stop_first(), "systemctl stop ticketd"));
  }
  CHECK(commands_of({"recover", "--config", "other"}, kPath).start() == "ticketd --config other");
  CHECK(commands_of({"recover", "--config", kServiceFile, "-P", "p"}, kPath).start() ==
        "ticketd --path p --config /etc/ticketd/ticketd.conf");
}

TEST_CASE("'recover' prints the commands that make the other nodes join the new cluster") {
  const std::string listed = commands_of({"recover"}, kList).new_cluster("a:1", {2, 3});
  CHECK(contains(listed, "\n  ticketd drop\n  systemctl start ticketd\n"));
  const std::string served = commands_of({"recover"}, kPath).new_cluster("a:1", {2});
  CHECK(contains(served,
                 "\n  runuser -u ticketd -- ticketd join a:1 --id 2 --force --config "
                 "/etc/ticketd/ticketd.conf\n"));
  const std::string typed = commands_of({"recover", "-P", "p"}).new_cluster("a:1", {2, 3});
  CHECK(contains(typed, "\n  ticketd --path p\n"));
  CHECK(
      contains(typed, "\n  ticketd join a:1 --id 2 --force\n  ticketd join a:1 --id 3 --force\n"));
  CHECK(commands_of({"recover", "-P", "p"}).new_cluster("a:1", {}) ==
        "Start the node:\n  ticketd --path p\n");
}

TEST_CASE("the join command suggests how to restart the node later, without joining again") {
  CHECK(contains(
      commands_of({"join", "a:1", "--id", "2", "--replace", "-P", "p", "-p9001"}).after_joining(),
      "`ticketd --path p --raft-port 9001`"));
  CHECK(contains(
      commands_of({"join", "a:1", "--id=2", "--config", kServiceFile}, kPath).after_joining(),
      "stop this process and run `systemctl start ticketd`"));
}

TEST_CASE("a node without data suggests a new cluster only for the default directory") {
  const TemporaryDirectory empty;
  CHECK(contains(beginning_in(empty / ".", {"-p1"}), "`ticketd start --id 1 --raft-port 1`"));
  CHECK_FALSE(contains(beginning_in(empty / ".", {"-P", "volume"}), "ticketd start"));
  CHECK_FALSE(contains(beginning_in(empty / ".", {"--found", "no"}), "ticketd start"));
}

TEST_CASE("a suggested command repeats --found no, but never --found yes") {
  CHECK(commands_of({"--found", "no"}, kPath).start().contains("--found no"));
  CHECK_FALSE(commands_of({"--found", "yes"}, kPath).start().contains("--found"));
}

TEST_CASE("in a clone, the suggested new cluster does not write to the sources") {
  const TemporaryDirectory clone;
  std::filesystem::create_directory(clone / "store");
  REQUIRE(std::ofstream(clone / "store/CMakeLists.txt").good());
  CHECK(contains(beginning_in(clone / ".", {}), "`ticketd start --id 1 --path one`"));
}

TEST_CASE("'drop' and 'leave' each suggest the command to run next") {
  CHECK(commands_of({"drop"}, kList).after_drop().ends_with("\n  systemctl start ticketd"));
  CHECK(commands_of({"drop", "-P", "p"})
            .after_drop()
            .ends_with("\n  ticketd join HOST:PORT --id ID --replace --path p"));
  CHECK(contains(commands_of({"leave", "--config", kServiceFile}, kList).after_leaving(),
                 "systemctl disable ticketd"));
  CHECK(commands_of({"leave"}, kPath).after_leaving().empty());
}

}  // namespace ticketd::cli
