// Sends the calls of a PeerLink, holds back large ones, and matches the replies.
#include <algorithm>
#include <utility>

#include "net/peer_link.h"

namespace ticketd::net {

void PeerLink::fail(TransportCore& core, std::vector<PendingCalls::Done> calls) {
  for (PendingCalls::Done& done : calls) {
    core.later([done = std::move(done)] { done(CallFailure::kNoReply); });
  }
}

void PeerLink::call(Call call, Clock::time_point deadline, PendingCalls::Done done) {
  auto* service_call = std::get_if<ServiceCall>(&call);
  if (service_call == nullptr || service_call->request.size() < kLargeCallBytes) {
    return send_call(std::move(call), deadline, std::move(done));
  }
  if (held_.size() >= kHeldCallsMax) return refuse_as_busy(std::move(done));
  const Clock::time_point now = Clock::now();
  held_.push_back({std::move(*service_call), now, deadline, std::move(done)});
  release_held(now);
}

void PeerLink::release_held(Clock::time_point now) {
  for (HeldCall& held : held_) {
    const std::uint8_t service = held.call.service;
    if (!is_ready()) {
      not_sent(std::exchange(held.done, nullptr));
    } else if (now - held.since > (held.deadline - held.since) / 4) {
      // If it were sent with little time left, its outcome would be unknown.
      refuse_as_busy(std::exchange(held.done, nullptr));
    } else if (large_bytes_[service] < kLargeBytesMax && !has_stale_queue()) {
      const auto waited_us =
          static_cast<std::uint64_t>((now - held.since) / std::chrono::microseconds(1));
      held.call.timeout_us -= std::min(held.call.timeout_us, waited_us);
      const std::size_t bytes = held.call.request.size();
      large_bytes_[service] += bytes;
      send_call(std::move(held.call), held.deadline,
                [link = weak_from_this(), service, bytes,
                 done = std::exchange(held.done, nullptr)](CallResult result) {
                  if (const std::shared_ptr<PeerLink> self = link.lock()) {
                    self->large_bytes_[service] -= bytes;
                    self->release_held(Clock::now());
                  }
                  done(std::move(result));
                });
    }
  }
  std::erase_if(held_, [](const HeldCall& held) { return !held.done; });
}

/// Calls that have timed out may still be queued. Their repetitions must not pile up behind them.
bool PeerLink::has_stale_queue() const {
  std::size_t expected = kLargeCallBytes;
  for (const auto& [service, bytes] : large_bytes_) expected += bytes;
  const auto in_kernel = unacknowledged_bytes(connection_->socket().descriptor());
  return queued_bytes() + in_kernel.value_or(0) > expected;
}

void PeerLink::not_sent(PendingCalls::Done done) {
  core_->later([done = std::move(done)] { done(CallFailure::kNotSent); });
}

void PeerLink::refuse_as_busy(PendingCalls::Done done) {
  core_->later([done = std::move(done)] {
    done(ErrorReply{services::Reason::kBusy,
                    "large requests arrive faster than the leader accepts them; try again", ""});
  });
}

void PeerLink::send_call(Call call, Clock::time_point deadline, PendingCalls::Done done) {
  if (state_ != State::kReady || pending_.size() >= kPendingCallsMax || !check(call)) {
    return not_sent(std::move(done));
  }
  const std::uint64_t id = pending_.add(deadline, std::move(done));
  last_sent_ = Clock::now();
  if (!connection_->send(Request{id, std::move(call)}, core_->options().max_queue_bytes)) {
    not_sent(pending_.take(id));
  }
}

void PeerLink::answered(Response response) {
  if (!pending_.knows(response.id)) {
    return break_off("the peer replied to a request that was never sent");
  }
  // There is no callback if the call has timed out.
  if (const PendingCalls::Done done = pending_.take(response.id)) {
    done(std::move(response.reply));
  }
}

}  // namespace ticketd::net
