// Options and callbacks of a replica, and the context that its parts share.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/durability.h"
#include "base/lifetime.h"
#include "net/transport.h"
#include "raft/node.h"
#include "replica/loop.h"
#include "services/service.h"
#include "store/disk.h"
#include "store/files/fence_file.h"

namespace ticketd::replica {

struct ReplicaOptions {
  /// The durability of this node's disk. It is reported to the other members.
  Durability durability = Durability::kHigh;
  /// Options for raft::Node. `raft.self` comes from the identity that is stored on the disk.
  raft::Options raft;
  std::uint64_t cluster_id = 0;
  /// The addresses at which peers and clients can reach this node.
  raft::Addresses addresses;
  raft::Micros request_timeout = 5'000'000;
  std::string version;
  /// The newest log format that this program can read. Tests set a lower one to simulate an earlier
  /// release.
  raft::LogFormat newest_format = raft::kNewestLogFormat;
  /// The leader activates a new log format once all members have supported it for this long. If
  /// unset, only an operator can activate it.
  std::optional<raft::Micros> upgrade_after = 3'600'000'000;
  /// Members that a joining node contacts if it has no configuration and no leader connects to it.
  std::vector<net::Peer> contacts{};
  /// Peer addresses of the old cluster's members. Set if this cluster was recovered or restored
  /// from the data of an old cluster (lineage.h).
  std::vector<std::string> old_addresses{};
  /// The address that was given to `join`, or empty.
  std::string join_address{};
  /// The last value that ReplicaCallbacks::store_fence has stored before this start.
  store::FenceFile fence{};
  /// The longest time that a start waits for addresses that neither answer nor fail (Search).
  raft::Micros search_time = 0;
  /// Peer addresses on the --cluster list. Empty if the option is not set.
  std::vector<std::string> list{};
  /// The time between verifications of all data (Verifier), and before the first one. With an
  /// interval of 0, the node verifies only if another member has a different state.
  raft::Micros verify_interval = 0;
  raft::Micros verify_after = 0;
  /// Returns the Unix time by this machine's clock, or 0 if it has none. See Clocks.
  std::function<std::uint64_t()> wall_clock_us = [] { return std::uint64_t{0}; };
  /// Returns the processor time that the process has used.
  std::function<raft::Micros()> processor_us = [] { return raft::Micros{0}; };
  /// One step of a verification reads this many records, or bytes. Only tests change them.
  std::size_t verify_step_records = 256;
  std::size_t verify_step_bytes = 64 << 10;
  /// A turn of the event loop applies one entry, or as many as fit into this size.
  std::size_t applied_bytes_per_turn = 32 << 10;
  /// A follower saves no new entries while more committed bytes than this wait to be applied.
  std::size_t unapplied_bytes_max = 4 << 20;
};

/// Why a replica had to stop.
enum class End {
  /// The cluster removed this member.
  kRemoved,
  /// A different cluster lists this node as a member.
  kForeignCluster,
  /// The records do not match their digest.
  kDamaged,
  /// This member has lost entries that it acknowledged. It must never vote again.
  kOldCopy,
  /// A majority has a different state. Unless this member's data is damaged, it must be kept.
  kOutvoted,
  /// The leader lacks entries that this member has committed, so this member's data must be kept.
  kLeaderLostEntries,
  /// The cluster writes a newer log format or command than this program reads.
  kOutdated,
};

struct ReplicaCallbacks {
  /// Called once, when the committed configuration lists this node as a voter.
  std::function<void()> voting;
  /// Called at most once. The replica answers no requests afterwards.
  std::function<void(End, const std::string&)> ended;
  /// Handles the calls that the replica does not handle itself: BackupCall, and the ticket
  /// service's ChangeCall, ForwardCall and QueryCall.
  std::function<void(const net::Call&, net::Responder)> other_call{};
  /// Sends the requests that have been batched since the last call. Called at the start of each
  /// event loop turn, and by close().
  std::function<void()> send_batched = [] {};
  /// Returns statistics of the answers that this node has sent to clients since it started. They
  /// are reported to the other members.
  std::function<metrics::Answers()> answers{};
  /// Adds what the replica does not know to this member's status, such as its certificates.
  std::function<void(net::MemberStatus&)> describe = [](net::MemberStatus&) {};
  /// Called once, when this node is a permanent learner and has caught up.
  std::function<void()> learning{};
  /// Called whenever the newest or the committed configuration has changed.
  std::function<void()> configured = [] {};
  /// Called whenever the node has verified all of its data.
  std::function<void()> verified = [] {};
  /// Stores the file for the next start, then calls `done` on the event loop.
  std::function<void(const store::FenceFile&, std::function<void(bool is_durable)> done)>
      store_fence = [](const store::FenceFile&, const auto& done) { done(true); };
  /// Sends the probe, then calls `done` on the event loop. A host name may lead to several nodes,
  /// so there may be any number of answers.
  using Probed = std::function<void(const std::vector<net::Probed>& answers)>;
  std::function<void(const std::string& address, const net::Probe&, Probed done)> probe =
      [](const std::string&, const net::Probe&, const Probed& done) { done({}); };
};

inline net::ErrorReply error(services::Reason code, std::string message) {
  return {code, std::move(message), {}};
}

/// Returns the reply if the call succeeded and the reply is a `Reply`. Otherwise returns null.
template <class Reply>
const Reply* reply_in(const net::CallResult& result) {
  const auto* reply = std::get_if<net::Reply>(&result);
  return reply != nullptr ? std::get_if<Reply>(reply) : nullptr;
}

/// The context that the parts of a replica share. The replica owns it, and it outlives the parts.
struct Context {
  const ReplicaOptions& options;
  const ReplicaCallbacks& callbacks;
  services::Host& host;
  Loop& loop;
  raft::Node& node;
  store::Disk& disk;
  net::Transport& transport;
  /// Ends the replica with a message for the log. Only the first call has an effect.
  std::function<void(End, const std::string&)> end;
  /// Schedules a turn that runs these parts. Call this when one of them has news or an earlier
  /// deadline.
  std::function<void()> wake;
  /// Time at which the replica was created.
  const raft::Time began;
  /// Ends when the replica is closed. Guards callbacks for the disk and the transport.
  const Lifetime& lifetime;

  raft::MemberId self() const { return options.raft.self; }
  raft::Time now() const { return loop.now(); }
  /// The newest configuration in the log, committed or not.
  const raft::Configuration& members() const { return node.configuration().configuration; }
  const raft::Configuration& committed_members() const {
    return node.committed_configuration().configuration;
  }
  /// Returns true once the replica has ended, even if it is not closed yet.
  bool has_ended() const { return host.life() == services::Life::kEnded; }
};

}  // namespace ticketd::replica
