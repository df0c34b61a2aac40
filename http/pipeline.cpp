#include "http/pipeline.h"

#include <utility>

#include "base/check.h"
#include "base/memory.h"
#include "net/io/protocol.h"

namespace ticketd::http {

std::uint64_t Pipeline::push(const Route& route, std::string_view target, std::size_t bytes,
                             Framing framing, metrics::Request counted) {
  Slot& slot = push_slot(framing, target.size() + bytes, counted);
  slot.state = Slot::State::kWaiting;
  slot.route = &route;
  slot.text.append(target);  // pop() has cleared it
  return ring_.end() - 1;
}

void Pipeline::push_written(std::string bytes, Framing framing) {
  Slot& slot = push_slot(framing, bytes.size(), {});
  slot.state = Slot::State::kWritten;
  slot.text = std::move(bytes);
}

Pipeline::Slot& Pipeline::push_slot(Framing framing, std::size_t held_bytes,
                                    metrics::Request counted) {
  Slot& slot = ring_.at(ring_.push());
  slot.framing = framing;
  slot.counted = counted;
  slot.held_bytes = held_bytes;
  held_bytes_ += held_bytes;
  return slot;
}

void Pipeline::answer_ticket(std::uint64_t place, std::uint64_t number) {
  Slot& slot = answer(place, Slot::State::kTicket, 0);
  slot.number = number;
}

void Pipeline::answer_written(std::uint64_t place, std::string bytes) {
  Slot& slot = answer(place, Slot::State::kWritten, bytes.size());
  slot.text = std::move(bytes);
}

void Pipeline::answer_partly(std::uint64_t place, std::string bytes) {
  Slot& slot = answer(place, Slot::State::kPart, bytes.size());
  slot.text = std::move(bytes);
}

Pipeline::Slot& Pipeline::answer(std::uint64_t place, Slot::State state, std::size_t held_bytes) {
  Slot& slot = ring_.at(place);
  ENSURE(slot.state == Slot::State::kWaiting);
  slot.state = state;
  held_bytes_ = held_bytes_ - slot.held_bytes + held_bytes;
  slot.held_bytes = held_bytes;
  return slot;
}

void Pipeline::close_after_last() { ring_.back().framing.persistent = false; }

[[gnu::flatten]] void Pipeline::take_ready(std::string& out, const ResponseWriter& writer,
                                           metrics::Requests& requests,
                                           metrics::Clock::time_point now) {
  while (!ring_.empty() && ring_.front().state != Slot::State::kWaiting) {
    Slot& slot = ring_.front();
    if (slot.state == Slot::State::kTicket) {
      writer.write_ticket(out, slot.number, slot.framing);
    } else {
      io::move_to(out, slot.text);
    }
    requests.answered(slot.counted, now);
    if (slot.state == Slot::State::kPart) [[unlikely]] {
      slot.state = Slot::State::kWaiting;
      slot.counted = {};
      return;
    }
    pop();
  }
}

void Pipeline::pop() {
  Slot& slot = ring_.front();
  held_bytes_ -= slot.held_bytes;
  clear_keeping(slot.text, io::kTextKept);
  ring_.pop();
}

}  // namespace ticketd::http
