#include "services/lock/encoding.h"

#include <doctest/doctest.h>

#include "services/limits.h"
#include "tests/services/lock/applied.h"

namespace ticketd::lock {
namespace {

using namespace std::string_literals;

std::vector<Request> all_changes() {
  return {Take{"a", "ann", 300, 2, "t"},
          Take{"a", "bob", 1, 2},
          Renew{"a", "ann", 5, 6},
          Release{"a", "ann", 5},
          Leave{"a", "cy", 3},
          Abandon{"a", "cy", 4},
          Commit{{{"b", 0, 0, Step::Action::kPut, "\xff", 9}, {"c"}}},
          Sweep{{"a", "b"}, 8},
          Resume{},
          Revoke{{"a"}}};
}

TEST_CASE("the formats of lock entries and records do not change") {
  const std::string entry = encode(Batch{1, 2, all_changes()});
  CHECK(entry ==
        "l\2\1\2\12"
        "\0\1a\3ann\254\2\2\1t"
        "\0\1a\3bob\1\2\0"
        "\1\1a\3ann\5\6"
        "\2\1a\3ann\5"
        "\3\1a\2cy\3"
        "\4\1a\2cy\4"
        "\5\2\1b\0\0\1\1\377\11\1c\0\0\0"
        "\10\2\1a\1b\10"
        "\11"
        "\12\1\1a"s);
  CHECK(encode(decode_batch(entry).value()) == entry);
  const Lock lock{
      Holder{"ann", "t", 1, 2, 3, 4, true}, {{"bob", "", 5, 6, 7, false}}, {{8, 9}}, 10};
  const std::string record = "\1\3ann\1t\1\2\3\4\1\1\3bob\0\5\6\7\0\1\10\11\0\0\0\0\0\0\0\12"s;
  CHECK(encode(lock) == record);
  CHECK(encode(decode_lock(record).value()) == record);
}

TEST_CASE("a lock entry that is cut short or has extra bytes is refused") {
  const std::string entry = encode(Batch{1, 2, all_changes()});
  for (std::size_t size = 0; size < entry.size(); ++size) {
    CHECK_FALSE(decode_batch(entry.substr(0, size)).ok());
  }
  CHECK_FALSE(decode_batch(entry + '\0').ok());
  CHECK_FALSE(decode_batch(encode(Batch{1, 2, {Show{"a"}}})).ok());
  CHECK(decode_batch("l\3").error().message.contains("upgrade"));
}

TEST_CASE("a lock entry with one corrupted byte is either refused or produces valid records") {
  const std::string entry = encode(Batch{1, 2, all_changes()});
  for (std::size_t at = 1; at < entry.size(); ++at) {
    for (int value = 0; value < 256; ++value) {
      std::string changed = entry;
      changed[at] = static_cast<char>(value);
      if (!decode_batch(changed)) continue;
      Applied locks;
      for (const Outcome& outcome : locks.apply_entry(changed).outcomes) {
        REQUIRE(decode_outcome(encode(outcome)).value().locks == outcome.locks);
      }
      for (const auto& [key, record] : locks.records.records) {
        REQUIRE(locks.machine.accepts(key, record));
      }
    }
  }
}

TEST_CASE("a lock request is refused if a value is outside its limits") {
  const std::string longest(kTextBytesMax, 'x');
  CHECK(decode_request(encode(Take{longest, longest, kTtlMsMax, kWaitMsMax, longest})));
  for (const Request& request : std::vector<Request>{
           Take{"", "o", 1}, Take{longest + "x", "o", 1}, Take{"\xff", "o", 1}, Take{"a", "", 1},
           Take{"a", longest + "x", 1}, Take{"a", "o", 0}, Take{"a", "o", kTtlMsMax + 1},
           Take{"a", "o", 1, kWaitMsMax + 1}, Take{"a", "o", 1, 0, longest + "x"}, List{"", "", 0},
           List{"", "", kPageMax + 1}, Commit{std::vector<Step>(kStepsMax + 1, {"a"})}}) {
    CHECK_FALSE(decode_request(encode(request)));
  }
}

TEST_CASE("the largest page of locks fits into a reply between members") {
  const std::string longest(kTextBytesMax, 'x');
  constexpr std::uint64_t kLarge = std::uint64_t{1} << 62;
  const View view{longest, kLarge, longest, longest, kLarge, kLarge, kQueueMax};
  CHECK(encode(Outcome{Verdict::kDone, std::vector(kPageMax, view)}).size() <
        services::kMaxCallBytes);
}

TEST_CASE("the formats that keep a lock's time to live do not change") {
  const std::string entry = "l\2\1\2\2\0\1a\1o\3\0\0\201\0\1\1a\1o\5\6\201\0"s;
  CHECK(encode(Batch{1, 2, {Take{"a", "o", 3, 0, "", true}, Renew{"a", "o", 5, 6, true}}, true}) ==
        entry);
  CHECK(encode(decode_batch(entry).value()) == entry);
  CHECK(encode(Lock{Holder{"o", "", 1, 2, 3, 4, false, 5}, {}, {}, 0}) ==
        "\1\1o\0\1\2\3\4\0\201\0\5\0\0\0"s);
}

}  // namespace
}  // namespace ticketd::lock
