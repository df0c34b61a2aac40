// Size of the snapshot window over links of different speed and latency.
#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "raft/snapshot_window.h"

namespace ticketd::raft::testing {
namespace {

constexpr std::uint64_t kChunk = 32 << 10;
constexpr std::uint64_t kMax = 64 << 20;
constexpr Micros kMaxDelay = 50'000;

/// Simulates a network link, and a sender that keeps the snapshot window full.
class Link {
 public:
  Link(double bytes_per_us, Micros round_trip) : speed_(bytes_per_us), round_trip_(round_trip) {}

  /// Runs the link for `time`. Returns how many bytes arrived per microsecond in the second half.
  double run(Micros time) {
    const Time end = now_ + time;
    const Time half = now_ + time / 2;
    std::uint64_t held_at_half = 0;
    while (now_ < end) {
      while (sent_ == held_ || sent_ - held_ + kChunk <= std::min(window.bytes(), kMax)) {
        sent_ += kChunk;
        window.sent(held_, sent_, now_);
        free_at_ = std::max(free_at_, now_) + static_cast<Micros>(kChunk / speed_);
        longest_queue = std::max(longest_queue, free_at_ - now_);
        answers_.emplace_back(free_at_ + round_trip_, sent_);
      }
      now_ = answers_.front().first;
      held_ = answers_.front().second;
      answers_.pop_front();
      window.answered(held_, kMaxDelay, now_);
      held_at_half = now_ <= half ? held_ : held_at_half;
    }
    return static_cast<double>(held_ - held_at_half) / static_cast<double>(now_ - half);
  }

  SnapshotWindow window;
  Micros longest_queue = 0;

 private:
  const double speed_;
  const Micros round_trip_;
  Time now_{1'000'000};
  Time free_at_;
  std::uint64_t held_ = 0;
  std::uint64_t sent_ = 0;
  std::deque<std::pair<Time, std::uint64_t>> answers_;
};

TEST_CASE("the snapshot window is large enough to fill a fast link with a long round trip") {
  for (const Micros round_trip : {100U, 20'000U, 200'000U}) {
    CAPTURE(round_trip);
    Link link(100, round_trip);
    CHECK(link.run(20'000'000) > 90);
  }
}

TEST_CASE("a snapshot transfer delays other messages by at most three times the target delay") {
  for (const double speed : {1.0, 10.0, 100.0}) {
    CAPTURE(speed);
    Link link(speed, 20'000);
    CHECK(link.run(10'000'000) > 0.9 * speed);
    CHECK(link.longest_queue < 3 * kMaxDelay + static_cast<Micros>(kChunk / speed));
  }
}

TEST_CASE("over a slow link, only one snapshot chunk is in flight at a time") {
  Link link(0.01, 20'000);
  link.run(60'000'000);
  CHECK(link.window.bytes() < 2 * kChunk);
}

TEST_CASE("the snapshot window shrinks when the link becomes slower") {
  SnapshotWindow window;
  window.sent(0, 1'000, Time(0));
  window.answered(1'000, 10'000, Time(10'000));
  CHECK(window.bytes() == 2'000);
  window.sent(1'000, 3'000, Time(10'000));
  window.answered(3'000, 10'000, Time(90'000));
  CHECK(window.bytes() == 500);
}

TEST_CASE("a response to an abandoned chunk does not change the snapshot window") {
  SnapshotWindow window;
  window.sent(0, 1'000, Time(0));
  window.sends_again(Time(0));
  window.answered(1'000, 10'000, Time(1));
  CHECK(window.bytes() == 0);
}

TEST_CASE("a late response to a resent chunk does not distort the measured round-trip time") {
  SnapshotWindow window;
  window.sent(0, 1'000, Time(0));
  window.answered(1'000, 10'000, Time(100'000));
  const std::uint64_t before = window.bytes();
  window.sent(1'000, 2'000, Time(100'000));
  window.sends_again(Time(199'000));
  window.sent(1'000, 2'000, Time(199'000));
  window.answered(2'000, 10'000, Time(200'000));
  CHECK(window.bytes() == before);
  window.sent(2'000, 3'000, Time(300'000));
  window.answered(3'000, 10'000, Time(400'000));
  CHECK(window.bytes() >= before);
}

}  // namespace
}  // namespace ticketd::raft::testing
