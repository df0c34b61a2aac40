// The order of commands that a service brings along.
#include <doctest/doctest.h>

#include <any>
#include <cstddef>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

/// A service that replies with the reference of each request, when the test says so.
struct ServiceFixture : ServerFixture {
  ServiceFixture() {
    const auto parse = [](Arguments arguments, access::Principal& /*who*/) -> Result<std::any> {
      return std::any(std::string(arguments[2]));
    };
    const auto run = [this](std::span<std::any> requests, ServiceCommand::Done its_done) {
      CHECK(running.empty());
      for (const std::any& each : requests) running += std::any_cast<std::string>(each);
      done = std::move(its_done);
    };
    service_commands = {{"SERIES.TAKE", {parse, run, 100, 3}}, {"SERIES.GET", {parse, run, 100}}};
  }

  /// Waits for the next call of the service, answers it, and returns its references.
  std::string answer_next() {
    REQUIRE(until([this] { return !running.empty(); }));
    std::string letters = std::exchange(running, {});
    const ServiceCommand::Done answer = std::move(done);
    for (std::size_t i = 0; i < letters.size(); ++i) {
      answer(i, metrics::Outcome::kDone,
             [&](ReplyWriter& reply) { reply.simple(letters.substr(i, 1)); });
    }
    return letters;
  }
  static std::string takes(const std::string& letters) {
    std::string requests;
    for (const char letter : letters) requests += std::string("SERIES.TAKE s ") + letter + "\r\n";
    return requests;
  }

  /// Each reference is one letter.
  std::string running;
  ServiceCommand::Done done;
};

TEST_CASE_FIXTURE(ServiceFixture, "pipelined takes of a series run together, one group at a time") {
  start();
  const auto client = connect();
  client->send(takes("abcd") + "SERIES.GET s e\r\nSERIES.GET s f\r\n" + takes("gh") + "TICKET\r\n" +
               takes("i"));
  client->half_close();
  for (const std::string group : {"abc", "d", "e", "f"}) CHECK(answer_next() == group);
  service.hold = true;
  CHECK(service.waiting.empty());
  CHECK(answer_next() == "gh");
  REQUIRE(service.waiting.size() == 1);
  CHECK(running.empty());
  std::exchange(service.waiting, {}).front()(ticket::Done{5, 1});
  CHECK(answer_next() == "i");
  REQUIRE(client->wait_for_end());
  CHECK(client->received == "+a\r\n+b\r\n+c\r\n+d\r\n+e\r\n+f\r\n+g\r\n+h\r\n+5\r\n+i\r\n");
}

TEST_CASE_FIXTURE(ServiceFixture,
                  "a group of takes stays within the memory limit of a connection") {
  start_limited({.output_bytes = 200});
  const auto client = connect();
  client->send(takes("abcde"));
  for (const std::string group : {"ab", "cd", "e"}) CHECK(answer_next() == group);
}

TEST_CASE_FIXTURE(ServiceFixture, "a group of takes may be answered after the server is gone") {
  start();
  const auto client = connect();
  client->send(takes("abcd"));
  REQUIRE(until([this] { return !running.empty(); }));
  server.reset();
  CHECK(answer_next() == "abc");
  CHECK(running.empty());
}

}  // namespace
}  // namespace ticketd::redis
