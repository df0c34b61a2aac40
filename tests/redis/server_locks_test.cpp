// Commands for locks and scripts, on the real state machine of the lock service.
#include <doctest/doctest.h>

#include <deque>
#include <random>

#include "base/digest.h"
#include "net/access/file.h"
#include "net/access/token.h"
#include "services/lock/draft.h"
#include "tests/redis/server_fixture.h"
#include "tests/seed.h"
#include "tests/services/lock/applied.h"

namespace ticketd::redis {
namespace {

const std::string kFree = "$-1\r\n";
const std::string kHeldByAnn = "$3\r\nann\r\n";

/// A server whose transactions complete immediately, unless `hold` is set.
struct LockServer : ServerFixture {
  struct Pending {
    std::function<bool(lock::Draft&)> attempt;
    lock::Done done;
  };

  LockServer() {
    transact = [this](std::function<bool(lock::Draft&)> attempt, lock::Done done) {
      ++transactions;
      pending.push_back({std::move(attempt), std::move(done)});
      if (!hold) finish();
    };
    Options options;
    options.guard = guard;
    start(std::move(options));
  }

  /// Runs the oldest transaction, and returns its changes without applying them.
  std::optional<lock::Commit> attempt() {
    lock::Draft draft(locks.table, previous, locks.now_us);
    return pending.front().attempt(draft) ? std::optional(draft.commit()) : std::nullopt;
  }
  void finish() {
    const std::optional<lock::Commit> commit = attempt();
    const bool changes = commit && lock::is_change(*commit);
    end_with(changes ? locks.apply(*commit) : lock::Outcome{});
  }
  void end_with(lock::Answer answer) {
    const lock::Done done = std::move(pending.front().done);
    pending.pop_front();
    done(std::move(answer));
  }
  /// Sends requests from a new client, and waits until the server has started a lock transaction.
  std::unique_ptr<Client> begin(const std::string& requests) {
    hold = true;
    auto client = connect();
    client->send(requests);
    REQUIRE(until([this] { return !pending.empty(); }));
    return client;
  }
  /// Adds a user with these permissions, and returns the request that authenticates it.
  std::string only_user(const std::string& grants) const {
    const std::string token = access::new_token();
    const std::string line = access::line_for("web", token);
    guard->install(*access::parse_rules(line.substr(0, line.find("take")) + grants, "f"));
    return "AUTH " + token + "\r\n";
  }

