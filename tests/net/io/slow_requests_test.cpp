#include "net/io/slow_requests.h"

#include <doctest/doctest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <memory>
#include <sstream>
#include <string>

namespace ticketd::io {
namespace {

using namespace std::chrono_literals;
using metrics::Clock;
using metrics::Operation;

/// Captures the log in a string.
struct SlowLog {
  SlowLog() : before(spdlog::default_logger()) {
    auto sink = std::make_shared<spdlog::sinks::ostream_sink_st>(log);
    auto logger = std::make_shared<spdlog::logger>("", std::move(sink));
    logger->set_pattern("%v");
    spdlog::set_default_logger(std::move(logger));
    slow.set_limit(250ms);
    slow.set_entry([this] { return answering; });
  }
  ~SlowLog() { spdlog::set_default_logger(before); }

  SlowRequests::Request request(const Operation* operation = &metrics::kTake) const {
    return {{operation, metrics::Outcome::kDone, came},
            "http",
            asio::ip::make_address("::ffff:10.0.0.7"),
            {"sequence", "invoices"}};
  }
  bool is_slow(Clock::time_point since) const {
    return slow.is_slow({&metrics::kTake, metrics::Outcome::kDone, since});
  }

  std::ostringstream log;
  const std::shared_ptr<spdlog::logger> before;
  asio::io_context loop;
  SlowRequests slow{loop};
  const Clock::time_point came = Clock::now();
  /// The times of the example in docs/operating/monitoring.md.
  const metrics::EntryTimes entry{came + 3ms, came + 793ms, came + 808ms, came + 808ms};
  const metrics::EntryTimes* answering = &entry;
};

TEST_CASE_FIXTURE(SlowLog, "a slow request is logged with a breakdown of its time") {
  slow.log(request());
  CHECK(
      log.str() ==
      "slow take of \"invoices\" over http from 10.0.0.7: 808 ms: queued 3, disk 790, majority 15, "
      "applied 0\n");
}

TEST_CASE_FIXTURE(SlowLog, "for a read or a forwarded request, only the total time is logged") {
  slow.log(request(&metrics::kRead));
  CHECK(log.str() == "slow read of \"invoices\" over http from 10.0.0.7: 808 ms\n");
  answering = nullptr;
  log.str("");
  SlowRequests::Request forwarded = request();
  forwarded.counted.came -= 5s;
  slow.log(forwarded);  // without an entry, this reads the real clock
  const auto longest = (Clock::now() - forwarded.counted.came) / 1ms;
  const std::string prefix = "slow take of \"invoices\" over http from 10.0.0.7: ";
  const long took = std::stol(log.str().substr(prefix.size()));
  CHECK(log.str() == prefix + std::to_string(took) + " ms\n");
  CHECK((5000 <= took && took <= longest));
}

TEST_CASE_FIXTURE(SlowLog, "a line break in the name of a sequence is escaped") {
  SlowRequests::Request hostile = request();
  hostile.subject.name = "a\nb";
  slow.log(hostile);
  CHECK(log.str().contains("of \"a\\x0ab\" over"));
}

TEST_CASE_FIXTURE(
    SlowLog, "a request counts as slow once it reaches the time limit, unless the limit is 0") {
  CHECK(is_slow(came));
  CHECK_FALSE(slow.is_slow({nullptr, metrics::Outcome::kDone, came}));
  slow.set_limit(809ms);
  CHECK_FALSE(is_slow(came));
  slow.set_limit(0ms);
  CHECK_FALSE(is_slow(came));
  slow.set_limit(250ms);
  answering = nullptr;
  CHECK(is_slow(came - 250ms));
  slow.set_limit(1h);
  CHECK_FALSE(is_slow(came - 30min));
}

TEST_CASE_FIXTURE(SlowLog, "after ten slow requests in a second, further ones are only counted") {
  for (int i = 0; i < 17; ++i) slow.log(request());
  loop.run();
  const std::string lines = log.str();
  CHECK(std::count(lines.begin(), lines.end(), '\n') == 11);
  CHECK(lines.ends_with("7 more slow requests in the last second were not logged\n"));
  slow.log(request());
  CHECK(log.str().size() > lines.size());
}

}  // namespace
}  // namespace ticketd::io
