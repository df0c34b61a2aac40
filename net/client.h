// A client for the peer port. Used by the command line and by joining nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/clock.h"
#include "net/security.h"
#include "net/wire/call.h"

namespace ticketd::net {

struct Outcome;
/// Sends another call on the connection of an earlier one. Returns nullopt, and sends nothing, if
/// the connection was closed or has been idle for long.
using AskAgain =
    std::function<std::optional<Outcome>(const Call& call, Clock::time_point deadline)>;

/// Calls to the leader that belong together. They all go to one cluster, and share a connection for
/// as long as its node answers them.
struct Conversation {
  std::optional<std::uint64_t> cluster_id;
  AskAgain ask_again;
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
  Result<Reply> call(const std::string& address, const Call& call, std::size_t parts = 1);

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
