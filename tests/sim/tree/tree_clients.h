// Simulated ZooKeeper-style clients of the tree service. Each has a session, which it moves between
// cluster members. They write, read and watch znodes, and check the answers.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "tests/sim/plan.h"
#include "tests/sim/tree/tree_audit.h"

namespace ticketd::sim {

class Process;
class Simulation;

class TreeClients {
 public:
  TreeClients(Simulation& simulation, unsigned clients, TreeAudit& audit);
  ~TreeClients();

  void begin();
  /// Closes the connections to that process.
  void process_ended(const Process& process);
  /// Checks the answers that arrived during the event that just ended.
  void check_answers();
  /// Stops all clients without closing their sessions, which then expire.
  void stop();
  /// Maximum time until a silent client's session expires, provided that there is a leader.
  static Micros longest_session();
  /// The longest time to live of the clients' znodes.
  static constexpr std::uint64_t kMaxTtlMs = 2'000;

  /// Number of answered writes, and number of sessions that have expired.
  std::uint64_t writes = 0, expired_sessions = 0;

 private:
  class Connection;
  struct Client {
    std::uint64_t session = 0;
    std::string password;
    std::uint32_t timeout_ms = 0;
    /// The newest change that the client has seen. Must never decrease.
    tree::Zxid newest_seen = 0;
    std::shared_ptr<Connection> connection;
    /// Until this moment, the client may rely on its session even if it hears nothing from the
    /// node.
    Micros session_valid_until = 0;
    /// Number of unique values that the client has written.
    std::uint64_t values_written = 0;
  };
  struct Answer {
    TreeAudit::WriteId id;
    tree::Outcome outcome;
    const Process* process = nullptr;
    Micros sent = 0;
    /// Empty for a request to close the session.
    std::vector<tree::Change> changes;
  };

  void sleep(std::uint32_t client, Micros span);
  void step(std::uint32_t client);
  void connect(std::uint32_t client);
  /// Makes the client abandon its connection. The node may notice this much later.
  void abandon_connection(Client& client);
  /// Runs the action on the node's event loop, if the connection still exists by then.
  template <class Action>
  void run_on_node(const std::shared_ptr<Connection>& connection, Action action);
  void ping(const std::shared_ptr<Connection>& connection);
  /// Call this when the client has received something on this connection.
  void on_received(Connection& connection);
  /// Passes the current zxid of the connection's node to `check`, once the model has reached it.
  void check_later(const Connection& connection, std::function<void(tree::Zxid)> check);
  void check_write(const Answer& answer) const;

  // Defined in tree_clients_writes.cpp.
  void write(const std::shared_ptr<Connection>& connection);
  tree::Change draw_change(Client& client);
  tree::Change draw_rare_change();
  std::string draw_path();
  std::string draw_child(const std::string& path);
  std::string draw_any_path();
  tree::Acl draw_acl();
  tree::Identities draw_identities();

  // Defined in tree_clients_reads.cpp.
  void read_and_watch(const std::shared_ptr<Connection>& connection);
  void change_watches(const std::shared_ptr<Connection>& connection);
  void add_watch(Connection& connection, const std::string& path, std::uint8_t kinds);
  void check_events(const Connection& connection);
  void read(const std::shared_ptr<Connection>& connection);
  void list(Connection& connection, const std::string& path);
  void count(Connection& connection, const std::string& path);
  void read_stats(Connection& connection, const std::vector<std::string>& paths);
  void read_ephemerals(Connection& connection);
  void sync(Connection& connection);
  void check_node(const Connection& connection, const std::string& path,
                  const std::optional<tree::Node>& node);

  Simulation& simulation_;
  TreeAudit& audit_;
  Random random_;
  std::vector<Client> clients_;
  /// Connections that clients have abandoned, but that their nodes still consider open.
  std::vector<std::shared_ptr<Connection>> abandoned_;
  std::uint64_t last_connection_id_ = 0;
  std::vector<Answer> answers_;
  std::deque<std::pair<tree::Zxid, std::function<void(tree::Zxid)>>> checks_;
  bool is_stopped_ = false;
};

}  // namespace ticketd::sim
