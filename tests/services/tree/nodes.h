// Test helper that runs the tree's state machine on in-memory records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/tree/state_machine.h"
#include "tests/services/map_records.h"

namespace ticketd::tree {

/// Simulates a disk cache: a record counts as cached only after it was prefetched or changed.
class CachedRecords final : public services::MapRecords {
 public:
  std::optional<std::string> find(std::string_view key) override {
    uncached_reads += is_cached(key) ? 0U : 1U;
    return MapRecords::find(key);
  }
  void put(std::string_view key, std::string_view value) override {
    cached.emplace(key);
    MapRecords::put(key, value);
  }
  bool is_cached(std::string_view key) override { return cached.contains(key); }

  std::set<std::string, std::less<>> cached;
  /// Number of reads of uncached records.
  std::size_t uncached_reads = 0;
};

struct Nodes {
  /// Prefetches the missing records, then applies the operations, like the server.
  std::vector<Outcome> apply(std::vector<Operation> operations, std::uint64_t time_ms = 0) {
    BatchCommand& command = last.emplace(Batch{time_ms * 1'000, time_ms + wall_clock_lead_ms,
                                               std::move(operations), large_sessions});
    records.cached.clear();
    rounds = 0;
    std::vector<std::string> keys;
    for (command.missing(state, keys); !keys.empty(); command.missing(state, keys)) {
      ++rounds;
      records.cached.insert(keys.begin(), keys.end());
      keys.clear();
    }
    state.apply(state.position().index + 1, raft::Term(1), &command);
    return command.outcomes();
  }
  Outcome apply_one(Operation operation, std::uint64_t time_ms = 0) {
    return apply({std::move(operation)}, time_ms).front();
  }

  std::uint64_t open() { return apply_one(Open{std::string(kPasswordBytes, 'p'), 10'000}).session; }
  /// Builds a Write with the session's next ordinal.
  Write write(std::uint64_t session, std::vector<Change> changes, Identities client = {}) {
    return {session, 1, ++ordinals[session], std::move(client), std::move(changes)};
  }
  Verdict change(std::uint64_t session, Change change, Identities client = {}) {
    return apply_one(write(session, {std::move(change)}, std::move(client))).results.front();
  }
  Code create(std::uint64_t session, const std::string& path,
              Node::Kind kind = Node::Kind::kPersistent) {
    return change(session, Create{path, "", {}, kind, false, 0}).code;
  }
  std::optional<Node> node(const std::string& path) const {
    const auto stored = records.records.find(node_key(path));
    return stored == records.records.end() ? std::nullopt : decode_node(stored->second);
  }
  Totals totals() const { return decode_totals(records.records.find(kTotalsKey)->second).value(); }
  /// Checks the records as if they came in a snapshot. Returns the error, or an empty string.
  std::string fault() const {
    const StateMachine machine;
    const services::StateMachines machines({&machine});
    services::Census census;
    for (const auto& [key, value] : records.records) {
      if (!machines.accept(key, value)) return "a malformed record";
      machines.count(key, value, census);
    }
    const Status matches = machines.match(census, state.position());
    return matches ? "" : matches.error().message;
  }
  bool agrees() const { return fault().empty(); }

  CachedRecords records;
  services::StateStore state{records, {}};
  /// The entry that was applied last.
  std::optional<BatchCommand> last;
  std::map<std::uint64_t, std::uint64_t> ordinals;
  /// See Batch::large_sessions.
  bool large_sessions = false;
  /// How far the wall clock is ahead of replicated time.
  std::uint64_t wall_clock_lead_ms = 0;
  /// Number of prefetches that the last entry needed.
  std::size_t rounds = 0;
};

}  // namespace ticketd::tree
