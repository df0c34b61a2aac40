// Asio has no public way to change how an io_context waits, so this file uses its internals: it
// overrides epoll_reactor::run(), and reads epoll_reactor::epoll_fd_. If a version of Asio changes
// either of them, the file does not compile. It also relies on when the scheduler calls run(),
// which the tests of this class check.
#include "net/serve/event_loop.h"

#include <sys/epoll.h>

#include <algorithm>
#include <asio/detail/epoll_reactor.hpp>
#include <asio/post.hpp>
#include <cerrno>
#include <chrono>
#include <span>
#include <system_error>

namespace ticketd::serve {

namespace {

using AsioReactor = asio::detail::epoll_reactor;

/// Longest time for which waiting handlers keep the loop from looking for events.
constexpr std::chrono::milliseconds kBetweenPolls{1};

int epoll_of(const AsioReactor& reactor);

/// Defines epoll_of(). An explicit instantiation may name a private member.
template <int AsioReactor::*kDescriptor>
struct EpollOf {
  friend int epoll_of(const AsioReactor& reactor) { return reactor.*kDescriptor; }
};
template struct EpollOf<&AsioReactor::epoll_fd_>;

int checked(int result) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), "epoll");
  return result;
}

}  // namespace

/// Replaces Asio's reactor. The scheduler calls run() after each round of handlers.
class Reactor final : public AsioReactor {
 public:
  Reactor(asio::execution_context& context, asio::io_context& loop)
      : AsioReactor(context),
        set_(std::make_shared<ReadySet>(loop, checked(epoll_create1(EPOLL_CLOEXEC)))) {
    // Asio's epoll instance gets the first slot. The slot has no member, so the set skips it.
    set_->slots_.emplace_back();
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = kAsio;
    checked(epoll_ctl(set_->epoll_, EPOLL_CTL_ADD, epoll_of(*this), &event));
  }

  const std::shared_ptr<ReadySet>& set() const { return set_; }

  /// `timeout_us` is 0 if handlers are waiting, and negative to wait forever. The scheduler runs
  /// all handlers that this call has queued before it calls again.
  void run(long timeout_us, asio::detail::op_queue<asio::detail::operation>& handlers) override {
    const bool overloaded = set_->batch_is_full();
    if (timeout_us == 0 && !overloaded && Clock::now() < next_poll_) return;
    set_->collect(timeout_us < 0 ? -1 : static_cast<int>((timeout_us + 999) / 1'000));
    next_poll_ = Clock::now() + kBetweenPolls;
    const auto batch = std::span(set_->batch_).first(set_->batch_size_);
    const auto is_asio = [](const epoll_event& event) { return event.data.u64 == kAsio; };
    // Sockets come before timers. After a pause, a follower must read the leader's heartbeats
    // before it checks its election timeout.
    if (!std::all_of(batch.begin(), batch.end(), is_asio)) {
      asio::post(set_->loop(), [this] { set_->notify_members(); });
    }
    // If the batch is full, Asio's event may be behind thousands of others.
    if (set_->batch_is_full() || std::any_of(batch.begin(), batch.end(), is_asio)) {
      AsioReactor::run(0, handlers);
    }
  }

 private:
  using Clock = std::chrono::steady_clock;

  static constexpr ReadySet::Ticket kAsio = 0;

  const std::shared_ptr<ReadySet> set_;
  Clock::time_point next_poll_;
};

EventLoop::EventLoop() : asio::io_context(1) {
  // A Reactor inherits the service id of Asio's reactor, so Asio finds it instead of creating one.
  asio::make_service<Reactor>(*this, *this);
}

std::shared_ptr<ReadySet> EventLoop::ready_set_of(asio::io_context& loop) {
  const auto* reactor = dynamic_cast<const Reactor*>(&asio::use_service<AsioReactor>(loop));
  return reactor != nullptr ? reactor->set() : nullptr;
}

}  // namespace ticketd::serve
