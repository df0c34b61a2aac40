// Keeps an empty node out of a new cluster while a member of an earlier one may exist.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/wire/handshake.h"
#include "raft/types.h"
#include "replica/members/founding.h"

namespace ticketd::replica {

/// Collects the calls that a starting node refuses. Members keep dialing a node that has lost its
/// data, and a recovered cluster keeps probing its old addresses. So a node that listens for long
/// enough hears all that are running.
///
/// The members of a cluster that is being founded dial too. But their cluster has no changes, and
/// their addresses are on the list. So there are three kinds of callers:
///
///   - A member whose cluster has changes forbids a new cluster for as long as this process runs.
///     So does a caller with another key, unless it may be a listed node.
///   - A member without changes, from outside the list, forbids it while it calls.
///   - Any other member does not count, because the probes of the list show its state.
///
/// Owned by server::MemberDisk. Use only on the event loop's thread.
class Callers {
 public:
  /// `list` is the --cluster list, and may be empty. A running member calls within `listen_time`.
  Callers(std::vector<std::string> list, raft::Micros listen_time)
      : list_(std::move(list)), listen_time_(listen_time) {}

  /// See net::TcpOptions::on_early_hello, and the functions after it.
  void greeted(const net::Hello& hello);
  void probed(const net::Prober& prober);
  void mismatched(const std::string& caller);

  // --- Without a list, every caller counts -------------------------------------------------------
  const std::optional<net::Hello>& last_greeting() const { return last_greeting_; }
  /// Each returns an empty string if there was none.
  const std::string& last_prober() const { return last_prober_; }
  const std::string& last_mismatch() const { return last_mismatch_; }

  // --- With a list -------------------------------------------------------------------------------
  /// Call this after each round of probes, with the result of decide_by_list(). Returns `verdict`,
  /// or a reason to wait if the node must not take part in a new cluster yet. `pause` is the time
  /// between rounds. It replaces a clock, so that a frozen process does not count as listening.
  Verdict review(Verdict verdict, const ListedNode& node, const std::vector<ProbeResult>& results,
                 raft::Micros pause);

 private:
  const std::vector<std::string> list_;
  const raft::Micros listen_time_;
  std::optional<net::Hello> last_greeting_;
  std::string last_prober_, last_mismatch_;
  /// The objections to a new cluster, because of the first two kinds of callers. May be empty.
  std::string member_, suspect_;
  /// Time since the last call that may have come from a member. Unset until the next round.
  std::optional<raft::Micros> quiet_for_;
  /// Time for which all listed nodes have answered, and so have listened too.
  std::optional<raft::Micros> complete_for_;
};

/// Returns true if a node with this reason to wait objects to a new cluster. Probed::waits_for
/// carries the reason to the other nodes, and to `ticketd found`.
bool is_objection(std::string_view reason);

}  // namespace ticketd::replica
