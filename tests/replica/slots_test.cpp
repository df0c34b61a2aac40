#include <doctest/doctest.h>

#include <cstddef>
#include <memory>
#include <vector>

#include "replica/forwarding/slot_pool.h"

namespace ticketd::replica {
namespace {

TEST_CASE("a released slot is used again, and the other slots keep their values") {
  SlotPool<int> slots;
  const std::size_t first = slots.acquire();
  const std::size_t second = slots.acquire();
  slots[first] = 1;
  slots[second] = 2;
  slots.release(first);
  REQUIRE(slots.acquire() == first);
  slots[first] = 3;
  slots[slots.acquire()] = 4;
  CHECK(slots[first] == 3);
  CHECK(slots[second] == 2);
}

TEST_CASE("the slots of a large burst are freed when the last one is released") {
  SlotPool<std::shared_ptr<int>> slots;
  const auto value = std::make_shared<int>();
  std::vector<std::size_t> taken(10'000);
  for (std::size_t& slot : taken) {
    slot = slots.acquire();
    slots[slot] = value;
  }
  for (std::size_t i = 1; i < taken.size(); ++i) slots.release(taken[i]);
  CHECK(slots[taken[0]] == value);
  slots.release(taken[0]);
  CHECK(value.use_count() == 1);
}

}  // namespace
}  // namespace ticketd::replica
