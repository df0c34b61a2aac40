#include "server/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <stop_token>
#include <string_view>

#include "base/log/logger.h"
#include "base/text/ascii.h"
#include "base/text/format.h"
#include "base/thread_name.h"

namespace ticketd::server {
namespace {

std::string_view environment(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nobody changes it
  return value == nullptr ? std::string_view() : value;
}

/// Returns a socket connected to `name`, which is a path, or '@' and an abstract name. On failure,
/// returns -1 and sets errno.
int connect_to(std::string_view name) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (name.size() >= sizeof(address.sun_path)) {
    errno = ENAMETOOLONG;
    return -1;
  }
  std::memcpy(address.sun_path, name.data(), name.size());
  if (name.front() == '@') address.sun_path[0] = '\0';
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return -1;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): the socket interface asks for it
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&address), size) == 0) return socket;
  const int fault = errno;
  ::close(socket);
  errno = fault;
  return -1;
}

}  // namespace

ServiceManager::ServiceManager() {
  const std::string_view name = environment("NOTIFY_SOCKET");
  if (name.empty()) return;
  socket_ = connect_to(name);
  if (socket_ < 0) {
    logger::warn("cannot notify the service manager at NOTIFY_SOCKET={}: {}", name,
                 std::strerror(errno));
    return;
  }
  const auto watched = whole_number<std::int64_t>(environment("WATCHDOG_PID"));
  const auto interval = whole_number<std::int64_t>(environment("WATCHDOG_USEC"));
  if (interval && *interval > 0 && (!watched || *watched == ::getpid())) {
    watchdog_ = std::chrono::microseconds(*interval);
  }
}

ServiceManager::~ServiceManager() {
  if (socket_ >= 0) ::close(socket_);
}

void ServiceManager::tell(const std::string& state) {
  if (state != last_sent_ && send(state)) last_sent_ = state;
}

void ServiceManager::alive() { send("WATCHDOG=1"); }

void ServiceManager::ask_for_time() {
  send(formatted("EXTEND_TIMEOUT_USEC={}", kManagerTimeout.count()));
}

std::jthread ServiceManager::keep_asking_for_time(std::chrono::microseconds limit) {
  if (!listens()) return {};
  const auto deadline = std::chrono::steady_clock::now() + limit;
  return std::jthread([this, deadline](const std::stop_token& stop) {
    name_this_thread("systemd");
    std::mutex mutex;
    std::condition_variable_any stopped;
    std::unique_lock lock(mutex);
    do {
      ask_for_time();
      stopped.wait_for(lock, stop, kManagerInterval, [] { return false; });
    } while (!stop.stop_requested() && std::chrono::steady_clock::now() < deadline);
  });
}

bool ServiceManager::send(const std::string& message) {
  if (socket_ < 0) return false;
  if (::send(socket_, message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
    return true;
  if (errno != EAGAIN && !warned_) {
    warned_ = true;
    logger::warn("cannot notify the service manager: {}", std::strerror(errno));
  }
  return false;
}

}  // namespace ticketd::server
