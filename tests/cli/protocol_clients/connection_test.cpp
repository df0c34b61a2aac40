#include "cli/protocol_clients/connection.h"

#include <doctest/doctest.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <thread>

#include "tests/cli/protocol_clients/loopback.h"

namespace ticketd::client {
namespace {

/// Echoes what it receives. Serves one client at a time.
class Echo {
 public:
  explicit Echo(std::shared_ptr<const tls::Context> tls) : tls_(std::move(tls)) {}
  ~Echo() {
    ::shutdown(listener_, SHUT_RDWR);
    if (thread_.joinable()) thread_.join();
    ::close(listener_);
  }
  Echo(const Echo&) = delete;
  Echo& operator=(const Echo&) = delete;

  /// Starts to accept connections. Until this call, connections are refused.
  void listen() {
    REQUIRE(::listen(listener_, 5) == 0);
    thread_ = std::thread([this] {
      for (int peer = 0; (peer = ::accept(listener_, nullptr, nullptr)) >= 0; ::close(peer)) {
        serve(peer);
      }
    });
  }
  Endpoint endpoint() const { return resolve(name_)->front(); }

 private:
  void serve(int peer) const {
    const auto channel = tls_ ? tls::Channel::accept(tls_) : nullptr;
    std::array<char, 65'536> room;
    for (ssize_t came = 0; (came = ::recv(peer, room.data(), room.size(), 0)) > 0;) {
      std::string answer(room.data(), static_cast<std::size_t>(came));
      if (channel) {
        std::string plain;
        const std::string received = std::exchange(answer, {});
        if (!channel->open(received, plain, answer)) return;
        if (channel->is_open()) channel->seal(plain, answer);
      }
      for (std::string_view rest = answer; !rest.empty();) {
        const ssize_t sent = ::send(peer, rest.data(), rest.size(), MSG_NOSIGNAL);
        if (sent < 0) return;
        rest.remove_prefix(static_cast<std::size_t>(sent));
      }
    }
  }

  const std::shared_ptr<const tls::Context> tls_;
  std::string name_;  // must be declared before listener_, whose initializer sets it
  const int listener_ = bind_to_free_port(name_);
  std::thread thread_;
};

std::shared_ptr<const tls::Context> context() {
  return tls::Context::for_members(*tls::parse_cluster_keys(tls::new_cluster_key(), "test.key"));
}

void wait(const Connection& connection, bool to_send) {
  pollfd waited{connection.descriptor(), static_cast<short>(to_send ? POLLIN | POLLOUT : POLLIN),
                0};
  constexpr int kTimeoutMs = 20'000;
  REQUIRE(::poll(&waited, 1, kTimeoutMs) == 1);
}

/// Sends and receives until at least `bytes` have been received.
Status converse(Connection& connection, std::size_t bytes) {
  while (connection.received().size() < bytes) {
    wait(connection, connection.wants_to_send());
    if (Status sent = connection.send(); !sent) return sent;
    if (Status received = connection.receive(); !received) return received;
  }
  return {};
}

TEST_CASE("long requests and answers are transferred in parts, with and without TLS") {
  for (const auto& tls : {std::shared_ptr<const tls::Context>(), context()}) {
    Echo server(tls);
    server.listen();
    Connection connection;
    for (const char letter : {'a', 'b'}) {  // a connection can be opened again
      REQUIRE(connection.open(server.endpoint(), tls).ok());
      // A request can be queued before the connection is established.
      connection.unsent() = std::string(4'000'000, letter) + "end";
      wait(connection, true);
      REQUIRE(connection.finish_connecting().ok());
      REQUIRE(converse(connection, 4'000'003).ok());
      CHECK(connection.is_ready());
      CHECK(connection.received().find_first_not_of(letter) == 4'000'000);
      connection.take(4'000'000);
      CHECK(connection.received() == "end");
      connection.close();
      CHECK(connection.received().empty());
    }
  }
}

TEST_CASE("a failed connection attempt reports its cause") {
  CHECK_FALSE(resolve("nobody").ok());
  Echo server(nullptr);
  Connection connection;
  REQUIRE(connection.open(server.endpoint(), nullptr).ok());
  wait(connection, true);
  CHECK(connection.finish_connecting().error().message == "Connection refused");
  connection.close();

  server.listen();
  REQUIRE(connection.open(server.endpoint(), context()).ok());
  wait(connection, true);
  CHECK_FALSE(converse(connection, 1).ok());
  CHECK(connection.is_tls_fault());
}

}  // namespace
}  // namespace ticketd::client
