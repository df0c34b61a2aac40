#include "net/access/guard.h"

#include <doctest/doctest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include <memory>
#include <sstream>

namespace ticketd::access {
namespace {

using namespace std::chrono_literals;

/// Captures the log during its lifetime.
class Logged {
 public:
  Logged() : before_(spdlog::default_logger()) {
    const auto sink = std::make_shared<spdlog::sinks::ostream_sink_mt>(text);
    const auto logger = std::make_shared<spdlog::logger>("", sink);
    logger->set_pattern("%v");
    spdlog::set_default_logger(logger);
  }
  ~Logged() { spdlog::set_default_logger(before_); }
  Logged(const Logged&) = delete;
  Logged& operator=(const Logged&) = delete;

  std::ostringstream text;

 private:
  const std::shared_ptr<spdlog::logger> before_;
};

TEST_CASE("wrong tokens are logged at most once per minute for each address") {
  const Logged logged;
  Guard guard;
  const Guard::Clock::time_point start = Guard::Clock::now();
  for (int i = 0; i < 4; ++i) guard.count_wrong_token("a", start + i * 1s);
  guard.count_wrong_token("b", start + 59s);
  guard.count_wrong_token("a", start + 60s);
  CHECK(logged.text.str() ==
        "wrong tokens from a: 1\nwrong tokens from b: 1\nwrong tokens from a: 4\n");
  CHECK(guard.denied(Denial::kWrongToken) == 6);
}

TEST_CASE("a flood of wrong tokens from many addresses is counted, but logging is limited") {
  const Logged logged;
  Guard guard;
  const Guard::Clock::time_point start = Guard::Clock::now();
  for (int i = 0; i < 5'000; ++i) guard.count_wrong_token(std::to_string(i), start);
  CHECK(guard.denied(Denial::kWrongToken) == 5'000);
  const std::string text = logged.text.str();
  CHECK(std::count(text.begin(), text.end(), '\n') == 1'000);
  guard.count_wrong_token("later", start + 1min);
  CHECK(logged.text.str().ends_with("wrong tokens from later: 1\n"));
}

}  // namespace
}  // namespace ticketd::access
