// Fakes for what a replica needs, in virtual time: an event loop, a disk in memory that can crash,
// and a network that can delay and lose messages.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/transport.h"
#include "net/wire/protocol_version.h"
#include "replica/local_member.h"
#include "replica/loop.h"
#include "store/disk.h"
#include "tests/services/map_records.h"

namespace ticketd::replica::testing {

/// The virtual time and event queue that all nodes share.
class World {
 public:
  raft::Time now() const { return now_; }
  void after(raft::Micros delay, std::function<void()> event);
  /// Runs events until `condition` holds. Returns false if that takes more than `timeout` of
  /// virtual time.
  bool run_until(const std::function<bool()>& condition, raft::Micros timeout = 20'000'000);
  void run_for(raft::Micros time);

 private:
  void step();

  raft::Time now_{4'294'000'000'000};  // just before a 32-bit millisecond counter would overflow
  std::uint64_t sequence_ = 0;
  std::uint64_t at_this_instant_ = 0;
  std::map<std::pair<raft::Time, std::uint64_t>, std::function<void()>> events_;
};

/// Holds back the events of a process while it is frozen.
class Freezer {
 public:
  bool is_frozen() const { return is_frozen_; }
  void freeze() { is_frozen_ = true; }
  /// Runs the events that have waited.
  void thaw();
  void run(std::function<void()> event);

 private:
  bool is_frozen_ = false;
  std::vector<std::function<void()>> waiting_;
};

class FakeLoop : public Loop {
 public:
  explicit FakeLoop(World& world) : world_(world) {}
  ~FakeLoop() override { *alive_ = false; }
  raft::Time now() override { return world_.now(); }
  void defer(std::function<void()> turn) override;
  void defer_turn() override;
  void on_turn(std::function<void()> handler) override { turn_handler_ = std::move(handler); }
  void set_alarm(raft::Time when) override;
  void on_alarm(std::function<void()> handler) override { handler_ = std::move(handler); }

  /// Alarms fire this late, as on a machine that is starved of processor time.
  raft::Micros alarm_delay = 0;
  Freezer freezer;
  std::function<void()> after_turn = [] {};

 private:
  World& world_;
  std::function<void()> turn_handler_;
  std::function<void()> handler_;
  std::uint64_t alarm_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

/// The state that survives a crash.
struct DurableState {
  store::Identity identity;
  raft::HardState hard_state;
  raft::SnapshotId compacted;
  raft::ConfigurationAt compacted_configuration;
  /// The first entry has the index compacted.index + 1.
  raft::Entries log;
  store::AppliedState applied;
  std::map<std::string, std::string, std::less<>> records;
};

/// A disk in memory. A save takes `flush` microseconds, and is lost if the disk crashes earlier.
/// The applied state becomes durable only with checkpoint().
class FakeDisk : public store::Disk {
 public:
  FakeDisk(World& world, std::shared_ptr<DurableState> durable);
  ~FakeDisk() override { *alive_ = false; }

  store::Opened opened() const;
  /// Makes the applied state durable, and compacts the log except for the last `keep` applied
  /// entries.
  void checkpoint(std::size_t keep);
  /// Returns the applied state without a log, like `ticketd backup`.
  DurableState backup() const;
  /// Called when a save or the installation of a snapshot begins, and again when it is durable.
  std::function<void()> on_durable_step = [] {};
  void hang() { hung_ = true; }
  /// Empties the record cache. From now on, only records that were prefetched or written are
  /// cached.
  void clear_cache() {
    memory_.cached.emplace();
    memory_.cached_prefixes.clear();
  }
  /// Number of records and ranges that were read although they were not cached.
  std::size_t blocking_reads() const { return memory_.blocking_reads; }
  /// Duration of a prefetch().
  raft::Micros prefetch_time = 2'000;
  /// From now on, reads of records, entries and snapshots never complete.
  void hang_reads() { reads_hang_ = true; }
  std::size_t prefetched = 0;        // number of records and ranges
  std::size_t largest_prefetch = 0;  // number of records in one call
  store::SpaceReport& space_report() { return space_; }
  /// Reports so much data that it fills the databases of the other members too.
  void set_database_full(bool is_full) {
    space_.low = is_full;
    space_.used_bytes = is_full ? space_.map_bytes : 0;
  }
  raft::Micros flush = 300;
  store::DiskCounters counted;
  bool backlog = false, busy = false, behind = false;
  std::uint64_t checkpoint_number = 0;

