// Several clusters with the same data, made by the real plans of `recover` and `restore`.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "replica/recovery.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {

/// The kinds of numbers. kNamedId comes from a sequence that its first take creates.
enum class Kind : std::uint8_t { kId, kNamedId, kLock, kInvoice };
inline constexpr std::array kKinds{Kind::kId, Kind::kNamedId, Kind::kLock, Kind::kInvoice};
inline constexpr const char* kNamedSequence = "orders";
std::string to_string(Kind kind);

/// The options --forward and --floor.
struct Forward {
  /// Unset for `--forward clock`.
  std::optional<std::uint64_t> distance{};
  /// For the unnamed sequence. A floor below its last number is raised to that.
  std::optional<std::uint64_t> floor{};
};
std::string to_string(const Forward& forward);

/// Begins with the cluster kOld: the voters 1 to 3, and the learner 4. It has issued an id, a lock
/// and an invoice. A node's id stands for its machine, so it outlasts a recovery.
class Sites : public Cluster {
 public:
  static constexpr std::uint64_t kOld = 77, kLearner = 4;
  using Ids = std::vector<std::uint64_t>;
  /// The number is unset if the request has failed.
  using Issued = std::function<void(std::optional<std::uint64_t> number)>;

  explicit Sites(raft::LogFormat format = raft::kNewestLogFormat);
  Sites(const Sites&) = delete;
  Sites& operator=(const Sites&) = delete;
  ~Sites() { crash_all(); }

  std::uint64_t cluster_of(std::uint64_t id) { return at(id).durable->identity.cluster_id; }
  Ids nodes_of(std::uint64_t cluster);
  /// Returns true if the node is neither down nor frozen.
  bool responds(std::uint64_t id);
  /// Returns the responding nodes that believe that they lead.
  Ids leaders_of(std::uint64_t cluster);
  /// Waits until the cluster has exactly one leader.
  std::uint64_t leader_of(std::uint64_t cluster);
  Fence& fence(std::uint64_t id) { return at(id).replica->peers().fence(); }

  /// Cuts all links between the nodes of this cluster and other nodes.
  void isolate(std::uint64_t cluster);
  void reboot(std::uint64_t cluster);
  void crash_all();

  /// Each stops the node if it runs, and returns the id of its new cluster. Call restart() next.
  std::uint64_t recover(std::uint64_t id, const Forward& forward);
  std::uint64_t restore(std::uint64_t id, const DurableState& backup, const Forward& forward);
  void adjust(RecoveryPlan& plan, const Forward& forward);

  void request(std::uint64_t id, Kind kind, const Issued& done);
  /// Like `ticketd resume`, with a list that ends at `last`, or at the awaited number if that is
  /// higher. Ends the pause only if `may_end` returns true once the list is recorded.
  void resume(std::uint64_t id, std::uint64_t last, const std::function<bool()>& may_end,
              const std::function<void(bool has_resumed)>& done);
  /// Each asks the cluster's leader, and waits for its answer.
  std::optional<std::uint64_t> issue(std::uint64_t cluster, Kind kind = Kind::kId);
  bool resume(std::uint64_t cluster, std::uint64_t last = 0);
  std::optional<std::uint64_t> timestamp(std::uint64_t cluster);

  /// The option --hold-format of `recover` and `restore`.
  bool holds_format = false;

 private:
  std::uint64_t found(Node& node, const RecoveryPlan& plan, raft::Term term);

  std::uint64_t requests_ = 0;
  std::uint64_t copies_ = 0;
};

/// Does what plan_restoration() does with a backup's file.
RecoveryPlan plan_of(const DurableState& backup);

}  // namespace ticketd::replica::testing
