#include "net/access/patterns.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

#include "base/random.h"

namespace ticketd::access {
namespace {

/// A simple model of Patterns.
struct Model {
  struct Pattern {
    std::string text;
    bool is_prefix = false;
  };

  bool cover(const Subject& subject) const {
    return std::any_of(patterns.begin(), patterns.end(), [&](const Pattern& each) {
      return each.is_prefix ? subject.name.starts_with(each.text)
                            : !subject.is_prefix && subject.name == each.text;
    });
  }

  std::vector<Pattern> patterns;
};

/// Uses few letters, so that many names are prefixes of others.
std::string any_name(Random& random) {
  std::string name;
  for (std::uint64_t left = random.below(5); left > 0; --left) {
    name += static_cast<char>('a' + random.below(3));
  }
  return name;
}

TEST_CASE("patterns match the same names as a simple model") {
  Random random(7);
  std::size_t covered = 0;
  std::size_t asked = 0;
  for (int round = 0; round < 2'000; ++round) {
    Patterns patterns;
    Model model;
    for (std::uint64_t left = random.below(8); left > 0; --left) {
      const Model::Pattern pattern{any_name(random), random.chance(1, 3)};
      model.patterns.push_back(pattern);
      pattern.is_prefix ? patterns.add_prefix(pattern.text) : patterns.add_name(pattern.text);
    }
    for (int i = 0; i < 20; ++i) {
      const std::string name = any_name(random);
      const Subject subject{name, random.chance(1, 3)};
      REQUIRE(patterns.cover(subject) == model.cover(subject));
      covered += model.cover(subject) ? 1U : 0U;
      ++asked;
    }
  }
  CHECK(covered > asked / 10);
  CHECK(covered < asked * 9 / 10);
}

TEST_CASE("narrower() finds a prefix pattern that extends the given prefix") {
  Patterns patterns;
  patterns.add_name("ordinary");
  patterns.add_prefix("orders");
  patterns.add_prefix("public");
  CHECK(patterns.narrower("") == "orders");
  CHECK(patterns.narrower("p") == "public");
  CHECK_FALSE(patterns.narrower("ordi").has_value());
  CHECK_FALSE(patterns.narrower("q").has_value());
}

}  // namespace
}  // namespace ticketd::access
