// The memory that large bodies reserve while they arrive.
#include <doctest/doctest.h>

#include <string>

#include "http/exchange.h"
#include "tests/http/server_fixture.h"

namespace ticketd::http {
namespace {

TEST_CASE_FIXTURE(ServerFixture, "a large body gives its memory back, however it ends") {
  Options options;
  options.message = {.body_bytes = 4, .batch_bytes = 9};
  server = Server::open(loop, options, monitor).value();
  server->start({{.path = "/{name}",
                  .answer = [](const Exchange& exchange) { exchange.answer({.body = "taken"}); },
                  .takes_batch = true,
                  .needs = access::Permission::kTake}});
  const std::string chunked = "Transfer-Encoding: chunked\r\n\r\n5\r\n12345\r\n";
  const struct {
    std::size_t budget;
    /// The beginning reserves 5 bytes. Without a rest, the client disconnects.
    std::string beginning, rest, response;
  } ends[] = {
      {5, "Content-Length: 5\r\n\r\n", "12345", "taken"},
      {9, chunked, "4\r\n6789\r\n0\r\n\r\n", "taken"},
      {8, chunked, "4\r\n", "HTTP/1.1 503"},
      {99, chunked, "5\r\n", "HTTP/1.1 413"},
      {9, chunked, "no size\r\n", "HTTP/1.1 400"},
      {9, chunked, "", ""},
  };
  auto client = connect();
  for (const auto& end : ends) {
    CAPTURE(end.rest);
    const std::size_t& free_bytes = options.budget->free_bytes = end.budget;
    for (int round = 0; round < 2; ++round) {
      client->received.clear();
      client->send("POST /s HTTP/1.1\r\nHost: h\r\n" + end.beginning);
      REQUIRE(until([&] { return free_bytes == end.budget - 5; }));
      if (!end.rest.empty()) {
        client->send(end.rest);
        REQUIRE(client->wait_for(end.response));
        CHECK(free_bytes == end.budget);
      }
      if (end.response != "taken") client = connect();
      REQUIRE(until([&] { return free_bytes == end.budget; }));
    }
  }
}

}  // namespace
}  // namespace ticketd::http
