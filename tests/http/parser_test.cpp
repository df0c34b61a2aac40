#include "http/parser/parser.h"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <string>
#include <vector>

#include "tests/http/parse_all.h"

namespace ticketd::http {
namespace {

using namespace std::string_literals;

const std::string kHost = "Host: h:80\r\n";

TEST_CASE("a simple request is parsed, however it is split") {
  check_every_cut("POST /?a=b HTTP/1.1\r\nHost: h:80\r\nAccept: */*\r\n\r\n",
                  {"POST /?a=b host=h:80 keep"});
}

TEST_CASE("a repeated request is parsed once, and outlives the buffer that it arrived in") {
  const std::string request = "POST /a HTTP/1.1\r\nHost: h\r\nIdempotency-Key: k\r\n\r\n";
  Parser parser({});
  std::string buffer = request;
  std::string_view input = buffer;
  const void* target = std::get<Request>(parser.next(input)).target.data();
  buffer.assign(buffer.size(), 'x');
  input = request;
  const Request second = std::get<Request>(parser.next(input));
  CHECK(describe(second) == "POST /a host=h keep 1 keys 'k'");
  CHECK(static_cast<const void*>(second.target.data()) == target);
  CHECK(input.empty());
  CHECK_FALSE(parser.in_request());
}

TEST_CASE("a request that differs from a repeated one in any byte is parsed by itself") {
  const std::string request = "POST /a HTTP/1.1\r\nHost: h\r\nIdempotency-Key: k\r\n\r\n";
  for (std::size_t at = 0; at < request.size(); ++at) {
    std::string twin = request;
    twin[at] = 'z';
    std::vector<std::string> expected = parse_whole(twin + request);
    expected.insert(expected.begin(), 2, parse_whole(request).at(0));
    CHECK(parse_whole(request + request + twin + request) == expected);
  }
}

TEST_CASE("requests with equal heads keep their own bodies, however they are split") {
  const std::string bare = "PUT http://h?q HTTP/1.1\r\nHost: x\r\n\r\n";
  const std::string sized = "PUT /body HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\n";
  const std::string chunked = "PUT /body HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n";
  std::string pipeline;
  std::vector<std::string> expected;
  for (const std::string& request : {bare, bare, sized + "1", sized + "2", chunked + "0\r\n\r\n",
                                     chunked + "1\r\n3\r\n0\r\n\r\n", bare, bare, "\r\n" + bare}) {
    pipeline += request;
    expected.push_back(parse_whole(request).at(0));
  }
  check_every_cut(pipeline, expected);
}

TEST_CASE("consecutive requests are parsed, with and without a body") {
  check_every_cut(
      "POST /1 HTTP/1.1\r\nHost: h\r\n\r\n"
      "POST /2 HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n"
      "POST /3 HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nPOST "
      "GET /6 HTTP/1.1\r\nHost: h\r\n\r\n",
      {"POST /1 host=h keep", "POST /2 host=h keep", "POST /3 host=h keep", "GET /6 host=h keep"});
}

TEST_CASE("a chunked body is read to its end, and not beyond") {
  check_every_cut(
      "POST /4 HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
      "5;a;c=\"d e\"\r\n\r\n\r\n1\r\nA\r\n0123456789\r\n0\r\n\r\n"
      "HEAD /5 HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: Chunked\r\n\r\n"
      "0\r\nA-Trailer: b\r\nHost: x\r\n\r\n"
      "GET /6 HTTP/1.1\r\nHost: h\r\n\r\n",
      {"POST /4 host=h keep", "HEAD /5 host=h keep", "GET /6 host=h keep"});
}

TEST_CASE("Content-Length in a trailer never moves the start of the next request") {
  // HTTP forbids this trailer. llhttp 8 ignores it, and later versions refuse it.
  const std::vector<std::string> ignored{"POST /5 host=h keep", "GET /6 host=h keep"};
  const std::vector<std::string> refused{
      "400 malformed request: Content-Length can't be present with Transfer-Encoding"};
  check_every_cut(
      "POST /5 HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
      "0\r\nContent-Length: 3\r\n\r\n"
      "GET /6 HTTP/1.1\r\nHost: h\r\n\r\n",
      LLHTTP_VERSION_MAJOR < 9 ? ignored : refused);
}

TEST_CASE("empty lines before a request are ignored") {
  check_every_cut("\r\n\r\nPOST / HTTP/1.1\r\nHost: h\r\n\r\n\r\n", {"POST / host=h keep"});
  CHECK(parse_whole("\r") == std::vector<std::string>{"..."});
}

TEST_CASE("an incomplete request is not returned") {
  const std::string head = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\n";
  for (std::size_t size = 1; size <= head.size() + 1; ++size) {
    CAPTURE(size);
    CHECK(parse_whole((head + "xy").substr(0, size)) == std::vector<std::string>{"..."});
  }
}

TEST_CASE("the version and the Connection header decide whether the connection persists") {
  struct Case {
    std::string version, headers, expected;
  };
  for (const Case& c : std::vector<Case>{
           {"1.1", "", "keep"},
           {"1.1", "Connection: close\r\n", "close"},
           {"1.1", "connection: x , CLOSE\t\r\n", "close"},
           {"1.1", "Connection: keep-alive\r\nConnection: close\r\n", "close"},
           {"1.1", "Connection: closed, not-close\r\n", "keep"},
           {"1.0", "", "1.0 close"},
           {"1.0", "Connection: Keep-Alive\r\n", "1.0 keep"},
           {"1.0", "Connection: keep-alive, close\r\n", "1.0 close"},
       }) {
    CAPTURE(c.headers);
    CHECK(parse_whole("POST / HTTP/" + c.version + "\r\nHost: h\r\n" + c.headers + "\r\n") ==
          std::vector{"POST / host=h " + c.expected});
  }
}

TEST_CASE("HTTP/1.0 needs no Host") {
  CHECK(parse_whole("POST / HTTP/1.0\r\n\r\n") ==
        std::vector<std::string>{"POST / host= 1.0 close"});
}

TEST_CASE("newer HTTP/1.x versions are parsed like HTTP/1.1") {
  check_every_cut(
      "POST /1 HTTP/1.2\r\nHost: h\r\n\r\n"
      "POST /2 HTTP/1.9\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nA\r\n0\r\n\r\n"
      "PUT /3 HTTP/1.2\r\nHost: h\r\nContent-Length: 1\r\nConnection: close\r\n\r\n5",
      {"POST /1 host=h keep", "POST /2 host=h keep", "PUT /3 host=h close"});
}

TEST_CASE("an empty Host header is accepted") {
  check_every_cut("POST / HTTP/1.1\r\nHost:\r\n\r\n", {"POST / host= keep"});
  check_every_cut("POST / HTTP/1.1\r\nHost: \t\r\n\r\n", {"POST / host= keep"});
}

TEST_CASE("an absolute target is reduced to its path, and its host replaces the Host header") {
  struct Case {
    std::string target, expected;
  };
  for (const Case& c : std::vector<Case>{{"http://other:1/a?b", "/a?b host=other:1"},
                                         {"HTTP://other", "/ host=other"},
                                         {"https://[::1]:8?q/r", "/?q/r host=[::1]:8"}}) {
    check_every_cut("POST " + c.target + " HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\nx",
                    {"POST " + c.expected + " keep"});
  }
}

TEST_CASE("a target may contain visible ASCII except #, with any method") {
  const auto accepts = [](const std::string& method, int byte) {
    const std::string target = {'/', static_cast<char>(byte), '?', static_cast<char>(byte)};
    return parse_whole(method + " " + target + " HTTP/1.1\r\n" + kHost + "\r\n")
        .at(0)
        .ends_with(target + " host=h:80 keep");
  };
  for (int byte = 0; byte < 256; ++byte) {
    CAPTURE(byte);
    const bool is_valid = byte > ' ' && byte < 0x7f && byte != '#';
    CHECK(accepts("POST", byte) == is_valid);
    CHECK(accepts("PATCH", byte) == is_valid);
  }
}

TEST_CASE("the target * is accepted") {
  CHECK(parse_whole("OPTIONS * HTTP/1.1\r\n" + kHost + "\r\n") ==
        std::vector<std::string>{"OPTIONS * host=h:80 keep"});
}

TEST_CASE("an offer to upgrade the protocol is ignored, with and without a body") {
  check_every_cut(
      "POST /1 HTTP/1.1\r\nHost: h\r\nConnection: Upgrade, HTTP2-Settings\r\n"
      "Upgrade: h2c\r\nHTTP2-Settings: x\r\n\r\n"
      "POST /2 HTTP/1.1\r\nHost: h\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n"
      "Content-Length: 3\r\n\r\nabc"
      "POST /3 HTTP/1.1\r\nHost: h\r\n\r\n",
      {"POST /1 host=h keep", "POST /2 host=h keep", "POST /3 host=h keep"});
}

TEST_CASE("Expect: 100-continue is reported once") {
  const std::string head =
      "POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-Continue\r\nContent-Length: 3\r\n\r\n";
  const std::vector<std::string> expected{"continue", "POST / host=h keep"};
  CHECK(parse_all(head + "abc", head.size(), 1, {}, true) == expected);
  SUBCASE("Expect: 100-continue is ignored if the body has already arrived") {
    CHECK(parse_all(head + "abc", head.size() + 1, 1, {}, true) ==
          std::vector<std::string>{"POST / host=h keep"});
  }
  SUBCASE("Expect: 100-continue is ignored if the request has no body") {
    CHECK(parse_all("POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\n\r\n", 1, 1, {}, true) ==
          std::vector<std::string>{"POST / host=h keep"});
  }
  SUBCASE("Expect: 100-continue is ignored in HTTP/1.0") {
    CHECK(parse_all("POST / HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\nx", 1, 1,
                    {}, true) == std::vector<std::string>{"POST / host= 1.0 close"});
  }
}

TEST_CASE("each request has its own body") {
  check_every_cut(
      "PUT /body1 HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\n\r\n\0 2"
      "PUT /body2 HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nab"
      "PUT /body3 HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
      "2;x=y\r\nab\r\n3\r\n\r\nc\r\n0\r\nTrailer: d\r\n\r\n"
      "DELETE /body4 HTTP/1.1\r\nHost: h\r\n\r\n"s,
      {"PUT /body1 host=h keep body '\r\n\0 2'"s, "PUT /body2 host=h keep body 'ab'",
       "PUT /body3 host=h keep body 'ab\r\nc'", "DELETE /body4 host=h keep"});
}

TEST_CASE("the parser returns the headers that the server uses, with and without a body") {
  check_every_cut(
      "PUT / HTTP/1.1\r\nHost: h\r\nidempotency-key: \t a b \r\nACCEPT: application/json;q=0.5\r\n"
      "Accept: text/plain;q=0.4\r\n\r\n"
      "POST /body HTTP/1.1\r\nHost: h\r\nIdempotency-Key: k\r\nIdempotency-Key: l\r\n"
      "Origin: http://shop\r\nContent-Type: text/plain; x\r\nContent-Length: 1\r\n\r\nx"
      "POST / HTTP/1.1\r\nHost: h\r\nIdempotency-Key:\r\n"
      "Content-Type: Application/X-WWW-form-urlencoded;charset=utf-8\r\n\r\n",
      {"PUT / host=h keep json 1 keys 'a b'",
       "POST /body host=h keep no form 2 keys 'l' from http://shop body 'x'",
       "POST / host=h keep 1 keys ''"});
}

TEST_CASE("trailers are ignored") {
  check_every_cut(
      "PUT /body HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n5\r\n0\r\n"
      "Idempotency-Key: k\r\nAccept: application/json\r\nContent-Type: x/y\r\n\r\n",
      {"PUT /body host=h keep body '5'"});
}

TEST_CASE("random bytes give the same result, however they are split") {
  const std::vector<std::string> words{"POST",
                                       " ",
                                       "/",
                                       "HTTP/1.1",
                                       "\r\n",
                                       "\r",
                                       "\n",
                                       "Host: h",
                                       ":",
                                       "x",
                                       "5",
                                       "0",
                                       "a",
                                       ";",
                                       "\r\n\r\n",
                                       "Content-Length: 5",
                                       "\t",
                                       "POST / HTTP/1.1\r\nHost: h\r\n",
                                       "PUT /body HTTP/1.1\r\nHost: h\r\n",
                                       "Transfer-Encoding: chunked"};
  CHECK(rc::check([&](const std::vector<std::size_t>& choices) {
    std::string bytes = "POST / HTTP/1.1\r\nHost: h\r\n";
    for (const std::size_t choice : choices) {
      bytes += words[choice % words.size()];
    }
    const auto strip = [](std::vector<std::string> lines) {
      // Which of two errors is found first may depend on how the input is split.
      for (std::string& line : lines) {
        if (line.starts_with("4") || line.starts_with("5")) line.resize(1);
      }
      return lines;
    };
    RC_ASSERT(strip(parse_all(bytes, 1, 1)) == strip(parse_whole(bytes)));
  }));
}

}  // namespace
}  // namespace ticketd::http
