// The command line of `ticketd lock` and `ticketd unlock`.
#include <doctest/doctest.h>

#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

using std::chrono::seconds;

TEST_CASE("'ticketd lock' passes all words after '--' to the program that it runs") {
  const auto command = parsed<LockCommand>("--peer a:1 lock nightly -- ls --help -- -v");
  CHECK(command.name == "nightly");
  CHECK(command.words == std::vector<std::string>{"ls", "--help", "--", "-v"});
  CHECK(command.target.peers == std::vector<std::string>{"a:1"});
  CHECK(command.ttl == seconds(30));
  CHECK(command.hold == seconds(0));
  CHECK_FALSE(command.wait);
}

TEST_CASE("options of the lock command may come before or after the lock's name") {
  const auto command =
      parsed<LockCommand>("lock --wait 2m --hold 1h a --time-to-live 30d --text t --quiet -- b");
  CHECK(command.wait == seconds(120));
  CHECK(command.hold == seconds(3'600));
  CHECK(command.ttl == seconds(2'592'000));
  CHECK(command.text == "t");
  CHECK(command.quiet);
  CHECK(parsed<LockCommand>("lock a --no-wait -- b").wait == seconds(0));
}

TEST_CASE("lock and unlock refuse invalid arguments, and give advice") {
  const std::string too_long(256, 'x');
  for (const auto& row : std::vector<std::pair<std::string, std::string>>{
           {"lock a", "needs a name and a command"},
           {"lock a --", "needs a name and a command"},
           {"lock -- rm file", "needs a name and a command"},
           {"lock a ls -l", "put -- before the command"},
           {"lock " + too_long + " -- b", "1 to 255 bytes"},
           {"lock \xff -- b", "must be UTF-8"},
           {"lock a --text \xff -- b", "--text: must be UTF-8"},
           {"lock a --text " + too_long + " -- b", "at most 255 bytes"},
           {"lock a --ttl 5 -- b", "did you mean --time-to-live?"},
           {"lock a --time-to-live 0 -- b", "--time-to-live: must be"},
           {"lock a --time-to-live 0.5s -- b", "from 1s to 30d, not '0.5s'"},
           {"lock a --time-to-live 30d1s -- b", "from 1s to 30d, not '30d1s'"},
           {"lock a --hold 31d -- b", "from 0s to 30d, not '31d'"},
           {"unlock", "needs the name of a lock"},
           {"unlock " + too_long, "1 to 255 bytes"},
           {"unlock a --number last", "--number: must be"},
           {"lock a --wait soon -- b", "--wait: must be"},
           {"lock a --wait 1 --no-wait -- b", "cannot be combined"}}) {
    const std::string message = fault(row.first);
    CAPTURE(message);
    CHECK(message.contains(row.second));
  }
}

}  // namespace
}  // namespace ticketd::cli
