// Lets Asio wait for a descriptor, without a system call for each wait.
#pragma once

#include <asio/detail/reactor.hpp>
#include <asio/detail/reactor_op.hpp>
#include <asio/io_context.hpp>
#include <functional>
#include <utility>

namespace ticketd::io {

/// Asio registers each descriptor once, edge-triggered. Its reads rely on that, but async_wait()
/// calls epoll_ctl() each time, because its caller may have left data unread. An epoll instance
/// cannot be read, so this class is the missing operation: a wait that begins like a read.
///
/// This is the only use of asio::detail. tests/net/io/event_order_test.cpp checks what it relies
/// on. The object must live until its io_context has shut down. Use only on the loop's thread.
class EdgeWait final : private asio::detail::reactor_op {
 public:
  /// `on_edge` must take all events of the descriptor, and may find none.
  EdgeWait(asio::io_context& loop, std::function<void()> on_edge)
      : reactor_op(
            {}, [](reactor_op*) { return done_and_exhausted; }, ended),
        reactor_(asio::use_service<asio::detail::reactor>(loop)),
        on_edge_(std::move(on_edge)) {}

  /// Call this first. Returns 0, or the number of an error.
  int open(int descriptor) {
    descriptor_ = descriptor;
    reactor_.init_task();
    return reactor_.register_descriptor(descriptor_, registration_);
  }
  /// Calls `on_edge` once, at the next edge or after cancel(). Does nothing during a wait.
  void begin() {
    if (std::exchange(is_waiting_, true)) return;
    reactor_.start_op(asio::detail::reactor::read_op, descriptor_, registration_, this,
                      /*is_continuation=*/false, /*allow_speculative=*/true);
  }
  void cancel() { reactor_.cancel_ops(descriptor_, registration_); }

 private:
  /// `scheduler` is null if the io_context is shutting down.
  static void ended(void* scheduler, asio::detail::operation* operation, const asio::error_code&,
                    std::size_t) {
    auto& self = *static_cast<EdgeWait*>(operation);
    self.is_waiting_ = false;
    if (scheduler != nullptr) self.on_edge_();
  }

  asio::detail::reactor& reactor_;
  const std::function<void()> on_edge_;
  int descriptor_ = -1;
  asio::detail::reactor::per_descriptor_data registration_ = nullptr;
  bool is_waiting_ = false;
};

}  // namespace ticketd::io