  const std::shared_ptr<access::Guard> guard = std::make_shared<access::Guard>();
  lock::Applied locks;
  /// Passed to each attempt as the outcome of the previous one.
  lock::Outcome previous;
  bool hold = false;
  std::size_t transactions = 0;
  std::deque<Pending> pending;
};

std::string digest_of(const std::string& script) { return hexadecimal(sha1(script)); }

}  // namespace

TEST_CASE_FIXTURE(LockServer,
                  "SET takes a free lock, but not a lock that is held with a different token") {
  CHECK(exchange("SET a ann XX\r\nSET a ann nx px 5000\r\nSET a ann NX\r\nSETNX a bob\r\n") ==
        kFree + "+OK\r\n" + kFree + ":0\r\n");
  CHECK(exchange("SET a bob\r\n").starts_with("-ERR the lock a is held with a different token"));
  CHECK(exchange("SET a bob XX\r\n").starts_with("-ERR the lock a is held with a different token"));
  CHECK(exchange("GET a\r\nEXISTS a b a\r\nDEL a b a\r\nSETNX a bob\r\n") ==
        kHeldByAnn + ":2\r\n:1\r\n:1\r\n");
  CHECK(exchange("HELLO 3\r\nGET b\r\nEVAL 'return nil' 0\r\n").ends_with("\r\n_\r\n_\r\n"));
}

TEST_CASE_FIXTURE(LockServer, "a lock's time to live can be set with PEXPIRE and read with PTTL") {
  CHECK(exchange("PTTL a\r\nPEXPIRE a 10\r\nSET a ann\r\nTTL a\r\n") ==
        ":-2\r\n:0\r\n+OK\r\n:-1\r\n");
  CHECK(exchange("SET a ann EX 7\r\nPTTL a\r\nPEXPIRE a 1500\r\nTTL a\r\nEXPIRE a 9\r\n") ==
        "+OK\r\n:7000\r\n:1\r\n:2\r\n:1\r\n");
  locks.now_us += 4'000'000;
  CHECK(exchange("PTTL a\r\nPEXPIRE a -1\r\nGET a\r\n") == ":5000\r\n:1\r\n" + kFree);
}

TEST_CASE_FIXTURE(LockServer,
                  "a lock command with an invalid name, token, time or option is refused") {
  const std::string too_long(256, 'x');
  std::string many_names;
  for (int i = 0; i <= 100; ++i) many_names += ", " + std::to_string(i);
  const std::pair<std::string, std::string> cases[] = {
      {"SET '' ann", "the name of a lock must be 1 to 255"},
      {"SET " + too_long + " ann", "the name of a lock must be 1 to 255"},
      {"SET \"\\xff\" ann", "the name of a lock must be UTF-8"},
      {"SET a ''", "the token of a lock must be 1 to 255"},
      {"SETNX a " + too_long, "the token of a lock must be 1 to 255"},
      {"SET a ann PX 0", "invalid expire time"},
      {"SET a ann PX 2592000001", "invalid expire time"},
      {"EXPIRE a 9223372036854775807", "invalid expire time"},
      {"SET a ann PX 1.5", "value is not an integer"},
      {"SET a ann PX", "syntax error"},
      {"SET a ann NX XX", "syntax error"},
      {"SET a ann PX 1 EX 1", "syntax error"},
      {"SET a ann KEEPTTL", "syntax error"},
      {"MSET a ann b", "wrong number of arguments"},
      {"MSET a ann b ''", "the token of a lock must be 1 to 255"},
      {"GETSET a ''", "the token of a lock must be 1 to 255"},
      {"SETEX a 0 ann", "invalid expire time"},
      {"EXPIREAT a 1798224000000", "invalid expire time: the limit is 2592000000 ms from now"},
      {"EXPIREAT a 1 NX", "wrong number of arguments"},
      {"EXPIRE a 1 NX", "wrong number of arguments"},
      {"EVAL \"redis.call('watch', 'a')\" 0", "unknown command 'watch': scripts can only"},
      {"EVAL \"redis.pcall('hset', 'a', 1, 2)\" 0", "unknown command 'hset': ticketd has no hash"},
      {"EVAL '' 2 a", "the number of keys must be a whole number from 0 to 1"},
      {"EVAL '' -1", "the number of keys"},
      {"EVAL '' x", "the number of keys"},
      {"EVAL \"redis.call('set', 'a')\" 0", "wrong number of arguments"},
      {"EVAL \"redis.call('ticket')\" 0", "unknown command 'ticket': scripts can only"},
      {"EVAL \"redis.call('eval', '', 0)\" 0", "unknown command 'eval': scripts can only"},
      {"EVAL \"redis.call('del'" + many_names + ")\" 0", "a script may use at most 100 locks"},
  };
  for (const auto& [request, error] : cases) {
    CHECK(exchange(request + "\r\n").substr(0, 5 + error.size()) == "-ERR " + error);
  }
  CHECK(locks.table.held() == 0);
}

TEST_CASE_FIXTURE(
    LockServer,
    "LOCK.NUMBER returns the holder's fencing number, which a renewal does not change") {
  CHECK(exchange("SET a ann\r\nLOCK.NUMBER a ann\r\nLOCK.NUMBER a bob\r\nLOCK.NUMBER b ann\r\n") ==
        "+OK\r\n:7001\r\n" + kFree + kFree);
  CHECK(exchange("SET a ann PX 50\r\nLOCK.NUMBER a ann\r\n") == "+OK\r\n:7001\r\n");
  CHECK(exchange("DEL a\r\nSET a ann\r\nLOCK.NUMBER a ann\r\n") == ":1\r\n+OK\r\n:7002\r\n");
  CHECK(exchange("EVAL \"redis.call('set', 'b', 'x') redis.call('lock.number', 'b', 'x')\" 0\r\n")
            .starts_with("-ERR the lock gets its number when the script ends"));
}

TEST_CASE_FIXTURE(LockServer,
                  "SREM returns 0 for a free lock, and a WRONGTYPE error for a held lock") {
  CHECK(exchange("SET a ann\r\nSREM b x\r\nSREM a ann\r\nGET a\r\n") ==
        "+OK\r\n:0\r\n-WRONGTYPE the key is a lock, not a set\r\n" + kHeldByAnn);
}

TEST_CASE_FIXTURE(LockServer,
                  "a script's changes are visible to the script, but are discarded if it fails") {
  const std::string take = "EVAL \"redis.call('set', KEYS[1], ARGV[1]) ";
  for (const std::string end : {"error('x')", "return {err = 'x'}", "while 1 do end"}) {
    CHECK(exchange(take + end + "\" 1 a ann\r\n").starts_with("-"));
    CHECK(locks.table.held() == 0);
  }
  CHECK(exchange(take + "return redis.call('get', KEYS[1])\" 1 a ann\r\n") == kHeldByAnn);
  CHECK(exchange("EVAL \"redis.pcall('expire', 'a', 'x')\" 0\r\nGET a\r\n") == kFree + kHeldByAnn);
}

TEST_CASE_FIXTURE(LockServer, "EVALSHA runs a script that SCRIPT LOAD or EVAL has cached") {
  const std::string one = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
  const std::string two = digest_of("return 2");
  CHECK(exchange("EVALSHA " + one + " 0\r\n").starts_with("-NOSCRIPT "));
  CHECK(exchange("SCRIPT LOAD 'return 1'\r\nEVALSHA " + one + " 0\r\n") ==
        "$40\r\n" + one + "\r\n:1\r\n");
  CHECK(exchange("SCRIPT EXISTS " + two + " E0E1" + one.substr(4) + " x\r\n") ==
        "*3\r\n:0\r\n:1\r\n:0\r\n");
  CHECK(exchange("EVAL 'return 2' 0\r\nEVALSHA " + two + " 0\r\n") == ":2\r\n:2\r\n");
  CHECK(exchange("SCRIPT LOAD +\r\n").starts_with("-ERR script:1: "));
  CHECK(exchange("SCRIPT LOAD\r\nSCRIPT LOAD a b\r\nSCRIPT KILL\r\n") ==
        repeated("-ERR wrong number of arguments\r\n", 2) + "-ERR unknown subcommand 'KILL'\r\n");
}

TEST_CASE("cached scripts still load after too many new scripts have used up the compile budget") {
  Scripts scripts;
  const auto source = [](std::size_t i) {
    std::string text = "return " + std::to_string(i);
    return text.append(kScriptBytesMax - text.size(), ' ');
  };
  std::size_t loaded = 0;
  while (loaded < 1'000 && scripts.load(source(loaded)).ok()) ++loaded;
  CHECK(loaded >= kLargestScriptsPerSecond);
  CHECK(loaded < 1'000);
  CHECK(scripts.load(source(0)).ok());
}

TEST_CASE("a full script cache evicts the least recently used script") {
  Scripts scripts;
  const auto source = [](std::size_t i) { return "return " + std::to_string(i); };
  for (std::size_t i = 0; i < kScriptsMax; ++i) REQUIRE(scripts.load(source(i)).ok());
  CHECK(scripts.find(digest_of(source(0))).ok());
  CHECK(scripts.load(source(kScriptsMax)).ok());
  CHECK(scripts.find(digest_of(source(0))).ok());
  CHECK_FALSE(scripts.find(digest_of(source(1))).ok());
}

TEST_CASE_FIXTURE(LockServer,
                  "if a lock command is retried, the client gets only the last attempt's reply") {
  auto client = begin("SETNX a bob\r\nPING\r\n");
  CHECK(attempt());
  locks.apply(lock::Take{"a", "ann", 1'000});
  finish();
  REQUIRE(client->wait_for("+PONG\r\n"));
  CHECK(client->received == ":0\r\n+PONG\r\n");
}

TEST_CASE_FIXTURE(LockServer,
                  "a lock command never runs concurrently with other requests on its connection") {
  service.hold = hold = true;
  auto client = connect();
  client->send("TICKET\r\nSET a ann\r\nGET a\r\nTICKET\r\n");
  REQUIRE(until([this] { return service.waiting.size() == 1; }));
  CHECK(pending.empty());
  service.answer_all();
  for (int i = 0; i < 2; ++i) {
    REQUIRE(pending.size() == 1);
    CHECK(service.waiting.empty());
    finish();
  }
  CHECK(service.waiting.size() == 1);
  CHECK(client->wait_for("+OK\r\n" + kHeldByAnn));
}

TEST_CASE_FIXTURE(LockServer, "pipelined commands share transactions of up to 100 locks") {
  std::string takes;
  for (int i = 0; i < 250; ++i) takes += "SETNX " + std::to_string(i) + " ann\r\n";
  CHECK(exchange(takes) == repeated(":1\r\n", 250));
  CHECK(transactions == 3);
  CHECK(exchange(repeated("SETNX 0 bob\r\nSET 0 bob\r\nGET 0\r\n", 30)).ends_with(kHeldByAnn));
  CHECK(transactions == 4);
}

TEST_CASE("a pipeline of lock commands has the same results as the commands one by one") {
  const std::vector<std::string> templates = {"SET $k $t NX",
                                              "SET $k $t PX 9000",
                                              "SET $k $t XX",
                                              "GETSET $k $t",
                                              "MSET $k $t $k $t",
                                              "DEL $k",
                                              "DEL $k $k",
                                              "GET $k",
                                              "MGET $k $k",
                                              "MSETNX $k $t $k $t",
                                              "PTTL $k",
                                              "PEXPIRE $k 500",
                                              "PERSIST $k",
                                              "MSET $k $t $k ''",
                                              "PING",
                                              "WATCH $k",
                                              "UNWATCH",
                                              "LOCK.NUMBER $k $t",
                                              "HELLO 2",
                                              "RESET"};
  std::mt19937_64 random(test_seed());
  const auto pick = [&](std::string_view letters) { return letters[random() % letters.size()]; };
  for (int round = 0; round < 30; ++round) {
    LockServer together, single;
    for (LockServer* each : {&together, &single}) {
      each->locks.apply(lock::Take{"a", "u", 1'000});
      for (const char* owner : {"v", "w", "z"}) each->locks.apply(lock::Take{"a", owner, 99, 99});
    }
    std::string joined, separated;
    for (int i = 0; i < 60; ++i) {
      std::string command = templates[random() % templates.size()];
      for (std::size_t at = 0; (at = command.find('$')) != std::string::npos;) {
        command.replace(at, 2, 1, pick(command[at + 1] == 'k' ? "abcde" : "uv"));
      }
      // No command joins another one across a command that the node answers itself.
      joined += command + "\r\n";
      separated += command + "\r\nECHO |\r\n";
    }
    CAPTURE(joined);
    std::string expected = single.exchange(separated);
    for (std::size_t at = 0; (at = expected.find(bulk("|"))) != std::string::npos;) {
      expected.erase(at, bulk("|").size());
    }
    CHECK(together.exchange(joined) == expected);
    CHECK(together.transactions < single.transactions);
    for (const char* name : {"a", "b", "c", "d", "e"}) {
      CHECK(together.locks.table.view(name) == single.locks.table.view(name));
    }
  }
}

TEST_CASE_FIXTURE(LockServer, "a lock command runs alone after a shared transaction was refused") {
  auto client = begin("SET a ann\r\nSET b ann\r\nSET c ann\r\n");
  REQUIRE(attempt().value().steps.size() == 3);
  SUBCASE("because a lock has changed") { previous.verdict = lock::Verdict::kRefused; }
  SUBCASE("by the leader") { end_with(services::Refusal{services::Reason::kNoSpace, "x"}); }
  finish();
  CHECK(locks.table.held() == 1);
  previous = {};
  finish();
  CHECK(client->wait_for(repeated("+OK\r\n", 3)));
  CHECK(locks.table.held() == 3);
}

TEST_CASE_FIXTURE(LockServer, "an unknown outcome concerns only the changes in the transaction") {
  auto client = begin("SET a ann\r\nGET b\r\nSET b ann\r\nGET a\r\n");
  CHECK(attempt());
  end_with(services::Unknown{"x"});
  finish();
  REQUIRE(client->wait_for("[outcome-unknown]\r\n" + kFree));
  CHECK(client->starts_with("-UNKNOWN"));
  CHECK(client->wait_for("[outcome-unknown]\r\n-TRYAGAIN x; try again [busy]\r\n-UNKNOWN"));
}

TEST_CASE_FIXTURE(LockServer, "pipelined scripts run in separate turns of the event loop") {
  auto client = begin(repeated("EVAL 'return 1' 0\r\n", 4));
  hold = false;
  transactions = 0;
  finish();
  CHECK(transactions == 1);
  CHECK(client->wait_for(repeated(":1\r\n", 4)));
}

TEST_CASE_FIXTURE(LockServer, "the error reply says whether a lock command may have taken effect") {
  using services::Reason;
  auto client = begin(repeated("SET a ann\r\n", 4));
  for (const lock::Answer& answer : {lock::Answer(services::Refusal{Reason::kNoLeader, "w"}),
                                     lock::Answer(services::Refusal{Reason::kBusy, "x"}),
                                     lock::Answer(services::Refusal{Reason::kNoSpace, "y"}),
                                     lock::Answer(services::Unknown{"z"})}) {
    CHECK(attempt());
    end_with(answer);
  }
  REQUIRE(client->wait_for("holds the lock. [outcome-unknown]\r\n"));
  CHECK(client->starts_with(
      "-CLUSTERDOWN No Raft leader\r\n-TRYAGAIN x [busy]\r\n-NOSPACE y [no-space]\r\n"
      "-UNKNOWN outcome unknown: z."));
}

TEST_CASE_FIXTURE(LockServer,
                  "a pending script is not retried after the server has been destroyed") {
  auto client = begin("EVAL \"redis.call('set', 'a', 'ann')\" 0\r\n");
  server.reset();
  finish();
  CHECK(locks.table.held() == 0);
}

TEST_CASE_FIXTURE(LockServer, "GETSET with a new token makes a new holder, with a new number") {
  CHECK(exchange("SET a ann EX 9\r\nGETSET a ann\r\nLOCK.NUMBER a ann\r\nTTL a\r\n") ==
        "+OK\r\n" + kHeldByAnn + ":7001\r\n:-1\r\n");
  CHECK(exchange("GETSET a bob\r\nLOCK.NUMBER a bob\r\nLOCK.NUMBER a ann\r\n") ==
        kHeldByAnn + ":7002\r\n" + kFree);
}

TEST_CASE_FIXTURE(LockServer, "a transaction with a lock command that fails changes nothing") {
  CHECK(exchange("SET a ann\r\nMULTI\r\nSET b bob\r\nSET a bob\r\nEXEC\r\n")
            .contains("-EXECABORT Transaction discarded because of: ERR the lock a is held"));
  CHECK(exchange("MULTI\r\n" + repeated("DEL a b\r\n", 501) + "EXEC\r\n")
            .contains("(limit: 1000)\r\n-EXECABORT"));
  CHECK(exchange("WATCH a\r\nMULTI\r\nTICKET\r\n").ends_with("send them separately\r\n"));
  CHECK(locks.table.held() == 1);
}

TEST_CASE_FIXTURE(LockServer, "EXEC does nothing if a watched lock has changed, or may have") {
  // Runs the first requests, lets the event happen, and returns true if EXEC then takes the lock b.
  const auto executes = [this](const std::string& requests, const std::function<void()>& event) {
    exchange("DEL a b\r\n");
    auto client = connect();
    client->send(requests + "PING\r\n");
    REQUIRE(client->wait_for("+PONG\r\n"));
    event();
    client->send("MULTI\r\nSET b bob\r\nEXEC\r\nQUIT\r\n");
    REQUIRE(client->wait_for_end());
    const bool is_held = locks.table.find("b") != nullptr;
    CHECK(client->received.ends_with(is_held ? "*1\r\n+OK\r\n+OK\r\n" : "*-1\r\n+OK\r\n"));
    return is_held;
  };
  const auto other = [this](const std::string& requests) {
    return [this, requests] { exchange(requests); };
  };
  const std::string held = "SET a ann PX 50\r\nWATCH a\r\n";
  CHECK(executes(held, other("GET a\r\nSETNX a bob\r\n")));
  CHECK_FALSE(executes(held, other("PEXPIRE a 60\r\n")));
  CHECK_FALSE(executes(held, other("DEL a\r\nSET a ann PX 50\r\n")));
  CHECK_FALSE(executes(held, [this] {
    locks.now_us += 50'000;
    locks.apply(lock::Sweep{{"a"}});
  }));
  CHECK_FALSE(executes("WATCH a\r\n", other("SET a ann\r\n")));
  CHECK_FALSE(executes("WATCH a\r\nSET a ann\r\nDEL a\r\n", [] {}));
  CHECK_FALSE(executes("WATCH a\r\nWATCH ''\r\n", [] {}));
  for (const std::string end : {"UNWATCH", "RESET", "MULTI\r\nDISCARD", "MULTI\r\nEXEC"}) {
    CHECK(executes("WATCH a\r\n" + end + "\r\n", other("SET a ann\r\n")));
  }
}

TEST_CASE_FIXTURE(LockServer, "EXEC does nothing if the client has seen a watched lock change") {
  auto client = connect();
  client->send("WATCH a\r\n");
  REQUIRE(client->wait_for("+OK\r\n"));
  exchange("SET a ann\r\n");
  client->send("GET a\r\n");
  REQUIRE(client->wait_for(kHeldByAnn));
  exchange("DEL a\r\n");
  client->send("MULTI\r\nEXEC\r\n");
  CHECK(client->wait_for("*-1\r\n"));
}

TEST_CASE_FIXTURE(LockServer, "COMMAND reports the keys of a script, which cluster clients need") {
  CHECK(exchange("COMMAND INFO EVAL\r\n").contains("+movablekeys\r\n:0\r\n:0\r\n:0\r\n"));
  CHECK(exchange("COMMAND GETKEYS EVALSHA x 2 a b c\r\n") == "*2\r\n$1\r\na\r\n$1\r\nb\r\n");
  CHECK(exchange("COMMAND GETKEYS MSET a 1 b 2\r\n") == "*2\r\n$1\r\na\r\n$1\r\nb\r\n");
  CHECK(exchange("COMMAND INFO MSET\r\n").contains(":1\r\n:-1\r\n:2\r\n"));
  CHECK(exchange("COMMAND GETKEYS EVAL x 2 a\r\n") == "-ERR The command has no key arguments\r\n");
}

TEST_CASE_FIXTURE(
    LockServer,
    "a script keeps its sender's permissions even if a RESET follows it in the pipeline") {
  auto client = begin(only_user("lock:a") + "EVAL \"return redis.call('setnx', 'a', 1)\" 0\r\n" +
                      "RESET\r\n");
  finish();
  REQUIRE(client->wait_for("+RESET\r\n"));
  CHECK(client->received == "+OK\r\n:1\r\n+RESET\r\n");
}

}  // namespace ticketd::redis
