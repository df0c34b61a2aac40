#include "services/ticket/command.h"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <limits>
#include <string>
#include <vector>

#include "tests/services/ticket/tickets.h"

namespace ticketd::ticket {
namespace {

std::string bytes(std::initializer_list<int> values) {
  std::string result;
  for (const int value : values) {
    result.push_back(static_cast<char>(value));
  }
  return result;
}

std::string refusal(const std::string& encoded) {
  const Result<Batch> decoded = decode_batch(encoded);
  REQUIRE_FALSE(decoded.ok());
  return decoded.error().message;
}

TEST_CASE("a batch is encoded as documented in the header") {
  CHECK(encode({300, {}, {take("", {1, 2}), take("ab", {1000})}}) ==
        bytes({1, 3, 0xac, 2, 0, 2, 1, 0, 2, 1, 2, 1, 2, 'a', 'b', 1, 0xe8, 7}));
  const Operation advance{Kind::kAdvance, "a", {300}, "K"};
  const Operation remove{Kind::kRemove, "b", {0}, ""};
  CHECK(encode({0, {.age_us = 5, .keys = 6}, {advance, remove}}) ==
        bytes({1, 3, 0, 1, 5, 6, 2, 0x82, 1, 'a', 0xac, 2, 1, 'K', 3, 1, 'b'}));
  CHECK(encode({0, {}, {{Kind::kCreate, "a", {7}, ""}}}) == bytes({1, 3, 0, 0, 1, 5, 1, 'a', 7}));
  const Batch of_counters{0,
                          {},
                          {{Kind::kIncrement, "a", {1, 2}, ""},
                           {Kind::kExceed, "a", {7}, ""},
                           {Kind::kInitialize, "a", {3}, ""},
                           {Kind::kRead, "a", {0}, ""}}};
  CHECK(encode(of_counters) ==
        bytes({1, 3, 0, 0, 4, 6, 1, 'a', 2, 1, 2, 7, 1, 'a', 7, 8, 1, 'a', 3, 9, 1, 'a', 0}));
  CHECK(encode({0, {}, {{Kind::kRaiseBeginning, "", {1000}, ""}}}) ==
        bytes({1, 3, 0, 0, 1, 4, 0, 0xe8, 7}));
}

TEST_CASE("keys with users are encoded as documented in the header") {
  Batch batch{0, {.age_us = 5, .keys = 6}, {take("", {1}, "K"), take("", {1}, "K")}};
  batch.keys_have_users = true;
  batch.operations.back().user = 258;
  const std::string head = bytes({1, 3, 0, 2, 5, 6, 2, 0x81, 0, 1, 1, 1, 'K'});
  CHECK(encode(batch) == head + bytes({0xa1, 0, 1, 1, 1, 'K', 2, 1, 0, 0, 0, 0, 0, 0}));
  CHECK(decode_batch(encode(batch)).value() == batch);
  refusal(head + bytes({0xa1, 0, 1, 1, 1, 'K', 0, 0, 0, 0, 0, 0, 0, 0}));  // the user is 0
  refusal(head + bytes({0x21, 0, 1, 1, 2, 1, 0, 0, 0, 0, 0, 0}));          // there is no key
  refusal(encode(batch).replace(3, 1, "\1"));  // the keys of this batch have no users
}

TEST_CASE("a batch that reaches every limit survives encoding and decoding") {
  Batch batch{.stamp_us = kMax, .limits = {kMax, kMax}, .operations = {}};
  batch.operations.push_back(take(std::string(kMaxNameBytes, '\xff'), {1, kMaxCount}));
  batch.operations.push_back({Kind::kAdvance, "", {kMax}, std::string(kMaxKeyBytes, '~')});
  batch.operations.push_back({Kind::kRaiseBeginning, "", {kMax}, ""});
  batch.operations.push_back(take("", std::vector<std::uint64_t>(kMaxRequestsPerBatch - 4, 1)));
  const Result<Batch> decoded = decode_batch(encode(batch));
  REQUIRE(decoded.ok());
  CHECK(*decoded == batch);
}

rc::Gen<Operation> any_operation() {
  return rc::gen::exec([] {
    Operation operation;
    operation.kind = *rc::gen::element(Kind::kTake, Kind::kAdvance, Kind::kRemove,
                                       Kind::kRaiseBeginning, Kind::kCreate, Kind::kIncrement,
                                       Kind::kExceed, Kind::kInitialize, Kind::kRead);
    operation.sequence = *rc::gen::arbitrary<std::string>();
    if (is_for_counters(operation.kind)) operation.sequence.push_back('c');
    const bool may_have_key = operation.kind == Kind::kTake || operation.kind == Kind::kAdvance;
    const bool keyed = may_have_key && *rc::gen::arbitrary<bool>();
    if (keyed) {
      operation.key =
          *rc::gen::nonEmpty(rc::gen::container<std::string>(rc::gen::inRange<char>('!', '\x7f')));
      operation.key.resize(std::min(operation.key.size(), kMaxKeyBytes));
    }
    switch (operation.kind) {
      case Kind::kIncrement:
      case Kind::kTake: {
        const auto count = rc::gen::inRange<std::uint64_t>(1, kMaxCount + 1);
        operation.values =
            keyed ? std::vector{*count}
                  : *rc::gen::nonEmpty(rc::gen::container<std::vector<std::uint64_t>>(count));
        break;
      }
      case Kind::kAdvance:
      case Kind::kCreate:
      case Kind::kExceed:
      case Kind::kInitialize:
        operation.values = {*rc::gen::arbitrary<std::uint64_t>()};
        break;
      case Kind::kRemove:
      case Kind::kRead:
        operation.sequence.push_back('s');
        operation.values = {0};
        break;
      case Kind::kRaiseBeginning:
        operation.sequence.clear();
        operation.values = {*rc::gen::arbitrary<std::uint64_t>()};
        break;
    }
    return operation;
  });
}

TEST_CASE("any batch survives encoding and decoding") {
  CHECK(rc::check([] {
    Batch batch;
    batch.stamp_us = *rc::gen::arbitrary<std::uint64_t>();
    batch.operations =
        *rc::gen::nonEmpty(rc::gen::container<std::vector<Operation>>(any_operation()));
    const bool keyed = std::any_of(batch.operations.begin(), batch.operations.end(),
                                   [](const Operation& each) { return !each.key.empty(); });
    if (keyed) {
      batch.limits = {*rc::gen::arbitrary<std::uint64_t>(), *rc::gen::arbitrary<std::uint64_t>()};
    }
    const Result<Batch> decoded = decode_batch(encode(batch));
    RC_ASSERT(decoded.ok());
    RC_ASSERT(*decoded == batch);
  }));
}

TEST_CASE("a command of an unknown type is refused, and the error names the type") {
  CHECK(refusal(bytes({77, 3, 0, 0, 1, 1, 0, 1, 1})).find("type 77") != std::string::npos);
  CHECK(refusal(bytes({0, 3, 0, 0, 1, 1, 0, 1, 1})).find("type 0") != std::string::npos);
}

TEST_CASE("a command with an unknown version is refused, and the error names the version") {
  CHECK(refusal(bytes({1, 9, 0, 0, 1, 1, 0, 1, 1})).find("version 9") != std::string::npos);
  CHECK(refusal(bytes({1, 2, 0, 0, 1, 1, 0, 1, 1})).find("version 2") != std::string::npos);
}

TEST_CASE("a truncated batch, or one with trailing bytes, is refused") {
  const std::string whole = encode({300,
                                    {1000, 7},
                                    {take("", {1, 2}),
                                     take("ab", {1000}, "key"),
                                     {Kind::kAdvance, "c", {9}, ""},
                                     {Kind::kRemove, "d", {0}, ""},
                                     {Kind::kRaiseBeginning, "", {1000}, ""}}});
  REQUIRE(decode_batch(whole).ok());
  for (std::size_t length = 0; length < whole.size(); ++length) {
    CAPTURE(length);
    CHECK_FALSE(decode_batch(whole.substr(0, length)).ok());
  }
  CHECK(refusal(whole + "x").find("1 trailing bytes") != std::string::npos);
}

TEST_CASE("a batch with invalid contents is refused") {
  const std::string head = bytes({1, 3, 0, 0});
  const std::string keyed = bytes({1, 3, 0, 1, 9, 9});
  REQUIRE(decode_batch(head + bytes({1, 1, 0, 1, 1})).ok());
  REQUIRE(decode_batch(keyed + bytes({1, 0x81, 0, 1, 1, 1, 'k'})).ok());
  SUBCASE("a batch without operations is refused") { refusal(head + bytes({0})); }
  SUBCASE("an operation of an unknown kind is refused") { refusal(head + bytes({1, 6, 0, 1})); }
  SUBCASE("an operation of kind 0 is refused") { refusal(head + bytes({1, 0, 1, 'a', 1, 1})); }
  SUBCASE("a ticket request without a count is refused") { refusal(head + bytes({1, 1, 0, 0})); }
  SUBCASE("a request for zero tickets is refused") { refusal(head + bytes({1, 1, 0, 1, 0})); }
  SUBCASE("a request for too many tickets is refused") {
    refusal(head + bytes({1, 1, 0, 1, 0xc1, 0x84, 0x3d}));
  }
  SUBCASE("a count that is encoded in more bytes than necessary is refused") {
    refusal(head + bytes({1, 1, 0, 1, 0x81, 0}));
  }
  SUBCASE("an operation is refused if its number of values exceeds the size of the batch") {
    refusal(head + bytes({1, 1, 0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1, 1}));
  }
  SUBCASE("a batch is refused if it is too short for its declared number of operations") {
    refusal(head + bytes({0xff, 0xff, 3, 1, 0, 1, 1}));
  }
  SUBCASE("a sequence name that is too long is refused") {
    refusal(head + bytes({1, 1, 0x80, 2}) + std::string(256, 'n') + bytes({1, 1}));
  }
  SUBCASE("a request to remove the unnamed sequence is refused") {
    refusal(head + bytes({1, 3, 0}));
  }
  SUBCASE("a request to remove a sequence is refused if it has an idempotency key") {
    refusal(keyed + bytes({1, 0x83, 1, 'a', 1, 'k'}));
  }
  SUBCASE("an operation that raises the start value must not name a sequence") {
    refusal(head + bytes({1, 4, 1, 'a', 1}));
  }
  SUBCASE("an operation that raises the start value must not have an idempotency key") {
    refusal(keyed + bytes({1, 0x84, 0, 1, 1, 'k'}));
  }
  SUBCASE("two ticket requests in one operation must not share an idempotency key") {
    refusal(keyed + bytes({1, 0x81, 0, 2, 1, 1, 1, 'k'}));
  }
  SUBCASE("an empty idempotency key is refused") { refusal(keyed + bytes({1, 0x81, 0, 1, 1, 0})); }
  SUBCASE("an idempotency key that contains a space is refused") {
    refusal(keyed + bytes({1, 0x81, 0, 1, 1, 1, ' '}));
  }
  SUBCASE("an idempotency key that is too long is refused") {
    refusal(keyed + bytes({1, 0x81, 0, 1, 1, 65}) + std::string(65, 'k'));
  }
  SUBCASE("a batch with key limits is refused if it has no idempotency key") {
    refusal(keyed + bytes({1, 1, 0, 1, 1}));
  }
  SUBCASE("a batch with an idempotency key is refused if it has no key limits") {
    refusal(head + bytes({1, 0x81, 0, 1, 1, 1, 'k'}));
  }
  SUBCASE("a batch is refused if its has_limits byte is above 2") {
    refusal(bytes({1, 3, 0, 3, 9, 9, 1, 0x81, 0, 1, 1, 1, 'k'}));
  }
}

TEST_CASE("a batch is refused if its operations together contain too many requests") {
  std::string encoded = bytes({1, 3, 0, 0, 2});
  for (int operation = 0; operation < 2; ++operation) {
    encoded += bytes({1, 0, 0x81, 0x80, 2}) + std::string(32'769, '\x01');
  }
  refusal(encoded);
}

TEST_CASE("if random bytes decode as a batch, encoding that batch gives the same bytes") {
  CHECK(rc::check([](const std::string& tail) {
    const std::string encoded = bytes({1, 3}) + tail;
    const Result<Batch> decoded = decode_batch(encoded);
    if (decoded.ok()) {
      RC_ASSERT(encode(*decoded) == encoded);
    }
  }));
}

TEST_CASE("an idempotency key is 1 to 64 visible characters") {
  CHECK(is_key("a"));
  CHECK(is_key("!~"));
  CHECK(is_key(std::string(64, 'x')));
  CHECK_FALSE(is_key(""));
  CHECK_FALSE(is_key(std::string(65, 'x')));
  CHECK_FALSE(is_key("a b"));
  CHECK_FALSE(is_key("a\x7f"));
  CHECK_FALSE(is_key("\xc3\xa9"));
}

TEST_CASE("a byte is checked at every position of an idempotency key") {
  for (const char others : {'!', '~'}) {
    for (std::size_t at = 0; at < 19; ++at) {
      for (int byte = 0; byte < 256; ++byte) {
        std::string key(19, others);
        key[at] = static_cast<char>(byte);
        REQUIRE(is_key(key) == (byte >= '!' && byte <= '~'));
      }
    }
  }
}

TEST_CASE("only a command with a highest has version 4") {
  const Batch batch{5, {}, {{Kind::kTake, "a", {1, 2}, "", {8, 9}}}, 6};
  CHECK(encode(batch) == bytes({1, 4, 5, 6, 0, 1, 65, 1, 'a', 2, 1, 2, 8, 9}));
  CHECK(decode_batch(encode(batch)).value() == batch);
  CHECK_FALSE(decode_batch(bytes({1, 3, 5, 0, 1, 65, 0, 1, 1, 8})).ok());
  CHECK_FALSE(decode_batch(bytes({1, 4, 5, 6, 0, 1, 1, 0, 1, 1})).ok());
  CHECK_FALSE(decode_batch(bytes({1, 4, 5, 6, 0, 1, 66, 0, 1, 8})).ok());
}

}  // namespace
}  // namespace ticketd::ticket
