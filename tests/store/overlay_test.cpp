// Finding, listing, removing and caching records.
#include "store/overlay.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "store/lmdb/lmdb_engine.h"
#include "store/record_cache.h"
#include "store/records/change_format.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

using Keys = std::vector<std::string>;

/// An overlay on a database, without the rest of a disk.
struct LoneOverlay {
  LoneOverlay() : environment({directory.path(), 64 << 20}) {
    WriteTransaction transaction(environment);
    tables = open_tables(transaction);
    transaction.commit();
    overlay.emplace(std::make_unique<LmdbStateView>(environment, tables, 0), 0);
  }

  void put(const std::string& key, const std::string& value) { overlay->put(key, value); }
  void freeze() {
    overlay->settle();
    frozen = overlay->freeze();
  }
  /// Writes the frozen changes to the database, as a checkpoint does.
  void commit() {
    DeferredChanges deferred;
    const std::string changes =
        deferred.advance(*frozen, LmdbStateView(environment, tables, 0), {});
    WriteTransaction transaction(environment);
    for (ByteReader in(changes); const std::optional<Change> change = read_change(in);) {
      change->value ? transaction.put(tables.state(0), change->key, *change->value)
                    : transaction.remove(tables.state(0), change->key);
    }
    transaction.commit();
    overlay->committed(deferred);
  }
  void store() {
    freeze();
    commit();
  }
  /// Drops everything in memory.
  void drop_memory() { overlay->reset(0); }
  Keys list(const std::string& prefix, const std::string& after, std::size_t limit) {
    Keys keys;
    for (const services::Record& record : overlay->list({prefix, after, limit})) {
      keys.push_back(record.key + "=" + record.value);
    }
    return keys;
  }

  TemporaryDirectory directory;
  Environment environment;
  Tables tables;
  std::optional<Overlay> overlay;
  std::shared_ptr<const Changes> frozen;
};

}  // namespace

TEST_CASE_FIXTURE(LoneOverlay,
                  "a listing merges stored records with changes that are not yet checkpointed") {
  for (const char* key : {"a1", "b1", "b2", "b3", "b4", "b5", "c1"}) {
    put(key, "stored");
  }
  store();
  drop_memory();
  put("b0", "frozen");
  put("b2", "frozen");
  put("b6", "frozen");
  overlay->remove("b3");
  overlay->remove("b4");
  overlay->remove("b9");
  freeze();
  put("b4", "current");
  put("b7", "current");
  overlay->remove("b5");
  overlay->remove("b6");
  const Keys all = {"b0=frozen", "b1=stored", "b2=frozen", "b4=current", "b7=current"};
  const auto check = [&] {
    CHECK(list("b", "", 100) == all);
    CHECK(list("b", "b0", 2) == Keys{"b1=stored", "b2=frozen"});
    CHECK(list("b", "b00", 2) == Keys{"b1=stored", "b2=frozen"});
    CHECK(list("b", "b2", 1) == Keys{"b4=current"});
    CHECK(list("b", "b3", 1) == Keys{"b4=current"});
    CHECK(list("b", "a1", 1) == Keys{"b0=frozen"});
    CHECK(list("b", "b7", 100).empty());
    CHECK(list("b", "c", 100).empty());
    CHECK(list("b", "", 0).empty());
    CHECK(list("b4", "", 9) == Keys{"b4=current"});
    CHECK(list("bb", "", 9).empty());
    CHECK(list("", "b4", 9) == Keys{"b7=current", "c1=stored"});
    CHECK(list("", "", 1) == Keys{"a1=stored"});
    CHECK(list("", "", 100).size() == all.size() + 2);
    CHECK(list("b", std::string(600, 'b'), 1).empty());
    CHECK(list("a", std::string(600, '\x01'), 1) == Keys{"a1=stored"});
    CHECK(list(std::string(600, 'b'), "", 1).empty());
  };
  check();
  commit();
  check();
  store();
  check();
  drop_memory();
  check();
}

TEST_CASE_FIXTURE(LoneOverlay,
                  "keys with bytes above 127 have the same order in memory and in LMDB") {
  put("s\x7f", "1");
  put("s\xff", "2");
  put(std::string("s\0", 2), "3");
  put("s", "4");
  const Keys all = {"s=4", std::string("s\0=3", 4), "s\x7f=1", "s\xff=2"};
  CHECK(list("s", "", 9) == all);
  store();
  CHECK(list("s", "", 9) == all);
  CHECK(list("s", "s\x7f", 9) == Keys{"s\xff=2"});
}

TEST_CASE_FIXTURE(
    LoneOverlay,
    "a changed record is cached until it is stored, and a prefetched one stays cached") {
  CHECK_FALSE(overlay->is_cached("a"));
  CHECK(overlay->find("a") == std::nullopt);
  CHECK_FALSE(overlay->is_cached("a"));
  put("a", "1");
  overlay->remove("b");
  CHECK(overlay->is_cached("a"));
  CHECK(overlay->is_cached("b"));
  store();
  CHECK_FALSE(overlay->is_cached("a"));
  CHECK(overlay->find("a") == "1");
  for (const char* key : {"a", "b"}) {
    overlay->end_lookup(overlay->begin_lookup({key}));
    CHECK(overlay->is_cached(key));
  }
  CHECK(overlay->find("a") == "1");
  CHECK(overlay->find("b") == std::nullopt);
  put("a", "2");
  store();
  CHECK(overlay->is_cached("a"));
  CHECK(overlay->find("a") == "2");
  drop_memory();
  CHECK_FALSE(overlay->is_cached("a"));
}

