#include "base/metrics/traffic.h"

#include <doctest/doctest.h>

namespace ticketd::metrics {
namespace {

TrafficHistory::Second second(std::uint64_t tickets, std::uint64_t quick = 0,
                              std::uint64_t slow = 0) {
  TrafficHistory::Second second{.known = true, .tickets = tickets};
  second.answers.durations[0] = quick;
  second.answers.durations[7] = slow;
  return second;
}

TEST_CASE("an empty TrafficHistory has no data") {
  const TrafficHistory book;
  CHECK(book.last_minute() == Traffic{});
  CHECK(book.steps() == std::vector<Traffic>(TrafficHistory::kSteps));
}

TEST_CASE("last_minute() ignores older data and seconds without data") {
  TrafficHistory book;
  book.add(100, second(1'000));
  book.add(101, second(10));
  book.add(150, second(20));
  book.add(160, second(30));
  const Traffic minute = book.last_minute();
  CHECK(minute.seconds == 3);
  CHECK(minute.tickets_per_second() == 20);
}

TEST_CASE("a TrafficHistory forgets old data, even after a long pause") {
  TrafficHistory book;
  book.add(0, second(5));
  book.add(TrafficHistory::kSeconds - 1, second(7));
  CHECK(book.steps().front().tickets == 5);
  CHECK(book.steps().back().tickets == 7);
  book.add(10'000'000, second(9));
  std::uint64_t tickets = 0;
  for (const Traffic& step : book.steps()) tickets += step.tickets;
  CHECK(tickets + book.last_minute().tickets == 9);
}

TEST_CASE("the ticket count of a completed interval never changes") {
  TrafficHistory book;
  for (std::uint64_t at = 0; at < 5; ++at) book.add(at, second(at));
  CHECK(book.steps().back().tickets == 10);
  book.add(5, second(100));
  CHECK(book.steps().back().tickets == 10);
  for (std::uint64_t at = 6; at < 10; ++at) book.add(at, second(0));
  CHECK(book.steps().back().tickets == 100);
  CHECK(book.steps().at(TrafficHistory::kSteps - 2).tickets == 10);
}

TEST_CASE("the p99 estimate is an upper bound for 99% of the answers") {
  const auto p99 = [](std::uint64_t quick, std::uint64_t slow) {
    TrafficHistory book;
    book.add(7, second(1, quick, slow));
    return book.last_minute().p99_us;
  };
  CHECK_FALSE(p99(0, 0));
  CHECK(p99(100, 0) == 495);
  CHECK(p99(99, 1) == 500);
  CHECK(p99(90, 10) == 95'000);  // in the bucket from 50 ms to 100 ms
}

TEST_CASE("the p99 estimate is capped at the highest bucket limit") {
  TrafficHistory book;
  TrafficHistory::Second slow{.known = true};
  slow.answers.durations.back() = 1;
  book.add(1, slow);
  CHECK(book.last_minute().p99_us == 5'000'000);
}

}  // namespace
}  // namespace ticketd::metrics
