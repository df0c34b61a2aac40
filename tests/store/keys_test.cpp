// How keys are ordered, encoded and filtered.
#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "base/hash.h"
#include "base/key_order.h"
#include "base/random.h"
#include "store/records/change_format.h"
#include "store/records/key_filter.h"

namespace ticketd::store::testing {

TEST_CASE("keys of any length are ordered like unsigned bytes") {
  Random random(1);
  const auto random_key = [&] {
    std::string key(random.below(28), 'a');
    for (char& byte : key)
      byte = random.chance(1, 16) ? static_cast<char>(random.below(256)) : byte;
    return key;
  };
  for (int i = 0; i < 10'000; ++i) {
    const std::string left = random_key();
    const std::string right = random_key();
    REQUIRE(kKeyLess(left, right) == (left < right));
    REQUIRE((compare_keys(left, right) == 0) == (left == right));
  }
}

TEST_CASE("short and long changes have the same encoding") {
  for (std::size_t key_bytes = 1; key_bytes < 132; ++key_bytes) {
    for (std::size_t value_bytes = 0; value_bytes < 132; ++value_bytes) {
      const std::string key(key_bytes, 'k');
      const std::string value(value_bytes, 'v');
      ByteWriter written;
      write_change(written, {key, value});
      write_change(written, {key, std::nullopt});
      ByteWriter expected;
      expected.string(key);
      expected.varint(value_bytes + 1);
      expected.bytes(value);
      expected.string(key);
      expected.varint(0);
      REQUIRE(written.view() == expected.view());
      ChangeCursor change(written.view());
      REQUIRE((!change.is_removal() && change.key() == key && change.value() == value));
      change.advance();
      REQUIRE((change.is_removal() && change.key() == key && change.encoded() == change.rest()));
    }
  }
}

TEST_CASE("a change that is cut off anywhere is not read") {
  for (const Change& change : {Change{"key", "value"}, Change{"key", std::nullopt}}) {
    ByteWriter written;
    write_change(written, change);
    for (std::size_t bytes = 0; bytes <= written.size(); ++bytes) {
      ByteReader in(written.view().substr(0, bytes));
      CHECK(read_change(in).has_value() == (bytes == written.size()));
    }
  }
}

TEST_CASE("a full key filter has every member, and reports fewer than 1 % of absent keys") {
  constexpr int kKeys = 20'000;
  KeyFilter filter(kKeys);
  const auto hash_of = [](int key) { return hash64(std::to_string(key)); };
  for (int key = 0; key < kKeys; ++key) filter.add(hash_of(key));
  int members = 0;
  int others = 0;
  for (int key = 0; key < kKeys; ++key) {
    members += filter.may_contain(hash_of(key)) ? 1 : 0;
    others += filter.may_contain(hash_of(kKeys + key)) ? 1 : 0;
  }
  CHECK(members == kKeys);
  CHECK(others < kKeys / 100);
}

}  // namespace ticketd::store::testing
