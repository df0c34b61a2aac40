// The oracle of two_clusters_test.cpp: which numbers were issued, and which node could know.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/replica/sites.h"

namespace ticketd::replica::testing {

/// Records the answers to clients, and follows the messages between the nodes. It never reads a
/// mark or a fence. A node *knows* of a number if it has heard from a node of another cluster that
/// had this number's entry, or from a member that knew of it.
///
/// Checks the properties "known" and "kept" at each answer.
class Ledger {
 public:
  /// For each cluster, a log index.
  using Prefixes = std::map<std::uint64_t, raft::Index>;

  /// `violated` gets a description of each violation.
  Ledger(Sites& sites, std::function<void(const std::string&)> violated);

  /// Asks the node, which must lead.
  void request(std::uint64_t id, Kind kind, const Sites::Issued& done);
  /// Returns the highest number that any client has got, for an operator's list or --forward. The
  /// operator is not blamed for the requests that are still under way.
  std::uint64_t look_up_highest(Kind kind);

  /// Call this before a node starts. It forgets what it has not stored.
  void starts(std::uint64_t id);
  /// Call this when a node begins to write its file `fence`, and the result once that is durable.
  std::function<void()> stores(std::uint64_t id);
  /// Call this when the node has founded a cluster with the data of `parent`.
  void copied(std::uint64_t id, std::uint64_t parent);
  /// Call this when a `keep` has succeeded that has read the log of `other` up to `read`.
  void kept(std::uint64_t cluster, std::uint64_t other, raft::Index read);
  /// From now on, the cluster must issue nothing after that index. Nullopt lifts that.
  void stop_at(std::uint64_t cluster, std::optional<raft::Index> last);
  /// Records a change that does not come from request().
  void changed(std::uint64_t cluster, raft::Index index);

  /// Returns true if `parent` has certainly made no change that `copy` lacks.
  bool has_all_changes(std::uint64_t copy, std::uint64_t parent);
  bool have_met(std::uint64_t one, std::uint64_t other) const;
  void forget_meetings() { meetings_.clear(); }

 private:
  struct Number {
    std::uint64_t cluster = 0;
    Kind kind{};
    std::uint64_t value = 0;
    services::LogPosition entry{};
    /// False if an operator has looked up the highest number while this one was under way.
    bool is_listed = false;
    /// `value` must be above the numbers in these parts of other logs.
    Prefixes known{}, kept{};
  };
  struct Memory {
    /// The node's knowledge, each with its own last index at that time. The newest is last.
    std::vector<std::pair<raft::Index, Prefixes>> known{{}};
    Prefixes stored;
    /// The last number that was in its log at its start.
    raft::Index logged;
  };
  struct History {
    /// The parts of other logs that its data or a `keep` has covered.
    Prefixes kept;
    std::optional<raft::Index> stopped_at;
    raft::Index last_change;
    /// Number of requests that may have reached the log, and have no number.
    std::size_t doubts = 0;
  };

  FakeNetwork::Arrival tell(std::uint64_t from);
  Memory& memory(std::uint64_t id) { return memories_[{sites_.cluster_of(id), id}]; }
  raft::Index last_number_on_disk(std::uint64_t id, std::uint64_t cluster);
  void record(const Number& number);
  void check_above(const Number& number, const Number& other);

  Sites& sites_;
  const std::function<void(const std::string&)> violated_;
  std::vector<Number> numbers_;
  std::map<Kind, std::uint64_t> highest_, lookups_;
  /// By cluster and node.
  std::map<std::pair<std::uint64_t, std::uint64_t>, Memory> memories_;
  std::map<std::uint64_t, History> histories_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> meetings_;
};

/// Returns "old", "copy 1", and so on.
std::string name_of_cluster(std::uint64_t cluster);

}  // namespace ticketd::replica::testing
