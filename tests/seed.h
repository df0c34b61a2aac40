// The seed of random unit tests.
#pragma once

#include <cstdint>

namespace ticketd {

/// Returns TICKETD_TEST_SEED if it is set. Otherwise derives the seed from the commit, so that each
/// commit tests new cases and a run can be repeated; outside of a clone it is 0. The first call
/// prints the seed. A test that needs several seeds counts up from this one.
std::uint64_t test_seed();

}  // namespace ticketd
