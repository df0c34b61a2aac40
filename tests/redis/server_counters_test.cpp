// A key that is meant as a counter, but was a lock when the application first used it.
#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "services/lock/draft.h"
#include "tests/redis/server_fixture.h"
#include "tests/services/lock/applied.h"

namespace ticketd::redis {
namespace {

/// Keys that begin with "n:" are counters. A lock holds the name "n:late".
struct CounterServer : ServerFixture {
  explicit CounterServer(bool allow_delete = false) {
    transact = [this](const std::function<bool(lock::Draft&)>& attempt, const lock::Done& done) {
      ++transactions;
      if (failure) return done(*failure);
      lock::Draft draft(locks.table, {}, locks.now_us);
      const bool changes = attempt(draft) && lock::is_change(draft.commit());
      done(changes ? locks.apply(draft.commit()) : lock::Outcome{});
    };
    locks.apply(lock::Take{"n:late", "41872", 60'000});
    Options options;
    options.counters = CounterKeys({"n:*"}, allow_delete);
    start(std::move(options));
  }

  lock::Applied locks;
  std::optional<lock::Answer> failure;
  std::size_t transactions = 0;
};

const std::string kLateCounter =
    "-ERR a lock has the name of the new counter 'n:late'. If that lock was meant as the counter, "
    "store its last number with `ticketd import`. Otherwise release it with `ticketd unlock` "
    "[lock-held]\r\n";

TEST_CASE_FIXTURE(CounterServer, "a number takes a free lock only with NX or GETSET") {
  for (const std::string command :
       {"SET a 7", "SET a 7 PX 9000", "SET a 7 EX 9", "SETEX a 9 7", "PSETEX a 9000 7",
        "MSET b ann a 7", "MULTI\r\nSET b ann\r\nSETEX a 9 7\r\nEXEC",
        "EVAL \"redis.call('set', 'b', 'ann') redis.pcall('setex', 'a', 9, 7)\" 0"}) {
    CAPTURE(command);
    CHECK(exchange(command + "\r\n").contains("'a' is not a counter: add it to --redis-counters"));
    CHECK(exchange("EXISTS a b\r\n") == ":0\r\n");
  }
  CHECK(exchange("SET a 7 XX\r\nSET a 7 NX\r\nSETNX b 7\r\nMSETNX c 7 d 7\r\nGETSET e 7\r\n") ==
        "$-1\r\n+OK\r\n:1\r\n:1\r\n$-1\r\n");
}

TEST_CASE_FIXTURE(CounterServer, "a holder whose token is a number extends its lock without NX") {
  CHECK(exchange("SETNX a 7\r\nSET a 7 PX 9000\r\nSETEX a 9 7\r\nMSET a 7\r\n") ==
        ":1\r\n" + repeated("+OK\r\n", 3));
}

TEST_CASE_FIXTURE(CounterServer, "no command creates a counter while a lock has its name") {
  for (const std::string command :
       {"INCR n:late", "INCRBY n:late 5", "SET n:late 5", "SET n:late 0 NX", "SETNX n:late 0",
        "SETEX n:late 9 5", "EVAL \"return redis.call('incr', 'n:late')\" 0",
        "EVAL \"return redis.call('exists','n:late')<1 and redis.call('set','n:late',0)\" 0"}) {
    CAPTURE(command);
    CHECK(exchange(command + "\r\n") == kLateCounter);
  }
  CHECK(service.sequences.empty());
}

TEST_CASE_FIXTURE(CounterServer, "a counter that must not begin fails alone in its group") {
  service.sequences = {{"n:a", 10}};
  CHECK(exchange("INCR n:a\r\nINCR n:late\r\nINCR n:late\r\nGET n:late\r\nINCR n:a\r\n") ==
        ":11\r\n" + repeated(kLateCounter, 2) + "$-1\r\n:12\r\n");
  CHECK(exchange("MULTI\r\nINCR n:late\r\nINCR n:a\r\nEXEC\r\n")
            .ends_with("*2\r\n" + kLateCounter + ":13\r\n"));

  std::string many = "MULTI\r\n";
  for (int i = 0; i < 250; ++i) many += "INCR n:" + std::to_string(i) + "\r\n";
  CHECK(exchange(many + "INCR n:late\r\nEXEC\r\n").ends_with(kLateCounter));
  CHECK(service.sequences.size() == 251);
}

TEST_CASE_FIXTURE(CounterServer, "a counter that exists needs no request to the lock service") {
  SUBCASE("in memory") {}
  SUBCASE("on the disk") { operations.has_cache = false; }
  service.sequences = {{"n:late", 41'872}};
  CHECK(exchange("INCR n:late\r\n") == ":41873\r\n");
  CHECK(transactions == 0);
  CHECK(service.asked.has_value() == !operations.has_cache);
}

TEST_CASE("a deleted counter does not begin again while a lock has its name") {
  CounterServer node(true);
  node.service.sequences = {{"n:late", 7}};
  CHECK(node.exchange("INCR n:late\r\nDEL n:late\r\nINCR n:late\r\n") ==
        ":8\r\n:1\r\n" + kLateCounter);
}

TEST_CASE_FIXTURE(CounterServer, "a counter does not begin while its lock cannot be read") {
  SUBCASE("refused") { failure = services::Refusal{services::Reason::kBusy, "busy"}; }
  SUBCASE("no answer") { failure = services::Unknown{"timeout"}; }
  CHECK(exchange("INCR n:new\r\n").starts_with("-TRYAGAIN "));
  CHECK(service.sequences.empty());
}

}  // namespace
}  // namespace ticketd::redis
