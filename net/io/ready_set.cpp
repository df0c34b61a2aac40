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
    : loop_(loop),
      poller_(poller),
      events_task_(loop, [this] { report_events(); }),
      later_task_(loop, [this] { notify_waiting(); }) {}

bool ReadySet::add(int socket, Member& member, Handle& handle) {
  return poller_.add(socket, *this, member, handle);
}

void ReadySet::watch_writable(int socket, Handle handle, bool reports) {
  poller_.watch_writable(socket, handle, reports);
}

void ReadySet::set_urgent(Handle handle, bool urgent) { poller_.find(handle)->is_urgent = urgent; }

void ReadySet::notify_later(Handle handle) {
  if (!std::exchange(poller_.find(handle)->is_later, true)) later_.push_back(handle);
  later_task_.schedule();
}

void ReadySet::notify_waiting() {
  const std::shared_ptr<ReadySet> self = shared_from_this();  // a member may release this set
  for (std::size_t count = later_.size(); count > 0; --count) {
    Poller::Slot* slot = poller_.find(later_.front());
    later_.pop_front();
    if (slot == nullptr) continue;
    slot->is_later = false;
    slot->member->ready(false, false, false);
  }
}

void ReadySet::remove(Handle handle) { poller_.remove(handle); }

void ReadySet::start() {
  if (std::exchange(is_started_, true)) return;
  poller_.start();
  events_task_.schedule();
}

void ReadySet::stop() {
  if (!std::exchange(is_started_, false)) return;
  poller_.stop();
  events_task_.cancel();
}

void ReadySet::enqueue(Handle handle, std::uint32_t events) {
  Poller::Slot* slot = poller_.find(handle);
  if (slot->events == 0) (slot->is_urgent ? urgent_ : others_).push_back(handle);
  slot->events |= events;
  if (is_started_) events_task_.schedule();
}

void ReadySet::report_events() {
  const std::shared_ptr<ReadySet> self = shared_from_this();
  read_clock();
  report_first(urgent_, urgent_.size());
  report_first(others_, std::min(others_.size(), kOthersAtOnce));
  if (is_started_ && !others_.empty()) events_task_.schedule();
}

void ReadySet::report_first(std::deque<Handle>& queue, std::size_t count) {
  for (; count > 0; --count) {
    Poller::Slot* slot = poller_.find(queue.front());
    queue.pop_front();
    if (slot == nullptr) continue;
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
