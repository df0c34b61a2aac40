// The debug log gives the reasons for retries and handovers.
#include <doctest/doctest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "base/log/logger.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

/// Node 1 leads three members, which share one debug log.
struct Debugged : Three {
  Debugged() {
    world.run_for(2 * kSecond);
    REQUIRE(await_leader() == 1);
    spdlog::set_default_logger(std::make_shared<spdlog::logger>(
        "test", std::make_shared<spdlog::sinks::ostream_sink_st>(log)));
    spdlog::set_level(spdlog::level::debug);
  }
  ~Debugged() {
    spdlog::set_default_logger(usual_logger);
    spdlog::set_level(spdlog::level::off);
  }
  Debugged(const Debugged&) = delete;
  Debugged& operator=(const Debugged&) = delete;

  ticket::Answer forward(std::uint64_t id, ticket::Request request = {}) {
    std::optional<ticket::Answer> answer;
    at(id).tickets->ask(std::move(request), ticket::IfFollower::kForward,
                        [&answer](ticket::Answer given) { answer = std::move(given); });
    REQUIRE(world.run_until([&answer] { return answer.has_value(); }));
    return answer.value();
  }
  std::size_t lines_with(std::string_view words) const {
    std::istringstream lines(log.str());
    std::size_t count = 0;
    for (std::string line; std::getline(lines, line);) {
      if (line.contains(words)) ++count;
    }
    return count;
  }

  const std::shared_ptr<spdlog::logger> usual_logger = spdlog::default_logger();
  std::ostringstream log;
};

TEST_CASE_FIXTURE(Debugged, "a debug statement evaluates its arguments only if it is logged") {
  int evaluations = 0;
  LOG_DEBUG("evaluation {}", ++evaluations);
  spdlog::set_level(spdlog::level::info);
  LOG_DEBUG("evaluation {}", ++evaluations);
  CHECK(evaluations == 1);
  CHECK(lines_with("evaluation") == 1);
}

TEST_CASE_FIXTURE(Debugged, "a healthy cluster writes no debug lines for its requests") {
  for (const std::uint64_t id : {1U, 2U, 3U})
    CHECK(std::holds_alternative<ticket::Done>(forward(id)));
  world.run_for(10 * kSecond);
  CHECK(log.str().empty());
}

TEST_CASE_FIXTURE(Debugged, "the debug log says whether a call to a frozen leader is repeated") {
  freeze(1);
  SUBCASE("with a key") {
    CHECK(std::holds_alternative<ticket::Done>(forward(2, {.key = "k"})));
    CHECK(lines_with("retrying a forwarded change: the leader changed before a reply arrived; it "
                     "is safe to do twice") == 1);
    CHECK(lines_with("giving up") == 0);
  }
  SUBCASE("without a key") {
    CHECK(std::holds_alternative<services::Unknown>(forward(2)));
    CHECK(lines_with("giving up a forwarded change: the leader changed before a reply arrived; it "
                     "may have been done") == 1);
    CHECK(lines_with("retrying") == 0);
  }
}

TEST_CASE_FIXTURE(Debugged, "a call that is repeated for one reason is logged once") {
  crash(1);
  crash(3);
  REQUIRE(world.run_until([this] { return !at(2).replica->node().leader(); }));
  world.run_for(1'000);
  bool is_answered = false;
  at(2).replica->ask_leader(net::MembersCall{}, kSecond,
                            [&is_answered](const net::Reply&) { is_answered = true; });
  REQUIRE(world.run_until([&is_answered] { return is_answered; }));
  CHECK(lines_with("retrying a call to the leader: no leader is known") == 1);
  CHECK(lines_with("giving up a call to the leader") == 1);
}

TEST_CASE_FIXTURE(Debugged, "a leader in trouble says once why it stays, and then how it leaves") {
  for (const std::uint64_t id : {2U, 3U, 1U}) {
    at(id).loop->alarm_delay = 120'000;
    world.run_for(5 * kSecond);
  }
  CHECK(lines_with("keeping leadership despite a lack of processor time: no other voter") == 1);
  at(3).loop->alarm_delay = 0;
  world.run_for(10 * kSecond);
  REQUIRE(await_leader() == 3);
  for (const char* words : {"handing over to node 3", "node 1 hands over to this node: asking",
                            "the leader hands over to it", "preferring other leaders for"}) {
    CHECK_MESSAGE(lines_with(words) > 0, words, " is not in\n", log.str());
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
