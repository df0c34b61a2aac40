#include "services/state_store.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "services/new_records.h"
#include "services/state_machine.h"

namespace ticketd::services {

std::uint64_t record_hash(std::string_view key, std::string_view value) {
  // Reuse the buffer to avoid allocations, because this function runs twice for each changed
  // record.
  thread_local std::string room;
  ByteWriter record(std::move(room));
  record.string(key);
  record.bytes(value);
  const std::uint64_t hash = hash64(record.view());
  room = record.take();
  return hash;
}

void StateStore::apply(raft::Index index, raft::Term term, Command* command) {
  ENSURE_EQ(index, position_.index + 1);
  ENSURE_GE(term, position_.term);
  // Founding counts as a change, because two new clusters are about to issue the same numbers.
  const bool is_change = index.value == 1 || (command != nullptr && !command->is_housekeeping());
  position_.changed = is_change ? LogPosition{index, term} : position_.mark();
  if (command != nullptr) {
    // Time never decreases, even if a leader's clock was wrong.
    position_.time_us = std::max(position_.time_us, command->time_us());
    command->apply(*this);
  }
  position_.index = index;
  position_.term = term;
}

void StateStore::found_damage(const std::string& what) const {
  records_.found_damage(what);
  check_detail::fail(__FILE__, __LINE__, "the records are damaged", what, {});
}

void StateStore::change(std::string_view key, std::optional<std::string_view> before,
                        std::optional<std::string_view> after) {
  const std::uint64_t difference =
      (after ? record_hash(key, *after) : 0) - (before ? record_hash(key, *before) : 0);
  position_.digest += difference;
  if (!recount_.until.empty()) {
    if (key <= recount_.until) {
      recount_.digest += difference;
    } else if (after && !before) {
      ++recount_.added_ahead;
    }
  }
  if (after) {
    records_.put(key, *after);
  } else if (before) {
    records_.remove(key);
  }
}

[[gnu::flatten]] void StateStore::insert(std::string_view key, std::string_view value) {
  change(key, std::nullopt, value);
}

void StateStore::insert_all(const NewRecords& records) {
  if (recount_.until.empty()) {
    position_.digest += records.digest();
    return records_.put_all(records);
  }
  // A recount needs to know on which side of it each record lies.
  for (const NewRecords::Place& place : records.places()) {
    insert(records.key(place), records.value(place));
  }
}

std::optional<std::uint64_t> StateStore::recount(const Range& range) {
  ENSURE_EQ(range.after, recount_.until);
  const std::vector<Record> records = records_.list(range);
  std::size_t bytes = 0;
  for (const Record& record : records) {
    recount_.digest += record_hash(record.key, record.value);
    bytes += record.value.size();
  }
  const bool is_last = records.size() < range.limit && bytes < range.bytes_max;
  // Damaged keys may be out of order. End the recount then, or it might go on forever.
  if (is_last || records.back().key <= range.after) return std::exchange(recount_, {}).digest;
  recount_.until = records.back().key;
  recount_.added_ahead = 0;
  return std::nullopt;
}

void StateStore::set_counters(const std::array<std::uint64_t, 4>& counters,
                              std::uint64_t hash_change) {
  position_.counters = counters;
  position_.digest += hash_change;
}

}  // namespace ticketd::services
