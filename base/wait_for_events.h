#pragma once

#include <poll.h>
#include <sys/epoll.h>

#include <cerrno>
#include <ctime>

namespace ticketd {

/// Like epoll_wait(), but with a limit in nanoseconds. A null `limit` waits forever.
inline int wait_for_events(int epoll, epoll_event* events, int events_max, const timespec* limit) {
  const int count = ::epoll_pwait2(epoll, events, events_max, limit, nullptr);
  if (count >= 0 || errno != ENOSYS) return count;
  // Linux before 5.11 and qemu-user do not have that call.
  pollfd ready{epoll, POLLIN, 0};
  if (::ppoll(&ready, 1, limit, nullptr) < 0) return -1;
  return ::epoll_wait(epoll, events, events_max, 0);
}

}  // namespace ticketd
