#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>

#include "tests/seed.h"

namespace ticketd {
namespace {

/// Returns the first ten digits of the commit, as tests/sim/seeds_test.py does.
std::uint64_t seed_of_commit() {
  // NOLINTNEXTLINE(bugprone-command-processor): the command is a constant
  std::FILE* git = ::popen("git rev-parse HEAD 2>/dev/null", "r");
  if (git == nullptr) return 0;
  std::array<char, 11> digits{};
  const bool is_read = std::fgets(digits.data(), digits.size(), git) != nullptr;
  ::pclose(git);
  return is_read ? std::strtoull(digits.data(), nullptr, 16) : 0;
}

}  // namespace

std::uint64_t test_seed() {
  static const std::uint64_t kSeed = [] {
    const char* given = std::getenv("TICKETD_TEST_SEED");
    const std::uint64_t seed = given != nullptr ? std::stoull(given) : seed_of_commit();
    std::cerr << "TICKETD_TEST_SEED=" << seed << "\n";
    return seed;
  }();
  return kSeed;
}

}  // namespace ticketd
