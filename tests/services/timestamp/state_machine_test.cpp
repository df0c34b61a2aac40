#include "services/timestamp/state_machine.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/services/timestamp/fake_host.h"

namespace ticketd::timestamp {
namespace {

TEST_CASE("an entry raises the bound of the timestamps, and never lowers it") {
  FakeHost host;
  CHECK(host.bound() == 0);
  host.apply(Raise(300, false).encode());
  for (const bool is_used : {false, true}) host.apply(Raise(299, is_used).encode());
  CHECK(host.bound() == 300);
  host.apply(Raise(INT64_MAX, true).encode());
  CHECK(host.bound() == INT64_MAX);
  CHECK(host.records.records.size() == 1);
  CHECK(host.store.position().digest == host.records.digest());
}

TEST_CASE("the bytes of a raise and of the bound never change") {
  using namespace std::string_literals;
  CHECK(Raise(300, false).encode() == "u\x01\x00\xac\x02"s);
  CHECK(Raise(300, true).encode() == "u\x01\x01\xac\x02"s);
  FakeHost host;
  host.apply("u\x01\x00\xac\x02"s);
  CHECK(host.records.find("u") == "\xac\x02");
}

TEST_CASE("a raise needs the record of the bound in the cache") {
  FakeHost host;
  std::vector<std::string> keys;
  Raise(1, false).missing(host.store, keys);
  CHECK(keys.empty());
  host.records.uncached.emplace(kBoundKey);
  Raise(1, false).missing(host.store, keys);
  CHECK(keys == std::vector<std::string>{"u"});
}

TEST_CASE("a malformed raise or bound is rejected") {
  using namespace std::string_literals;
  const StateMachine machine;
  const std::string good = Raise(300, false).encode();
  for (std::size_t size = 0; size < good.size(); ++size) {
    CHECK_FALSE(machine.decode(good.substr(0, size)).ok());
  }
  for (const std::string& bad :
       {good + 'x', Raise(UINT64_MAX, false).encode(), "t\x01\x00\x07"s, "u\x02\x00\x07"s,
        "u\x01\x02\x07"s, "u\x01\x00\x00"s, "u\x01\x00"s + std::string(11, '\xff')}) {
    CHECK_FALSE(machine.decode(bad).ok());
  }
  CHECK(machine.accepts("u", "\x07"));
  CHECK_FALSE(machine.accepts("uu", "\x07"));
  for (const std::string& bad : {""s, "\x00"s, "\x87"s, "\x07\x07"s}) {
    CHECK_FALSE(machine.accepts("u", bad));
  }
}

TEST_CASE("a recovery continues the timestamps above the bounds of all clusters") {
  const StateMachine machine;
  const std::vector<services::Record> records = {{"u", encode_number(5)},
                                                 {"l", encode_number(99)},
                                                 {"u", encode_number(9)},
                                                 {"u", encode_number(7)}};
  CHECK(machine.recovery(records, {}) == std::vector{Raise(9, true).encode()});
  CHECK(machine.recovery({records[1]}, {}).empty());
  CHECK(machine.recovery(records, {.log_format = raft::kTimestampsSince - 1}).empty());
}

}  // namespace
}  // namespace ticketd::timestamp
