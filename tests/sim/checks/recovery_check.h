// Checks the cluster that `ticketd recover` would create from a simulated disk.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/records.h"
#include "tests/sim/node/durable_state.h"

namespace ticketd::sim {

class Simulation;

/// A copy of the disk's records, so that recovery does not change the disk itself.
class CopiedRecords final : public services::Records {
 public:
  explicit CopiedRecords(const RecordStore& records) : records_(records) {}

  std::optional<std::string> find(std::string_view key) override {
    const auto found = records_.find(key);
    return found == records_.end() ? std::nullopt : std::optional(found->second);
  }
  std::vector<services::Record> list(const services::Range& range) override {
    auto at = range.after < range.prefix ? records_.lower_bound(range.prefix)
                                         : records_.upper_bound(range.after);
    std::vector<services::Record> found;
    for (;
         at != records_.end() && at->first.starts_with(range.prefix) && found.size() < range.limit;
         ++at) {
      found.push_back({at->first, at->second});
    }
    return found;
  }
  void put(std::string_view key, std::string_view value) override {
    records_.insert_or_assign(std::string(key), value);
  }
  void remove(std::string_view key) override { records_.erase(std::string(key)); }
  bool is_cached(std::string_view) override { return true; }

 private:
  RecordStore records_;
};

/// Simulates `ticketd recover` on this disk, and throws a Violation unless the recovered sequences
/// reflect every log entry, including entries past the node's commit index. Also runs
/// Workload::check_recovery().
///
/// Skips the check and returns false if the node was removed, or has entries that the cluster has
/// not committed. The journal must already be replayed into the database.
bool check_recovery(const DurableState& durable, const Simulation& simulation);

}  // namespace ticketd::sim
