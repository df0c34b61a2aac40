// Records in a map, for tests.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/position.h"
#include "services/records.h"

namespace ticketd::services {

class MapRecords : public Records {
 public:
  std::optional<std::string> find(std::string_view key) override {
    const auto found = records.find(key);
    return found == records.end() ? std::nullopt : std::optional(found->second);
  }
  std::vector<Record> list(const Range& range) override {
    std::vector<Record> listed;
    for (auto each = records.lower_bound(range.prefix);
         each != records.end() && each->first.starts_with(range.prefix) &&
         listed.size() < range.limit;
         ++each) {
      if (each->first > range.after) {
        listed.push_back({each->first, each->second});
      }
    }
    return listed;
  }
  void put(std::string_view key, std::string_view value) override {
    records.insert_or_assign(std::string(key), value);
  }
  void remove(std::string_view key) override { records.erase(std::string(key)); }
  bool is_cached(std::string_view key) override { return !uncached.contains(key); }
  bool may_have_between(std::string_view first, std::string_view last) override {
    return records.lower_bound(first) != records.upper_bound(last) || !uncached.empty();
  }

  /// Computes Position::digest from the records alone.
  std::uint64_t digest() const {
    std::uint64_t sum = 0;
    for (const auto& [key, value] : records) {
      sum += record_hash(key, value);
    }
    return sum;
  }

  std::map<std::string, std::string, std::less<>> records;
  std::set<std::string, std::less<>> uncached;
};

}  // namespace ticketd::services
