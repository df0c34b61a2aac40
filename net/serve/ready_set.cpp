#include "net/serve/ready_set.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <asio/error.hpp>
#include <asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <span>
#include <string>
#include <utility>

#include "base/check.h"
#include "net/serve/event_loop.h"

namespace ticketd::serve {

namespace {

constexpr int kSlotBits = 32;
constexpr std::uint32_t kInputEvents = EPOLLIN | EPOLLPRI | EPOLLRDHUP | EPOLLET;

}  // namespace

Result<std::shared_ptr<ReadySet>> ReadySet::open(asio::io_context& loop) {
  if (std::shared_ptr<ReadySet> shared = EventLoop::ready_set_of(loop)) {
    return shared;
  }
  const int epoll = epoll_create1(EPOLL_CLOEXEC);
  if (epoll < 0) {
    return Error{std::string("cannot wait for sockets: ") + std::strerror(errno)};
  }
  auto set = std::make_shared<ReadySet>(loop, epoll);
  set->nested_.emplace(loop, epoll);
  return set;
}

ReadySet::~ReadySet() {
  stop();
  ::close(epoll_);
}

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
  if (epoll_ctl(epoll_, EPOLL_CTL_ADD, socket, &event) != 0) {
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
  ENSURE_EQ(epoll_ctl(epoll_, EPOLL_CTL_MOD, socket, &event), 0);
}

void ReadySet::set_urgent(Ticket ticket, bool urgent) {
  std::erase(urgent_, ticket);
  if (urgent) urgent_.push_back(ticket);
}

void ReadySet::notify_later(Ticket ticket) {
  if (std::exchange(slots_[static_cast<std::uint32_t>(ticket)].is_later, true)) return;
  later_.push_back(ticket);
  if (later_.size() > 1) return;
  asio::post(loop_, [self = shared_from_this()] {
    self->notifying_ = self->later_;
    self->later_.clear();
    for (const Ticket each : self->notifying_) {
      Member* member = self->find(each);
      if (member == nullptr) continue;
      self->slots_[static_cast<std::uint32_t>(each)].is_later = false;
      member->ready(false, false, false);
    }
  });
}

void ReadySet::remove(Ticket ticket) {
  ENSURE(find(ticket) != nullptr);
  set_urgent(ticket, false);
  Slot& slot = slots_[static_cast<std::uint32_t>(ticket)];
  slot = {.generation = slot.generation + 1};
  free_.push_back(static_cast<std::uint32_t>(ticket));
}

ReadySet::Member* ReadySet::find(Ticket ticket) const {
  const Slot& slot = slots_.at(static_cast<std::uint32_t>(ticket));
  return slot.generation == ticket >> kSlotBits ? slot.member : nullptr;
}

void ReadySet::start() { wait(); }

void ReadySet::stop() {
  if (nested_) nested_->release();
  nested_.reset();
}

void ReadySet::wait() {
  if (!nested_) return;
  nested_->async_wait(asio::posix::stream_descriptor::wait_read,
                      [self = shared_from_this()](const asio::error_code& error) {
                        if (!self->nested_) {
                          return;  // stop() was called
                        }
                        ENSURE_MSG(!error, error.message());
                        self->collect(0);
                        self->notify_members();
                        self->wait();
                      });
}

void ReadySet::collect(int timeout_ms) {
  const int count = epoll_wait(epoll_, batch_.data(), static_cast<int>(batch_.size()), timeout_ms);
  ENSURE(count >= 0 || errno == EINTR);
  batch_size_ = count < 0 ? 0 : static_cast<std::size_t>(count);
}

void ReadySet::notify_members() {
  read_clock();
  if (batch_is_full()) {
    notifying_ = urgent_;
    for (const Ticket each : notifying_) {
      if (Member* member = find(each)) member->ready(true, true, false);
    }
  }
  for (const epoll_event& event : std::span(batch_).first(batch_size_)) {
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

}  // namespace ticketd::serve
