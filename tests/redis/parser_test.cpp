#include "redis/parser.h"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <string>
#include <vector>

#include "tests/redis/parse_all.h"

namespace ticketd::redis {
namespace {

/// Checks the result for every split into two pieces, and byte by byte.
void check_every_cut(const std::string& bytes, const Read& expected,
                     const RequestLimits& limits = {}) {
  CAPTURE(bytes);
  REQUIRE(parse_whole(bytes, limits).requests == expected.requests);
  REQUIRE(parse_whole(bytes, limits).end == expected.end);
  for (std::size_t cut = 1; cut < bytes.size(); ++cut) {
    CAPTURE(cut);
    CHECK(parse_all(bytes, cut, bytes.size(), limits) == expected);
  }
  CHECK(parse_all(bytes, 1, 1, limits) == expected);
}

void check_requests(const std::string& bytes, const std::vector<Words>& expected) {
  check_every_cut(bytes, {expected, ""});
}

void check_wrong(const std::string& bytes, const std::string& why,
                 const RequestLimits& limits = {}) {
  check_every_cut(bytes, {{}, "!" + why}, limits);
}

TEST_CASE("an array of bulk strings is a request") {
  check_requests("*1\r\n$6\r\nTICKET\r\n", {{"TICKET"}});
  check_requests("*2\r\n$4\r\nPING\r\n$0\r\n\r\n", {{"PING", ""}});
  check_requests(std::string("*2\r\n$4\r\nECHO\r\n$6\r\n\r\n\0*1\n\r\n", 26),
                 {{"ECHO", std::string("\r\n\0*1\n", 6)}});
}

TEST_CASE("arrays and inline requests may follow each other") {
  check_requests("*1\r\n$6\r\nTICKET\r\nticket a\r\n*1\r\n$4\r\nPING\r\nQUIT\n",
                 {{"TICKET"}, {"ticket", "a"}, {"PING"}, {"QUIT"}});
}

TEST_CASE("empty requests are skipped") {
  check_requests("*0\r\n\r\n\n  \r\n*-1\r\n*1\r\n$4\r\nPING\r\n", {{"PING"}});
}

TEST_CASE("an incomplete request is not returned") {
  for (const std::string bytes : {"*", "*1\r", "*1\r\n", "*1\r\n$4\r\nPI", "*1\r\n$4\r\nPING\r",
                                  "PING", "PING \"a", "*2\r\n$4\r\nPING\r\n$"}) {
    check_every_cut(bytes, {{}, "..."});
  }
}

TEST_CASE("invalid lengths are refused with the same errors as in Redis") {
  for (const char* count : {"x", "1x", " 1", "1 ", "", "+1", "99999999999999999999", "65"}) {
    check_wrong("*" + std::string(count) + "\r\n", "invalid multibulk length");
  }
  for (const char* length : {"x", "-1", "", "1.5", "16385", "-0x"}) {
    check_wrong("*1\r\n$" + std::string(length) + "\r\n", "invalid bulk length");
  }
  check_wrong("*1\n", "invalid multibulk length");
  check_wrong("*1\r\n$1\n", "invalid bulk length");
}

TEST_CASE("an array with anything but bulk strings is refused") {
  check_wrong("*1\r\n:1\r\n", "expected '$', got ':'");
  check_wrong("*2\r\n$4\r\nPING\r\n*1\r\n", "expected '$', got '*'");
  check_wrong("*1\r\n\r\n", "expected '$', got '?'");
}

TEST_CASE("a length with too many digits is refused without waiting for the end of the line") {
  check_wrong("*" + std::string(31, '1'), "too big mbulk count string");
  check_wrong("*1\r\n$" + std::string(31, '1'), "too big bulk count string");
}

TEST_CASE("a bulk string that is longer than its declared length is refused") {
  check_wrong("*1\r\n$3\r\nPING\r\n", "expected CRLF after a bulk string");
  check_wrong("*1\r\n$4\r\nPING\n\n", "expected CRLF after a bulk string");
}

TEST_CASE("the parser returns the requests that precede an error") {
  check_every_cut("PING\r\n*1\r\n$4\r\nQUIT\r\n*1\r\n+\r\n",
                  {{{"PING"}, {"QUIT"}}, "!expected '$', got '+'"});
}

TEST_CASE("a request exactly at a limit is accepted, and a larger one is refused") {
  const RequestLimits limits{.arguments = 3, .argument_bytes = 5, .request_bytes = 30};
  check_every_cut(written({"a", "b", "c"}), {{{"a", "b", "c"}}, ""}, limits);
  check_wrong("*4\r\n", "invalid multibulk length", limits);
  check_every_cut(written({"abcde"}), {{{"abcde"}}, ""}, limits);
  check_wrong("*1\r\n$6\r\n", "invalid bulk length", limits);
  const std::string fits = written({"abcde", "abcde", "ab"});  // 4 + 11 + 11 + 8 bytes
  check_every_cut(fits, {{{"abcde", "abcde", "ab"}}, ""}, {3, 5, fits.size()});
  check_wrong(fits, "too big request", {3, 5, fits.size() - 1});
}

TEST_CASE("the bytes that telnet sends for Ctrl-C are ignored") {
  const Read read = parse_whole("\xff\xf4\xff\xfd\x06TICKET \xc3\xa9\r\n\xff\xf4\r\nPING\r\n");
  CHECK(read.requests == std::vector<Words>{{"TICKET", "\xc3\xa9"}, {"PING"}});
}

TEST_CASE("an inline request has the same limits as an array") {
  const RequestLimits limits{.arguments = 3, .argument_bytes = 5, .request_bytes = 10};
  check_every_cut("a b c    \r\n", {{{"a", "b", "c"}}, ""}, limits);
  check_wrong("a b c d\r\n", "too many arguments in an inline request", limits);
  check_wrong("abcdefghijk", "too big inline request", limits);
  check_wrong("abcdefghij\r\n", "too big inline request", limits);
}

TEST_CASE("an inline request without its closing quote is refused") {
  check_wrong("ECHO \"a\r\n", "unbalanced quotes in request");
  check_wrong("ECHO 'a'b\r\n", "unbalanced quotes in request");
}

TEST_CASE("take_repeats() consumes complete repetitions of the last request, up to a limit") {
  const std::string a = written({"TICKET", "a"});
  const std::string bytes = a + a + a + a.substr(0, a.size() - 1);
  Parser parser(RequestLimits{});
  std::string_view input(bytes);
  CHECK(parser.take_repeats(input, 9) == 0);  // there was no request yet
  REQUIRE(std::holds_alternative<Arguments>(parser.next(input)));
  CHECK(parser.take_repeats(input, 1) == 1);
  CHECK(parser.take_repeats(input, 9) == 1);
  CHECK(input == a.substr(0, a.size() - 1));
  CHECK_FALSE(parser.in_request());
  REQUIRE(std::holds_alternative<NeedMore>(parser.next(input)));
  const std::string rest = "\n" + a;
  input = rest;
  REQUIRE(std::holds_alternative<Arguments>(parser.next(input)));
  CHECK(parser.take_repeats(input, 9) == 0);  // the request arrived in two pieces
  CHECK(input == a);
}

TEST_CASE("encoded requests are parsed correctly, however they are split") {
  CHECK(rc::check("round trip", [] {
    const auto distinct = *rc::gen::container<std::vector<Words>>(
        rc::gen::nonEmpty(rc::gen::resize(8, rc::gen::arbitrary<Words>())));
    std::vector<Words> requests;
    for (const Words& words : distinct) {
      requests.insert(requests.end(), *rc::gen::inRange<std::size_t>(1, 5), words);
    }
    std::string bytes;
    for (const Words& words : requests) {
      bytes += written(words);
    }
    RC_PRE(!bytes.empty());
    const auto first = *rc::gen::inRange<std::size_t>(1, bytes.size() + 1);
    const auto size = *rc::gen::inRange<std::size_t>(1, bytes.size() + 1);
    RC_ASSERT(parse_whole(bytes).requests == requests);
    RC_ASSERT((parse_all(bytes, first, size) == Read{requests, ""}));
    RC_ASSERT((parse_all(bytes, 1, 1) == Read{requests, ""}));
  }));
}

TEST_CASE("random bytes give the same result, however they are split") {
  const RequestLimits limits{.arguments = 4, .argument_bytes = 12, .request_bytes = 40};
  CHECK(rc::check("any cut", [&] {
    // Prefers bytes that have a meaning in the protocol.
    const auto bytes = *rc::gen::container<std::string>(
        rc::gen::oneOf(rc::gen::arbitrary<char>(),
                       rc::gen::elementOf(std::string("*$*$\r\n\r\n0123456789-\"'\\x abTICKET"))));
    RC_PRE(!bytes.empty());
    const auto first = *rc::gen::inRange<std::size_t>(1, bytes.size() + 1);
    const auto size = *rc::gen::inRange<std::size_t>(1, bytes.size() + 1);
    const Read whole = parse_whole(bytes, limits);
    RC_ASSERT(parse_all(bytes, first, size, limits) == whole);
    RC_ASSERT(parse_all(bytes, 1, 1, limits) == whole);
    Read twice = whole;
    twice.requests.insert(twice.requests.end(), whole.requests.begin(), whole.requests.end());
    if (whole.end.empty()) {
      RC_ASSERT(parse_whole(bytes + bytes, limits) == twice);
    }
  }));
}

TEST_CASE("a batch has its own exact limits, in pieces of any size") {
  const Words largest{"SERIES.MTAKE", "s", "REF", std::string(90, 'a'), "REF", "b"};
  const RequestLimits limits{.arguments = 3,
                             .request_bytes = 40,
                             .batch_arguments = largest.size(),
                             .batch_bytes = written(largest).size()};
  const auto admit = [](std::string_view name, std::size_t /*bytes*/) {
    return name == "s" ? Status() : Status(Error{"no"});
  };
  for (std::size_t size = 1; size < 2 * limits.batch_bytes; ++size) {
    const auto end_of = [&](const Words& second) {
      const Read read = parse_all(written(largest) + written(second), size, size, limits, admit);
      CHECK(read.requests.at(0) == largest);
      return read.end;
    };
    CHECK(end_of(largest) == "");
    CHECK(end_of({"SERIES.MTAKE", "s", "REF", largest[3], "REF", "bb"}) == "!refused");
    CHECK(end_of({"SERIES.MTAKE", "s", "REF", "a", "REF", "b", "c"}) == "!refused");
    CHECK(end_of({"SERIES.MTAKE", "other", "REF", "a"}) == "!refused");
    CHECK(end_of({"MGET", "a", "b", "c"}) == "!invalid multibulk length");
    CHECK(end_of({"ECHO", largest[3]}) == "!too big request");
  }
}

}  // namespace
}  // namespace ticketd::redis
