// Virtual time: a queue of events, ordered by time and then by insertion.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "tests/sim/plan.h"

namespace ticketd::sim {

enum class EventKind : std::uint8_t {
  /// Delivers a frame. `slot` is the frame's slot in Network.
  kFrame,
  /// Runs the function in `slot`.
  kAction,
  /// Triggers the alarm of a process's event loop.
  kAlarm,
  /// Runs the work that a process's event loop has deferred.
  kTurn,
  /// Runs the next step of client `slot`.
  kClient,
};

inline constexpr std::uint32_t kNoProcess = 0xffffffff;

struct Event {
  Micros at = 0;
  std::uint64_t order = 0;
  /// The process that the event belongs to, if any. The event is dropped if the process has stopped
  /// or restarted since the event was queued.
  std::uint32_t process = kNoProcess;
  std::uint32_t life = 0;
  std::uint32_t slot = 0;
  EventKind kind = EventKind::kAction;
};

class EventQueue {
 public:
  Micros now() const { return now_; }
  bool empty() const { return heap_.empty(); }
  std::size_t size() const { return heap_.size(); }
  Micros next_at() const { return heap_.front().at; }

  /// Queues the event and sets its `order`. An event that is already due gets the current time.
  void push(Event event);
  /// Removes the earliest event, and advances time to it. Requires !empty().
  Event pop();
  /// Advances time. Requires that no earlier event is queued.
  void skip_to(Micros moment);

  /// Runs an action that does not belong to any process.
  void after(Micros delay, std::function<void()> action) {
    push_action(now_ + delay, kNoProcess, 0, std::move(action));
  }
  void push_action(Micros at, std::uint32_t process, std::uint32_t life,
                   std::function<void()> action);
  std::function<void()> take_action(std::uint32_t slot);

 private:
  void sift_up(std::size_t position);
  void sift_down();
  static bool earlier(const Event& a, const Event& b) {
    return a.at != b.at ? a.at < b.at : a.order < b.order;
  }

  Micros now_ = 0;
  std::uint64_t order_ = 0;
  std::vector<Event> heap_;  // a 4-ary heap is half as deep as a binary one
  std::vector<std::function<void()>> actions_;
  std::vector<std::uint32_t> free_actions_;
};

}  // namespace ticketd::sim
