// Access control over the Redis protocol.
#include <doctest/doctest.h>

#include "net/access/file.h"
#include "net/access/principal.h"
#include "net/access/token.h"
#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

const std::string kWrongPassword =
    "-WRONGPASS invalid username-password pair or user is disabled.\r\n";

std::string needs_token(const std::string& action) {
  return "-NOAUTH a token is required to " + action + ": send it with AUTH [no-token]\r\n";
}

/// A server with a single user, `web`. That user may use only the sequences that match `orders*`.
struct GuardedServer : ServerFixture {
  GuardedServer() {
    install("take:orders* read:orders*");
    Options options;
    options.guard = guard;
    start(std::move(options));
  }

  void install(const std::string& grants) const {
    const std::string line = access::line_for("web", token);
    const std::string file = line.substr(0, line.find("take")) + grants;
    guard->install(*access::parse_rules(file, "f"));
  }

  const std::string token = access::new_token();
  const std::string auth = "AUTH " + token + "\r\n";
  const std::shared_ptr<access::Guard> guard = std::make_shared<access::Guard>();
};

}  // namespace

TEST_CASE_FIXTURE(GuardedServer, "clients authenticate with AUTH or HELLO") {
  CHECK(exchange("TICKET orders\r\n") == needs_token("take orders"));
  CHECK(exchange(auth + "TICKET orders\r\n") == "+OK\r\n:0\r\n");
  CHECK(exchange("AUTH web " + token + "\r\nTICKET orders\r\n") == "+OK\r\n:1\r\n");
  CHECK(exchange("AUTH default " + token + "\r\nTICKET orders\r\n") == "+OK\r\n:2\r\n");
  CHECK(exchange("HELLO 2 AUTH web " + token + "\r\nTICKET orders\r\n").ends_with("\r\n:3\r\n"));
  CHECK(exchange("AUTH app " + token + "\r\nTICKET orders\r\n") ==
        kWrongPassword + needs_token("take orders"));
  CHECK(exchange("HELLO 2 AUTH web x\r\n") == kWrongPassword);
  CHECK(exchange(auth + "RESET\r\nTICKET orders\r\n").ends_with(needs_token("take orders")));
}

TEST_CASE_FIXTURE(GuardedServer, "a request needs permission for each of its keys") {
  CHECK(exchange(auth + "TICKET\r\nTICKET.MGET orders x\r\nRAFT.SNAPSHOT\r\nRAFT.STATS\r\n") ==
        "+OK\r\n-NOPERM user web may not take the unnamed sequence [forbidden]\r\n"
        "-NOPERM user web may not read x [forbidden]\r\n"
        "-NOPERM user web may not administer the cluster [forbidden]\r\n"
        "-NOPERM user web may not observe this node [forbidden]\r\n");
  CHECK(operations.snapshots == 0);
}

TEST_CASE_FIXTURE(GuardedServer, "a client without any permission cannot list the nodes") {
  CHECK(exchange("PING\r\nCLUSTER SLOTS\r\ncluster shards\r\nHELLO 3\r\nCLIENT ID\r\nTIME\r\n"
                 "CLIENT INFO\r\nCLUSTER NODES\r\nCLUSTER INFO\r\n"
                 "CONFIG GET *\r\n") == "+PONG\r\n" + repeated(needs_token("use this node"), 9));
  CHECK(exchange(auth + "CLUSTER SLOTS\r\n").starts_with("+OK\r\n*1\r\n"));
  // The client libraries ioredis and lettuce send the following commands before they take a ticket.
  CHECK(exchange(auth + "CLUSTER INFO\r\n").contains("cluster_state:ok"));
  CHECK(exchange(auth + "CLUSTER NODES\r\n").contains("myself,master"));
  CHECK(exchange("INFO\r\n").contains("cluster_enabled:1"));
  CHECK(exchange("INFO\r\n").find("raft_term") == std::string::npos);
  CHECK(exchange("CLUSTER MYID\r\nCLIENT LIST\r\n") ==
        repeated(needs_token("observe this node"), 2));
  install("observe");
  CHECK(exchange(auth + "INFO\r\n").contains("raft_term"));
}

TEST_CASE_FIXTURE(
    GuardedServer,
    "commands in a transaction are authorized when they are queued, and again by EXEC") {
  CHECK(exchange(auth + "MULTI\r\nTICKET x\r\nTICKET orders\r\nEXEC\r\n") ==
        "+OK\r\n+OK\r\n-NOPERM user web may not take x [forbidden]\r\n+QUEUED\r\n"
        "-EXECABORT Transaction discarded because of previous errors.\r\n");
  for (const std::string command : {"TICKET", "TICKET.GET"}) {
    install("take read");
    auto client = connect();
    client->send(auth + "MULTI\r\n" + command + " orders\r\n");
    REQUIRE(client->wait_for("+QUEUED\r\n"));
    install("observe");
    client->send("EXEC\r\n");
    REQUIRE(client->wait_for("-NOPERM user web may not "));
  }
  CHECK(service.changed_together.empty());
  CHECK_FALSE(service.asked);
}

TEST_CASE_FIXTURE(GuardedServer, "a connection is closed after five wrong tokens") {
  CHECK(exchange(repeated("AUTH x\r\n", 7) + "PING\r\n") == repeated(kWrongPassword, 5));
}

TEST_CASE_FIXTURE(
    GuardedServer,
    "requests with a token that was removed from the access file count as failed logins") {
  auto client = connect();
  client->send(auth + "TICKET orders\r\n");
  REQUIRE(client->wait_for(":0\r\n"));
  guard->install(*access::parse_rules("* - observe", "f"));
  client->send(repeated("TICKET orders\r\n", 7));
  REQUIRE(client->wait_for_end());
  CHECK(client->count("-NOAUTH unknown token") == access::kWrongTokensMax);
}

TEST_CASE_FIXTURE(ServerFixture, "an access file overrides --redis-admin") {
  Options options;
  options.remote_admin = true;
  const auto guard = options.guard;
  start(std::move(options));
  CHECK(exchange("RAFT.SNAPSHOT\r\n") == "+OK\r\n");
  guard->install(*access::parse_rules("* - take", "f"));
  CHECK(exchange("RAFT.SNAPSHOT\r\n").starts_with("-NOAUTH "));
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "a token that was sent before the access file existed is valid once the file exists") {
  Options options;
  const auto guard = options.guard;
  start(std::move(options));
  const std::string token = access::new_token();
  auto client = connect();
  client->send("HELLO 2 AUTH default " + token + "\r\nPING\r\n");
  REQUIRE(client->wait_for("+PONG\r\n"));
  guard->install(*access::parse_rules(access::line_for("web", token), "f"));
  client->send("TICKET orders\r\n");
  CHECK(client->wait_for(":0\r\n"));
}

}  // namespace ticketd::redis
