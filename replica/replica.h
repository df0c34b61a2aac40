// One running member of the cluster.
//
// The life of a log entry: a service proposes it, the disk saves it, and the transport sends it to
// the other members. The entry is committed once a majority has saved it. Then every member applies
// the entry, and the service on the leader answers its clients.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "net/transport.h"
#include "raft/node.h"
#include "replica/agenda.h"
#include "replica/applier.h"
#include "replica/context.h"
#include "replica/health/health.h"
#include "replica/leader_calls.h"
#include "replica/loop.h"
#include "replica/members/format_upgrades.h"
#include "replica/members/membership.h"
#include "replica/members/peers.h"
#include "replica/reads.h"
#include "replica/services.h"
#include "replica/status/entry_latency.h"
#include "replica/status/report.h"
#include "replica/verifier.h"
#include "replica/waits.h"
#include "services/service.h"
#include "store/disk.h"

namespace ticketd::replica {

/// Counters since the replica was started.
struct ReplicaCounters {
  /// Number of terms in which this node knew a leader.
  std::uint64_t leaders = 0;
  /// Number of terms in which this node was a candidate.
  std::uint64_t candidacies = 0;
  std::uint64_t entries_applied = 0;
};

/// One running member of the cluster. Connects the Raft core (raft::Node) to a disk, a transport,
/// and the services that share its log (tickets, tree).
///
/// Work is done in turns of the event loop. In each turn, the services that have work run (Agenda),
/// and the Node hands its pending work to the disk, the transport and the Applier. Whenever one of
/// these finishes a job, another turn is scheduled.
///
/// The other parts are the *watchers*. Peers keeps track of the other members, Membership changes
/// the cluster, FormatUpgrades activates log formats, LeaderCalls sends requests to the leader,
/// Report gathers the status, Verifier looks for damage, and Health for other trouble. While the
/// cluster is *steady*, they run only on their timer, and when Context::wake announces news.
///
/// Owned by LocalMember. Call start(), shut_down() and close() in this order. After close(), the
/// replica makes no more calls and ignores late completions. Everything passed to the constructor
/// by reference must outlive this object. Use only on the event loop's thread.
class Replica final : public services::Host, public net::TransportEvents, private Applier::Owner {
 public:
  /// `services` must not be shared with another replica.
  Replica(ReplicaOptions options, Services& services, const store::Opened& opened, Loop& loop,
          store::Disk& disk, net::Transport& transport, ReplicaCallbacks callbacks);

  void start();
  /// Changes the addresses of this member. The others learn of them from its next report.
  void advertise(raft::Addresses addresses) {
    options_.addresses = std::move(addresses);
    peers_.own_addresses_changed();
  }

  /// Hands over leadership if this member leads, waits until all requests in the log are answered,
  /// then calls `done`. Takes no longer than about two election timeouts and eight round trips.
  void shut_down(std::function<void()> done);
  /// Answers each pending request with an error, which says whether the request was not carried out
  /// or has an unknown outcome.
  void close();
  /// See ReplicaCallbacks::send_batched.
  void schedule_turn();

  // --- services::Host (replica_host.cpp) ---------------------------------------------------------
  raft::Time now() override { return context_.now(); }
  std::uint64_t clock_us() const override { return clocks().now_us(); }
  services::Life life() const override { return life_; }
  raft::Term term() const override { return node_.current_term(); }
  bool leads() const override { return node_.role() == raft::Role::kLeader; }
  const services::StateStore& state() const override { return applier_.state_store(); }
  raft::LogFormat log_format() const override;
  std::string why_closed() const override;
  std::string why_closed_for(std::uint8_t service) const override;
  std::string lack_of_space() override;
  bool has_disk_backlog() const override { return context_.disk.has_backlog(); }
  bool is_disk_busy() const override { return context_.disk.is_busy(); }
  raft::Micros timeout() const override {
    return options_.request_timeout - leader_calls_.search_time();
  }
  void find_leader(std::function<void(services::Leader)> done) override {
    leader_calls_.find(std::move(done));
  }
  void wake(std::uint8_t service) override;
  std::uint64_t time_us() override;
  Result<services::LogPosition> propose(std::string command) override;
  void announce(raft::Index index) override;
  void confirm_read(std::function<void(bool confirmed)> done) override;
  void cache(std::vector<std::string> keys, std::function<void()> done) override;
  void cache(services::Range range, std::function<void()> done) override;
  void ask_leader(const services::StateMachine& machine, std::string request, raft::Micros timeout,
                  bool idempotent, std::function<void(services::LeaderReply)> done) override;

  // --- net::TransportEvents ----------------------------------------------------------------------
  void on_message(raft::Envelope envelope) override;
  void on_status(raft::MemberId from, const net::MemberStatus& status) override;
  void on_receiving(raft::MemberId peer, std::size_t bytes) override;
  void on_unreachable(raft::MemberId peer) override;
  void on_answers_lost(raft::MemberId peer) override;
  void on_suspected(raft::MemberId peer) override;
  void on_disconnected(raft::MemberId peer) override;
  void on_request(net::Call call, net::Responder respond) override;
  std::optional<net::Refused> check_hello(const net::Hello& hello) override {
    return peers_.check_hello(hello);
  }
  void on_refused(raft::MemberId peer, const net::Refused& refused) override;
  raft::Micros margin(raft::MemberId peer) const override { return node_.margin(peer); }

