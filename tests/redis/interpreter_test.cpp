#include "redis/lua/interpreter.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace ticketd::redis {
namespace {

using namespace std::chrono_literals;

const std::string kNil = "$-1\r\n";
const std::string kTooSlow = "ERR the script ran too long (limit: 5 ms)";
const std::string kTryAgain =
    "TRYAGAIN slow scripts have recently used too much time on this node [busy]";
const std::string kTooLarge = "ERR the script used too much memory (limit: 1048576 bytes)";

/// An interpreter whose redis.call() records its arguments, and returns `answer`. Unless it gets
/// real clocks, its time passes only when a test says so.
struct Sandbox {
  Sandbox() : interpreter({[this] { return elapsed; }, [this] { return processor; }}) {}
  explicit Sandbox(const ScriptClocks& clocks) : interpreter(clocks) {}

  /// Returns the reply, or the text of the error.
  std::string run(const std::string& source, Protocol protocol = Protocol::kResp2) {
    const Result<std::string> bytecode = interpreter.compile(source);
    if (!bytecode) return bytecode.error().message;
    const auto call = [this](Arguments arguments) {
      called.assign(arguments.begin(), arguments.end());
      work(kCallTime);
      elapsed += preempted_in_call;
      return answer;
    };
    const Result<std::string> reply = interpreter.run(*bytecode, keys, values, call, protocol);
    return reply ? *reply : reply.error().message;
  }

  /// Runs a script that needs this much processor time, and is preempted in each redis.call().
  std::string run_for(std::chrono::microseconds time, std::chrono::milliseconds preempted = 0ms) {
    preempted_in_call = preempted;
    return run("for i = 1, " + std::to_string(time / kCallTime) + " do redis.call('x') end");
  }

  void work(ScriptClocks::Duration time) {
    elapsed += time;
    processor += time;
  }

  static constexpr auto kCallTime = 50us;
  ScriptClocks::Duration elapsed{};
  ScriptClocks::Duration processor{};
  ScriptClocks::Duration preempted_in_call{};
  Interpreter interpreter;
  std::vector<std::string_view> keys{"a", "b"};
  std::vector<std::string_view> values{std::string_view("x\0y", 3), ""};
  std::vector<std::string> called;
  Result<Value> answer = Value();
};

}  // namespace

TEST_CASE_FIXTURE(Sandbox, "the result of a script becomes a reply by the rules of Redis") {
  CHECK(run("") == kNil);
  CHECK(run("return false", Protocol::kResp3) == "_\r\n");
  CHECK(run("return true") == ":1\r\n");
  CHECK(run("return -3.9") == ":-3\r\n");
  CHECK(run("return {KEYS, #ARGV[1], ARGV[2], false, nil, 7}") ==
        "*4\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n:3\r\n$0\r\n\r\n$-1\r\n");
  CHECK(run("return redis.status_reply('a\\r\\nb')") == "+a  b\r\n");
  CHECK(run("return {redis.error_reply('NO x'), type}") == "*2\r\n-NO x\r\n$-1\r\n");
  CHECK(run("return redis.error_reply('NO x')") == "NO x");
  CHECK(run("return 0/0") == "ERR the script returned a number out of range");
  CHECK(run("return 2^63") == "ERR the script returned a number out of range");
}

TEST_CASE_FIXTURE(Sandbox, "redis.call passes strings and exact numbers, and converts the reply") {
  CHECK(run("return redis.call('x', 1798224000123001, 1.5, unpack(KEYS)) == false") == ":1\r\n");
  CHECK(called == std::vector<std::string>{"x", "1798224000123001", "1.5", "a", "b"});
  answer = Value(Okay{});
  CHECK(run("return redis.call('x').ok") == "$2\r\nOK\r\n");
  answer = Value(std::int64_t{1798224000123001});
  CHECK(run("return redis.call('x') + 1") == ":1798224000123002\r\n");
  CHECK(run("redis.call('x', nil)").starts_with("ERR the arguments of redis.call must be"));
  CHECK(run("redis.call()") == "ERR redis.call takes 1 to 128 arguments");
  CHECK(run("redis.call(unpack({}, 1, 129))") == "ERR redis.call takes 1 to 128 arguments");
}

