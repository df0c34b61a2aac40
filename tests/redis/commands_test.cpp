#include "redis/commands.h"

#include <doctest/doctest.h>

#include <set>
#include <string>

namespace ticketd::redis {
namespace {

TEST_CASE("the names of commands are not case-sensitive") {
  for (const char* name : {"TICKET", "ticket", "tIcKeT"}) {
    REQUIRE(find_command(name) != nullptr);
    CHECK(find_command(name)->id == CommandId::kTicket);
  }
  CHECK(find_command("raft.removeserver")->id == CommandId::kRaftRemoveServer);
  for (const char* name : {"", "TICKE", "TICKETS", "TICKET ", "HGET"}) {
    CHECK(find_command(name) == nullptr);
  }
}

TEST_CASE("the command table has each name and each id only once") {
  std::set<std::string> names;
  std::set<CommandId> ids;
  for (const Command& command : commands()) {
    CAPTURE(command.name);
    CHECK(equals_ignoring_case(command.name, command.name));
    CHECK(names.emplace(command.name).second);
    CHECK((ids.insert(command.id).second || command.id == CommandId::kOfSeries ||
           command.id == CommandId::kOfCounters));
    CHECK(command.least >= 1);
    CHECK(command.least <= command.most);
    CHECK((command.keys == Command::Keys::kNone || command.most > 1));
  }
}

TEST_CASE("only the RAFT commands that change the cluster require the admin permission") {
  std::set<CommandId> admin;
  for (const Command& command : commands()) {
    if (command.needs == access::Permission::kAdmin) {
      admin.insert(command.id);
    }
  }
  CHECK(admin ==
        std::set{CommandId::kRaftAddVoter, CommandId::kRaftRemoveServer, CommandId::kRaftSnapshot});
}

}  // namespace
}  // namespace ticketd::redis
