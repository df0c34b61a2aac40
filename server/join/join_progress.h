// Reports the progress of a node that is joining a cluster.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "replica/replica.h"
#include "server/join/prober.h"
#include "server/run.h"

namespace ticketd::server {

/// Reports every second what a joining node is waiting for. Calls `joined` once the node is a
/// voter, or has caught up as a permanent learner.
///
/// Stored data may date from before the node's removal, so it counts only once a leader has been
/// heard. But the node may also be the first of a cluster that restarts. So after 5 s without a
/// leader, `joined` gets a caveat. It also gets one if the node is fenced, or if its contact
/// belongs to another cluster. Use only on the event loop's thread.
class JoinProgress {
 public:
  /// `votes` is true if the node is joining as a voter. `joined` may be called twice.
  JoinProgress(asio::io_context& loop, const PeerSecurity& security, bool votes, Serving joined)
      : timer_(loop),
        leader_timer_(loop),
        votes_(votes),
        joined_(std::move(joined)),
        prober_(loop, security) {}

  /// Call this once the node is running. `replica` must exist until stop(). `contact` is the
  /// address that was given to `join` if the node has resumed stored data, and is empty otherwise.
  void start(replica::Replica& replica, const std::string& contact);
  /// Call this when the node has become a voter.
  void voting();
  /// Call this when the node has caught up as a learner.
  void learning();
  void stop();

 private:
  enum class Role : std::uint8_t { kNone, kLearner, kVoter };

  void report();
  void dial(const std::string& contact);
  void await_leader(int polls_left);
  std::string caveat() const;
  void finish();

  asio::steady_timer timer_, leader_timer_;
  const bool votes_;
  const Serving joined_;
  replica::Replica* replica_ = nullptr;
  /// The role that this node's log shows.
  Role role_ = Role::kNone;
  /// True once a leader has admitted the node, or has been heard.
  bool is_confirmed_ = false;
  bool ended_ = false;
  bool has_probed_contact_ = false;
  /// The contact's address if it belongs to another cluster. Otherwise empty.
  std::string foreign_contact_;
  Prober prober_;
};

}  // namespace ticketd::server
