// Simulated clients of the lock service.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/random.h"
#include "tests/sim/lock/lock_calls.h"
#include "tests/sim/lock/lock_model.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

/// The clients take, wait for, renew, release, watch and abandon locks at any member, with plain
/// requests and with transactions. Each client computes how long it holds a lock as described in
/// docs/locks/rules.md, and no other client may get the lock during that time. Holders write to a
/// resource that is fenced by lock numbers. Like paused processes, they sometimes keep writing
/// after their lock has expired. Owned by the lock workload.
class LockClients {
 public:
  LockClients(Simulation& simulation, unsigned clients, LockCalls& calls, const LockModel& model);
  ~LockClients();

  void begin();
  /// Call this after every event of a process.
  void check_holders();
  /// Call this when the clock of a process jumps. Moves the clients' clocks ahead too, because
  /// locks are safe only if clients and leader measure about the same elapsed time.
  void clock_jumped(Micros ahead) { clock_jumps_ += ahead; }
  /// Stops all clients. They keep their locks, which then expire.
  void stop() { is_stopped_ = true; }

  /// Writes by lock holders: those accepted, and those rejected for an outdated lock number.
  std::uint64_t writes = 0, fenced_writes = 0;

 private:
  struct Client;
  /// Receives the outcome. Receives null if the request was refused or its outcome is unknown.
  using Answered = std::function<void(const lock::Outcome*)>;

  Micros now() const;
  void sleep(Client& client, Micros span);
  void step(Client& client);
  void send(Client& client, LockCall call, Answered answered);
  std::string draw_name();
  void choose_lock(Client& client);
  void take(Client& client);
  void send_closed_poll(lock::Take take);
  void leave(Client& client);
  void work(Client& client);
  void renew(Client& client);
  void release(Client& client);
  void read(Client& client);
  void move_value(Client& client);
  void ask_to_hold(Client& client, LockCall call, std::uint64_t ttl_ms);
  void write(const Client& client);

  Simulation& simulation_;
  LockCalls& calls_;
  const LockModel& model_;
  Random random_;
  std::vector<Client> clients_;
  /// For each lock, the largest lock number in any write to the resource that the lock protects.
  std::map<std::string, std::uint64_t> fences_;
  /// Number of locks that the clients compete for.
  std::uint64_t contended_locks_ = 1;
  /// Maximum time between an answer and the client's next request.
  Micros think_time_max_ = 0;
  /// Sum of all clock jumps.
  Micros clock_jumps_ = 0;
  /// Counter for generating unique owner names and lock texts.
  std::uint64_t last_id_ = 0;
  /// The last committed index at the previous check_holders().
  raft::Index checked_index_;
  /// True if a client has been answered since the previous check_holders().
  bool has_answers_ = false;
  bool is_stopped_ = false;
};

}  // namespace ticketd::sim
