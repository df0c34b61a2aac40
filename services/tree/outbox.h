// Sends a member's tree operations to the leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "services/limits.h"
#include "services/service.h"

namespace ticketd::tree {

/// Sends this member's tree operations to the current leader, in order, and keeps each one until
/// this member has applied it.
///
/// After a failed call or a change of leader, operations are sent again. So the log may contain an
/// operation twice, and the state machine ignores the second copy. Only one call is outstanding at
/// a time.
///
/// add() returns a number. Pass this number to drop() once the operation has been applied, or to
/// abandon() if its client is gone. Call send() periodically, because it also retries. Owned by
/// Tree. Use only on the event loop's thread.
class Outbox {
 public:
  /// First byte of a call to the leader. The rest of the call is a list of length-prefixed
  /// operations.
  static constexpr char kCall = 'w';
  /// Maximum size of an operation, so that it fits into a call.
  static constexpr std::size_t kOperationBytesMax = services::kMaxCallBytes - 64;
  /// Queues operations for the log while this member is the leader. Returns false if the operations
  /// were not accepted, for instance because this member no longer leads.
  using Take = std::function<bool(std::vector<std::string> operations)>;

  /// `host` and `machine` must outlive this object.
  Outbox(services::Host& host, const services::StateMachine& machine, Take take)
      : host_(host), machine_(machine), take_(std::move(take)) {}

  /// Queues the operation and returns its number.
  std::uint64_t add(std::string operation);
  /// Call this when the operation has been applied, or must not be sent any more.
  void drop(std::uint64_t number) { waiting_.erase(number); }
  /// Removes the operation and returns true, unless it was already sent to the current leader. A
  /// sent operation is kept, because it may still be applied.
  bool remove_if_unsent(std::uint64_t number) {
    return number > sent_ && waiting_.erase(number) > 0;
  }
  /// Call this when no client is waiting for the operation any more. The operation is dropped once
  /// a leader has accepted it.
  void abandon(std::uint64_t number);
  /// Number of operations that have been added, but not dropped yet.
  std::size_t size() const { return waiting_.size(); }
  /// Sends the operations that the leader has not accepted yet. Call it periodically, because it
  /// also retries failed calls.
  void send();
  /// Call this when there is a new leader, which may lack the operations that the previous leader
  /// received.
  void send_again();

 private:
  struct Waiting {
    std::string operation;
    bool abandoned = false;
  };
  void send_to(const services::Leader& leader);
  std::vector<std::string> next();
  /// Call this when the leader has accepted all operations up to `sent_`.
  void taken();

  services::Host& host_;
  const services::StateMachine& machine_;
  const Take take_;
  std::map<std::uint64_t, Waiting> waiting_;
  std::uint64_t last_ = 0;
  /// Number of the last operation that was sent to the current leader.
  std::uint64_t sent_ = 0;
  /// Number of the last operation that the current leader has accepted.
  std::uint64_t taken_ = 0;
  /// True while the leader is being looked up, and during a call to it. There is only one call at a
  /// time, so that calls cannot overtake each other.
  bool sending_ = false;
  /// Number of the last call. Replies to earlier ones are ignored.
  std::uint64_t call_ = 0;
  Lifetime lifetime_;
};

/// Encodes operations for a call.
std::string pack(const std::vector<std::string>& operations);
std::optional<std::vector<std::string>> unpack(std::string_view packed);

}  // namespace ticketd::tree
