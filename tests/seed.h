// The seed of random unit tests.
#pragma once

#include <cstdint>

namespace ticketd {

/// Returns 1, or TICKETD_TEST_SEED, which scripts/search sets. A test that needs several seeds
/// counts up from this one.
std::uint64_t test_seed();

}  // namespace ticketd
