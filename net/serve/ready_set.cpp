#include "net/serve/ready_set.h"

#include <sys/epoll.h>

#include <array>
#include <asio/error.hpp>
#include <cerrno>
#include <cstring>
#include <string>

#include "base/check.h"

namespace ticketd::serve {

namespace {

/// Maximum number of events to handle before the loop runs other handlers.
constexpr std::size_t kEventsAtOnce = 128;
constexpr int kSlotBits = 32;
constexpr std::uint32_t kInputEvents = EPOLLIN | EPOLLPRI | EPOLLRDHUP | EPOLLET;

}  // namespace

Result<std::shared_ptr<ReadySet>> ReadySet::open(asio::io_context& loop) {
  const int epoll = epoll_create1(EPOLL_CLOEXEC);
  if (epoll < 0) {
    return Error{std::string("cannot wait for sockets: ") + std::strerror(errno)};
  }
  return std::make_shared<ReadySet>(loop, epoll);
}

ReadySet::ReadySet(asio::io_context& loop, int epoll) : epoll_(loop, epoll) {}

bool ReadySet::add(int socket, Member& member, Ticket& ticket) {
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const std::uint32_t place = free_.back();
  ticket = std::uint64_t{slots_[place].generation} << kSlotBits | place;
  epoll_event event{};
  event.events = kInputEvents | EPOLLOUT;
  event.data.u64 = ticket;
  if (epoll_ctl(epoll_.native_handle(), EPOLL_CTL_ADD, socket, &event) != 0) {
    return false;
  }
  free_.pop_back();
  slots_[place].member = &member;
  return true;
}

void ReadySet::watch_writable(int socket, Ticket ticket, bool reports) {
  epoll_event event{};
  event.events = reports ? kInputEvents | EPOLLOUT : kInputEvents;
  event.data.u64 = ticket;
  ENSURE_EQ(epoll_ctl(epoll_.native_handle(), EPOLL_CTL_MOD, socket, &event), 0);
}

void ReadySet::remove(Ticket ticket) {
  ENSURE(find(ticket) != nullptr);
  Slot& slot = slots_[static_cast<std::uint32_t>(ticket)];
  slot.member = nullptr;
  ++slot.generation;
  free_.push_back(static_cast<std::uint32_t>(ticket));
}

ReadySet::Member* ReadySet::find(Ticket ticket) const {
  const Slot& slot = slots_.at(static_cast<std::uint32_t>(ticket));
  return slot.generation == ticket >> kSlotBits ? slot.member : nullptr;
}

void ReadySet::start() { wait(); }

void ReadySet::stop() {
  asio::error_code ignored;
  epoll_.close(ignored);
}

void ReadySet::wait() {
  epoll_.async_wait(asio::posix::stream_descriptor::wait_read,
                    [self = shared_from_this()](const asio::error_code& error) {
                      if (!self->epoll_.is_open()) {
                        return;  // stop() was called
                      }
                      ENSURE_MSG(!error, error.message());
                      self->notify_members();
                      if (self->epoll_.is_open()) {
                        self->wait();
                      }
                    });
}

void ReadySet::notify_members() {
  std::array<epoll_event, kEventsAtOnce> events;
  const int count =
      epoll_wait(epoll_.native_handle(), events.data(), static_cast<int>(events.size()), 0);
  ENSURE(count >= 0 || errno == EINTR);
  read_clock();
  for (int i = 0; i < count; ++i) {
    // Skip events of members that an earlier callback has removed, even if the slot was reused.
    if (Member* member = find(events[static_cast<std::size_t>(i)].data.u64)) {
      const std::uint32_t seen = events[static_cast<std::size_t>(i)].events;
      const bool broken = (seen & (EPOLLHUP | EPOLLERR)) != 0;
      // EPOLLRDHUP only means that the client has stopped sending, so it makes the socket readable
      // but not writable.
      const bool ended = broken || (seen & EPOLLRDHUP) != 0;
      member->ready(ended || (seen & EPOLLIN) != 0, broken || (seen & EPOLLOUT) != 0,
                    ended || (seen & EPOLLPRI) != 0);
    }
  }
}

}  // namespace ticketd::serve
