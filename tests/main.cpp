#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

#include <cstdlib>
#include <string>

#include "tests/seed.h"

std::uint64_t ticketd::test_seed() {
  const char* given = std::getenv("TICKETD_TEST_SEED");
  return given != nullptr ? std::stoull(given) : 1;
}

int main(int argc, char** argv) {
  // RapidCheck reads its seed only from this variable. A later value replaces an earlier one.
  std::string parameters = "seed=" + std::to_string(ticketd::test_seed()) + " ";
  if (const char* given = std::getenv("RC_PARAMS")) parameters += given;
  ::setenv("RC_PARAMS", parameters.c_str(), 1);
  return doctest::Context(argc, argv).run();
}
