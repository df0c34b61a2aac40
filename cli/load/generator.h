// The load generator of `ticketd bench`.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/load/locker.h"
#include "cli/load/nodes.h"
#include "cli/load/options.h"
#include "cli/load/request.h"
#include "cli/load/schedule.h"
#include "cli/load/tally.h"
#include "cli/protocol_clients/connection.h"

namespace ticketd::load {

/// Called once a second, on the thread of generate().
using Watch = std::function<void(const Progress&)>;

/// Runs the benchmark. Fails if a host name cannot be resolved, if there are too few file
/// descriptors, or if no node ever answers. Also fails if ticket or lock numbers do not increase,
/// or if a lock has two holders. All other errors are counted in the report.
Result<Report> generate(const Options& options, const Watch& watch);

/// Sends requests to a cluster or any other server at a given rate, and measures the answers.
///
/// A run finds the leader with one connection, opens the others, warms up, measures, and waits for
/// pending answers. If the leader fails, one connection at a time searches for the new leader.
/// Unanswered requests are counted, but not retried.
///
/// Uses epoll instead of Asio. Asio makes the same system calls, but needs about 10% more CPU
/// time. More importantly, the open loop can wait until the exact nanosecond at which the next
/// request is due, without setting a timer.
class Generator {
 public:
  /// `epoll` must not be used by anything else, and must outlive this object.
  Generator(const Options& options, Watch watch, Nodes nodes, int epoll);
  Generator(const Generator&) = delete;
  Generator& operator=(const Generator&) = delete;

  /// Runs the benchmark. Call this once.
  Result<Report> run();

 private:
  enum class Phase : std::uint8_t { kFinding, kWarmingUp, kMeasuring, kEnding, kEnded };
  enum class ClientState : std::uint8_t { kClosed, kConnecting, kOpen, kDraining };

  struct Lock {
    std::string name;
    /// Set when a reply grants the lock, and cleared when the holder sends the release.
    bool is_held = false;
    /// The fencing number of the most recent holder.
    std::uint64_t number = 0;
  };

  struct Client {
    client::Connection connection;
    /// The due times of pending requests. Replies arrive in the same order.
    std::deque<Nanos> waiting;
    ClientState state = ClientState::kClosed;
    /// Index in nodes_ of the client's current node, or of its last one if it is disconnected.
    std::size_t node = 0;
    /// Number of requests from opening_ that have no reply yet.
    std::size_t opening = 0;
    /// True if the client was connected at least once.
    bool was_open = false;
    /// The events that are registered with epoll.
    std::uint32_t interest = 0;
    /// Earliest time for the next connection attempt.
    Nanos retry_at = 0;
    /// When the client last received data, or began to wait for it.
    Nanos heard_at = 0;
    /// The last ticket that this client has received.
    std::optional<std::uint64_t> ticket;
    /// Both are null unless the load takes locks. `lock` points into locks_.
    std::unique_ptr<Locker> locker;
    Lock* lock = nullptr;
    /// True if the lock was busy, and the client waits for the next tick.
    bool is_paused = false;
  };

  // Defined in generator.cpp: the event loop and the phases of a run.
  void turn();
  void advance(Nanos at);
  void begin_warm_up(Nanos at);
  bool is_finished(Nanos at) const;
  bool is_measured_enough(Nanos at) const;
  void tick(Nanos at);
  void report_progress(Nanos at);
  void time_out_pending(Nanos at);
  void wait();
  bool may_send_on_schedule() const;
  void send_due_requests(Nanos at);
  Client* next_with_room();

  // Defined in clients.cpp: functions that handle a single connection.
  void connect_clients(Nanos at);
  void connect(Client& client, Nanos at);
  void on_event(Client& client, std::uint32_t events);
  void on_connected(Client& client, Nanos at);
  void note_no_connection(const Client& client, const Error& why);
  void on_bytes(Client& client);
  bool take_replies(Client& client, Nanos at);
  void take_reply(Client& client, const Reply& reply, Nanos at);
  void continue_opening(Client& client, Nanos at);
  void take_opening_reply(Client& client, const Reply& reply, Nanos at);
  void check_increasing(Client& client, const Reply& reply);
  void found(Client& client);
  void search_elsewhere(Client& client, const Reply& reply, Nanos at);
  void fill(Client& client, Nanos at);
  std::uint64_t allowed(const Client& client) const;
  void ask(Client& client, Nanos due, Nanos at);
  void flush(Client& client, Nanos at);
  void watch_for(Client& client, std::uint32_t interest);
  void lose_broken(Client& client, const Error& why, Nanos at);
  void lose(Client& client, Outcome outcome, Nanos at);
  void drop(Client& client, Outcome outcome, Nanos at);
  void close_drained(Client& client, Nanos at);

  // Defined in cycles.cpp: functions that take and release locks.
  void assign_locks();
  bool continue_cycle(Client& client, Reply& reply);
  void hold(Client& client);
  void release_locks();
  void resume(Client& client, Nanos at);

  const Options options_;
  const Watch watch_;
  Nodes nodes_;
  int epoll_;
  std::vector<Client> clients_;
  RequestWriter writer_;
  /// The requests that each connection sends first, and the Work for parsing their replies.
  const std::vector<std::string> opening_;
  const Work opening_work_;
  Tally tally_;
  std::vector<Lock> locks_;
  /// The clients that got their lock in this iteration of the event loop.
  std::vector<Client*> holders_;

  Phase phase_ = Phase::kFinding;
  /// True once a working node has been found. Until then, only one client connects.
  bool found_ = false;
  /// Number of clients that are currently disconnected.
  std::size_t closed_ = 0;
  /// Number of clients that have never been connected.
  std::size_t never_open_ = 0;
  /// Number of requests sent in the measurement.
  std::uint64_t asked_ = 0;
  std::optional<Schedule> schedule_;
  /// The last client that next_with_room() has examined.
  std::size_t last_examined_ = 0;
  /// True if no client may send until a reply arrives.
  bool no_room_ = false;
  /// Clients with new requests that were not passed to the kernel yet.
  std::vector<Client*> asked_clients_;

  Nanos begun_at_ = 0;
  Nanos warm_at_ = 0;
  Nanos end_at_ = 0;
  Nanos next_tick_ = 0;
  Nanos next_progress_ = 0;
  /// If set, ends the run with this error instead of a report.
  std::optional<Error> fault_;
};

}  // namespace ticketd::load
