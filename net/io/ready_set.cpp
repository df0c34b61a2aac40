#include "net/io/ready_set.h"

#include <algorithm>
#include <utility>

#include "net/io/poller.h"

namespace ticketd::io {

Result<std::shared_ptr<ReadySet>> ReadySet::open(asio::io_context& loop) {
  auto& poller = asio::use_service<Poller>(loop);
  if (Status opened = poller.open(); !opened) return opened.error();
  return std::make_shared<ReadySet>(loop, poller);
}

ReadySet::ReadySet(asio::io_context& loop, Poller& poller)
    : loop_(loop), poller_(poller), task_(loop, [this] { notify_members(); }) {}

bool ReadySet::add(int socket, Member& member, Handle& handle) {
  return poller_.add(socket, *this, member, handle);
}

void ReadySet::watch_writable(int socket, Handle handle, bool reports) {
  poller_.watch_writable(socket, handle, reports);
}

void ReadySet::set_urgent(Handle handle, bool urgent) { poller_.find(handle)->is_urgent = urgent; }

void ReadySet::notify_later(Handle handle) {
  Poller::Slot& slot = *poller_.find(handle);
  if (!std::exchange(slot.is_queued, true)) (slot.is_urgent ? urgent_ : others_).push_back(handle);
  if (is_started_) task_.schedule();
}

void ReadySet::remove(Handle handle) { poller_.remove(handle); }

void ReadySet::start() {
  if (std::exchange(is_started_, true)) return;
  poller_.start();
  task_.schedule();
}

void ReadySet::stop() {
  if (!std::exchange(is_started_, false)) return;
  poller_.stop();
  task_.cancel();
}

void ReadySet::notify_members() {
  const std::shared_ptr<ReadySet> self = shared_from_this();  // a member may release this set
  read_clock();
  const std::size_t others = std::min(others_.size(), kOthersAtOnce);
  notify_first(urgent_, urgent_.size());
  notify_first(others_, others);
  if (is_started_ && !others_.empty()) task_.schedule();
}

void ReadySet::notify_first(std::deque<Handle>& queue, std::size_t count) {
  for (; count > 0; --count) {
    Poller::Slot* slot = poller_.find(queue.front());
    queue.pop_front();
    if (slot == nullptr) continue;
    slot->is_queued = false;
    const std::uint32_t seen = std::exchange(slot->events, 0);
    const bool broken = (seen & (EPOLLHUP | EPOLLERR)) != 0;
    // EPOLLRDHUP only means that the client has stopped sending, so it makes the socket readable
    // but not writable.
    const bool ended = broken || (seen & EPOLLRDHUP) != 0;
    slot->member->ready(ended || (seen & EPOLLIN) != 0, broken || (seen & EPOLLOUT) != 0,
                        ended || (seen & EPOLLPRI) != 0);
  }
}

}  // namespace ticketd::io
