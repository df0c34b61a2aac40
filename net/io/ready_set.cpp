#include "net/io/ready_set.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <span>
#include <string>
#include <utility>

#include "base/check.h"

namespace ticketd::io {

namespace {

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

ReadySet::~ReadySet() {
  stop();
  ::close(epoll_);
}

bool ReadySet::add(int socket, Member& member, Handle& handle) {
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const std::uint32_t place = free_.back();
  handle = std::uint64_t{slots_[place].generation} << kSlotBits | place;
  epoll_event event{};
  event.events = kInputEvents | EPOLLOUT;
  event.data.u64 = handle;
  if (epoll_ctl(epoll_, EPOLL_CTL_ADD, socket, &event) != 0) {
    return false;
  }
  free_.pop_back();
  slots_[place].member = &member;
  return true;
}

void ReadySet::watch_writable(int socket, Handle handle, bool reports) {
  epoll_event event{};
  event.events = reports ? kInputEvents | EPOLLOUT : kInputEvents;
  event.data.u64 = handle;
  ENSURE_EQ(epoll_ctl(epoll_, EPOLL_CTL_MOD, socket, &event), 0);
}

void ReadySet::set_urgent(Handle handle, bool urgent) {
  std::erase(urgent_, handle);
  if (urgent) urgent_.push_back(handle);
}

void ReadySet::notify_later(Handle handle) {
  if (std::exchange(slots_[static_cast<std::uint32_t>(handle)].is_later, true)) return;
  later_.push_back(handle);
  if (later_.size() > 1) return;
  asio::post(loop_, [self = shared_from_this()] {
    self->notifying_ = self->later_;
    self->later_.clear();
    for (const Handle each : self->notifying_) {
      Member* member = self->find(each);
      if (member == nullptr) continue;
      self->slots_[static_cast<std::uint32_t>(each)].is_later = false;
      member->ready(false, false, false);
    }
  });
}

void ReadySet::remove(Handle handle) {
  ENSURE(find(handle) != nullptr);
  set_urgent(handle, false);
  Slot& slot = slots_[static_cast<std::uint32_t>(handle)];
  slot = {.generation = slot.generation + 1};
  free_.push_back(static_cast<std::uint32_t>(handle));
}

ReadySet::Member* ReadySet::find(Handle handle) const {
  const Slot& slot = slots_.at(static_cast<std::uint32_t>(handle));
  return slot.generation == handle >> kSlotBits ? slot.member : nullptr;
}

void ReadySet::start() {
  if (!nested_.is_open()) return;
  nested_.async_wait(asio::posix::stream_descriptor::wait_read,
                     [self = shared_from_this()](const asio::error_code& error) {
                       if (!self->nested_.is_open()) return;  // stop() was called
                       ENSURE_MSG(!error, error.message());
                       self->notify_members();
                       self->start();
                     });
}

void ReadySet::stop() { nested_.release(); }

void ReadySet::notify_members() {
  std::array<epoll_event, kEventsAtOnce> events;
  const int count = epoll_wait(epoll_, events.data(), kEventsAtOnce, 0);
  ENSURE(count >= 0 || errno == EINTR);
  const auto batch = std::span(events).first(count < 0 ? 0 : static_cast<std::size_t>(count));
  read_clock();
  if (batch.size() == kEventsAtOnce) {
    notifying_ = urgent_;
    for (const Handle each : notifying_) {
      if (Member* member = find(each)) member->ready(true, true, false);
    }
  }
  for (const epoll_event& event : batch) {
    // Skip events of members that an earlier callback has removed, even if the slot was reused.
    if (Member* member = find(event.data.u64)) {
      const std::uint32_t seen = event.events;
      const bool broken = (seen & (EPOLLHUP | EPOLLERR)) != 0;
      // EPOLLRDHUP only means that the client has stopped sending, so it makes the socket readable
      // but not writable.
      const bool ended = broken || (seen & EPOLLRDHUP) != 0;
      member->ready(ended || (seen & EPOLLIN) != 0, broken || (seen & EPOLLOUT) != 0,
                    ended || (seen & EPOLLPRI) != 0);
    }
  }
}

}  // namespace ticketd::io
