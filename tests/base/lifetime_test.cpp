#include "base/lifetime.h"

#include <doctest/doctest.h>

#include <functional>
#include <optional>

namespace ticketd {
namespace {

TEST_CASE("a callback runs until its owner is closed or destroyed, and is skipped afterwards") {
  for (const bool is_destroyed : {false, true}) {
    std::optional<Lifetime> lifetime(std::in_place);
    int sum = 0;
    const std::function<void(int)> add = lifetime->guard([&sum](int amount) { sum += amount; });
    const Lifetime::Token alive = lifetime->token();
    add(1);
    CHECK(static_cast<bool>(alive));
    CHECK_FALSE(lifetime->has_ended());
    is_destroyed ? lifetime.reset() : lifetime->end();
    add(2);
    CHECK(sum == 1);
    CHECK_FALSE(static_cast<bool>(alive));
  }
}

}  // namespace
}  // namespace ticketd
