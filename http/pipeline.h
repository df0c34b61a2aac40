// The queue of requests on one connection whose responses have not been written yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/metrics/requests.h"
#include "http/response.h"
#include "http/router.h"
#include "net/io/ring.h"

namespace ticketd::http {

/// Accepts responses in any order, and writes them in the order of the requests.
class Pipeline {
 public:
  /// Adds a pending request and returns its place. Copies `target` for a possible redirect. `bytes`
  /// is an upper bound for the memory that the request and its response need. `counted` is
  /// added to the metrics when the response is written.
  std::uint64_t push(const Route& route, std::string_view target, std::size_t bytes,
                     Framing framing, metrics::Request counted = {});
  /// Adds a response that is complete already.
  void push_written(std::string bytes, Framing framing);
  /// Marks the newest request to be counted in the metrics when its response is written. Unmarked
  /// requests are not counted.
  void count_last(metrics::Request counted) { ring_.back().counted = counted; }

  // The following functions require a pending request.
  const Route& route(std::uint64_t place) { return *ring_.at(place).route; }
  std::string_view target(std::uint64_t place) { return ring_.at(place).text; }
  const metrics::Request& counted(std::uint64_t place) { return ring_.at(place).counted; }
  Framing framing(std::uint64_t place) { return ring_.at(place).framing; }
  void end_as(std::uint64_t place, metrics::Outcome outcome) {
    ring_.at(place).counted.outcome = outcome;
  }
  /// Answers the request. Call one of these two functions, once.
  void answer_ticket(std::uint64_t place, std::uint64_t number);
  void answer_written(std::uint64_t place, std::string bytes);
  /// Adds a part of the response. The request is pending again once take_ready() has taken it.
  void answer_partly(std::uint64_t place, std::string bytes);
  /// Returns true if all earlier responses were taken.
  bool is_first(std::uint64_t place) const { return place + ring_.size() == ring_.end(); }

  /// Makes the last response announce that the connection ends. Requires !empty().
  void close_after_last();

  /// Removes all responses that can be written now, appends them to `out`, and counts their
  /// requests.
  void take_ready(std::string& out, const ResponseWriter& writer, metrics::Requests& requests,
                  metrics::Clock::time_point now);

  /// If the queue is empty, frees the memory left over from a long pipeline.
  void release_memory() { ring_.give_back(); }

  bool empty() const { return ring_.empty(); }
  std::size_t size() const { return ring_.size(); }
  /// Size of the stored targets and responses, plus the memory reserved for pending requests.
  std::size_t held_bytes() const { return held_bytes_; }

 private:
  struct Slot {
    enum class State : std::uint8_t { kWaiting, kTicket, kWritten, kPart };
    State state = State::kWaiting;
    Framing framing;
    metrics::Request counted;
    const Route* route = nullptr;
    std::uint64_t number = 0;
    /// This request's share of held_bytes_.
    std::size_t held_bytes = 0;
    /// The target of a pending request, or the complete response.
    std::string text;
  };

  Slot& push_slot(Framing framing, std::size_t held_bytes, metrics::Request counted);
  Slot& answer(std::uint64_t place, Slot::State state, std::size_t held_bytes);
  void pop();

  io::Ring<Slot> ring_;
  std::size_t held_bytes_ = 0;
};

}  // namespace ticketd::http
