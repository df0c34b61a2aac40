// A client for the peer port. Used by the command line and by joining nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/clock.h"
#include "net/security.h"
#include "net/wire/call.h"

namespace ticketd::net {

class Exchange;
struct Outcome;

/// Keeps the connection of a successful call for the next call to the same address, which then
/// costs one round trip. A connection that the node has closed, or that was idle for long, is
/// replaced before anything is sent. Not thread-safe.
class KeptConnection {
 public:
  /// See ask() in net/exchange.h.
  Outcome ask(const std::string& address, const Call& call, std::optional<std::uint64_t> cluster_id,
              Clock::time_point handshake_by, Clock::time_point deadline, const Security& security,
              Clock::time_point latest);
  /// Sends a call without waiting, if there is a connection. The next ask() with an equal call
  /// returns the reply, which stays in memory until then. The call must be safe to repeat, because
  /// ask() sends it again if the connection was replaced.
  void send_ahead(const Call& call, Clock::time_point deadline);
  bool is_open_to(const std::string& address) const;
  void close() { exchange_.reset(); }

 private:
  std::shared_ptr<Exchange> exchange_;
};

/// Calls that belong together, and share a connection. Those to the leader all go to one cluster.
struct Conversation {
  std::optional<std::uint64_t> cluster_id;
  /// The address that has answered the last call to the leader.
  std::string leader;
  KeptConnection connection;
};

/// Makes blocking calls to the peer port, with one connection at a time. Not thread-safe.
class Client {
 public:
  /// `timeout` limits each call.
  explicit Client(std::chrono::milliseconds timeout, Security security = {});

  /// Restricts later calls to nodes of this cluster. This guards against an address that was
  /// reassigned to a node of a different cluster.
  void expect_cluster(std::uint64_t cluster_id) { cluster_id_ = cluster_id; }

  /// Makes call_leader() fail early in two cases: the responding members have had no leader for
  /// longer than an election takes, or they all use a different cluster key.
  void do_not_wait_for_a_leader() { waits_for_leader_ = false; }

  /// Sends one call to HOST:PORT. HOST may be a name or an IP address, with IPv6 in brackets. The
  /// error says what failed, and whether the request may have been carried out. Gives up if the
  /// node is silent for 1/`parts` of the timeout.
  Result<Reply> call(const std::string& address, const Call& call, std::size_t parts = 1,
                     Conversation* conversation = nullptr);

  /// Asks the given members in turn, follows kNotLeader to the leader, and retries after kNoLeader
  /// and kBusy until the timeout. A change with an unknown outcome is repeated only if it has an
  /// idempotency key. If no attempt gets a definite answer, the reply is kUnknown.
  Result<Reply> call_leader(const std::vector<std::string>& addresses, const Call& call,
                            Conversation* conversation = nullptr);
  /// Returns true if the last call reached a node that does not use this client's cluster key (see
  /// Outcome::barred).
  bool was_barred() const { return barred_; }

 private:
  std::chrono::milliseconds timeout_;
  Security security_;
  std::optional<std::uint64_t> cluster_id_;
  bool waits_for_leader_ = true;
  bool barred_ = false;
};

}  // namespace ticketd::net
