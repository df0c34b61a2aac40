// The queue of requests on one connection whose replies have not been written yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "base/metrics/requests.h"
#include "net/io/ring.h"
#include "redis/call.h"
#include "redis/reply.h"
#include "redis/requests.h"

namespace ticketd::redis {

/// Accepts replies in any order, and writes them in the order of the requests.
class Pipeline {
 public:
  struct Slot {
    enum class State : std::uint8_t {
      /// Not started yet.
      kAsked,
      kWaiting,
      kNumbers,
      kWritten,
    };
    bool is_asked() const { return state == State::kAsked; }

    State state = State::kAsked;
    Order order = Order::kChange;
    Protocol protocol = Protocol::kResp2;
    /// The format of the reply to `request`.
    Shape shape = Shape::kSimple;
    /// Number of requests in this slot.
    std::uint32_t times = 1;
    ticket::Done done;
    metrics::Request counted;
    /// This slot's share of Pipeline::held_bytes_.
    std::size_t held_bytes = 0;
    /// In state kAsked, the slot holds `request` if `call` is null.
    std::unique_ptr<Call> call;
    ticket::Request request;
    /// The sequence name while `request` is pending, or the complete reply in state kWritten.
    std::string text;
  };

  /// Adds a command that arrived at `now`. Its `place` in the functions below is the previous
  /// end().
  void push(std::unique_ptr<Call> call, Protocol protocol, metrics::Clock::time_point now);
  void push(ticket::Request&& request, Shape shape, Protocol protocol,
            metrics::Clock::time_point now);
  /// Adds a reply that is complete already.
  void push_written(std::string bytes);

  /// The index of the first request, and the index after the last one.
  std::uint64_t begin() const { return ring_.end() - ring_.size(); }
  std::uint64_t end() const { return ring_.end(); }

  /// The reference is valid until the next push.
  Slot& at(std::uint64_t place) { return ring_.at(place); }
  /// Marks the slot as started. Requires Slot::is_asked().
  Slot& start(std::uint64_t place);
  /// Like start(), but also moves the request out of the queue, to pass it to the service.
  ticket::Request take_request(std::uint64_t place);
  /// Undoes take_request() for a request of ticket::Kind::kRead.
  void put_read_back(std::uint64_t place);
  /// Answers the request with ticket numbers. Call either this or answer_written(), exactly once.
  void answer_numbers(std::uint64_t place, metrics::Outcome outcome, const ticket::Done& done);
  /// Answers the request with an encoded reply. If `place` holds several identical requests, each
  /// of them gets this reply.
  void answer_written(std::uint64_t place, metrics::Outcome outcome, std::string bytes);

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
  Slot& push_slot(Slot::State state, Protocol protocol, std::size_t held_bytes);
  static void write(const Slot& slot, std::string& out);
  static void count(const Slot& slot, metrics::Requests& requests, metrics::Clock::time_point now);
  Slot& answer(std::uint64_t place, Slot::State state, metrics::Outcome outcome,
               std::size_t held_bytes);

  io::Ring<Slot> ring_;
  std::size_t size_ = 0;
  std::size_t held_bytes_ = 0;
};

}  // namespace ticketd::redis
