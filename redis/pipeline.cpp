#include "redis/pipeline.h"

#include <utility>

#include "base/check.h"
#include "base/memory.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

namespace {

/// Maximum size of the reply to a cluster operation, such as RAFT.ADDVOTER.
constexpr std::size_t kOutcomeBytes = 512;

}  // namespace

std::uint64_t Pipeline::push(ParsedCommand&& asked, Protocol protocol,
                             metrics::Clock::time_point now) {
  const auto* request = std::get_if<ticket::Request>(&asked.what);
  const std::uint32_t times = request != nullptr ? request->times : 1;
  Slot& slot = push_slot(Slot::State::kAsked, protocol, bytes_at_most(asked));
  slot.times = times;
  slot.counted = {.operation = operation_of(asked), .came = now};
  size_ += times - 1;
  slot.asked = std::move(asked);
  return ring_.end() - 1;
}

std::uint64_t Pipeline::push_waiting(Protocol protocol) {
  push_slot(Slot::State::kWaiting, protocol, kOutcomeBytes);
  return ring_.end() - 1;
}

void Pipeline::push_written(std::string bytes) {
  Slot& slot = push_slot(Slot::State::kWritten, Protocol::kResp2, bytes.size());
  slot.text = std::move(bytes);
}

Pipeline::Slot& Pipeline::push_slot(Slot::State state, Protocol protocol, std::size_t held_bytes) {
  Slot& slot = ring_.at(ring_.push());
  slot.state = state;
  slot.protocol = protocol;
  slot.key_slot = 0;
  slot.times = 1;
  slot.counted = {};
  ++size_;
  slot.held_bytes = held_bytes;
  held_bytes_ += held_bytes;
  return slot;
}

ParsedCommand Pipeline::take_asked(std::uint64_t place) {
  Slot& slot = ring_.at(place);
  ENSURE(slot.state == Slot::State::kAsked);
  slot.state = Slot::State::kWaiting;
  slot.text.append(sequence_of(slot.asked));  // take_ready() has cleared it
  if (slot.text.empty()) slot.key_slot = slot_of(slot.asked);
  // Moving slot.asked does not change its scalar fields, so shape() can still read them later.
  return std::move(slot.asked);
}

std::uint16_t Pipeline::key_slot(std::uint64_t place) {
  const Slot& slot = ring_.at(place);
  return slot.text.empty() ? slot.key_slot : redis::key_slot(slot.text);
}

void Pipeline::answer_numbers(std::uint64_t place, const ticket::Done& done) {
  Slot& slot = ring_.at(place);
  ENSURE(done.times >= 1 && done.times <= slot.times);
  answer(place, Slot::State::kNumbers, slot.held_bytes).done = done;
}

void Pipeline::answer_written(std::uint64_t place, std::string bytes) {
  const std::size_t held_bytes = bytes.size() * ring_.at(place).times;
  answer(place, Slot::State::kWritten, held_bytes).text = std::move(bytes);
}

Pipeline::Slot& Pipeline::answer(std::uint64_t place, Slot::State state, std::size_t held_bytes) {
  Slot& slot = ring_.at(place);
  ENSURE(slot.state == Slot::State::kWaiting);
  slot.state = state;
  held_bytes_ = held_bytes_ - slot.held_bytes + held_bytes;
  slot.held_bytes = held_bytes;
  return slot;
}

void Pipeline::write(const Slot& slot, std::string& out) {
  if (slot.state == Slot::State::kWritten) {
    for (std::uint32_t i = 0; i < slot.times; ++i) {
      out.append(slot.text);
    }
    return;
  }
  ReplyWriter writer(out, slot.protocol);
  reply_run(slot.asked.shape, slot.done, slot.times, writer);
}

/// Adds a slot's requests to the metrics. A slot can hold several identical requests, some of which
/// may have succeeded while the rest were refused.
void Pipeline::count(const Slot& slot, metrics::Requests& requests,
                     metrics::Clock::time_point now) {
  const std::uint32_t done = slot.state == Slot::State::kNumbers ? slot.done.times : slot.times;
  requests.answered(slot.counted, now, done);
  if (done < slot.times) {
    requests.answered({slot.counted.operation, metrics::Outcome::kRefused, slot.counted.came}, now,
                      slot.times - done);
  }
}

void Pipeline::take_ready(std::string& out, metrics::Requests& requests,
                          metrics::Clock::time_point now) {
  while (!ring_.empty()) {
    Slot& slot = ring_.front();
    if (slot.state == Slot::State::kAsked || slot.state == Slot::State::kWaiting) {
      return;
    }
    write(slot, out);
    count(slot, requests, now);
    clear_keeping(slot.text, serve::kTextKept);
    size_ -= slot.times;
    held_bytes_ -= slot.held_bytes;
    ring_.pop();
  }
}

}  // namespace ticketd::redis
