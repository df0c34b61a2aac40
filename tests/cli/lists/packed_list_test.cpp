// The documents of a list in memory.
#include "cli/lists/documents/packed_list.h"

#include <doctest/doctest.h>

#include "base/random.h"

namespace ticketd::cli {
namespace {

TEST_CASE("a packed list keeps every field, and sorts like the register") {
  Random random(1);
  const auto text = [&random]() -> std::string {
    const std::array<std::string, 5> texts{"", "b", "9f2c", "2c5ea4c0-4067-11e9-8bad-9b1deb4d3b7d",
                                           std::string(128, 'z')};
    return texts.at(random.below(texts.size()));
  };
  const auto fields = [](const Listed& each) {
    return std::tie(each.place.period, each.place.number, each.reference, each.line, each.state,
                    each.is_bare, each.imprint.date, each.imprint.format, each.date,
                    each.fingerprint);
  };
  PackedList packed;
  std::vector<Listed> plain;
  for (std::size_t line = 0; line < 3'000; ++line) {
    Listed& listed = plain.emplace_back(Listed{{text(), random.below(50) << 57},
                                               text(),
                                               line,
                                               static_cast<series::State>(random.below(5)),
                                               random.chance(1, 2),
                                               {{random.below(1 << 20)}, random.below(20)}});
    if (random.chance(1, 2)) listed.date = series::Date{random.below(3)};
    if (random.chance(1, 2)) listed.fingerprint = text();
    packed.add(listed);
  }
  packed.sort();
  std::ranges::sort(plain, {}, fields);
  REQUIRE(packed.size() == plain.size());
  for (std::size_t i = 0; i < plain.size(); ++i) {
    const Listed unpacked = packed[i];
    REQUIRE((fields(unpacked) == fields(plain[i])));
  }
}

}  // namespace
}  // namespace ticketd::cli
