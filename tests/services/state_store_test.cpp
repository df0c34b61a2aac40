#include "services/state_store.h"

#include <doctest/doctest.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/random.h"
#include "services/new_records.h"
#include "services/state_machine.h"
#include "tests/services/map_records.h"

namespace ticketd::services {
namespace {

NewRecords only_record(const std::string& key, const std::string& value) {
  NewRecords one;
  one.add(key, "", value.size(), [&](char* to) { return copy_bytes(value, to); });
  return one;
}

/// A command that runs a function supplied by the test.
class Scripted final : public Command {
 public:
  Scripted(std::uint64_t time_us, std::function<void(StateStore&)> change)
      : time_us_(time_us), change_(std::move(change)) {}
  std::uint64_t time_us() const override { return time_us_; }
  void missing(const StateStore&, std::vector<std::string>&) const override {}
  void apply(StateStore& state_store) override { change_(state_store); }

 private:
  const std::uint64_t time_us_;
  const std::function<void(StateStore&)> change_;
};

struct StoreFixture {
  void apply(std::uint64_t time_us, std::function<void(StateStore&)> change) {
    Scripted command(time_us, std::move(change));
    state_store.apply(state_store.position().index + 1, raft::Term(1), &command);
  }
  void put(const std::string& key, const std::string& value) {
    apply(0, [&](StateStore& state) { state.change(key, state.find(key), value); });
  }
  MapRecords records;
  StateStore state_store{records, {}};
};

TEST_CASE_FIXTURE(StoreFixture,
                  "the digest is updated when records are added, replaced or removed") {
  put("a", "1");
  put("b", "2");
  CHECK(state_store.position().digest == records.digest());
  put("a", "3");
  CHECK(records.find("a") == "3");
  CHECK(state_store.position().digest == records.digest());
  apply(0, [](StateStore& state) { state.change("a", state.find("a"), std::nullopt); });
  CHECK(records.find("a") == std::nullopt);
  CHECK(state_store.position().digest == records.digest());
}

TEST_CASE_FIXTURE(StoreFixture, "the digest does not depend on the order of changes") {
  put("a", "1");
  put("b", "2");
  StoreFixture other;
  other.put("b", "2");
  other.put("a", "1");
  CHECK(state_store.position() == other.state_store.position());
}

TEST_CASE_FIXTURE(StoreFixture,
                  "a command never sees an earlier replicated time than the previous command") {
  std::vector<std::uint64_t> seen;
  for (const std::uint64_t time_us : {500U, 400U, 600U}) {
    apply(time_us, [&](StateStore& state) { seen.push_back(state.position().time_us); });
  }
  CHECK(seen == std::vector<std::uint64_t>{500, 500, 600});
}

TEST_CASE_FIXTURE(StoreFixture, "an entry without a command changes only index and term") {
  put("a", "1");
  Position expected = state_store.position();
  expected.index = raft::Index(2);
  expected.term = raft::Term(7);
  state_store.apply(raft::Index(2), raft::Term(7), nullptr);
  CHECK(state_store.position() == expected);
}

TEST_CASE_FIXTURE(StoreFixture, "a recount finds the digest of the records while they change") {
  Random random(1);
  for (int recounts = 0; recounts < 200;) {
    const std::string key = std::to_string(random.below(30));
    const auto value = random.chance(2, 3) ? std::optional(std::to_string(recounts)) : std::nullopt;
    apply(0, [&](StateStore& state) {
      const bool inserts = value && !state.find(key) && random.chance(1, 2);
      inserts ? state.insert_all(only_record(key, *value))
              : state.change(key, state.find(key), value);
    });
    if (random.chance(1, 50)) {  // a snapshot replaces the records
      records.records = {{"0", key}};
      state_store.reset(state_store.position());
    }
    if (const auto digest = state_store.recount({"", state_store.recounted(), 3})) {
      CHECK(digest == records.digest());
      ++recounts;
    }
  }
}

TEST_CASE("the hash of a record of any size covers the key with its length, then the value") {
  for (std::size_t key_bytes = 120; key_bytes < 132; ++key_bytes) {
    for (const std::string value : {"", "v", "value"}) {
      const std::string key(key_bytes, 'k');
      ByteWriter record;
      record.string(key);
      record.bytes(value);
      CHECK(record_hash(key, value) == hash64(record.view()));
      CHECK(only_record(key, value).digest() == record_hash(key, value));
    }
  }
}

}  // namespace
}  // namespace ticketd::services
