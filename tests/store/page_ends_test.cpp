// How full LMDB's pages are if numbered records are appended in the middle of a table.
#include "store/lmdb/page_ends.h"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "base/random.h"
#include "store/files/layout.h"
#include "store/records/change_format.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

/// A table, and the records that it must have.
struct NumberedTable {
  /// Writes the records in one transaction, as a checkpoint does.
  void write(const RecordMap& records) {
    ByteWriter changes;
    for (const auto& [key, value] : records) add({key, value}, changes);
    commit(changes);
  }
  void add(const Change& change, ByteWriter& changes) {
    write_change(changes, change);
    expected.erase(std::string(change.key));
    if (change.value) expected.emplace(change.key, *change.value);
  }
  void commit(const ByteWriter& changes) {
    WriteTransaction transaction(environment);
    table = transaction.open_table("state");
    put_changes(transaction, table, changes.view());
    transaction.commit();
  }

  RecordMap stored() const {
    const ReadTransaction transaction(environment);
    Cursor cursor(transaction, table);
    RecordMap found;
    for (bool more = cursor.first(); more; more = cursor.next()) {
      found.emplace(cursor.key(), cursor.value());
    }
    return found;
  }

  /// Returns the share of the leaves that the records would need in full pages.
  double fullness() const {
    const ReadTransaction transaction(environment);
    std::size_t bytes = 0;
    for (const auto& [key, value] : expected) bytes += key.size() + value.size() + 10;
    const MDB_stat stat = transaction.stat(table);
    return static_cast<double>(bytes) / static_cast<double>(stat.ms_leaf_pages * stat.ms_psize);
  }

  TemporaryDirectory directory;
  Environment environment{{.path = in_directory(directory.path(), kDatabaseFile),
                           .map_bytes = 256 << 20,
                           .bare_file = true}};
  Table table = 0;
  RecordMap expected;
};

std::string line_key(char series, std::uint64_t number) {
  return {'N', series, static_cast<char>(number >> 8), static_cast<char>(number)};
}

TEST_CASE("lines fill their pages, however many records follow them") {
  for (const std::uint64_t followers : {1U, 2U, 30U, 500U}) {
    CAPTURE(followers);
    NumberedTable table;
    RecordMap records;
    for (std::uint64_t i = 0; i < followers; ++i) records["R" + std::to_string(i)] = "link";
    Random random(followers);
    for (std::uint64_t number = 0; number < 20'000; ++number) {
      for (const char series : {'a', 'b'}) records[line_key(series, number)] = std::string(34, 'x');
      if (random.chance(1, number < 1'000 ? 16 : 2'000)) table.write(std::exchange(records, {}));
    }
    table.write(records);
    CHECK(table.stored() == table.expected);
    CHECK(table.fullness() > 0.92);
  }
}

TEST_CASE("a long run of ascending keys fills its pages, however many records follow it") {
  for (const std::uint64_t followers : {0U, 1U, 2U, 500U}) {
    CAPTURE(followers);
    NumberedTable table;
    RecordMap records;
    for (std::uint64_t i = 0; i < followers; ++i) records["s" + std::to_string(i)] = "sequence";
    Random random(followers);
    for (std::uint64_t number = 0; number < 16'000; ++number) {
      if (number % 8'000 == 0) table.write(std::exchange(records, {}));
      records[line_key('a', number) + std::to_string(random.next())].resize(random.below(60));
    }
    table.write(records);
    CHECK(table.stored() == table.expected);
    CHECK(table.fullness() > 0.9);
  }
}

TEST_CASE("a long run is stored as it is, whatever interrupts it") {
  const std::string small(200, 's'), large(3'000, 'l'), stored = line_key('a', 1'000);
  const std::string early = line_key('a', 500), late = line_key('a', 1'500);
  for (const Change& interruption :
       {Change{stored, std::nullopt}, Change{early, std::nullopt}, Change{early, "again"},
        Change{late, "too early"}, Change{stored, large}}) {
    NumberedTable table;
    table.write({{line_key('a', 1'900), "old"}, {"s", "sequence"}});
    ByteWriter changes;
    for (std::uint64_t number = 0; number < 3'000; ++number) {
      table.add(number == 1'000 ? interruption : Change{line_key('a', number), small}, changes);
    }
    table.commit(changes);
    CHECK(table.stored() == table.expected);
  }
}

TEST_CASE("the last change of a key wins, wherever it falls on a page of a long run") {
  NumberedTable table;
  table.write({{"s", "sequence"}});
  ByteWriter changes;
  for (std::uint64_t i = 0; i < 3'000; ++i) {
    table.add({line_key('a', i / 7), std::string(200, static_cast<char>(i))}, changes);
  }
  table.commit(changes);
  CHECK(table.stored() == table.expected);
}

TEST_CASE("ending a page changes no record, whatever follows the lines") {
  Random random(1);
  NumberedTable table;
  for (char series = 0; series < 40; ++series) {
    const std::string follower =
        std::string{'N', series, '\xff'} + std::string(series % 2 == 0 ? 0 : 508, 'k');
    RecordMap records{{follower, std::string(random.below(random.chance(1, 4) ? 5'000 : 50), 'f')}};
    if (series % 4 == 0) records[follower + '\0'] = "has the key of the filler";
    const std::uint64_t value_bytes_max = 1 + random.below(random.chance(1, 4) ? 3'000 : 200);
    for (std::uint64_t number = 0; number < 300; ++number) {
      records[line_key(series, number)] = std::string(random.below(value_bytes_max), 'x');
      if (random.chance(1, 60)) table.write(std::exchange(records, {}));
    }
    table.write(records);
  }
  CHECK(table.stored() == table.expected);
}

}  // namespace
}  // namespace ticketd::store::testing
