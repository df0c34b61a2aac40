// The interfaces between a service and the member that runs it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "raft/log_format.h"
#include "raft/types.h"
#include "services/answer.h"
#include "services/leader.h"
#include "services/state_machine.h"
#include "services/state_store.h"

namespace ticketd::metrics {
class Page;
}

namespace ticketd::services {

/// Stages of a member's life, in order.
enum class Life {
  kServing,
  /// The member hands over leadership and accepts no new changes.
  kStopping,
  /// The member serves no requests.
  kEnded,
};

/// The encoded reply of a service at the leader. A Refusal means that no leader has carried out the
/// request.
using LeaderReply = Answer<std::string>;

/// The interface through which a service uses its member. Implemented by replica::Replica. Use only
/// on the event loop's thread. Each callback is called exactly once, even during shutdown, except
/// that cache() drops its callback after the service is closed.
class Host {
 public:
  virtual ~Host() = default;
  virtual raft::Time now() = 0;
  /// Returns the microseconds since 1970, by the clock on which the voters agree. It may jump.
  virtual std::uint64_t clock_us() const = 0;
  virtual Life life() const = 0;
  virtual raft::Term term() const = 0;
  /// Returns true if this member is the leader.
  virtual bool leads() const = 0;
  virtual const StateStore& state() const = 0;
  /// The active log format (docs/internals/raft.md), which all members can read.
  virtual raft::LogFormat log_format() const = 0;
  /// Returns the reason why the cluster does not accept changes yet (docs/internals/raft.md,
  /// "Founding"). Returns an empty string once the cluster is open.
  virtual std::string why_closed() const = 0;
  /// Like why_closed(), but includes reasons that concern only the service with this number.
  virtual std::string why_closed_for(std::uint8_t /*service*/) const { return why_closed(); }
  /// Returns an error message if free space is too low for requests that add data. Otherwise
  /// returns an empty string.
  virtual std::string lack_of_space() = 0;
  /// Returns true while the disk needs several more checkpoints for the applied entries.
  virtual bool has_disk_backlog() const = 0;
  /// Returns true if many more changed records would make all entries wait for the disk.
  virtual bool is_disk_busy() const = 0;
  /// Time limit for a request. It starts once the leader is known.
  virtual raft::Micros timeout() const = 0;

  /// Calls `done` as soon as a leader is known, or with NoLeader after about an election timeout.
  virtual void find_leader(std::function<void(Leader)> done) = 0;
  /// Calls Service::run() soon, for the service with this number.
  virtual void wake(std::uint8_t service) = 0;

  // --- At the leader -----------------------------------------------------------------------------
  /// Returns the replicated time to write into the next command.
  virtual std::uint64_t time_us() = 0;
  /// Appends the command to the log and returns its position. The command will be committed there
  /// unless leadership changes. Fails if the command cannot be written, for instance because
  /// leadership is being transferred. The service then runs again in later turns. Requires
  /// Turn::may_propose.
  virtual Result<LogPosition> propose(std::string command) = 0;
  /// Notifies the other members as soon as the entry at `index` is committed. Without this call,
  /// they are notified with the next entry or heartbeat. Call this if clients of other members are
  /// waiting for the entry.
  virtual void announce(raft::Index index) = 0;
  /// Starts a linearizable read. Calls `done(true)` once this member has confirmed that it still
  /// leads, and state() contains everything that was acknowledged before the call. Calls
  /// `done(false)` if this member does not lead, if too many reads are pending, or after timeout().
  /// All callers of one turn share a round of heartbeats.
  virtual void confirm_read(std::function<void(bool confirmed)> done) = 0;

  // --- Records -----------------------------------------------------------------------------------
  /// Loads these records into the cache, then calls `done`. Until `done` returns, reading them from
  /// state() does not block. `done` is not called after the service's close().
  virtual void cache(std::vector<std::string> keys, std::function<void()> done) = 0;
  virtual void cache(Range range, std::function<void()> done) = 0;