TEST_CASE_FIXTURE(LoneOverlay, "cached records are never out of date") {
  put("a", "1");
  store();
  drop_memory();
  overlay->end_lookup(overlay->begin_lookup({"a"}));
  overlay->end_lookup(overlay->begin_lookup({"b"}));
  put("a", "2");
  put("b", "2");
  CHECK(overlay->find("a") == "2");
  CHECK(overlay->find("b") == "2");
  freeze();
  overlay->remove("a");
  CHECK(overlay->find("a") == std::nullopt);
  commit();
  CHECK(overlay->find("a") == std::nullopt);
  CHECK(overlay->find("b") == "2");
  store();
  CHECK(overlay->find("a") == std::nullopt);
}

/// Ascending keys would be in a gap, and need no cache.
std::string descending(char kind, std::uint64_t index) {
  return kind + std::to_string(999'999 - index);
}

TEST_CASE_FIXTURE(LoneOverlay,
                  "the size of the cache is limited, however many records are read or changed") {
  const std::string value(200, 'x');
  std::uint64_t keys = 0;
  const auto next = [&] { return descending('s', ++keys); };
  for (int round = 0; round < 100; ++round) {
    for (int i = 0; i < 1000; ++i) {
      const std::string key = next();
      overlay->end_lookup(overlay->begin_lookup({key}));
      put(key, value);
    }
    store();
  }
  CHECK(overlay->cached_bytes() > Overlay::kCacheBytes / 4);
  for (int round = 0; round < 400; ++round) {
    overlay->hold();
    for (int i = 0; i < 1000; ++i) {
      overlay->end_lookup(overlay->begin_lookup({next()}));
    }
    overlay->let_go();
    REQUIRE(overlay->cached_bytes() < Overlay::kCacheBytes + (1 << 20));
  }
  CHECK_FALSE(overlay->is_cached(descending('s', 1)));
  CHECK(overlay->is_cached(descending('s', keys)));
}

TEST_CASE_FIXTURE(LoneOverlay,
                  "prefetched records stay cached until let_go(), even beyond the size limit") {
  constexpr std::uint64_t kKeys = 300'000;  // more than the cache keeps
  overlay->hold();
  for (std::uint64_t i = 0; i < kKeys; ++i) {
    overlay->end_lookup(overlay->begin_lookup({descending('s', i)}));
  }
  overlay->settle();  // as if an entry were applied in the meantime
  overlay->settle();
  CHECK(overlay->cached_bytes() > Overlay::kCacheBytes);
  CHECK(overlay->is_cached(descending('s', 0)));
  overlay->let_go();
  for (std::uint64_t i = 0; i < kKeys; ++i) {
    overlay->end_lookup(overlay->begin_lookup({descending('t', i)}));
    overlay->let_go();
  }
  CHECK(overlay->cached_bytes() <= Overlay::kCacheBytes + 1000);
  CHECK_FALSE(overlay->is_cached(descending('s', 0)));
}

TEST_CASE("the cache evicts records that are not used") {
  RecordCache cache(40 * (RecordCache::kRecordBytes + 4));
  cache.keep(HashedKey("used"), std::nullopt);
  cache.keep(HashedKey("last"), std::nullopt);
  for (int i = 100; i < 200; ++i) {
    cache.keep(HashedKey(std::to_string(i)), "v");
    cache.trim();
    REQUIRE(cache.find(HashedKey("used")) != nullptr);
    REQUIRE(cache.bytes() <= 41 * (RecordCache::kRecordBytes + 4));
  }
  CHECK_FALSE(cache.holds(HashedKey("last")));
  CHECK_FALSE(cache.holds(HashedKey("100")));
  CHECK(*cache.find(HashedKey("199")) == "v");
  cache.keep(HashedKey("199"), "another");
  CHECK(*cache.find(HashedKey("199")) == "another");
  cache.clear();
  CHECK(cache.bytes() == 0);
  CHECK_FALSE(cache.holds(HashedKey("used")));
}

TEST_CASE("the cache evicts records if they are many, or if their keys or values are long") {
  const auto keeps_first = [](int records, std::size_t key_bytes, std::size_t value_bytes) {
    RecordCache cache(100 * RecordCache::kRecordBytes);
    const std::string prefix(key_bytes, 'k');
    for (int i = 0; i < records; ++i) {
      cache.keep(HashedKey(prefix + std::to_string(i)), std::string(value_bytes, 'v'));
      cache.trim();
    }
    return cache.holds(HashedKey(prefix + "0"));
  };
  CHECK(keeps_first(40, 0, 0));
  CHECK_FALSE(keeps_first(120, 0, 0));
  CHECK_FALSE(keeps_first(40, 2 * RecordCache::kRecordBytes, 0));
  CHECK_FALSE(keeps_first(40, 0, 2 * RecordCache::kRecordBytes));
}

TEST_CASE_FIXTURE(LoneOverlay, "a listing ends at its limit of records or of bytes") {
  for (const char* key : {"a", "c", "e"}) put(key, "12345");
  store();
  for (const char* key : {"b", "d"}) put(key, "12345");
  CHECK(overlay->list({"", "", 2, 100}).size() == 2);
  CHECK(overlay->list({"", "", 100, 1}).size() == 1);
  CHECK(overlay->list({"", "", 100, 15}).size() == 3);
  CHECK(overlay->list({"", "", 100, 16}).size() == 4);
}

}  // namespace ticketd::store::testing
