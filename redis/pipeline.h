// The queue of requests on one connection whose replies have not been written yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/metrics/requests.h"
#include "net/serve/ring.h"
#include "redis/reply.h"
#include "redis/requests.h"

namespace ticketd::redis {

/// Accepts replies in any order, and writes them in the order of the requests.
class Pipeline {
 public:
  /// Adds a request that arrived at `now` and has not been passed to the service yet. Returns its
  /// position in the queue (`place` in the functions below).
  std::uint64_t push(ParsedCommand&& asked, Protocol protocol, metrics::Clock::time_point now);
  /// Adds a request that will be answered later without a call to the ticket service.
  std::uint64_t push_waiting(Protocol protocol);
  /// Adds a reply that is complete already.
  void push_written(std::string bytes);

  /// The index of the first request, and the index after the last one.
  std::uint64_t begin() const { return ring_.end() - ring_.size(); }
  std::uint64_t end() const { return ring_.end(); }

  // In the following functions, `place` must refer to a request that has not been answered yet.
  bool is_asked(std::uint64_t place) { return ring_.at(place).state == Slot::State::kAsked; }
  /// Returns true if the request only reads. Requires is_asked().
  bool reads(std::uint64_t place) { return only_reads(ring_.at(place).asked); }
  /// Returns true if the request must wait for all earlier ones. Requires is_asked().
  bool runs_alone(std::uint64_t place) {
    const auto& what = ring_.at(place).asked.what;
    return std::holds_alternative<Locking>(what) || std::holds_alternative<ServiceCall>(what);
  }
  /// Returns the request at `place` if it takes numbers. Otherwise returns null. Requires
  /// is_asked().
  const ticket::Request* change_at(std::uint64_t place) {
    return std::get_if<ticket::Request>(&ring_.at(place).asked.what);
  }
  /// Returns true if `place` holds a request for `command` that has not been passed on yet. Accepts
  /// any place from begin() on.
  bool is_call_of(const ServiceCommand& command, std::uint64_t place) {
    if (place >= end() || !is_asked(place)) return false;
    const auto* call = std::get_if<ServiceCall>(&ring_.at(place).asked.what);
    return call != nullptr && call->command == &command;
  }
  /// Moves the request out of the queue, to pass it to the service. Requires is_asked().
  ParsedCommand take_asked(std::uint64_t place);
  Protocol protocol(std::uint64_t place) { return ring_.at(place).protocol; }
  /// Returns the format of the reply. Requires that take_asked() was called.
  Shape shape(std::uint64_t place) { return ring_.at(place).asked.shape; }
  /// Returns the Redis Cluster slot of the request's key. Call take_asked() first.
  std::uint16_t key_slot(std::uint64_t place);
  /// Returns the name of the request's sequence. Call this after take_asked(), and before the
  /// request is answered.
  const std::string& sequence(std::uint64_t place) { return ring_.at(place).text; }
  const metrics::Request& counted(std::uint64_t place) { return ring_.at(place).counted; }
  /// Sets the request's outcome for the metrics. The default is success.
  void end_as(std::uint64_t place, metrics::Outcome outcome) {
    ring_.at(place).counted.outcome = outcome;
  }
  /// Answers the request with ticket numbers. Call either this or answer_written(), exactly once.
  void answer_numbers(std::uint64_t place, const ticket::Done& done);
  /// Answers the request with an encoded reply. If `place` holds several identical requests, each
  /// of them gets this reply.
  void answer_written(std::uint64_t place, std::string bytes);

  /// Removes all replies that can be written now, appends them to `out`, and counts their requests.
  void take_ready(std::string& out, metrics::Requests& requests, metrics::Clock::time_point now);

  /// Frees the memory of a long pipeline if the queue is empty.
  void release_memory() { ring_.give_back(); }

  bool empty() const { return ring_.empty(); }
  /// Number of requests. Identical requests that share one place in the queue (see
  /// ticket::Request::times) are counted individually.
  std::size_t size() const { return size_; }
  /// Size of the buffered replies, plus an upper bound for pending requests and their replies.
  std::size_t held_bytes() const { return held_bytes_; }

 private:
  struct Slot {
    enum class State : std::uint8_t {
      /// Not passed to the service yet.
      kAsked,
      kWaiting,
      kNumbers,
      kWritten,
    };
    State state = State::kAsked;
    Protocol protocol = Protocol::kResp2;
    /// Only set if `text` has no sequence name, from which key_slot() could compute it.
    std::uint16_t key_slot = 0;
    /// Number of requests in this slot.
    std::uint32_t times = 1;
    ticket::Done done;
    metrics::Request counted;
    /// This slot's share of Pipeline::held_bytes_.
    std::size_t held_bytes = 0;
    ParsedCommand asked;
    /// The sequence name while the request is pending, or the complete reply in state kWritten.
    std::string text;
  };

  Slot& push_slot(Slot::State state, Protocol protocol, std::size_t held_bytes);
  static void write(const Slot& slot, std::string& out);
  static void count(const Slot& slot, metrics::Requests& requests, metrics::Clock::time_point now);
  Slot& answer(std::uint64_t place, Slot::State state, std::size_t held_bytes);

  serve::Ring<Slot> ring_;
  std::size_t size_ = 0;
  std::size_t held_bytes_ = 0;
};

}  // namespace ticketd::redis