TEST_CASE_FIXTURE(Sandbox, "redis.call raises the error of a command, and redis.pcall returns it") {
  answer = Error{"NOPERM no"};
  CHECK(run("redis.call('x') return 1") == "NOPERM no");
  CHECK(run("return redis.pcall('x').err") == "$9\r\nNOPERM no\r\n");
  CHECK(run("return (pcall(redis.call, 'x'))") == kNil);
}

// The leak sanitizer is the judge: the texts are long enough to be on the heap.
TEST_CASE_FIXTURE(Sandbox, "an error inside redis.call leaks neither its arguments nor its reply") {
  answer = Error{"NOPERM " + std::string(100, 'e')};
  CHECK(run("pcall(redis.call, 'x') redis.call('x')") == answer.error().message);
  answer = Value(std::string(2'000'000, 'v'));
  CHECK(run("redis.call('x')") == kTooLarge);
}

TEST_CASE_FIXTURE(Sandbox, "a script cannot catch an error that Redis would not have raised") {
  answer = Error{"ERR only here"};
  CHECK(run("redis.pcall('x') return 1") == "ERR only here");
  CHECK(run("pcall(redis.call, 'x') return 1") == "ERR only here");
  CHECK(run("pcall(function()\nreturn cjson end)") ==
        "ERR script:2: cjson is not available in scripts");
  CHECK(run("pcall(pairs, math)") == "ERR script:1: scripts cannot list a library");
}

TEST_CASE_FIXTURE(Sandbox, "a script's error message includes the line number") {
  CHECK(run("\nreturn +").starts_with("ERR script:2: "));
  CHECK(run("\n\nerror('mine')") == "ERR script:3: mine");
  CHECK(run("error()") == "ERR the script raised an error without a message");
  CHECK(run("error('" + std::string(1000, 'x') + "')").size() == 516);
}

TEST_CASE_FIXTURE(Sandbox, "table.insert works in scripts, with or without a position") {
  CHECK(run("local t = {1} table.insert(t, 3) table.insert(t, 2, 2) return t") ==
        "*3\r\n:1\r\n:2\r\n:3\r\n");
}

TEST_CASE_FIXTURE(
    Sandbox, "scripts cannot call functions that could escape the sandbox or run for a long time") {
  for (const std::string name :
       {"_G",         "os",          "io",           "debug",        "require",        "load",
        "loadstring", "dofile",      "print",        "coroutine",    "collectgarbage", "newproxy",
        "getfenv",    "setfenv",     "getmetatable", "setmetatable", "rawset",         "xpcall",
        "string.rep", "string.find", "string.dump",  "table.sort"}) {
    CHECK(run("return " + name) == "ERR script:1: " + name + " is not available in scripts");
  }
  CHECK(run("return ('a'):gsub('a', 'b')").ends_with("string.gsub is not available in scripts"));
  CHECK(run("return ('abc'):sub(2):upper()") == "$2\r\nBC\r\n");
  CHECK(run(*interpreter.compile("return 1")).starts_with("ERR bytecode is not accepted"));
}

TEST_CASE_FIXTURE(Sandbox, "a script leaves nothing behind for the next one") {
  for (const char* source : {"x = 1", "type = nil", "KEYS = {}", "redis.call = 1", "math.x = 1",
                             "string.sub = nil", "table.insert(table, 1)"}) {
    CAPTURE(source);
    CHECK(run(source).contains("scripts cannot set "));
  }
  CHECK(run("KEYS.x = 1 ARGV[1] = nil return KEYS.x") == ":1\r\n");
  CHECK(run("return {KEYS.x == nil, #ARGV[1]}") == "*2\r\n:1\r\n:3\r\n");
}

