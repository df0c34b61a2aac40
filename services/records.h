// The replicated state: a sorted map from byte strings to byte strings.
#pragma once

#include <cstddef>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::services {

class NewRecords;

struct Record {
  std::string key;
  std::string value;

  bool operator==(const Record&) const = default;
};

/// Records whose keys start with `prefix` and sort after `after`, at most `limit` of them.
/// A list may end early once its values have `bytes_max` bytes.
struct Range {
  std::string prefix;
  std::string after;
  std::size_t limit = 0;
  std::size_t bytes_max = std::numeric_limits<std::size_t>::max();
};

/// Stores the records of all services. The first byte of a key identifies the service. The maximum
/// sizes of keys and values are in limits.h. Not thread-safe.
class Records {
 public:
  virtual ~Records() = default;
  virtual std::optional<std::string> find(std::string_view key) = 0;
  virtual std::vector<Record> list(const Range& range) = 0;
  virtual void put(std::string_view key, std::string_view value) = 0;
  /// Like a put() for each record.
  virtual void put_all(const NewRecords& records);
  /// Does nothing if there is no such record.
  virtual void remove(std::string_view key) = 0;
  /// Returns true if find(key) will not block on the disk. Any record can be evicted at any time,
  /// but a record is always cached right after put().
  virtual bool is_cached(std::string_view key) = 0;
  /// Returns the positions of the keys that may have a record, in order. The others have none. Much
  /// faster than a find() for each key, and never blocks. All keys have the same first byte.
  virtual std::vector<std::size_t> select_possible(std::span<const std::string_view> keys) {
    std::vector<std::size_t> possible;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (!is_cached(keys[i]) || find(keys[i])) possible.push_back(i);
    }
    return possible;
  }
  /// Returns false only if no key from `first` to `last` has a record. Both have the same first
  /// byte. Never blocks.
  virtual bool may_have_between(std::string_view /*first*/, std::string_view /*last*/) {
    return true;
  }
  /// Called if records contradict each other, which can happen while they have no checksums. The
  /// process aborts if this returns.
  virtual void found_damage(const std::string& /*what*/) {}
};

}  // namespace ticketd::services
