#include "http/routes/ticket_answers.h"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace ticketd::http {
namespace {

using services::Reason;

constexpr std::uint64_t kMost = 18446744073709551615u;

std::string ticket_json(std::uint64_t first, std::uint64_t count) {
  return done(Shape::kTicketJson, {first, count}).body;
}
std::string lookup_json(const ticket::QueryResult& result, bool strings = false) {
  return found(strings ? Shape::kLookupOfStrings : Shape::kLookup, result).body;
}
std::string page_json(const ticket::QueryResult& result) {
  return found(Shape::kPage, result).body;
}

TEST_CASE("a ticket is written correctly in every format") {
  CHECK(done(Shape::kNumber, {7, 1, false}).body == "7");
  CHECK(done(Shape::kRange, {7, 3, false}).body == "7-9");
  CHECK(done(Shape::kRange, {7, 1, false}).body == "7-7");
  CHECK(done(Shape::kRange, {kMost, 1, false}).body == "18446744073709551615-18446744073709551615");
  const Response json = done(Shape::kTicketJson, {7, 3, false});
  CHECK(json.body == R"({"first":"7","last":"9","count":3})");
  CHECK(json.type == ContentType::kJson);
  CHECK(done(Shape::kRemoved, {7, 1, false}).body == "7");
  CHECK(done(Shape::kRemoved, {0, 1, false}).status == Status::kOk);
  CHECK(done(Shape::kRemoved, {0, 0, false}).status == Status::kNotFound);
}

TEST_CASE("a replayed response is marked as such, whether it is a success or a refusal") {
  CHECK(done(Shape::kNumber, {7, 1, true}).replayed);
  CHECK_FALSE(done(Shape::kNumber, {7, 1, false}).replayed);
  CHECK(not_done({Reason::kOverflow, "x", true}).replayed);
  CHECK(not_done({Reason::kBehind, "x", true}).replayed);
  CHECK_FALSE(not_done({Reason::kBehind, "x"}).replayed);
}

TEST_CASE("the result of a query is written correctly in every format, with its log index") {
  ticket::QueryResult result{.found = {{"b", 5}}, .more = true, .applied_index = 9};
  CHECK(found(Shape::kLast, result).body == "5");
  CHECK(found(Shape::kLast, result).applied_index == 9);
  CHECK(found(Shape::kLookup, result).body == R"({"b":5})");
  CHECK(found(Shape::kLookup, result).type == ContentType::kJson);
  CHECK(found(Shape::kPage, result).body == R"({"sequences":[{"key":"b","last":"5"}],"next":"b"})");
  result.found[0].last.reset();
  CHECK(found(Shape::kLast, result).body == "-1");
  CHECK(found(Shape::kLast, result).type == ContentType::kText);
}

TEST_CASE("each kind of failure gets the right status, message and Retry-After header") {
  struct Case {
    Reason why;
    Status status;
    std::string body;
    bool retry;
  };
  for (const Case& c : std::vector<Case>{
           {Reason::kNoLeader, Status::kServiceUnavailable, "", true},
           {Reason::kBusy, Status::kServiceUnavailable, "Nothing was done: why\n", true},
           {Reason::kKeysFull, Status::kServiceUnavailable, "Nothing was done: why\n", true},
           {Reason::kNoSpace, Status::kInsufficientStorage, "why\n", false},
           {Reason::kOverflow, Status::kConflict, "why\n", false},
           {Reason::kBehind, Status::kConflict, "why\n", false},
           {Reason::kKeyReused, Status::kUnprocessableContent, "why\n", false},
           {Reason::kForbidden, Status::kForbidden, "why\n", false}}) {
    const Response response = not_done({c.why, "why"});
    CAPTURE(static_cast<int>(c.why));
    CHECK(response.status == c.status);
    CHECK(response.body == c.body);
    CHECK(response.retry == c.retry);
  }
  CHECK(not_done({Reason::kNoLeader, "x"}).reason == "Leader unavailable");
}

TEST_CASE("the error for an unknown outcome gives the cause and says how to retry") {
  const Response unknown = outcome_unknown({"the leader changed."}, false);
  CHECK(unknown.status == Status::kGatewayTimeout);
  CHECK_FALSE(unknown.retry);
  CHECK(unknown.body.find('\n') == unknown.body.size() - 1);
  CHECK(unknown.body.contains("outcome unknown"));
  CHECK(unknown.body.contains("the leader changed"));
  CHECK(unknown.body.contains("same Idempotency-Key"));
}

TEST_CASE("tickets in JSON are strings, so that no parser rounds them") {
  CHECK(ticket_json(0, 1) == R"({"first":"0","last":"0","count":1})");
  CHECK(ticket_json(kMost - 1, 2) ==
        R"({"first":"18446744073709551614","last":"18446744073709551615","count":2})");
}

TEST_CASE("the response to a lookup is a JSON object of numbers") {
  CHECK(lookup_json({}) == "{}");
  CHECK(lookup_json({.found = {{"b", 0}, {"a", std::nullopt}, {"c", kMost}}}) ==
        R"({"a":-1,"b":0,"c":18446744073709551615})");
}

TEST_CASE("the response to a lookup can contain the numbers as strings") {
  CHECK(lookup_json({}, true) == "{}");
  CHECK(lookup_json({.found = {{"b", 0}, {"a", std::nullopt}, {"c", kMost}}}, true) ==
        R"({"a":"-1","b":"0","c":"18446744073709551615"})");
}

TEST_CASE("a page lists its sequences in order, and says where the next page begins") {
  CHECK(page_json({}) == R"({"sequences":[],"next":null})");
  ticket::QueryResult result{.found = {{"a", 1}, {"b", kMost}}};
  CHECK(page_json(result) ==
        R"({"sequences":[{"key":"a","last":"1"},{"key":"b","last":"18446744073709551615"}],)"
        R"("next":null})");
  result.more = true;
  CHECK(page_json(result).ends_with(R"(],"next":"b"})"));
}

TEST_CASE("every character of a name survives JSON encoding and decoding") {
  std::string name;
  for (char c = 0; c < 127; ++c) {
    name.push_back(c);
  }
  name += "\x7fä€😀\xe2\x80\xa8";
  const auto object = nlohmann::json::parse(lookup_json({.found = {{name, 3}}}));
  CHECK(object[name] == 3);
  const auto page = nlohmann::json::parse(page_json({.found = {{name, 3}}, .more = true}));
  CHECK(page["sequences"][0]["key"] == name);
  CHECK(page["next"] == name);
}

TEST_CASE("the JSON is valid even if a name is not UTF-8") {
  CHECK(lookup_json({.found = {{"a\xff", 3}}}) == "{\"a\xef\xbf\xbd\":3}");
}

}  // namespace
}  // namespace ticketd::http
