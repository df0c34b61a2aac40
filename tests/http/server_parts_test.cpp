// Responses that are sent in parts, and files with names.
#include <doctest/doctest.h>

#include <string>

#include "http/exchange.h"
#include "tests/http/server_fixture.h"

namespace ticketd::http {
namespace {

/// Serves /parts, which consists of `count` copies of `part`.
struct PartsFixture : ServerFixture {
  PartsFixture() {
    server = Server::open(loop, options, monitor).value();
    const auto begin = [this](const Exchange& exchange) {
      const Response first{.body = part, .is_partial = true, .partial_bytes = count * part.size()};
      exchange.later(nullptr, 0).send_first_part(first, after(1));
    };
    server->start({{.path = "/parts", .method = Method::kGet, .answer = begin}});
  }
  Reply::NextPart after(std::size_t sent) {
    if (sent == count) return nullptr;
    return [this, sent](const Reply& reply) {
      ++asked;
      sent == breaks_after ? reply.break_off() : reply.send_part(part, after(sent + 1));
    };
  }

  Options options;
  std::string part = "0123456789";
  std::size_t count = 2;
  std::size_t breaks_after = 0;
  std::size_t asked = 0;
};

const std::string kGetParts = "GET /parts HTTP/1.1\r\nHost: h\r\n\r\n";
const std::string kTwoChunks = "a\r\n0123456789\r\na\r\n0123456789\r\n0\r\n\r\n";

TEST_CASE_FIXTURE(PartsFixture, "parts are chunks, and later responses wait for the last one") {
  const std::string all = exchange(kGetParts + kGetParts + last_request("GET /livez"));
  CHECK(header(all, "Transfer-Encoding") == "chunked");
  CHECK(header(all, "Content-Length") == "");
  REQUIRE(body_of(all).starts_with(kTwoChunks + "HTTP/1.1 200"));
  const std::string second = body_of(all).substr(kTwoChunks.size());
  CHECK(body_of(second).starts_with(kTwoChunks + "HTTP/1.1 200"));
  CHECK(all.ends_with("ok\n"));
}

TEST_CASE_FIXTURE(PartsFixture, "parts go on while the pipeline behind them is full") {
  std::string requests = kGetParts;
  for (std::size_t i = 0; i < 2 * options.limits.pipeline; ++i) {
    requests += "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n";
  }
  CHECK(body_of(exchange(requests + last_request("GET /livez"))).starts_with(kTwoChunks));
}

TEST_CASE_FIXTURE(PartsFixture, "HEAD asks for no further part") {
  CHECK(body_of(exchange(last_request("HEAD /parts"))) == "");
  CHECK(asked == 0);
}

TEST_CASE_FIXTURE(PartsFixture, "HTTP/1.0 gets the size instead of chunks") {
  const std::string all = exchange("GET /parts HTTP/1.0\r\n\r\n");
  CHECK(header(all, "Content-Length") == "20");
  CHECK(body_of(all) == part + part);
}

TEST_CASE_FIXTURE(PartsFixture, "a body that breaks off has no last chunk, and nothing follows") {
  breaks_after = 1;
  const auto client = connect();
  client->send(kGetParts + last_request("GET /livez"));
  REQUIRE(until([&] { return client->ended || client->reset; }));
  CHECK(!client->received.contains("\r\n0\r\n"));
  CHECK(!client->received.contains("ok"));
}

TEST_CASE_FIXTURE(PartsFixture, "parts are made only as fast as the client reads them") {
  part.assign(1 << 20, 'x');
  count = 40;
  const auto client = connect(false);
  client->send(last_request("GET /parts"));
  loop.run_for(200ms);
  CHECK(asked < count / 2);
  client->read();
  REQUIRE(client->wait_for_end());
  CHECK(asked == count - 1);
  CHECK(client->received.ends_with("x\r\n0\r\n\r\n"));
}

TEST_CASE("the name of a file cannot leave its header, or name a directory") {
  const auto disposition = [](const std::string& name) {
    std::string bytes;
    ResponseWriter("test").write(bytes, {.file_name = name}, {});
    return header(bytes, "Content-Disposition");
  };
  CHECK(disposition("invoices-2026.csv") == "attachment; filename=\"invoices-2026.csv\"");
  CHECK(disposition("../a\"\r\nb;%.csv") == "attachment; filename=\".._a___b__.csv\"");
  CHECK(disposition("M\u00fcller.csv") ==
        "attachment; filename=\"M__ller.csv\"; filename*=UTF-8''M%C3%BCller.csv");
}

}  // namespace
}  // namespace ticketd::http