  // --- For front ends ----------------------------------------------------------------------------
  /// Sends the call to the leader, which may be this member (see LeaderCalls).
  void ask_leader(net::Call call, raft::Micros timeout, net::Responder done);
  /// Calls `done(true)` once this member has applied everything that was acknowledged before the
  /// call, so that reading its state is linearizable. Calls `done(false)` if that takes too long.
  void catch_up(raft::Micros timeout, std::function<void(bool is_current)> done);
  /// Returns the error for requests that only the leader can answer, or nullopt if this member
  /// leads.
  std::optional<net::ErrorReply> not_leading() const { return leader_calls_.not_leading(); }
  /// Time limit for a request, including the search for the leader.
  raft::Micros request_timeout() const { return options_.request_timeout; }
  /// Creates a snapshot of the state that this member has applied. Works on every member. Refused
  /// if there already is a snapshot of the same state.
  void make_snapshot(net::Responder respond);

  // --- Parts and views ---------------------------------------------------------------------------
  Peers& peers() { return peers_; }
  const Peers& peers() const { return peers_; }
  Membership& membership() { return membership_; }
  const Clocks& clocks() const { return health_.clocks(); }
  /// See LinkTrial::ignores().
  bool ignores(raft::MemberId member) const { return health_.trial().ignores(member); }
  bool disk_hangs() { return health_.disk().hangs(); }
  Report& report() { return report_; }
  const Services& services() const { return services_; }
  const ReplicaOptions& options() const { return options_; }
  const raft::Node& node() const { return node_; }
  const services::Position& position() const { return applier_.state_store().position(); }
  raft::SnapshotId newest_snapshot() const { return context_.disk.newest_snapshot(); }
  const ReplicaCounters& counters() const { return counters_; }
  const RoundTrips& round_trips() const { return round_trips_; }
  /// Returns the timestamps of the log entry whose requests are being answered right now. Returns
  /// null if there is no such entry, or if another node proposed it.
  const metrics::EntryTimes* answering() const { return answering_ ? &*answering_ : nullptr; }
  /// Aborts if an invariant is broken, for instance the limit of a queue. Slow, so only tests call
  /// it.
  void check_invariants() const;
  /// For tests, after a turn: aborts if a service or a watcher has work, although it will not run.
  void check_skipped_work();
  bool holds_nothing() const;

 private:
  /// The kinds of work that the services may begin.
  enum class Allowed { kNothing, kReads, kEntries };

  // The steps of one turn of the event loop
  void turn();
  void run_services();
  void carry_out(raft::Ready& ready);
  void on_alarm();
  template <class Tell>
  void tell_services(const Tell& tell) {
    schedule_turn();
    agenda_.tell_all(tell);
  }

  // The work that a raft::Ready gives to the disk
  template <class Handle>
  auto then_wake(Handle handle);
  void begin_save();
  void on_saved(raft::SaveId id, raft::Index last_index);
  void fetch(const raft::FetchEntries& request);
  void fetch(const raft::FetchChunk& request);
  void stage(raft::SnapshotChunk chunk);
  void install(raft::SnapshotId id);
  void on_installed(raft::SnapshotId snapshot_id, const Result<store::AppliedState>& state);

  // The watchers (replica_watch.cpp)
  void wake_watchers();
  Allowed look_for_obstacles();
  Allowed allowed_while_steady() const {
    return node_.ready_to_serve() ? Allowed::kEntries : Allowed::kNothing;
  }
  void watch();
  void follow_changes();
  bool can_watchers_rest() const;
  void follow_fence();
  void follow_leader(raft::Term term_before);
  void log_role() const;
  raft::Time watchers_deadline() const;
  void tick(raft::Time now);
  void report_to_members();

  void end(End why, const std::string& message);

  // Implementation of Applier::Owner
  void on_applied(const raft::Entry& entry, const services::Command* command) override;
  void on_settled() override;
  void on_resumed() override { schedule_turn(); }
  void on_failed(const std::string& message) override { end(End::kOutdated, message); }

  // Requests on the peer port (replica_host.cpp)
  void serve(const net::Call& call, net::Responder respond);
  void answer(const net::ServiceCall& call, const net::Responder& respond);
  void commit_for_keep(const std::string& command, const net::Responder& respond);
  void answer(const net::StatusCall& call, const net::Responder& respond);
  void answer(const net::OverviewCall& call, const net::Responder& respond);

  ReplicaOptions options_;
  const ReplicaCallbacks callbacks_;
  Services& services_;
  const services::StateMachines machines_;
  raft::Node node_;
  Lifetime lifetime_;
  const Context context_;
  Agenda agenda_;
  Applier applier_;
  Peers peers_;
  Reads reads_;
  Waits waits_;
  LeaderCalls leader_calls_;
  Membership membership_;
  FormatUpgrades upgrades_;
  Verifier verifier_;
  Health health_;
  Report report_;

  /// The work of the current turn. Empty between turns, and kept to reuse its memory.
  raft::Ready ready_;
  /// A save that the disk has not got yet.
  std::optional<raft::Save> next_save_;
  bool is_turn_scheduled_ = false;
  /// True while run_services() runs them.
  bool is_running_services_ = false;
  services::Life life_ = services::Life::kServing;

  /// The term in which this member began to lead, and the local and replicated time at that moment.
  /// time_us() counts from that moment.
  raft::Term lead_term_;
  raft::Time lead_began_;
  std::uint64_t lead_time_us_ = 0;

  /// While this is true, turns skip the watchers, and rely on what they last found.
  bool is_steady_ = false;
  // The values that follow_changes() saw when it last ran.
  raft::Standing standing_;
  fence::Stop stop_ = fence::Stop::kNothing;
  /// The watchers' deadline.
  raft::Time watch_at_;
  raft::Time next_report_;

  ReplicaCounters counters_;
  /// The last term in which this node knew a leader. Keeps counters_.leaders from counting a term
  /// twice.
  raft::Term led_term_;
  RoundTrips round_trips_;
  EntryLatency entry_latency_;
  std::optional<metrics::EntryTimes> answering_;
};

}  // namespace ticketd::replica
