// Keeps a cluster from issuing numbers after a recovery or a restore has replaced it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "net/transport.h"
#include "replica/context.h"
#include "replica/members/service_watch.h"
#include "services/state_machine.h"

namespace ticketd::replica {

/// Decides between this cluster and a *copy*: a later generation (old_members.h) that has served
/// clients, and was found at the address of a member. If this cluster has been in service ever
/// since the copy's first client, it prevails over that copy for good. Otherwise the copy is its
/// replacement, and this node is fenced: it issues nothing. Members share both verdicts in their
/// reports, and store them. docs/internals/members.md has the table of cases.
///
/// Owned by Peers. Use only on the event loop's thread.
class Fence {
 public:
  Fence(const Context& context, const Peers& peers);

  /// Call this before the first entry is applied.
  void start();
  /// Call this after each entry with a command.
  void applied(const services::Command& command);
  void refused(const net::Peer& peer, const net::Refused& refused);
  /// Call this after the MemberBook has got the report.
  void reported(raft::MemberId member, const net::MemberStatus& status);
  /// Call this at each report.
  void watch_service() { watch_.update(); }
  /// Call this in each turn. Returns true if the members need a report now.
  bool advance();

  /// Returns true while requests must wait, because a replacement may still be found.
  bool delays_requests() const {
    return !replacement_ && (watch_.is_searching() || !watch_.is_open());
  }
  /// Returns a message for clients and operators, or an empty string if this node is not fenced.
  std::string why_fenced() const;
  /// Returns what to tell another cluster with the same data.
  net::Activity activity() const;
  net::FenceReport report() const;

 private:
  struct Copy {
    /// 0 if it comes from a file `fence` of version 1.
    std::uint64_t cluster_id = 0;
    std::string address{};
    Moment served_at = 0;
    /// The last time at which it has answered a member.
    Moment answered_at = kLongAgo;
  };

  Copy replacement_in(raft::MemberId member, const net::FenceReport& report) const;
  bool has_prevailed_over(std::uint64_t cluster_id) const;
  void note_served(Moment at);
  void note_service(raft::MemberId member, Moment since);
  void note_copy(const Copy& copy);
  void prevail_over(std::uint64_t cluster_id);
  void give_way_to(const Copy& copy);
  void lift();
  void remember();

  const Context& context_;
  const Peers& peers_;
  ServiceWatch watch_{context_, peers_};
  /// When this cluster first served a client.
  std::optional<Moment> served_at_;
  /// Set if and only if this node is fenced. The cluster is then not open for this node.
  std::optional<Copy> replacement_;
  /// Cluster ids of copies.
  std::vector<std::uint64_t> prevailed_over_;
  /// The last cluster with the same data that has served clients and refused this node.
  Copy last_met_;
  /// The replicated time after the last command. Not updated once `served_at_` is set.
  std::uint64_t applied_time_us_ = 0;
  bool has_news_ = false;
};

}  // namespace ticketd::replica
