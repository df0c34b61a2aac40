// The only way to change the replicated state.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"
#include "services/position.h"
#include "services/records.h"

namespace ticketd::services {

class Command;

/// Changes records and updates their Position, including the digest.
class StateStore {
 public:
  /// `records` must outlive this object and match `position`.
  StateStore(Records& records, const Position& position) : records_(records), position_(position) {}

  const Position& position() const { return position_; }
  std::optional<std::string> find(std::string_view key) const { return records_.find(key); }
  std::vector<Record> list(const Range& range) const { return records_.list(range); }
  bool is_cached(std::string_view key) const { return records_.is_cached(key); }
  std::vector<std::size_t> select_possible(std::span<const std::string_view> keys) const {
    return records_.select_possible(keys);
  }
  bool may_have_between(std::string_view first, std::string_view last) const {
    return records_.may_have_between(first, last);
  }
  /// See Records::found_damage().
  [[noreturn]] void found_damage(const std::string& what) const;

  /// Applies the next entry of the log. Requires index == position().index + 1. `command` is null
  /// if the entry has no command.
  void apply(raft::Index index, raft::Term term, Command* command);
  /// Call this when a snapshot has replaced the records.
  void reset(const Position& position) {
    position_ = position;
    recount_ = {};
  }

  // --- Recounting the digest in steps, while entries are applied ---------------------------------
  /// The last key that the current recount has read.
  const std::string& recounted() const { return recount_.until; }
  /// The number of records that were added after that key since the last step.
  std::size_t added_ahead_of_recount() const { return recount_.added_ahead; }
  /// Reads the records in `range`, which must begin after recounted(). If they are the last ones,
  /// returns the sum of the hashes of all records as they are now, and begins again.
  std::optional<std::uint64_t> recount(const Range& range);

  // --- For commands, while they are applied ------------------------------------------------------
  /// Replaces `before`, the value last returned by find(key), with `after`. Removes the record if
  /// `after` is nullopt.
  void change(std::string_view key, std::optional<std::string_view> before,
              std::optional<std::string_view> after);
  /// Like change(), for a record that does not exist.
  void insert(std::string_view key, std::string_view value);
  void insert_all(const NewRecords& records);
  /// Sets Position::counters. `hash_change` is the hash of the new counters minus the hash of the
  /// old ones.
  void set_counters(const std::array<std::uint64_t, 4>& counters, std::uint64_t hash_change);

 private:
  /// `digest` is the sum of the hashes of the records up to the key `until`.
  struct Recount {
    std::string until;
    std::uint64_t digest = 0;
    std::size_t added_ahead = 0;
  };

  Records& records_;
  Position position_;
  Recount recount_;
};

}  // namespace ticketd::services
