#include "server/service_manager.h"

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>

namespace ticketd::server {
namespace {

/// The socket of a service manager. Sets NOTIFY_SOCKET.
class Inbox {
 public:
  Inbox() : socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    const std::string name = "@ticketd-unit-test-" + std::to_string(::getpid());
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(&address.sun_path[1], name.data() + 1, name.size() - 1);
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): the socket interface asks for it
    REQUIRE(::bind(socket_, reinterpret_cast<const sockaddr*>(&address), size) == 0);
    ::setenv("NOTIFY_SOCKET", name.c_str(), 1);  // NOLINT(concurrency-mt-unsafe): one thread
  }
  ~Inbox() {
    ::unsetenv("NOTIFY_SOCKET");  // NOLINT(concurrency-mt-unsafe): one thread
    ::close(socket_);
  }
  Inbox(const Inbox&) = delete;
  Inbox& operator=(const Inbox&) = delete;

  /// Returns the next message, or an empty string if there is none.
  std::string next() {
    std::array<char, 256> text{};
    const ssize_t size = ::recv(socket_, text.data(), text.size(), MSG_DONTWAIT);
    return {text.data(), size > 0 ? static_cast<std::size_t>(size) : 0};
  }

 private:
  int socket_;
};

TEST_CASE("a node that hangs during shutdown eventually stops asking systemd for more time") {
  Inbox inbox;
  ServiceManager manager;
  std::jthread asks_for_time = manager.keep_asking_for_time(kManagerInterval / 2);
  asks_for_time.join();  // the thread must end by itself at its time limit
  CHECK(inbox.next() == "EXTEND_TIMEOUT_USEC=30000000");
  CHECK(inbox.next().empty());
}

}  // namespace
}  // namespace ticketd::server
