// The tree service on one member of the cluster.
//
// The Outbox sends the operations of clients to the leader, which writes them into the next log
// entry. Every member applies the entry, and the member to which the client is connected answers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "services/batch_delay.h"
#include "services/service.h"
#include "services/tree/client.h"
#include "services/tree/expiry.h"
#include "services/tree/listings.h"
#include "services/tree/outbox.h"
#include "services/tree/state_machine.h"
#include "services/tree/watches.h"

namespace ticketd::tree {

struct Options {
  /// Bounds for the session timeout of a client.
  std::uint32_t timeout_min_ms = 4'000;
  std::uint32_t timeout_max_ms = 40'000;
  /// True if this member accepts ZooKeeper clients.
  bool serves = false;
  /// Returns the next random number, from which passwords are made. Must not be predictable.
  std::function<std::uint64_t()> random;
  /// Returns the number of milliseconds since 1970.
  std::function<std::uint64_t()> wall_clock_ms;
  /// Maximum number of records to read at a time, so that other work does not wait long.
  std::size_t records_at_once = Listings::kRecordsAtOnce;
};

/// The tree service: ZooKeeper's data model, with nodes, sessions, ephemeral nodes and watches.
///
/// For each connection, a front end creates a Client, calls open() or attach(), and then write().
/// Results arrive through the Client's callbacks. Call leave() before a Client is destroyed.
/// Clients may connect to any member. Reads return what this member has applied so far. To make a
/// read return everything that has been committed so far, call sync() first.
///
/// Owned by replica::Services. Use only on the event loop's thread. The code that serves clients is
/// in tree.cpp. The leader's code is in tree_leader.cpp.
class Tree final : public services::Service {
 public:
  explicit Tree(Options options);

  // --- For clients. Call leave() before a client is destroyed ------------------------------------
  /// Begins a session.
  void open(Client& client, std::uint32_t timeout_ms);
  /// Attaches the client to an existing session, even if another connection is using it.
  void attach(Client& client, std::uint64_t session, std::string password,
              std::uint32_t timeout_ms);
  /// Makes either all changes or none. Requires an attached client. Returns false, and calls no
  /// callback, if the changes do not fit into one entry.
  [[nodiscard]] bool write(Client& client, std::vector<Change> changes);
  void close_session(Client& client);
  /// Call this for every message from the client, to keep its session alive.
  void heard(Client& client);
  /// Call this before the client is destroyed. The client's session normally lives on until it
  /// expires. If `ends_soon` is true, the session ends after the minimum timeout instead, unless a
  /// connection attaches to the session before then.
  void leave(Client& client, bool ends_soon = false);

  /// Calls `done(true)` once this member has applied everything that was committed before the call.
  /// Calls `done(false)` if that cannot be confirmed, and the client must then try another member.
  void sync(std::function<void(bool)> done);

  // --- Views of the state that this member has applied -------------------------------------------
  const services::StateStore& state() const { return host_->state(); }
  /// Returns the host, which can load records that are not cached.
  services::Host& host() { return *host_; }
  Totals totals() const;
  /// Zxid of the last change that clients may have seen.
  Zxid zxid() const { return zxid_; }
  /// Returns true if this member was in contact with the leader within the last `timeout_ms` / 4.
  /// Otherwise a client with that session timeout cannot rely on its session.
  bool is_in_contact(std::uint32_t timeout_ms) const;
  /// Returns false if nothing may be sent to the client now, because this member is out of contact
  /// with the leader. The client would take any message as proof that its session is alive. If the
  /// result is false, Client::on_contact() or Client::on_lost() is called later.
  bool may_send_to(Client& client);
  bool is_serving() const {
    return is_in_contact(std::min(options_.timeout_min_ms, Options().timeout_min_ms));
  }
  const Options& options() const { return options_; }
  /// Returns true while this member is shutting down and its clients are moving to other members.
  bool is_stopping() const { return stopping_; }
  Watches& watches() { return watches_; }
  Listings& listings() { return *listings_; }

  // --- services::Service -------------------------------------------------------------------------
  const services::StateMachine& machine() const override { return machine_; }
  void start(services::Host& host) override;
  services::Wakeup run(const services::Turn& turn) override;
  void applied(services::LogPosition place, const services::Command& command) override;
  void replaced(raft::Index index) override;
  void leader_changed(services::Leadership leadership) override;
  void fenced(const std::string& why) override;
  void stop() override;
  bool is_idle() const override { return sessions_.empty(); }
  void close() override { disconnect_all("this node is shutting down"); }
  services::RequestCounts request_counts() const override {
    return {operations_applied_, outbox_->size()};
  }
  void write_metrics(metrics::Page& page) const override;
  void check_invariants() const override;
  bool holds_nothing() const override;
  bool serve(std::string_view request, raft::Micros timeout,
             std::function<void(services::LeaderReply)> reply) override;