  /// Sends a request to the leader, which may be this member. There, Service::serve() of the same
  /// service handles it. Retries at the next leader if the request was not carried out. Set
  /// `idempotent` to also retry if the outcome is unknown.
  virtual void ask_leader(const StateMachine& machine, std::string request, raft::Micros timeout,
                          bool idempotent, std::function<void(LeaderReply)> done) = 0;
};

/// Counters for client requests that change the replicated state.
struct RequestCounts {
  /// Number of requests in the entries that this member has applied since it started.
  std::uint64_t applied = 0;
  std::uint64_t waiting = 0;
};

/// The circumstances of Service::run().
struct Turn {
  raft::Time now;
  /// If this is false, the service runs again once it is true.
  bool may_propose = false;
};

/// When a service must run again, even if nothing happens to it. The default is never.
struct Wakeup {
  raft::Time time{std::numeric_limits<std::uint64_t>::max()};
  /// The service also runs once this index is applied, even if the entry belongs to another one.
  raft::Index index{std::numeric_limits<std::uint64_t>::max()};

  Wakeup& by(std::optional<raft::Time> deadline) {
    if (deadline) time = std::min(time, *deadline);
    return *this;
  }
};

enum class Leadership { kHere, kElsewhere, kNowhere };

/// A replicated service on one member, such as ticket::Issuer or tree::Tree. Its StateMachine
/// defines the effect of its log entries. The Service itself keeps track of the clients that are
/// waiting for an answer.
///
/// To change the state, a service on the leader queues the request and calls Host::wake(). The Host
/// calls run(), and as soon as an entry can be written, the service passes a command to
/// Host::propose(). Once the entry is committed, the Host applies it on every member and calls
/// applied(), where the service answers the clients that are waiting for it.
///
/// Most services get these functions from LeaderService. The Host (a Replica) calls start() first
/// and close() last. Use only on the event loop's thread.
class Service {
 public:
  virtual ~Service() = default;
  virtual const StateMachine& machine() const = 0;
  /// Called once, before any function below. `host` stays valid until close() has returned.
  virtual void start(Host& host) = 0;

  /// Does the work that is due, such as proposing queued requests and ending late ones. Called only
  /// after Host::wake(), after news, and when the last Wakeup is due. So the service must call
  /// Host::wake() whenever other code gives it work or an earlier deadline. The simulator checks
  /// that any further call would find nothing to do.
  virtual Wakeup run(const Turn& turn) = 0;

  // --- News. A call of run() follows -------------------------------------------------------------
  /// Called after an entry of this service has been applied at `place`. run() follows each series
  /// of these calls immediately.
  virtual void applied(LogPosition place, const Command& command) = 0;
  /// Called when a snapshot has replaced the state up to `index`. run() follows immediately.
  virtual void replaced(raft::Index index) = 0;
  /// Called when the leader, the term or this member's role has changed. Requests to the previous
  /// leader may be lost.
  virtual void leader_changed(Leadership /*leadership*/) {}
  /// Called when a fence has stopped this service. Must end every wait and connection, because
  /// their clients would otherwise go on trusting this cluster.
  virtual void fenced(const std::string& /*why*/) {}
  /// Called when the member begins to shut down. The shutdown completes once is_idle() returns
  /// true, or after a timeout.
  virtual void stop() {}

  virtual bool is_idle() const { return true; }
  /// Answers all pending requests.
  virtual void close() = 0;

  /// Handles a request that a member sent with Host::ask_leader(). Returns false if the service
  /// does not support the request. The caller waits for `timeout`.
  virtual bool serve(std::string_view request, raft::Micros timeout,
                     std::function<void(LeaderReply)> reply) = 0;
  virtual RequestCounts request_counts() const { return {}; }
  /// Adds the metrics of this service (docs/reference/metrics.md).
  virtual void write_metrics(metrics::Page& /*page*/) const {}
  /// Returns the service's part of the status, in its own encoding, for its status::ServicePart. At
  /// most kMaxStatusBytes. Other releases read it too.
  virtual std::string status() const { return {}; }
  /// For tests: aborts if an invariant is broken.
  virtual void check_invariants() const {}
  /// For tests: returns true if the service counts no client and no request toward any limit.
  virtual bool holds_nothing() const { return request_counts().waiting == 0; }
};

/// Returns the earliest of the times that are set.
[[gnu::always_inline]] inline std::optional<raft::Time> earliest(
    std::initializer_list<std::optional<raft::Time>> times) {
  std::optional<raft::Time> first;
  for (const auto& each : times) {
    if (each && (!first || *each < *first)) first = each;
  }
  return first;
}

}  // namespace ticketd::services
