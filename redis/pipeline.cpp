#include "redis/pipeline.h"

#include <utility>

#include "base/check.h"
#include "base/memory.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

void Pipeline::push(std::unique_ptr<Call> call, Protocol protocol, metrics::Clock::time_point now) {
  Slot& slot = push_slot(Slot::State::kAsked, protocol, call->bytes_at_most);
  slot.counted = {.operation = call->operation, .came = now};
  slot.order = call->order;
  slot.call = std::move(call);
}

void Pipeline::push(ticket::Request&& request, Shape shape, Protocol protocol,
                    metrics::Clock::time_point now) {
  Slot& slot = push_slot(Slot::State::kAsked, protocol, bytes_at_most(request));
  slot.shape = shape;
  slot.times = request.times;
  const bool is_read = request.kind == ticket::Kind::kRead;
  const auto* change = takes_numbers(request.kind) ? &metrics::kTake : &metrics::kAdvance;
  slot.order = is_read ? Order::kRead : Order::kChange;
  slot.counted = {.operation = is_read ? &metrics::kRead : change, .came = now};
  size_ += request.times - 1;
  slot.request = std::move(request);
}

void Pipeline::push_written(std::string bytes) {
  Slot& slot = push_slot(Slot::State::kWritten, Protocol::kResp2, bytes.size());
  slot.text = std::move(bytes);
}

Pipeline::Slot& Pipeline::push_slot(Slot::State state, Protocol protocol, std::size_t held_bytes) {
  Slot& slot = ring_.at(ring_.push());
  slot.state = state;
  slot.protocol = protocol;
  slot.times = 1;
  slot.counted = {};
  ++size_;
  slot.held_bytes = held_bytes;
  held_bytes_ += held_bytes;
  return slot;
}

Pipeline::Slot& Pipeline::start(std::uint64_t place) {
  Slot& slot = ring_.at(place);
  ENSURE(slot.is_asked());
  slot.state = Slot::State::kWaiting;
  return slot;
}

ticket::Request Pipeline::take_request(std::uint64_t place) {
  Slot& slot = start(place);
  slot.text.append(slot.request.sequence);  // take_ready() has cleared it
  return std::move(slot.request);
}

void Pipeline::put_read_back(std::uint64_t place) {
  Slot& slot = ring_.at(place);
  ENSURE(slot.state == Slot::State::kWaiting && slot.order == Order::kRead);
  slot.state = Slot::State::kAsked;
  slot.request = {ticket::Kind::kRead, std::exchange(slot.text, {}), 0};
}

void Pipeline::answer_numbers(std::uint64_t place, metrics::Outcome outcome,
                              const ticket::Done& done) {
  Slot& slot = ring_.at(place);
  ENSURE(done.times >= 1 && done.times <= slot.times);
  answer(place, Slot::State::kNumbers, outcome, slot.held_bytes).done = done;
}

void Pipeline::answer_written(std::uint64_t place, metrics::Outcome outcome, std::string bytes) {
  const std::size_t held_bytes = bytes.size() * ring_.at(place).times;
  answer(place, Slot::State::kWritten, outcome, held_bytes).text = std::move(bytes);
}

Pipeline::Slot& Pipeline::answer(std::uint64_t place, Slot::State state, metrics::Outcome outcome,
                                 std::size_t held_bytes) {
  Slot& slot = ring_.at(place);
  ENSURE(slot.state == Slot::State::kWaiting);
  slot.state = state;
  slot.counted.outcome = outcome;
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
  reply_run(slot.shape, slot.done, slot.times, writer);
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
    requests.refused(name_of(Verdict::kSequenceUsedUp), slot.times - done);
  }
  if (slot.state == Slot::State::kWritten) count_if_refusal(slot.text, requests, slot.times);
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
    clear_keeping(slot.text, io::kTextKept);
    size_ -= slot.times;
    held_bytes_ -= slot.held_bytes;
    ring_.pop();
  }
}

}  // namespace ticketd::redis
