// Series clients understand the answers of ticketd, and notice malformed ones.
#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "jepsen/series/protocols.h"

namespace ticketd::jepsen::series {
namespace {

/// Returns the outcome of a request for the reference "a" in period 0, as text. A batch also has
/// "b".
template <class Answer>
std::string outcome_of(StepFunction function, const Answer& answer) {
  Step step;
  step.function = function;
  step.path = function == kRegister || function == kBatch ? "" : "a";
  if (function == kBatch) step.takes = {{"a", 0}, {"b", 0}};
  step.data = 0;
  if (!interpret(answer, step)) return step.type == EventType::kInfo ? "malformed" : "";
  std::string text = step.type == EventType::kOk     ? "ok"
                     : step.type == EventType::kFail ? "failed"
                                                     : "unknown";
  for (const std::string_view error : {kPaused, kNoSeries}) {
    if (step.error == error) text += ", " + step.error;
  }
  for (const std::string& document : step.names) text += ", " + document;
  return text;
}

std::string over_http(StepFunction function, unsigned status, std::string_view body) {
  return outcome_of(function, client::HttpAnswer{.status = status, .body = body});
}

std::string over_redis(StepFunction function, std::string_view reply) {
  return outcome_of(function, client::RedisReply{.type = reply.front(), .text = reply.substr(1)});
}

TEST_CASE("a series client reads documents and refusals from HTTP answers") {
  CHECK_EQ(over_http(kTake, 200, "INV-0-7"), "ok, issued INV-0-7 a");
  CHECK_EQ(over_http(kTake, 410, "INV-0-7 of 'a' is void: x"), "failed, void INV-0-7 a");
  CHECK_EQ(over_http(kTake, 422, "'a' has the number INV-1-7 in"), "failed, issued INV-1-7 a");
  CHECK_EQ(over_http(kTake, 503, "series 'invoices' is paused"), "failed, paused");
  CHECK_EQ(over_http(kTake, 507, ""), "failed");
  CHECK_EQ(over_http(kTake, 504, ""), "unknown");
  CHECK_EQ(over_http(kVoid, 200, "'a' is void, and has no number: x"), "ok, void - a");
  CHECK_EQ(over_http(kLookUp, 404, "'a' has no number in series"), "ok");
  CHECK_EQ(over_http(kLookUp, 404, "there is no series"), "failed, no series");
  CHECK_EQ(over_http(kRegister, 200, R"({"next": null, "numbers": [
               {"state": "lost", "text": "INV-0-1", "reference": null},
               {"state": "void", "text": "INV-0-2", "reference": "b"}]})"),
           "ok, lost INV-0-1 , void INV-0-2 b");
}

TEST_CASE("a series client reads documents and refusals from Redis replies") {
  CHECK_EQ(over_redis(kTake, "$INV-0-7"), "ok, issued INV-0-7 a");
  CHECK_EQ(over_redis(kTake, "-VOID 'a' is void, and has no number"), "failed, void - a");
  CHECK_EQ(over_redis(kTake, "-CONFLICT 'a' has the number INV-1-7"), "failed, issued INV-1-7 a");
  CHECK_EQ(over_redis(kTake, "-PAUSED series"), "failed, paused");
  CHECK_EQ(over_redis(kTake, "-CLUSTERDOWN no leader"), "failed");
  CHECK_EQ(over_redis(kTake, "-UNKNOWN outcome unknown"), "unknown");
  CHECK_EQ(over_redis(kVoid, "$"), "ok, void - a");
  CHECK_EQ(over_redis(kLookUp, "$"), "ok");
  CHECK_EQ(over_redis(kTake, "-NOSERIES there is no series"), "failed, no series");
}

TEST_CASE("a series client reads the answers to a batch") {
  const std::string both = "ok, issued INV-0-7 a, issued INV-0-2 b";
  CHECK_EQ(over_http(kBatch, 200, R"({"numbers": ["INV-0-7", "INV-0-2"]})"), both);
  CHECK_EQ(over_http(kBatch, 410, "take 2 ('b'): INV-0-2 is void"), "failed, void INV-0-2 b");
  CHECK_EQ(over_http(kBatch, 404, "there is no series"), "failed, no series");
  CHECK_EQ(over_http(kBatch, 504, ""), "unknown");
  CHECK_EQ(over_redis(kBatch, "*$7\r\nINV-0-7\r\n$7\r\nINV-0-2\r\n"), both);
}

TEST_CASE("a series client notices answers that ticketd never gives") {
  CHECK_EQ(over_http(kTake, 200, "7"), "malformed");
  CHECK_EQ(over_http(kTake, 307, ""), "malformed");
  CHECK_EQ(over_http(kTake, 422, "'a' has the number INV-0-7 in"), "malformed");
  CHECK_EQ(over_http(kRegister, 200, "{}"), "malformed");
  CHECK_EQ(over_http(kRegister, 200, R"({"next": "7", "numbers": []})"), "malformed");
  CHECK_EQ(over_http(kBatch, 200, R"({"numbers": ["INV-0-7"]})"), "malformed");
  CHECK_EQ(over_http(kBatch, 410, "take 1 ('b'): INV-0-2 is void"), "malformed");
  CHECK_EQ(over_http(kBatch, 400, ""), "malformed");
  CHECK_EQ(over_redis(kBatch, "$INV-0-7"), "malformed");
  CHECK_EQ(over_redis(kTake, "$"), "malformed");
  CHECK_EQ(over_redis(kBatch, "-ERR unknown command 'SERIES.MTAKE'"), "malformed");
  CHECK_EQ(over_redis(kTake, ":7"), "malformed");
  CHECK_EQ(over_redis(kTake, "-MOVED 0 127.0.0.1:7000"), "malformed");
}

}  // namespace
}  // namespace ticketd::jepsen::series
