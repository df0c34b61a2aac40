// Hints after a typo.
#include <doctest/doctest.h>

#include "cli/options/config_file.h"
#include "cli/options/given.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

/// Returns the name that the message suggests, without quotes, or an empty string.
std::string hint_in(const std::string& message) {
  const std::string lead = "; did you mean ";
  const std::size_t at = message.find(lead);
  if (at == std::string::npos) return "";
  std::string hint = message.substr(at + lead.size());
  std::erase_if(hint, [](char c) { return c == '\'' || c == '?'; });
  return hint;
}

TEST_CASE("nearest() finds a word despite a typo, but ignores unrelated words") {
  const std::vector<std::string> words = {"start", "join", "status", "next", "transfer"};
  using Words = std::vector<std::string>;
  CHECK(nearest("stauts", words) == Words{"status"});
  CHECK(nearest("strat", words) == Words{"start"});
  CHECK(nearest("statu", words) == Words{"status"});
  CHECK(nearest("joinn", words) == Words{"join"});
  CHECK(nearest("nxet", words) == Words{"next"});
  CHECK(nearest("transfr", words) == Words{"transfer"});
  CHECK(nearest("stat", words) == Words{"status", "start"});
  for (const char* other : {"", "x", "go", "help", "version", "transmogrify"}) {
    CAPTURE(other);
    CHECK(nearest(other, words).empty());
  }
  CHECK(nearest(std::string(1 << 20, 'x'), words).empty());
}

TEST_CASE("a hint names the option or command that fits the rest of the command line") {
  constexpr std::pair<const char*, const char*> kHints[] = {
      {"next --cuont 2", "--count"},
      {"--cuont=2 next", "--count"},
      {"next -count 2", "--count"},
      {"next --cont 2", "--count"},
      {"next --cound 2", "--count"},
      {"next --cuont 2 --pere a:1", "--count"},
      {"-help", "--help"},
      {"--Path a", "--path"},
      {"--raft_prt 1", "--raft-port"},
      {"--dbsize 10G", "--db-size"},
      {"--daemon", "--daemonize"},
      {"lock a --hols 5m -- b", "--hold"},
      {"lock a --wiat 5m -- b", "--wait"},
      {"stat", "status"},
      {"stat --id 1", "start"},
      {"STATUS", "status"},
      {"lokc a -- ls -l", "lock"},
      {"help jion", "join"}};
  for (const auto& hint : kHints) {
    const std::string line = hint.first;
    CAPTURE(line);
    CHECK(hint_in(fault(line)) == hint.second);
  }
}

TEST_CASE("a hint is left out if it is far-fetched, or does not fit the command or the value") {
  for (const std::string line : {"--port 8000",
                                 "--peer-port 9000",
                                 "--log-file a",
                                 "--no-daemonize",
                                 "start --id 1 --fork",
                                 "start --pid 1",
                                 "restart",
                                 "release a",
                                 "leader",
                                 "set a",
                                 "status --cuont 2",
                                 "get --idempotency-ky 5",
                                 "start --id 1 --clustr a:1",
                                 "next --cuont many",
                                 "next --count 1 --cuont 2",
                                 "--pth",
                                 "--debgu=3",
                                 "status --chek all",
                                 "lock a --wiat soon -- b",
                                 "lock a --ttl /a=1 -- b",
                                 "recover --forwrd all",
                                 "strat --count 2",
                                 "stauts now",
                                 "remve all"}) {
    CAPTURE(line);
    CHECK(hint_in(fault(line)).empty());
  }
  CHECK(fault("start --id 1 --token t") == "unknown option '--token'");
}

TEST_CASE("no hint leads to an error about the suggested option, for any command and option" *
          doctest::test_suite("slow")) {
  std::size_t hints = 0;
  for (const CommandRow& command : command_rows()) {
    for (const OptionRow& row : kOptions) {
      for (const char* value : {"", " 20", " a:1"}) {
        const auto line = [&](const std::string& option) {
          return command.word + (" " + option) + value;
        };
        const std::string typo = line(spelled(row) + "q");
        const std::string hint = hint_in(fault(typo));
        if (hint.empty()) continue;
        ++hints;
        const Result<Invocation> corrected = parse(line(hint));
        const std::string message = corrected ? "" : corrected.error().message;
        CAPTURE(typo);
        CAPTURE(message);
        CHECK((find_option(hint.substr(2))->commands & only(command.name)) != 0);
        for (const std::string& refusal : {hint + ": must", hint + ": '", hint + " needs a value",
                                           std::string("unexpected"), std::string("unknown")}) {
          CHECK_FALSE(message.starts_with(refusal));
        }
      }
    }
  }
  CHECK(hints > command_rows().size() * 40);
}

TEST_CASE("hints for a file and for the environment fit the place and the value") {
  const auto in_file = [](const char* line) {
    return hint_in(parse_config(line, "f").error().message);
  };
  CHECK(in_file("db-sise = 10G") == "db_size");
  CHECK(in_file("debgu = yes") == "debug");
  for (const char* line : {"db_sise = large", "debgu = 3", "port = 8000", "forse = yes"}) {
    CHECK(in_file(line).empty());
  }
  const auto in_environment = [](const char* variable) {
    const auto invocation = parse_arguments({}, {{variable}});
    return hint_in(std::get<RunCommand>(invocation->command).ignored.at(0));
  };
  CHECK(in_environment("TICKETD_CONFG=a") == "TICKETD_CONFIG");
  CHECK(in_environment("TICKETD_path=a") == "TICKETD_PATH");
  for (const char* variable : {"TICKETD_PORT=8000", "TICKETD_HOME=/a", "TICKETD_RAFT_PRT=a"}) {
    CHECK(in_environment(variable).empty());
  }
}

}  // namespace
}  // namespace ticketd::cli
