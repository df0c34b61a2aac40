// Changes of records that can be rolled back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "services/state_store.h"

namespace ticketd::tree {

/// Buffers changes to the state store while an entry is applied, so that a failed write can be
/// rolled back. It also saves work: a record that several operations change, such as the parent of
/// new nodes, is decoded, encoded and written only once.
///
/// `Value` is Node, Session, or std::string for records that stay encoded. A key must not be used
/// in more than one draft.
template <class Value>
class Draft {
 public:
  /// `state` must outlive this object. `records` is the expected number of records in the draft.
  Draft(services::StateStore& state, std::size_t records) : state_(state) {
    slots_.reserve(records);
  }

  /// Returns the current value, or nullopt if there is no such record. The reference is valid until
  /// the record is changed.
  const std::optional<Value>& find(const std::string& key) { return slot(key).content.now; }
  void put(const std::string& key, std::optional<Value> value) { put(slot(key), std::move(value)); }
  /// Adds a record. The caller must ensure that the record does not exist yet.
  void add(std::string key, Value value);

  /// Starts a group of changes. Call roll_back() to undo the group.
  void begin() {
    undo_.clear();
    ++write_;
  }
  void roll_back();

  /// Writes all changes to the state store. To use the draft again, call rewind() first.
  void finish();
  /// Forgets all changes, so that find() returns the values from before the entry. Does not change
  /// the state store.
  void rewind();

 private:
  struct Content {
    bool is_changed = false;
    std::optional<Value> now;
  };
  struct Slot {
    /// The record's value in the state store before this log entry was applied.
    std::optional<std::string> before;
    Content content;
    /// Number of the last group of changes (see begin()) that modified this record. Used to detect
    /// a group's first change to the record, which must save the old value for roll_back().
    std::uint64_t write = 0;
  };
  Slot& slot(const std::string& key);
  void put(Slot& slot, std::optional<Value>&& value);

  services::StateStore& state_;
  std::unordered_map<std::string, Slot> slots_;
  std::uint64_t write_ = 1;
  std::vector<std::pair<Slot*, Content>> undo_;
};

}  // namespace ticketd::tree
