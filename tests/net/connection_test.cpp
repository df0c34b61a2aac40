// Tests of a single connection, with a clock that the tests advance.
#include "net/connection.h"

#include <doctest/doctest.h>
#include <netinet/tcp.h>

#include "net/sockets.h"
#include "tests/net/network.h"

namespace ticketd::net {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kStall{1000};
constexpr milliseconds kSweep{100};

struct Handler : ConnectionHandler {
  void on_frame(Frame frame) override { frames.push_back(std::move(frame)); }
  void on_broken(const std::string& reason) override { broken.push_back(reason); }

  std::vector<Frame> frames;
  std::vector<std::string> broken;
};

/// A connection to a bare socket with small buffers. TCP_USER_TIMEOUT is not set, so the kernel
/// itself would wait for minutes before it breaks the connection.
struct Bench {
  Bench() : listener(loop, 16 << 10) {
    asio::ip::tcp::socket socket(loop);
    socket.connect({asio::ip::address_v4::loopback(), listener.port()});
    connection = std::make_shared<Connection>(std::move(socket), ready_set,
                                              Expected::kControl, kStall,
                                              std::make_shared<Warnings>());
    ready_set->start();
    connection->start(handler);
    REQUIRE(run_until(loop, [&] { return (peer = listener.accept()).has_value(); }));
  }
  ~Bench() {
    connection->close();
    ready_set->stop();
  }

  void queue(std::size_t bytes) {
    REQUIRE(connection->send(large(bytes), 100 << 20));
    run_until(loop, [rounds = 0]() mutable { return ++rounds == 50; });
  }
  /// Number of bytes that the peer's kernel has not acknowledged, including those that were not
  /// sent yet.
  std::size_t due() const {
    return connection->unsent() + unacknowledged_bytes(descriptor()).value_or(0);
  }
  int descriptor() const { return connection->socket().descriptor(); }
  /// Advances the clock in steps, and calls sweep() after each.
  void pass(milliseconds span) {
    for (milliseconds passed{0}; passed < span; passed += kSweep) {
      now += kSweep;
      connection->sweep(now);
    }
  }

  asio::io_context loop{1};
  std::shared_ptr<io::ReadySet> ready_set = *io::ReadySet::open(loop);
  BareListener listener;
  std::shared_ptr<Handler> handler = std::make_shared<Handler>();
  std::shared_ptr<Connection> connection;
  std::optional<BareSocket> peer;
  Clock::time_point now = Clock::now();
};

TEST_CASE("a connection breaks if the peer acknowledges no data for too long") {
  Bench bench;
  for (int i = 0; i < 10; ++i) {
    bench.queue(5 << 20);
  }
  CHECK(bench.connection->unsent() > 0);
  CHECK(!bench.connection->is_stalling());
  bench.pass(kStall);
  CHECK(bench.connection->is_stalling());
  CHECK(bench.handler->broken.empty());
  bench.pass(3 * kSweep);
  REQUIRE(bench.handler->broken.size() == 1);
  CHECK(bench.handler->broken[0].find("no byte was acknowledged for 1000 ms") != std::string::npos);
  CHECK(!bench.connection->is_open());
  bench.pass(2 * kStall);
  CHECK(bench.handler->broken.size() == 1);
}

TEST_CASE("a connection times out even if all unacknowledged data is in the kernel's buffer") {
  Bench bench;
  for (int i = 0; i < 100 && unacknowledged_bytes(bench.descriptor()) == 0; ++i) {
    bench.queue(2000);
  }
  bench.pass(2 * kStall);
  CHECK(bench.handler->broken.size() == 1);
}

TEST_CASE(
    "the stall timeout restarts with each acknowledgment, and stops when nothing is pending") {
  Bench bench;
  bench.queue(1 << 20);
  for (int i = 0; i < 20; ++i) {
    const std::size_t before = bench.due();
    REQUIRE(run_until(bench.loop, [&] {
      bench.peer->read(1000);
      return bench.due() < before;
    }));
    bench.pass(kStall - kSweep);
  }
  CHECK(bench.handler->broken.empty());
  REQUIRE(run_until(bench.loop, [&] {
    bench.peer->read();
    return bench.due() == 0;
  }));
  bench.pass(100 * kStall);
  CHECK(!bench.connection->is_stalling());
  CHECK(bench.handler->broken.empty());
}

TEST_CASE("a connection does not time out just because our own process was paused") {
  Bench bench;
  bench.queue(1 << 20);
  bench.pass(kSweep);
  bench.now += 100 * kStall;
  bench.pass(kStall);
  CHECK(bench.handler->broken.empty());
  bench.pass(3 * kSweep);
  CHECK(bench.handler->broken.size() == 1);
}

TEST_CASE("finish() delivers the last message even if the peer is still sending") {
  Bench bench;
  bench.peer->expect(Expected::kControl);
  bench.peer->write(std::string(2000, 'x'));
  REQUIRE(bench.connection->send(numbered(1), 1 << 20));
  bench.connection->finish(bench.now + kStall);
  std::optional<Frame> frame;
  CHECK(run_until(bench.loop, [&] { return (frame = bench.peer->next()).has_value(); }));
  CHECK(run_until(bench.loop, [&] { return bench.peer->is_closed(); }));
  // The connection stays open until the peer closes it or the deadline passes.
  CHECK(bench.connection->is_open());
  CHECK(bench.handler->frames.empty());
  // Meanwhile the loop comes to rest.
  CHECK(run_until(bench.loop, [&] { return bench.loop.run_one_for(milliseconds(2)) == 0; }));
  bench.pass(kStall + 2 * kSweep);
  CHECK(bench.handler->broken.size() == 1);
}

TEST_CASE("a connection notices its end even if that arrives together with the last frames") {
  for (const std::uint64_t count :
       {std::uint64_t{1}, std::uint64_t{300}}) {  // one read, or several
    Bench bench;
    std::string frames;
    for (std::uint64_t i = 0; i < count; ++i) encode(numbered(i), frames);
    bench.peer->write(frames);
    bench.peer->close();
    REQUIRE(run_until(bench.loop, [&] { return !bench.handler->broken.empty(); }));
    CHECK(bench.handler->frames.size() == count);
    CHECK(bench.handler->broken == std::vector<std::string>{"the other side closed it"});
  }
}

TEST_CASE("connections use TCP_USER_TIMEOUT and TCP_NODELAY") {
  Bench bench;
  break_when_unacknowledged(bench.descriptor(), milliseconds(1234));
  int limit_ms = 0;
  int no_delay = 0;
  socklen_t size = sizeof limit_ms;
  const int descriptor = bench.descriptor();
  REQUIRE(getsockopt(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, &size) == 0);
  REQUIRE(getsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &no_delay, &size) == 0);
  CHECK(limit_ms == 1234);
  CHECK(no_delay != 0);
}

}  // namespace
}  // namespace ticketd::net