TEST_CASE("a script that runs too long fails, even if it catches the error") {
  for (const char* source : {
           "while true do end",
           "local function f() while true do end end while true do pcall(f) end",
           "return pcall(function() while true do end end)",
           "local function f() pcall(f) pcall(f) end f()",
           "local s = '\\0' for i = 1, 17 do s = s .. s end while s <= s do end",
           "table.insert({}, -2^31, 1)",
       }) {
    CAPTURE(source);
    Sandbox sandbox(ScriptClocks{});
    CHECK(sandbox.run(source) == kTooSlow);
    CHECK(sandbox.run("return 1") == ":1\r\n");
  }
}

TEST_CASE("the time in which a script's thread does not run counts only as elapsed time") {
  const ScriptClocks clocks;
  const auto elapsed = clocks.elapsed();
  const auto processor = clocks.processor();
  std::thread([] {
    const ScriptClocks own;
    const auto end = own.processor() + 50ms;
    while (own.processor() < end) {
    }
  }).join();
  CHECK(clocks.elapsed() - elapsed >= 49ms);
  CHECK(clocks.processor() - processor < 49ms);
}

TEST_CASE_FIXTURE(Sandbox, "each script gets its whole processor time, also on a busy node") {
  for (const auto preempted : {0ms, 1ms, 30ms}) {
    CAPTURE(preempted.count());
    // Together, the scripts need more than the budget of one second, but over several seconds.
    for (int i = 0; i < 50; ++i) {
      REQUIRE(run_for(4'900us, preempted) == kNil);
      work(50ms);  // for other requests
    }
    CHECK(run_for(5'300us, preempted) == kTooSlow);
  }
}

TEST_CASE_FIXTURE(Sandbox, "slow scripts share a time budget, which does not affect fast scripts") {
  for (int second = 0; second < 3; ++second) {
    CAPTURE(second);
    // The first 100 microseconds of each script are free, so each uses 3 ms of the budget.
    for (int i = 0; i < 33; ++i) REQUIRE(run_for(3'100us) == kNil);
    CHECK(run_for(3'100us) == kTryAgain);
    CHECK(run_for(100us) == kNil);
    CHECK(run_for(100us, 10ms) == kNil);
    elapsed += 850ms;
    CHECK(run_for(300us) == kTryAgain);
    elapsed += 50ms;
  }
}

TEST_CASE("a script that uses too much memory fails, even if it catches the error") {
  const std::string grow = "local s = 'x' while true do s = s .. s end";
  CHECK(Sandbox().run(grow) == kTooLarge);
  CHECK(Sandbox().run("return pcall(function() " + grow + " end)") == kTooLarge);
  for (const char* source :
       {"local function f() return 1 + f() end f()", "return unpack({}, -2^31, 2^31 - 1)"}) {
    CHECK(Sandbox().run(source) == kTooLarge);
  }
}

TEST_CASE_FIXTURE(Sandbox, "the garbage of earlier scripts does not count toward the limit") {
  for (int i = 0; i < 20; ++i) {
    REQUIRE(run("local s = '" + std::to_string(10 + i) +
                "' for i = 1, 15 do s = s .. s end return #s") == ":65536\r\n");
  }
}

TEST_CASE_FIXTURE(Sandbox, "the sizes of a script and of its reply are limited") {
  CHECK(run(std::string(8192, ' ')) == kNil);
  CHECK(run(std::string(8193, ' ')) == "ERR the script has 8193 bytes: the limit is 8192");
  CHECK(run("return " + std::string(4000, '(')).contains("too many syntax levels"));
  CHECK(run("return {{{{{{{{}}}}}}}}").ends_with("*0\r\n"));
  CHECK(run("local t = {} t[1] = t return t").ends_with("nested arrays (limit: 8)"));
  CHECK(run("local t = 1 for i = 1, 8 do t = {t, t, t, t, t, t, t, t, t} end return t") ==
        "ERR the reply of the script is too long (limit: 32768 bytes)");
}

}  // namespace ticketd::redis