  void save(raft::Save save, Done done) override;
  void ping(Done done) override { later(flush, std::move(done)); }
  services::Records& state() override { return memory_; }
  void prefetch(std::vector<std::string> keys, Done done) override;
  void prefetch(services::Range range, Done done) override;
  void applied(const store::AppliedState& applied) override { applied_ = applied; }
  bool has_backlog() const override { return backlog; }
  bool is_busy() const override { return busy; }
  bool is_behind() const override { return behind; }
  std::uint64_t running_checkpoint() const override { return checkpoint_number; }
  void on_checkpoint(Done /*callback*/) override {}
  void fetch(const raft::FetchEntries& request, std::function<void(raft::Entries)> done) override;
  void fetch(const raft::FetchChunk& request,
             std::function<void(std::optional<raft::SnapshotChunk>)> done) override;
  void stage(raft::SnapshotChunk chunk, std::function<void(std::uint64_t)> done) override;
  void install(raft::SnapshotId snapshot_id,
               std::function<void(Result<store::AppliedState>)> done) override;
  void on_compacted(std::function<void(raft::Index)> callback) override {
    compacted_ = std::move(callback);
  }
  void make_snapshot(std::function<void(Result<bool>)> done) override;
  raft::SnapshotId newest_snapshot() const override { return snapshot_; }
  void verify_step(std::function<void(bool finished)> done) override {
    const bool is_last = ++verify_steps % kStepsPerVerification == 0;
    later(prefetch_time, [done = std::move(done), is_last] { done(is_last); });
  }
  static constexpr int kStepsPerVerification = 3;
  int verify_steps = 0;
  store::SpaceReport space() const override { return space_; }
  store::DiskCounters counters() const override { return counted; }
  void close() override {}

 private:
  struct Memory : services::MapRecords {
    std::optional<std::string> find(std::string_view key) override;
    std::vector<services::Record> list(const services::Range& range) override;
    void put(std::string_view key, std::string_view value) override;
    bool is_cached(std::string_view key) override { return !cached || cached->contains(key); }
    /// Keys of the cached records. Unset if all are cached.
    std::optional<std::set<std::string, std::less<>>> cached;
    std::set<std::string> cached_prefixes;
    std::size_t blocking_reads = 0;
  };
  void later(raft::Micros delay, std::function<void()> job);
  std::string snapshot_file() const;

