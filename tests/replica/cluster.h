// Test clusters whose replicas use the fake loop, disk and network from fakes.h.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "tests/replica/fakes.h"

namespace ticketd::replica::testing {

/// Tests of the step to the newest log format begin with this one.
inline constexpr raft::LogFormat kPreviousFormat = raft::kNewestLogFormat - 1;

class Cluster {
 public:
  struct Node {
    std::shared_ptr<DurableState> durable;
    std::string address;
    /// Exists while the node runs.
    std::shared_ptr<std::monostate> process;
    std::unique_ptr<FakeLoop> loop;
    std::unique_ptr<FakeDisk> disk;
    std::unique_ptr<FakeTransport> transport;
    std::unique_ptr<Services> services;
    std::unique_ptr<LocalMember> member;
    /// Null while the node is down.
    Replica* replica = nullptr;
    ticket::Api* tickets = nullptr;
    std::optional<End> ended;
    std::string end_message;
    bool voting = false;
    bool learning = false;
    int verifications = 0;
    store::FenceFile fence;
    std::string join_address;
    /// What the node's clock showed when the world began. If this is 0, the node has no clock.
    std::uint64_t clock_origin_ms = 0;
    bool uses_whole_processor = false;
  };

  Cluster();
  /// Starts the first member of a new cluster.
  void bootstrap(std::uint64_t id, raft::LogFormat format = raft::kNewestLogFormat);
  /// Asks the leader to add the node, starts the node, and waits until it is a voter or, as a
  /// permanent learner, has caught up. Returns false if the leader refuses.
  bool join(std::uint64_t id, bool replace = false, bool learner = false);
  /// Starts a node that a leader has admitted.
  void start_joined(std::uint64_t id, const net::JoinReply& joined, bool learner = false);
  net::JoinCall join_call(std::uint64_t id) const;
  void crash(std::uint64_t id);
  void restart(std::uint64_t id);
  void freeze(std::uint64_t id);
  /// Like a real node, this one reads its sockets before its timers fire.
  void thaw(std::uint64_t id);
  /// Waits for a leader that is ready to serve, and returns its id.
  std::uint64_t await_leader();
  Node& at(std::uint64_t id) { return nodes.at(id); }
  net::Reply ask(std::uint64_t id, net::Call call);
  ticket::Answer take(std::uint64_t id, std::uint64_t count = 1);
  ticket::Answer change(std::uint64_t id, ticket::Request request);
  ticket::QueryAnswer read(std::uint64_t id, ticket::Query query);

  World world;
  FakeNetwork network;
  std::map<std::uint64_t, Node> nodes;
  std::uint64_t cluster_id = 77;
  ticket::KeyLimits key_limits{.age_us = 3'600'000'000, .keys = 1'000};
  bool allow_delete = false;
  tree::Options tree{};
  lock::Options locks{};
  series::Options series_options{};
  /// Peer addresses of the initial members that the cluster waits for. If empty, the cluster
  /// accepts requests from the start.
  std::vector<std::string> founders;
  /// The value of ReplicaOptions::list for nodes that are started from now on.
  std::vector<std::string> cluster_list;
  /// Maps a node id to the newest log format that the node can read. The default is
  /// kNewestLogFormat.
  std::map<std::uint64_t, raft::LogFormat> reads;
  /// For nodes that are started from now on. bootstrap() lowers it to the cluster's first format.
  raft::LogFormat oldest_written_format = raft::kOldestWrittenLogFormat;
  std::optional<raft::Micros> upgrade_after;
  raft::Micros verify_interval = 0;
  /// The server's value.
  raft::Micros search_time = 2'000'000;
  std::size_t verify_step_records = 256;
  std::size_t verify_step_bytes = 64 << 10;
  std::size_t applied_bytes_per_turn = ReplicaOptions().applied_bytes_per_turn;
  std::size_t unapplied_bytes_max = ReplicaOptions().unapplied_bytes_max;
  std::size_t snapshot_chunk_bytes = 64;
  /// Node::clock_origin_ms of the nodes that are created from now on.
  std::uint64_t clock_origin_ms = 0;
  /// Decides when a node's write of the file `fence` ends, and whether it fails. `finish` does
  /// nothing after a crash, and returns true if the file was stored.
  using FinishWrite = std::function<bool(bool succeeds)>;
  std::function<void(std::uint64_t id, FinishWrite finish)> write_fence =
      [](std::uint64_t, const FinishWrite& finish) { finish(true); };
  /// Returns additional services for a node. Called when it starts.
  std::function<std::vector<services::Service*>(std::uint64_t id)> more_services;

 private:
  void make(Node& node);
  raft::LogFormat reads_up_to(std::uint64_t id) const;
};

inline std::string address_of(std::uint64_t id) { return "node" + std::to_string(id) + ":1"; }

/// A cluster of three voters.
struct Three : Cluster {
  explicit Three(raft::LogFormat format = raft::kNewestLogFormat);
  /// Returns a node that does not lead.
  std::uint64_t follower() { return await_leader() == 1 ? 2 : 1; }
  /// Waits until all running nodes have the same applied index and digest.
  void settle();
  net::MemberStatus own_report(std::uint64_t id);
};

/// Returns true if the request was refused because there was no leader.
bool is_unavailable(const ticket::Answer& answer);

inline constexpr raft::Micros kSecond = 1'000'000;

}  // namespace ticketd::replica::testing
