// The order of commands for series.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "services/call_encoding.h"
#include "services/series/encoding.h"
#include "tests/redis/server_fixture.h"
#include "tests/services/series/largest.h"

namespace ticketd::redis {
namespace {

/// A service that replies with the reference of each request, when the test says so.
struct ServiceFixture : ServerFixture {
  ServiceFixture() {
    series_api.ask_together = [this](const std::vector<series::Request>& all,
                                     SeriesApi::GroupDone its_done) {
      CHECK((running.empty() && lookups.empty()));
      for (const series::Request& each : all) running += std::get<series::Take>(each).reference;
      done = std::move(its_done);
    };
    series_api.ask = [this](const series::Request& find, const series::Done& its_done) {
      CHECK(running.empty());
      const std::string reference = std::get<series::Find>(find).references.at(0);
      lookups.emplace_back([=] {
        its_done(series::Outcome{.series = {series::Summary{}},
                                 .documents = {{.number = 1, .text = reference}}});
      });
    };
  }

  /// Waits for the next call of the service, answers it, and returns its references.
  std::string answer_next() {
    REQUIRE(until([this] { return !running.empty(); }));
    std::string letters = std::exchange(running, {});
    std::vector<series::Answer> answers;
    for (const char letter : letters) {
      answers.emplace_back(series::Outcome{.documents = {{.number = 1, .text = {letter}}}});
    }
    std::exchange(done, {})(answers);
    return letters;
  }
  static std::string replies(const std::string& letters) {
    std::string all;
    for (const char letter : letters) all += bulk({letter});
    return all;
  }
  static std::string takes(const std::string& letters) {
    std::string requests;
    for (const char letter : letters) requests += std::string("SERIES.TAKE s ") + letter + "\r\n";
    return requests;
  }

  /// Each reference is one letter.
  std::string running;
  SeriesApi::GroupDone done;
  /// Each function answers a running lookup.
  std::vector<std::function<void()>> lookups;
};

TEST_CASE_FIXTURE(ServiceFixture, "pipelined takes of a series run together, one group at a time") {
  start_limited({.output_bytes = 1 << 20});
  const auto client = connect();
  const std::string full = std::string(services::kGroupRequestsMax - 2, 'a') + "bc";
  client->send(takes(full + "d") + "SERIES.GET s e\r\nSERIES.GET s f\r\n" + takes("gh") +
               "TICKET\r\n" + takes("i"));
  client->half_close();
  CHECK(answer_next() == full);
  CHECK(answer_next() == "d");
  REQUIRE(lookups.size() == 2);
  while (!lookups.empty()) {
    const auto answer = std::move(lookups.back());
    lookups.pop_back();
    answer();
  }
  service.hold = true;
  CHECK(service.waiting.empty());
  CHECK(answer_next() == "gh");
  REQUIRE(service.waiting.size() == 1);
  CHECK(running.empty());
  std::exchange(service.waiting, {}).front()(ticket::Done{5, 1});
  CHECK(answer_next() == "i");
  REQUIRE(client->wait_for_end());
  CHECK(client->received == replies(full + "defgh") + "+5\r\n" + replies("i"));
}

TEST_CASE_FIXTURE(ServiceFixture,
                  "a group of takes stays within the memory limit of a connection") {
  start_limited({.output_bytes = 8 << 10});
  const auto client = connect();
  client->send(takes("abcde"));
  for (const std::string group : {"ab", "cd", "e"}) CHECK(answer_next() == group);
}

TEST_CASE_FIXTURE(ServiceFixture, "a take reserves room for the largest request and reply") {
  using namespace series::largest;
  const series::Take take{kText,       kText,          kPeriod,
                          kStamp.user, kDocument.date, kDocument.fingerprint};
  start_limited({.output_bytes = sizeof take + encode(take).size() + kRefusal.message.size()});
  const auto client = connect();
  client->send(takes("ab"));
  CHECK(answer_next() == "a");
}

TEST_CASE_FIXTURE(ServiceFixture, "a group of takes may be answered after the server is gone") {
  start();
  const auto client = connect();
  client->send(takes("abc") + "SERIES.GET s d\r\n");
  REQUIRE(until([this] { return !running.empty(); }));
  server.reset();
  CHECK(answer_next() == "abc");
  CHECK(running.empty());
}

}  // namespace
}  // namespace ticketd::redis
