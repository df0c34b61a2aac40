#include "net/io/connection.h"

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "net/io/listener.h"
#include "net/io/server.h"
#include "tests/net/io/client.h"

namespace ticketd::io {
namespace {

using testing::Client;
using testing::run_until;

/// A request that uses up its slice of time.
constexpr char kExpensive = '$';

/// Each byte is a request, and is sent back as the answer.
class Echo final : public Protocol {
 public:
  Echo(Connection& connection, int& given_back, int& readings, int& expensive)
      : connection_(connection),
        given_back_(given_back),
        readings_(readings),
        expensive_(expensive) {}

  void take(std::string_view& input) override {
    connection_.note_request();
    if (input.front() == kExpensive) {
      ++expensive_;
      while (!connection_.is_slice_over()) std::this_thread::yield();
    }
    ready_ += input.front();
    input.remove_prefix(1);
  }
  Load load() const override { return {ready_.size(), ready_.size(), false}; }
  void write_ready(std::string& out) override { out += std::exchange(ready_, std::string()); }
  void send_close_reason(Reason why) override {
    if (why == Reason::kNotServing) {
      ready_ += "not yet";
    }
  }
  void release_memory() override { ++given_back_; }
  void note_reading() override { ++readings_; }

  /// Sends data that the client did not request.
  void push(std::string_view event) {
    ready_ += event;
    connection_.write_soon();
  }

 private:
  std::string ready_;
  Connection& connection_;
  int& given_back_;
  int& readings_;
  int& expensive_;
};

class EchoServer final : public Server {
 public:
  explicit EchoServer(asio::io_context& loop, const Limits& limits = {})
      : Server(*listen(loop, {"echo", "127.0.0.1", 0}), limits) {}
  using Server::start;

  int given_back = 0;
  int readings = 0;
  int expensive = 0;
  /// The protocol of the newest connection.
  Echo* echo = nullptr;

 private:
  std::unique_ptr<Protocol> make_protocol(Connection& connection) override {
    auto made = std::make_unique<Echo>(connection, given_back, readings, expensive);
    echo = made.get();
    return made;
  }
};

struct Fixture {
  ~Fixture() {
    server.reset();
    loop.restart();
    loop.poll();
  }

