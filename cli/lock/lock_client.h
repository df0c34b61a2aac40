// Sends the requests of `ticketd lock` and `ticketd unlock` to the leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/lock/boot_clock.h"
#include "net/exchange.h"
#include "net/security.h"
#include "net/wire/call.h"
#include "services/lock/locks.h"

namespace ticketd::cli {

/// A client of the lock service on the peer port. Unlike net::Client, it remembers the leader and
/// the other members, so that it keeps working if the node that the user named goes away. It
/// follows the cluster to its new id after a recovery or a restore. Not thread-safe.
class LockClient {
 public:
  /// Sleeps between two attempts. Returns false to give up.
  using Pause = std::function<bool(BootClock::duration)>;

  struct Answer {
    lock::Verdict verdict;
    lock::View view;
    /// The time just before the successful attempt was sent.
    BootClock::time_point sent;
  };

  /// `patience` is how long to wait for a member's reply before trying the next member. The
  /// client waits longer while the replies are slow.
  LockClient(std::vector<std::string> members, net::Security security,
             BootClock::duration patience);

  /// Repeats a request for one lock until the leader answers it. Fails at the deadline, or earlier
  /// if is_rejected(). `effect` replaces lock::effect_of() for a caller that knows more.
  Result<Answer> ask(const lock::Request& request, BootClock::time_point deadline,
                     const Pause& pause, std::optional<services::Effect> effect = {});
  /// Fetches the members' addresses, once per leader. Call this after a successful ask().
  void learn_members();
  /// Makes the next request open a new connection.
  void disconnect() { connection_.close(); }

  /// Returns true if the last ask() failed for a reason that a retry cannot fix, such as a missing
  /// permission.
  bool is_rejected() const { return is_rejected_; }
  /// Returns true if a member refused the connection because the key is missing or wrong.
  bool was_barred() const { return was_barred_; }
  /// Returns true if any request may have been carried out.
  bool may_have_acted() const { return may_have_acted_; }
  /// Returns true if a member accepted a request of the last ask(), but did not report its outcome.
  bool was_unanswered() const { return was_unanswered_; }

 private:
  /// Calls the current member once.
  net::Outcome call(const net::Call& call, BootClock::time_point deadline);
  /// Returns the position of the address in members_, after adding it if necessary.
  std::size_t position_of(const std::string& address);

  std::vector<std::string> members_;
  const net::Security security_;
  net::KeptConnection connection_;
  const BootClock::duration patience_min_;
  BootClock::duration patience_;
  /// If false, learn_members() does nothing, because the user may lack permission for the request.
  bool learns_members_;
  /// Position of the member to ask next. After an answer, that member is the leader.
  std::size_t current_ = 0;
  std::optional<std::size_t> learned_from_;
  /// The cluster id of the first member that answered, or of a cluster with the same origin.
  /// Requests are never sent to unrelated clusters.
  std::optional<std::uint64_t> cluster_id_;
  /// Number of consecutive calls that were refused because the key is missing or wrong.
  std::size_t barred_calls_ = 0;
  /// Number of consecutive calls that reached a node of an unrelated cluster.
  std::size_t foreign_calls_ = 0;
  bool was_unanswered_ = false;
  bool is_rejected_ = false;
  bool was_barred_ = false;
  bool may_have_acted_ = false;
};

/// Returns a sentence that says who holds the lock.
std::string holder_text(const lock::View& view);

}  // namespace ticketd::cli
