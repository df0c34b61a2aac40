#include "net/io/poller.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <span>
#include <string>
#include <utility>

#include "base/check.h"

namespace ticketd::io {

namespace {

constexpr int kSlotBits = 32;

int control(int epoll, int operation, int socket, Poller::Handle handle, bool reports_writable) {
  constexpr std::uint32_t kInputEvents = EPOLLIN | EPOLLPRI | EPOLLRDHUP | EPOLLET;
  epoll_event event{reports_writable ? kInputEvents | EPOLLOUT : kInputEvents, {.u64 = handle}};
  return epoll_ctl(epoll, operation, socket, &event);
}

}  // namespace

Poller::Poller(asio::io_context& loop)
    : service(loop), rounds_(Rounds::of(loop)), wait_(loop, [this] { on_edge(); }) {}

Poller::~Poller() {
  if (epoll_ >= 0) ::close(epoll_);
}

Status Poller::open() {
  if (epoll_ >= 0) return {};
  epoll_ = epoll_create1(EPOLL_CLOEXEC);
  const int error = epoll_ < 0 ? errno : wait_.open(epoll_);
  if (error == 0) return {};
  if (epoll_ >= 0) ::close(std::exchange(epoll_, -1));
  return Error{std::string("cannot wait for sockets: ") + std::strerror(error)};
}

void Poller::start() {
  ++started_;
  wait_.begin();
}

void Poller::stop() {
  if (--started_ == 0) wait_.cancel();
}

bool Poller::add(int socket, ReadySet& set, ReadySet::Member& member, Handle& handle) {
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
    events_.emplace_back();
  }
  Slot& slot = slots_[free_.back()];
  handle = std::uint64_t{slot.generation} << kSlotBits | free_.back();
  if (control(epoll_, EPOLL_CTL_ADD, socket, handle, true) != 0) return false;
  free_.pop_back();
  slot.set = &set;
  slot.member = &member;
  return true;
}

void Poller::watch_writable(int socket, Handle handle, bool reports) {
  ENSURE_EQ(control(epoll_, EPOLL_CTL_MOD, socket, handle, reports), 0);
}

void Poller::remove(Handle handle) {
  Slot* slot = find(handle);
  ENSURE(slot != nullptr);
  *slot = {.generation = slot->generation + 1};
  free_.push_back(static_cast<std::uint32_t>(handle));
}

Poller::Slot* Poller::find(Handle handle) {
  Slot& slot = slots_.at(static_cast<std::uint32_t>(handle));
  return slot.generation == handle >> kSlotBits ? &slot : nullptr;
}

void Poller::on_edge() {
  if (started_ > 0) wait_.begin();  // now, because a task may block (Rounds::pause())
  rounds_.run([this] { take_events(); });
}

void Poller::take_events() {
  for (bool may_have_more = true; may_have_more;) {
    // Without a timeout, no signal can interrupt the call.
    const int count = epoll_wait(epoll_, events_.data(), static_cast<int>(events_.size()), 0);
    ENSURE_GE(count, 0);
    for (const epoll_event& event : std::span(events_).first(static_cast<std::size_t>(count))) {
      if (const Slot* slot = find(event.data.u64)) slot->set->enqueue(event.data.u64, event.events);
    }
    // A child process may keep closed sockets registered for a moment.
    may_have_more = std::cmp_equal(count, events_.size());
  }
}

}  // namespace ticketd::io
