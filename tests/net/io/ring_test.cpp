#include "net/io/ring.h"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <cstdint>
#include <deque>
#include <string>

namespace ticketd::io {
namespace {

TEST_CASE("new elements of a ring get consecutive numbers") {
  Ring<int> ring;
  CHECK(ring.empty());
  for (std::uint64_t slot = 0; slot < 100; ++slot) {
    CHECK(ring.push() == slot);
    CHECK(ring.end() == slot + 1);
    if (slot % 3 == 2) {
      ring.pop();
    }
  }
  CHECK(ring.size() == 67);
}

/// Counts its instances.
struct Counted {
  Counted() { ++alive; }
  Counted(Counted&& other) noexcept : value(other.value) { ++alive; }
  Counted& operator=(Counted&&) noexcept = default;
  ~Counted() { --alive; }
  int value = 0;
  static inline int alive = 0;
};

TEST_CASE("give_back() releases the memory of a large ring once it is empty") {
  Ring<Counted> ring;
  for (int i = 0; i < 1000; ++i) {
    ring.at(ring.push()).value = i;
  }
  for (int i = 0; i < 999; ++i) {
    ring.pop();
  }
  ring.give_back();
  CHECK(ring.back().value == 999);
  ring.pop();
  CHECK(Counted::alive >= 1000);  // popped elements are kept for reuse
  ring.give_back();
  CHECK(Counted::alive == 0);
  const std::uint64_t slot = ring.push();
  CHECK(slot == 1000);
  ring.at(slot).value = 7;
  CHECK(ring.front().value == 7);
  const int few = Counted::alive;
  ring.pop();
  ring.give_back();
  CHECK(Counted::alive == few);
}

TEST_CASE("a ring behaves like a deque with stable element numbers") {
  CHECK(rc::check("a deque", [] {
    Ring<std::string> ring;
    std::deque<std::string> expected;
    std::uint64_t first = 0;
    // Random pushes (+) and pops (-) make the ring both grow and shrink.
    const auto steps =
        *rc::gen::container<std::string>(200, rc::gen::elementOf(std::string("++-")));
    for (const char step : steps) {
      if (step == '+') {
        const std::string value = std::to_string(first + expected.size());
        ring.at(ring.push()) = value;
        expected.push_back(value);
      } else if (!expected.empty()) {
        ring.pop();
        expected.pop_front();
        ++first;
      }
      RC_ASSERT(ring.size() == expected.size());
      RC_ASSERT(ring.end() == first + expected.size());
      for (std::size_t i = 0; i < expected.size(); ++i) {
        RC_ASSERT(ring.at(first + i) == expected[i]);
      }
      if (!expected.empty()) {
        RC_ASSERT(ring.front() == expected.front());
        RC_ASSERT(ring.back() == expected.back());
      }
    }
  }));
}

}  // namespace
}  // namespace ticketd::io
