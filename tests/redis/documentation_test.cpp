// Checks docs/reference/redis.md against the program.
#include <doctest/doctest.h>

#include <set>
#include <string>

#include "redis/commands.h"
#include "redis/options.h"
#include "redis/replies/replies.h"
#include "services/ticket/change.h"
#include "services/ticket/query.h"
#include "tests/difference.h"
#include "tests/markdown.h"

namespace ticketd::redis {
namespace {

std::string page() { return markdown::read(TICKETD_SOURCE_DIR "/docs/reference/redis.md"); }

std::string limit(const std::string& text, const std::string& name) {
  return markdown::row(text, name).at(1);
}

std::string bytes(std::size_t count) { return std::to_string(count) + " bytes"; }
std::string seconds(std::chrono::milliseconds time) {
  CHECK(time.count() % 1000 == 0);
  return std::to_string(time.count() / 1000) + " s";
}

TEST_CASE("docs/reference/redis.md lists exactly the program's commands") {
  std::set<std::string> named;
  for (const std::string& command : markdown::names(markdown::section(page(), "## Commands"))) {
    named.insert(command.substr(0, command.find(' ')));
  }
  std::set<std::string> known;
  for (const Command& command : commands()) {
    known.emplace(command.name);
  }
  CHECK(difference(named, known) == "");
}

TEST_CASE("docs/reference/redis.md lists the error replies that clients recognize") {
  const std::string text = page();
  for (const std::string_view words :
       {kWrongArguments, kNoLeader, kNoScript, std::string_view("MOVED SLOT HOST:PORT"),
        std::string_view("UNKNOWN outcome unknown: "), std::string_view("NOPERM "),
        std::string_view("NOAUTH "), std::string_view("ERR max number of clients reached"),
        std::string_view("ERR unknown command 'x'"), std::string_view("ERR Protocol error: ")}) {
    CAPTURE(words);
    CHECK(text.find("`-" + std::string(words)) != std::string::npos);
  }
}

TEST_CASE("docs/reference/redis.md lists every limit with its value") {
  const std::string text = page();
  const Options options;
  const io::Limits& limits = options.limits;
  CHECK(limit(text, "arguments of a request, including its command") ==
        std::to_string(options.request.arguments));
  CHECK(limit(text, "an argument") == bytes(options.request.argument_bytes));
  CHECK(limit(text, "a request, including the framing of its arguments") ==
        bytes(options.request.request_bytes));
  CHECK(limit(text, "`SERIES.MTAKE`, instead") ==
        std::to_string(options.request.batch_arguments) + " arguments, " +
            bytes(options.request.batch_bytes));
  CHECK(limit(text, "all large batches that are arriving") == bytes(options.budget->free_bytes));
  CHECK(limit(text, "a key") == bytes(ticket::kMaxNameBytes));
  CHECK(limit(text, "commands of a transaction") == std::to_string(options.transaction.commands));
  CHECK(limit(text, "arguments of a transaction") ==
        bytes(options.transaction.bytes) + ", keys to read " + bytes(ticket::kMaxLookupBytes));
  CHECK(limit(text, "keys in the lock commands of a transaction") ==
        std::to_string(kTransactionLockKeysMax));
  CHECK(limit(text, "numbers in one request") == std::to_string(ticket::kMaxCount));
  CHECK(limit(text, "an idempotency key") == bytes(ticket::kMaxKeyBytes));
  CHECK(limit(text, "a script") == bytes(kScriptBytesMax));
  CHECK(limit(text, "cached scripts on a node") == std::to_string(kScriptsMax));
  CHECK(limit(text, "memory of a script") == bytes(kScriptMemoryBytesMax));
  CHECK(limit(text, "arguments of `redis.call`") == std::to_string(kScriptCallArgumentsMax));
  CHECK(limit(text, "the reply of a script") ==
        bytes(kScriptReplyBytesMax) + ", " + std::to_string(kScriptReplyDepthMax) + " levels");
  CHECK(limit(text, "processor time of a script") ==
        std::to_string(kScriptTimeMax.count()) + " ms");
  CHECK(limit(text, "processor time of all scripts on a node, after the first " +
                        std::to_string(kScriptTimeFree.count()) + " µs of each") ==
        std::to_string(kScriptTimePerSecondMax.count()) + " ms per second");
  CHECK(limit(text, "time to receive a request") == seconds(limits.request_time));
  CHECK(limit(text, "time without a request") == "never");
  CHECK(limits.idle_time.count() == 0);
  CHECK(limit(text, "open connections") == std::to_string(limits.connections));
  CHECK(limit(text, "on shutdown, time to redirect or forward new requests to the new leader") ==
        seconds(limits.parting_time));
}

TEST_CASE("pending requests and unread replies have the limits of docs/reference/http.md") {
  const std::string text = markdown::read(TICKETD_SOURCE_DIR "/docs/reference/http.md");
  const io::Limits limits = Options().limits;
  CHECK(limit(text, "time in which the client reads nothing of a response") ==
        seconds(limits.stalled_time));
  CHECK(limit(text, "pending requests of one connection") == std::to_string(limits.pipeline));
  CHECK(limit(text, "unread responses on one connection") == bytes(limits.output_bytes));
  CHECK(limit(text, "reading after the last response, so that the client receives it") ==
        seconds(limits.linger_time) + ", " + bytes(limits.linger_bytes));
  CHECK(limit(text, "on shutdown, time to answer pending requests") == seconds(limits.close_time));
}

}  // namespace
}  // namespace ticketd::redis