 private:
  /// A client and its pending writes.
  struct Session {
    Client* client = nullptr;
    std::uint64_t epoch = 0;
    std::uint32_t timeout_ms = 0;
    /// Write::ordinal of the client's last write.
    std::uint64_t ordinal = 0;
    /// Numbers of the pending writes in the outbox, in order.
    std::deque<std::uint64_t> writes;
    /// Time of the client's last message.
    raft::Time heard_at;
    /// Epoch of the newest connection that has attached to the session. Greater than `epoch` if
    /// that connection is on another member.
    std::uint64_t newest = 0;
  };
  /// A pending Open or Attach, identified by its password or nonce.
  struct Opening {
    Client* client = nullptr;
    std::uint64_t number = 0;
    Attached asked;
    raft::Time since;
  };
  struct Sync {
    raft::Index index;
    std::function<void(bool)> done;
  };

  static constexpr raft::Micros kTick = 200'000;
  static constexpr raft::Micros kSweepEvery = 60'000'000;
  /// Time limit for Open and Attach. Afterwards the client tries a different member.
  static constexpr raft::Micros kOpeningTimeout = 2'000'000;

  // Serving clients (tree.cpp)
  void read_totals();
  std::uint32_t bounded(std::uint32_t timeout_ms) const;
  void enter(std::string token, const Operation& operation, Client& client, Attached asked);
  void answer_entered(const std::string& token, const Outcome& outcome);
  void end_unclaimed(const std::string& token, const Outcome& outcome);
  void end_session(const Close& close) { outbox_->abandon(outbox_->add(encode(close))); }
  void answer(const Operation& operation, const Outcome& outcome);
  void answer_written(std::uint64_t ordinal, const Outcome& outcome);
  void settle();
  void finish_syncs();
  void tick(raft::Time now);
  void disconnect(Client& client, std::string_view why);
  void disconnect_all(std::string_view why);
  void disconnect_idle();
  Session* session_of(const Client& client);

  // Work of the leader (tree_leader.cpp)
  enum class Origin { kOwn, kMember };
  void note_remote_clients();
  bool take(std::vector<std::string> operations, Origin origin);
  void begin_to_lead();
  void propose(raft::Time now);
  void cache_records(const std::string& entry);
  void watch_sessions(const Operation& operation, const Outcome& outcome);
  void load_sessions(std::string after);
  void continue_closing(const std::vector<Close>& candidates);
  void end_silent_sessions(raft::Time now);
  void end_sessions(const std::vector<Expiry::Silent>& silent);
  void sweep(std::string after);
  void sweep_nodes(const std::vector<std::string>& paths);
  void report(raft::Time now);
  /// Replies with a log index. The member that asked has caught up with this leader once it has
  /// applied that index.
  void reply_with_index(std::function<void(services::LeaderReply)> reply);
  void await_index(const services::LeaderReply& reply, std::function<void(bool)> done);
  void note_contact(raft::Time at);
  void on_activity_report(std::string_view signs);
  void disconnect_out_of_contact(raft::Time now);

  const Options options_;
  const StateMachine machine_;
  services::Host* host_ = nullptr;
  Zxid zxid_ = 0;
  /// Number of operations that this member has applied since it started.
  std::uint64_t operations_applied_ = 0;
  bool stopping_ = false;
  /// True if the tree has records, which means that it has been used.
  bool has_records_ = false;
  /// True if a write was skipped because an earlier write is missing. The outbox then sends both
  /// again.
  bool has_missing_write_ = false;
  Watches watches_;
  std::optional<Outbox> outbox_;
  std::optional<Listings> listings_;

  std::unordered_map<std::uint64_t, Session> sessions_;
  /// Session ids by client number.
  std::unordered_map<std::uint64_t, std::uint64_t> session_by_client_;
  std::unordered_map<std::string, Opening> openings_;
  /// The token of each client's pending Open or Attach, by client number.
  std::unordered_map<std::uint64_t, std::string> token_by_client_;
  /// Pending Opens whose clients have disconnected. Maps each token to the Open's number in the
  /// outbox. Such a session is closed as soon as it is created, because no client knows about it.
  /// If the Open was logged twice, the second session simply expires.
  std::unordered_map<std::string, std::uint64_t> unclaimed_;
  /// Close operations that leave() has scheduled, ordered by due time.
  std::deque<std::pair<raft::Time, Close>> ending_;
  /// Clients that were answered since the last call of settle(), by client number.
  std::map<std::uint64_t, Client*> answered_;
  std::deque<Sync> syncs_;

  /// Time of the last contact with the leader (see is_in_contact()). At that time, this member had
  /// reported all client activity to the leader, and had caught up with the leader's log. Unset
  /// while the cluster is fenced.
  std::optional<raft::Time> contact_at_;
  /// Clients that wait for Client::on_contact(), by number.
  std::map<std::uint64_t, Client*> held_;
  /// For sessions whose connection has ended: the time of the client's last message. Kept until
  /// that time has been reported to the leader.
  std::map<std::uint64_t, raft::Time> heard_before_leaving_;
  raft::Time next_tick_;

  // At the leader: operations for the next entry.
  std::deque<std::string> queue_;
  std::size_t queued_bytes_ = 0;
  services::BatchDelay batch_delay_;
  Expiry expiry_;
  bool leads_ = false;
  bool caching_ = false;
  /// See cache_records().
  std::uint32_t unchecked_turns_ = 0, check_interval_ = 1;
  raft::Time next_sweep_;
  /// Until this time, the leader assumes that other members have clients.
  raft::Time remote_clients_until_;

  Lifetime lifetime_;
};

}  // namespace ticketd::tree
