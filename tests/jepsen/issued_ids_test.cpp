// The check of sequences across a disaster notices a distance that is too short.
#include "jepsen/series/issued_ids.h"

#include <doctest/doctest.h>

namespace ticketd::jepsen::series {
namespace {

TEST_CASE("after a disaster, a sequence may skip ids, but must not repeat one of a lost range") {
  IssuedIds ids;
  REQUIRE(ids.add("a", 100, "0-99\n").ok());
  REQUIRE(ids.add("a", 100, "100-199\n").ok());
  CHECK(ids.add("a", 100, "199-298\n").error().message ==
        "the sequence a issued 199-298 after 199");
  CHECK_FALSE(ids.add("a", 1, "150\n").ok());
  CHECK(ids.add("b", 1, "0\n").ok());
  CHECK_FALSE(ids.add("b", 1, "0\n").ok());
  CHECK(ids.add("a", 1, "a note\n5000\n").ok());
}

TEST_CASE("a take during a disaster must get as many ids as it has asked for") {
  for (const char* output : {"", "none\n", "7\n", "7-9\n"}) {
    CHECK_FALSE(IssuedIds().add("a", 2, output).ok());
  }
}

}  // namespace
}  // namespace ticketd::jepsen::series
