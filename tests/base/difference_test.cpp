#include "tests/difference.h"

#include <doctest/doctest.h>

#include <set>

namespace ticketd {
namespace {

using Names = std::vector<std::string>;

TEST_CASE("difference() describes how two lists differ") {
  CHECK(difference(Names{"a", "b"}, std::set<std::string>{"a", "b"}) == "");
  CHECK(difference(Names{"a"}, Names{"a", "b", "c"}) == "missing: b c");
  CHECK(difference(Names{"a", "b"}, Names{"b"}) == "unexpected: a");
  CHECK(difference(Names{"a"}, Names{"b"}) == "missing: b; unexpected: a");
  CHECK(difference(Names{"a", "b"}, Names{"b", "a"}).contains("order"));
  CHECK(difference(Names{"a", "a"}, Names{"a"}).contains("repeated"));
}

}  // namespace
}  // namespace ticketd