  World& world_;
  std::shared_ptr<DurableState> durable_;
  Memory memory_;
  store::AppliedState applied_;
  std::string incoming_;
  raft::SnapshotId snapshot_;
  std::function<void(raft::Index)> compacted_;
  store::SpaceReport space_{.map_bytes = 1'000};
  bool hung_ = false;
  bool reads_hang_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

class FakeTransport;

/// Connects all nodes that are not cut off.
class FakeNetwork {
 public:
  explicit FakeNetwork(World& world) : world_(world) {}
  void cut(raft::NodeId node) { cut_.insert(node); }
  void cut_link(raft::NodeId a, raft::NodeId b) { cut_links_.emplace(std::minmax(a, b)); }
  void heal() {
    cut_.clear();
    cut_links_.clear();
  }
  /// If set, no net::MemberStatus arrives.
  bool hides_reports = false;
  bool connected(raft::NodeId a, raft::NodeId b) const {
    return !cut_.contains(a) && !cut_.contains(b) && !cut_links_.contains(std::minmax(a, b));
  }
  World& world() { return world_; }

  std::map<std::string, FakeTransport*> listening;
  raft::Micros delay = 100;
  /// Time that the reply to a call takes.
  raft::Micros reply_delay = 100;
  /// Returns how much longer messages and replies take from one node to another.
  using ExtraDelay = std::function<raft::Micros(std::uint64_t from, std::uint64_t to)>;
  ExtraDelay distance = [](std::uint64_t, std::uint64_t) { return raft::Micros{0}; };
  /// Extra delay for the padding of a LinkTrial. `paddings` counts these calls.
  ExtraDelay padding_delay = distance;
  std::size_t paddings = 0;
  /// If set, every StatusCall gets this reply instead of the member's own.
  std::optional<net::StatusReply> status;
  /// Number of calls to services so far.
  std::size_t service_calls = 0;
  /// How many of the next calls to services fail because there is no connection.
  std::size_t unsent_calls = 0;
  /// How many of the next calls to services are carried out, but lose their replies.
  std::size_t lost_replies = 0;
  /// Drops all replies from services.
  bool silent = false;
  /// Decides for each message, probe and refusal whether it is lost.
  std::function<bool()> loses = [] { return false; };
  /// Called when a node writes a report for a member, or an introduction for another cluster. The
  /// result is called for each node that reads it.
  using Arrival = std::function<void(std::uint64_t to)>;
  std::function<Arrival(std::uint64_t from)> tap = [](std::uint64_t) { return [](auto) {}; };

 private:
  World& world_;
  std::set<raft::NodeId> cut_;
  std::set<std::pair<raft::NodeId, raft::NodeId>> cut_links_;
};

/// Dials each new peer once. After that, each message to an unconnected peer is another attempt. An
/// attempt fails at once if the peer refuses it or nothing listens. If the link is cut or the peer
/// is frozen, it fails after kDialTimeout.
class FakeTransport : public net::Transport {
 public:
  /// A connection also breaks after this long on a link that is cut.
  static constexpr raft::Micros kDialTimeout = raft::Options().election_timeout_max;
  /// The server's value.
  static constexpr raft::Micros kProbeTimeout = 2'000'000;

  FakeTransport(FakeNetwork& network, std::string address)
      : network_(network), address_(std::move(address)) {}
  ~FakeTransport() override;

  void start(net::TransportEvents& events);
  void set_self(net::Hello prototype) override;
  void set_peers(std::vector<net::Peer> peers) override;
  void send(const raft::Envelope& envelope) override;
  void send(raft::MemberId to, const net::MemberStatus& status) override;
  bool is_connected(raft::MemberId peer) const override;
  bool has_failed_to_dial(raft::MemberId peer, raft::Micros within) const override;
  void call(raft::MemberId to, net::Call call, raft::Micros timeout,
            std::function<void(net::CallResult)> done) override;
  void close() override {}
  const std::vector<net::Peer>& peers() const { return peers_; }
  /// Implements ReplicaCallbacks::probe. Fails like an attempt to dial.
  void probe(const std::string& address, const net::Probe& probe,
             const ReplicaCallbacks::Probed& done);
  std::function<net::Probed(const net::Probe&)> answer_probe;

  /// Messages to a frozen process wait, as in a socket.
  Freezer freezer;

 private:
  struct Link {
    /// Records that a message of that time was not accepted.
    void fail(raft::Time sent, bool was_dial);

    std::string address;
    bool is_connected = false;
    /// When the last accepted message was sent, and when the last failed attempt began.
    std::optional<raft::Time> accepted_at{}, failed_dial_at{};
  };

  /// Runs `deliver` on the peer, after a handshake, unless the peer cannot be reached.
  bool reach(raft::MemberId to, std::function<void(FakeTransport&)> deliver);
  /// Takes the answer of `listener`, which this node has dialed as the member `to`. Calls `fail`
  /// when it arrives.
  void refuse(raft::MemberId to, const FakeTransport& listener, const net::Refused& refused,
              const std::function<void()>& fail);
  /// Returns a function that runs an event in this process, unless that has crashed by then.
  std::function<void(std::function<void()>)> inbox();

  FakeNetwork& network_;
  std::string address_;
  net::TransportEvents* events_ = nullptr;
  net::Hello self_;
  FakeNetwork::Arrival hello_arrives_ = [](std::uint64_t) {};
  std::vector<net::Peer> peers_;
  /// One for each peer. Messages in transit share the link, because they may outlive this object.
  std::map<raft::MemberId, std::shared_ptr<Link>> links_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ticketd::replica::testing
