// `ticketd keep`: ends the fence of a running cluster, and fences the clusters that it has met.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "net/wire/status.h"
#include "replica/recovery.h"
#include "services/marks.h"

namespace ticketd::replica {

/// A cluster, and the peer addresses of some of its members.
struct ClusterAt {
  std::uint64_t id = 0;
  std::vector<std::string> addresses{};
};

/// How Keep reaches clusters. Each function blocks, and fails after a timeout. The command line
/// implements this with the peer port, and tests do so in virtual time.
class KeepAccess {
 public:
  virtual ~KeepAccess() = default;
  virtual Result<net::StatusReply> leader_status(const ClusterAt& cluster) = 0;
  /// Returns the numbers of a state that has everything that was acknowledged before the call.
  virtual Result<RecoveryPlan> read(const ClusterAt& cluster) = 0;
  /// Sends the command in a ServiceCall for fence::kServiceNumber. May commit it several times.
  virtual Status commit(const ClusterAt& cluster, const std::string& command) = 0;
  /// Waits for about a quarter of a second.
  virtual void pause() = 0;
};

/// Another cluster that fences the one to keep.
struct OtherSide {
  fence::OtherCluster known;
  /// The leader's status and the numbers of that cluster. Unset if the cluster was not reached.
  std::optional<net::StatusReply> status{};
  std::optional<RecoveryPlan> numbers{};
  /// Why it was not reached.
  std::string silence{};
};

struct KeepPlan {
  /// The status of this cluster's leader, and the report in it.
  net::StatusReply status;
  net::FenceReport report;
  std::vector<OtherSide> others{};
  /// This cluster's numbers before the moves.
  RecoveryPlan own{};
  /// Has only the sequences that move.
  RecoveryPlan moves{};
};

/// Call preview(), ask the operator, and then call carry_out():
///
/// 1. An empty command moves this cluster's mark, which fences the others.
/// 2. Each other cluster is read once it is fenced and has applied its log.
/// 3. The entries of a recovery move the numbers past the others', and pause the series. A
///    series that is behind another cluster's awaits its numbers.
/// 4. The last entry accepts exactly the marks of step 2.
///
/// Two simultaneous calls on the two sides may each read the other's mark in step 2. So step 3
/// moves the mark again, and step 4 requires that the other's has not moved. Each side writes
/// before it reads, so at most one goes on. Until step 4 this cluster stays fenced, so the command
/// can be interrupted and repeated.
class Keep {
 public:
  struct Options {
    /// True if `adjust` sets RecoveryPlan::forward. Otherwise sequences move past the others'.
    bool has_forward = false;
    /// Applies the operator's options and the clock to this cluster's numbers.
    std::function<Status(RecoveryPlan&)> adjust;
  };

  Keep(KeepAccess& access, ClusterAt cluster, Options options)
      : access_(access), cluster_(std::move(cluster)), options_(std::move(options)) {}

  /// Changes nothing. Fails if the cluster is not fenced.
  Result<KeepPlan> preview();
  /// Accepts only the clusters in `agreed`. Returns what was done, or an error with advice.
  Result<KeepPlan> carry_out(const KeepPlan& agreed);

 private:
  Result<KeepPlan> look();
  Result<KeepPlan> look_again(const KeepPlan& agreed);
  void read_other(const KeepPlan& plan, OtherSide& other);
  Status read_when_stopped(const KeepPlan& plan, OtherSide& other);
  Status check_reached(const KeepPlan& plan) const;
  Status plan_moves(KeepPlan& plan);
  Status check_unchanged(const KeepPlan& plan);
  Result<KeepPlan> take_steps(const KeepPlan& agreed);

  KeepAccess& access_;
  const ClusterAt cluster_;
  const Options options_;
};

/// Returns the fence of the node that has sent `status`.
net::FenceReport own_fence(const net::StatusReply& status);

}  // namespace ticketd::replica
