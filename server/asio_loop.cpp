#include "server/asio_loop.h"

#include <asio/post.hpp>
#include <chrono>

namespace ticketd::server {

raft::Time AsioLoop::now() {
  const auto since_boot = std::chrono::steady_clock::now().time_since_epoch();
  return raft::Time(static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(since_boot).count()));
}

void AsioLoop::defer(std::function<void()> turn) { asio::post(context_, std::move(turn)); }

void AsioLoop::set_alarm(raft::Time when) {
  wanted_ = when;
  if (!armed_ || when < *armed_) arm();
}

void AsioLoop::arm() {
  armed_ = *wanted_;
  timer_.expires_at(std::chrono::steady_clock::time_point(std::chrono::microseconds(armed_->value)));
  timer_.async_wait([this, armed = *armed_](asio::error_code error) {
    if (error) return;  // the timer was set to an earlier time, or destroyed
    armed_.reset();
    if (!wanted_) return;
    // Wait again even if that time has passed. The sockets must come first, and a flush may have
    // run since they were polled.
    if (*wanted_ > armed) return arm();
    wanted_.reset();
    io::Rounds::of(context_).run(handler_);
  });
}

}  // namespace ticketd::server