  asio::io_context loop{1};
  std::unique_ptr<EchoServer> server = std::make_unique<EchoServer>(loop);
};

TEST_CASE_FIXTURE(Fixture,
                  "with no idle timeout, an idle connection stays open but frees its buffers") {
  REQUIRE(Limits().idle_time.count() == 0);
  server->start();
  Client client(loop, server->port());
  client.send("x");
  CHECK(client.wait_for("x"));
  CHECK(run_until(loop, [&] { return server->given_back > 0; }));
  client.send("y");
  CHECK(client.wait_for("y"));
}

TEST_CASE_FIXTURE(Fixture, "TCP keep-alive is enabled, to detect dead clients") {
  bool accepted = false;
  const auto listener = *Listener::open(loop, {"echo", "127.0.0.1", 0});
  listener->start([&](asio::ip::tcp::socket socket) {
    const auto option = [&](int level, int name) {
      int value = 0;
      socklen_t size = sizeof value;
      REQUIRE(::getsockopt(socket.native_handle(), level, name, &value, &size) == 0);
      return value;
    };
    CHECK(option(SOL_SOCKET, SO_KEEPALIVE) != 0);
    CHECK(option(IPPROTO_TCP, TCP_KEEPIDLE) == kKeepAliveSeconds);
    CHECK(option(IPPROTO_TCP, TCP_KEEPINTVL) == kKeepAliveProbeSeconds);
    CHECK(option(IPPROTO_TCP, TCP_KEEPCNT) == kKeepAliveProbes);
    accepted = true;
  });
  Client client(loop, listener->port());
  CHECK(run_until(loop, [&] { return accepted; }));
  listener->stop();
}

TEST_CASE_FIXTURE(Fixture, "a client's address is known even after it has disconnected") {
  struct Nobody final : Socket::User {
    void on_ready(bool) override {}
  } nobody;
  std::optional<Socket> socket;
  const auto listener = *Listener::open(loop, {"echo", "127.0.0.1", 0});
  listener->start(
      [&](asio::ip::tcp::socket accepted) { socket.emplace(std::move(accepted), nobody); });
  {
    Client client(loop, listener->port(), false);
    CHECK(run_until(loop, [&] { return socket.has_value(); }));
    client.socket().set_option(asio::socket_base::linger(true, 0));  // resets the connection
  }
  CHECK(socket->client().address().to_string() == "127.0.0.1");
}

TEST_CASE_FIXTURE(Fixture, "a TCP urgent byte is skipped, and does not delay the data after it") {
  Client client(loop, server->port());
  // Send directly, without running the event loop, so that all bytes arrive before the server
  // reads.
  const auto send = [&](const char* byte, int flags) {
    REQUIRE(::send(client.socket().native_handle(), byte, 1, flags) == 1);
  };
  send("a", 0);
  send("!", MSG_OOB);
  send("b", 0);
  server->start();
  CHECK(client.wait_for("ab"));
  send("c", 0);
  send("!", MSG_OOB);
  send("d", 0);
  CHECK(client.wait_for("cd"));
  CHECK(client.received == "abcd");
}

TEST_CASE_FIXTURE(Fixture, "a server rejects clients until it is ready") {
  server->turn_away();
  Client early(loop, server->port());
  early.send("x");
  CHECK(early.wait_for_end());
  CHECK(early.received == "not yet");
  server->start();
  Client later(loop, server->port());
  later.send("x");
  CHECK(later.wait_for("x"));
}

TEST_CASE_FIXTURE(Fixture, "unsolicited events and answers are sent in the right order") {
  server->start();
  Client client(loop, server->port());
  REQUIRE(run_until(loop, [&] { return server->echo != nullptr; }));
  server->echo->push("1");
  server->echo->push("2");
  CHECK(client.wait_for("12"));
  client.send("x");
  CHECK(client.wait_for("x"));
  server->echo->push("3");
  CHECK(client.wait_for("12x3"));
}

TEST_CASE("other work runs between expensive requests, whether of many clients or of one") {
  constexpr std::size_t kRequests = 24;
  for (const std::size_t clients : {kRequests, std::size_t{1}}) {
    CAPTURE(clients);
    asio::io_context loop{1};
    EchoServer server(loop, {.pipeline = 1});
    server.start();
    const std::string requests = std::string(kRequests / clients, kExpensive) + "x";
    std::deque<Client> all;
    while (all.size() < clients) all.emplace_back(loop, server.port());
    REQUIRE(run_until(loop, [&] { return server.connections() == clients; }));
    for (Client& client : all) client.send(requests);

    int most_in_a_round = 0;
    std::function<void()> other_work = [&] {
      most_in_a_round = std::max(most_in_a_round, std::exchange(server.expensive, 0));
      if (!std::ranges::all_of(all, [&](Client& each) { return each.received == requests; })) {
        asio::post(loop, other_work);
      }
    };
    other_work();
    for (Client& client : all) CHECK(client.wait_for(requests));
    // A slice each for new events, for resumed connections, and for postponed ones. A slice may
    // end with the first request of a read, or with the request after it.
    CHECK(most_in_a_round > 0);
    CHECK(most_in_a_round <= 6);
  }
}

TEST_CASE("a slow client is disconnected only if it stops reading") {
  asio::io_context loop{1};
  {
    EchoServer server(loop, {.stalled_time = std::chrono::milliseconds(400)});
    server.start();
    Client client(loop, server.port(), false);
    REQUIRE(run_until(loop, [&] { return server.echo != nullptr; }));
    std::string answer;
    answer.resize(64'000'000, 'x');
    server.echo->push(answer);
    // Keep reading past the time limit, but so slowly that the kernel never reports the server's
    // socket as writable.
    client.socket().set_option(asio::socket_base::receive_buffer_size(64 * 1024));
    client.socket().non_blocking(true);
    std::string piece(std::size_t{64} * 1024, '\0');
    CHECK(run_until(loop, [&] {
      asio::error_code failure;
      client.socket().read_some(asio::buffer(piece), failure);
      return server.connections() == 0 || server.readings >= 8;
    }));
    CHECK(server.connections() == 1);
    CHECK(run_until(loop, [&] { return server.connections() == 0; }));
  }
  loop.restart();
  loop.poll();
}

TEST_CASE("an excess client is disconnected even if the protocol cannot send it an error") {
  asio::io_context loop{1};
  {
    EchoServer server(loop, {.connections = 1});
    server.start();
    Client first(loop, server.port());
    first.send("x");
    CHECK(first.wait_for("x"));
    Client second(loop, server.port());
    CHECK(second.wait_for_end());
    CHECK(second.received.empty());
  }
  loop.restart();
  loop.poll();
}

}  // namespace
}  // namespace ticketd::io
