// Queue of outgoing messages. Holds back each message until the save that it depends on is durable.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "raft/message.h"
#include "raft/storage.h"

namespace ticketd::raft {

class Outbox {
 public:
  /// Maximum number of held messages. Further ones are dropped, as a network might do, so that a
  /// hung disk cannot exhaust the memory.
  static constexpr std::size_t kMaxHeld = 4096;
  /// Initial capacity of the queue, which is usually enough.
  static constexpr std::size_t kUsual = 4;

  /// Sends the message once the save `rests_on` is durable, or immediately if `rests_on` is unset.
  void post(Envelope envelope, std::optional<SaveId> rests_on);
  /// Releases the messages that were waiting for `saved` or an earlier save, in the order in which
  /// they were posted. Drops messages from older terms, which receivers would ignore.
  void release(SaveId saved, Term current_term);
  /// Call this when the log was replaced. Drops the held messages that describe the old log.
  void drop_held_log_answers();

  /// Moves all messages that are ready to send into the vector `room`, which must be empty. The
  /// outbox reuses the vector's old buffer.
  void take(std::vector<Envelope>& room) { free_.swap(room); }

  std::size_t held_count() const { return held_.size(); }

 private:
  struct Held {
    SaveId rests_on;
    Envelope envelope;
  };

  bool widens_newest(const Envelope& envelope, SaveId rests_on);

  std::vector<Envelope> free_;
  std::vector<Held> held_;  // at most kMaxHeld
};

}  // namespace ticketd::raft
