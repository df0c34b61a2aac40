#include "base/check.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <functional>
#include <iomanip>  // ENSURE_EQ must compile for strings although std::quoted is visible
#include <ostream>
#include <string>

#include "base/random.h"
#include "base/result.h"
#include "tests/death.h"

namespace ticketd {
namespace {

struct Term {
  std::uint64_t value;
  friend bool operator==(const Term&, const Term&) = default;
  friend std::ostream& operator<<(std::ostream& out, const Term& term) {
    return out << "term " << term.value;
  }
};
struct Opaque {
  std::uint64_t value;
  friend bool operator==(const Opaque&, const Opaque&) = default;
};
enum class Role : std::uint8_t { kFollower = 0, kLeader = 2 };

TEST_CASE("a check that passes does nothing") {
  const Death death = run_in_child([] {
    ENSURE(1 + 1 == 2);
    ENSURE(std::is_same_v<int, int>);
    ENSURE_MSG(true, "not printed");
    ENSURE_EQ(1, 1);
    ENSURE_NE(1, 2);
    ENSURE_LT(1, 2);
    ENSURE_LE(2, 2);
    ENSURE_GT(2, 1);
    ENSURE_GE(2, 2);
  });
  CHECK_FALSE(death.aborted);
  CHECK(death.output.empty());
}

TEST_CASE("a failed check prints file, line and expression, and aborts") {
  const auto action = [] { ENSURE(2 + 2 == 5); };
  const int line = __LINE__ - 1;
  check_aborts_with(action, "tests/base/check_test.cpp:" + std::to_string(line) +
                                ": ENSURE failed: 2 + 2 == 5\n");
}

[[gnu::noinline]] int use_the_value(const Result<int>& result) { return *result + 1; }

TEST_CASE("a failed check in a header names the function that called it") {
  check_aborts_with([] { use_the_value(Error{"no disk"}); }, "use_the_value");
}

TEST_CASE("a failed check prints its message") {
  check_aborts_with([] { ENSURE_MSG(false, std::string("why") + " not"); }, "false (why not)\n");
}

TEST_CASE("UNREACHABLE prints its text and aborts") {
  check_aborts_with([] { UNREACHABLE("a fifth role"); }, "UNREACHABLE reached: a fifth role\n");
}

TEST_CASE("every failed comparison prints both values") {
  const int a = 3;
  const int b = 4;
  check_aborts_with([=] { ENSURE_EQ(a, b); }, "a == b (3 and 4)\n");
  check_aborts_with([=] { ENSURE_NE(a, a); }, "a != a (3 and 3)\n");
  check_aborts_with([=] { ENSURE_LT(b, a); }, "b < a (4 and 3)\n");
  check_aborts_with([=] { ENSURE_LE(b, a); }, "b <= a (4 and 3)\n");
  check_aborts_with([=] { ENSURE_GT(a, b); }, "a > b (3 and 4)\n");
  check_aborts_with([=] { ENSURE_GE(a, b); }, "a >= b (3 and 4)\n");
}

TEST_CASE("values are printed according to their types") {
  check_aborts_with([] { ENSURE_EQ(Term{7}, Term{8}); }, "(term 7 and term 8)");
  check_aborts_with([] { ENSURE_EQ(Role::kLeader, Role::kFollower); }, "(2 and 0)");
  check_aborts_with([] { ENSURE_EQ(std::uint8_t{65}, std::uint8_t{66}); }, "(65 and 66)");
  check_aborts_with([] { ENSURE_EQ(true, false); }, "(true and false)");
  check_aborts_with([] { ENSURE_EQ(std::string("a\"\x01"), "b"); }, R"(("a\"\x01" and "b"))");
  check_aborts_with([] { ENSURE_EQ(std::string(300, 'x'), ""); }, "... of 300 bytes and \"\")");
  check_aborts_with([] { ENSURE_EQ(Opaque{1}, Opaque{2}); }, "(8 bytes without operator<< and ");
}

TEST_CASE("integers are compared by value, whatever their signs") {
  const std::uint32_t large = 0xffffffff;
  check_aborts_with([=] { ENSURE_EQ(-1, large); }, "(-1 and 4294967295)");
  ENSURE_LT(-1, large);
}

TEST_CASE("arguments are evaluated once") {
  int evaluated = 0;
  ENSURE_EQ(++evaluated, 1);
  ENSURE(++evaluated == 2);
  CHECK(evaluated == 2);
}

TEST_CASE("value() aborts on a failed Result, and error() aborts on a successful one") {
  check_aborts_with([] { static_cast<void>(Result<int>(Error{"no disk"}).value()); }, "no disk");
  check_aborts_with([] { static_cast<void>(Result<int>(1).error()); }, "!ok()");
  check_aborts_with([] { static_cast<void>(Status().error()); }, "!ok()");
}

TEST_CASE("asking for a random number in an empty range aborts") {
  check_aborts_with([] { Random(1).below(0); }, "limit > 0 (0 and 0)");
  check_aborts_with([] { Random(1).between(2, 1); }, "low <= high (2 and 1)");
}

}  // namespace
}  // namespace ticketd
