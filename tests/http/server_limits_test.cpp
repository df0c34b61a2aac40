#include <doctest/doctest.h>
#include <fcntl.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <chrono>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "http/connection.h"
#include "net/io/listener.h"
#include "tests/http/server_fixture.h"

namespace ticketd::http {
namespace {

TEST_CASE_FIXTURE(ServerFixture, "a request that does not arrive in time gets 408") {
  start({.limits = {.request_time = 50ms}});
  SUBCASE("incomplete headers time out") {
    CHECK(exchange("POST / HTTP/1.1\r\n").starts_with("HTTP/1.1 408 Request Timeout\r\n"));
  }
  SUBCASE("an incomplete body times out") {
    CHECK(exchange("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nabc")
              .starts_with("HTTP/1.1 408 Request Timeout\r\n"));
  }
  SUBCASE("the second request on a connection also times out if it is incomplete") {
    const std::string answer = exchange(kPost + "P");
    CHECK(answer.find("\r\n\r\n1HTTP/1.1 408 Request Timeout\r\n") != std::string::npos);
  }
}

TEST_CASE_FIXTURE(ServerFixture, "a client that sends slowly gets no extra time for its request") {
  start({.limits = {.request_time = 200ms}});
  auto client = connect();
  client->send("POST / HTTP/1.1\r\nHost: h\r\nA: ");
  const auto began = std::chrono::steady_clock::now();
  // Sends 10 KiB byte by byte, unless the server closes the connection earlier.
  for (int sent = 0; sent < 10 * 1024 && !client->ended; ++sent) {
    if (sent % 4 == 0) {
      loop.run_for(1ms);
    }
    client->send("a");
  }
  REQUIRE(client->wait_for_end());
  CHECK(client->starts_with("HTTP/1.1 408 Request Timeout\r\n"));
  CHECK(std::chrono::steady_clock::now() - began >= 200ms);
}

/// Requests a few megabytes of responses, so that some remain unsent if the client does not read.
void leave_answers_unread(ServerFixture& fixture, Client& client) {
  std::string many;
  for (int i = 0; i < 60'000; ++i) {
    many += kPost;
  }
  client.send(many);
  // Wait until the server makes no more progress.
  std::uint64_t before = 1;
  while (before != fixture.service.last) {
    before = fixture.service.last;
    fixture.loop.run_for(50ms);
  }
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a slow request times out even while earlier responses are still unread") {
  // Use limits so high that the server keeps reading and never considers the connection stalled.
  start({.limits = {.pipeline = 1 << 20,
                    .output_bytes = 1 << 30,
                    .request_time = 200ms,
                    .stalled_time = 60s}});
  auto client = connect(false);
  leave_answers_unread(*this, *client);
  REQUIRE(service.last == 60'000);
  client->send("POST / HTTP/1.1\r\nHost: h\r\nA: ");
  const auto began = std::chrono::steady_clock::now();
  while (std::chrono::steady_clock::now() - began < 400ms) {
    loop.run_for(5ms);
    client->send("a");
  }
  // These bytes come too late, because the request has timed out.
  client->send("\r\n\r\n");
  loop.run_for(20ms);
  client->read();
  REQUIRE(client->wait_for("\r\n\r\n60000HTTP/1.1 408 Request Timeout\r\n"));
  CHECK(service.last == 60'000);
}

TEST_CASE_FIXTURE(ServerFixture, "an idle connection is closed without a response") {
  start({.limits = {.idle_time = 50ms}});
  SUBCASE("a connection that never sends anything is closed") { CHECK(exchange("") == ""); }
  SUBCASE("a connection that sends only empty lines is closed") {
    CHECK(exchange("\r\n\r\n") == "");
  }
  SUBCASE("a connection that goes idle after a request is closed") {
    CHECK(exchange(kPost).ends_with("\r\n\r\n1"));
  }
}

TEST_CASE_FIXTURE(ServerFixture, "a connection with a pending request is not idle") {
  service.hold = true;
  start({.limits = {.request_time = 20ms, .idle_time = 20ms}});
  auto client = connect();
  client->send(kPost);
  REQUIRE(until([&] { return service.waiting.size() == 1; }));
  loop.run_for(150ms);
  CHECK_FALSE(client->ended);
  service.waiting[0](ticket::Done{1, 1});
  service.waiting.clear();
  CHECK(client->wait_for("\r\n\r\n1"));
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "the output for a client that never reads is limited, then the client is disconnected") {
  start({.limits = {.output_bytes = 64 * 1024, .stalled_time = 200ms}});
  auto client = connect(false);
  std::string many;
  for (int i = 0; i < 1000; ++i) {
    many += kPost;
  }
  // The responses to these requests are far larger than the socket buffers.
  for (int i = 0; i < 400; ++i) {
    client->send(many);
  }
  REQUIRE(until([&] { return server->connections() == 1; }));
  REQUIRE(until([&] { return server->connections() == 0; }));
  // The server stopped reading long before all requests were sent.
  CHECK(service.last < 200'000);
}

/// A connection that the test owns, so that it can see the output buffer.
class OneConnection final : public io::Connection::Owner {
 public:
  OneConnection(asio::io_context& loop, io::Limits limits)
      : client(loop), loop_(loop), ready_set_(*io::ReadySet::open(loop)) {
    options_.limits = limits;
    options_.server = "s";
    server_ = *Server::open(loop, options_, monitor_);
    server_->start(ticket_routes(service_, options_));
    asio::ip::tcp::acceptor acceptor(loop, {asio::ip::make_address("127.0.0.1"), 0});
    // Set the buffer size before connecting, so that the TCP window is never larger.
    client.open(asio::ip::tcp::v4());
    client.set_option(asio::socket_base::receive_buffer_size(16 * 1024));
    client.connect(acceptor.local_endpoint());
    asio::ip::tcp::socket served = acceptor.accept();
    served.set_option(asio::socket_base::send_buffer_size(16 * 1024));
    served.non_blocking(true);
    ready_set_->start();
    connection = std::make_shared<io::Connection>(std::move(served), *this);
    connection->serve();
  }
  ~OneConnection() {
    connection->abandon();
    ready_set_->stop();
  }

  bool is_crowded() const override { return false; }
  std::unique_ptr<io::Protocol> make_protocol(io::Connection& made) override {
    return std::make_unique<Connection>(made, *server_);
  }
  const io::Limits& limits() const override { return options_.limits; }
  std::span<char> read_buffer() override { return buffer_; }
  io::ReadySet& ready_set() override { return *ready_set_; }
  io::Encryption* encryption() override { return nullptr; }
  void on_tls_rejected(const io::Connection&, const std::string&) override {}
  void resume_later(std::shared_ptr<io::Connection> later) override {
    asio::post(loop_, [later] { later->resume(); });
  }
  bool is_slice_over() const override { return false; }
  void closed(io::Connection&) override { was_closed = true; }

  bool was_closed = false;
  std::shared_ptr<io::Connection> connection;
  asio::ip::tcp::socket client;

 private:
  asio::io_context& loop_;
  const std::shared_ptr<io::ReadySet> ready_set_;
  Options options_;
  FakeService service_;
  FakeMonitor monitor_;
  std::unique_ptr<Server> server_;
  std::array<char, 16 * 1024> buffer_;
};

TEST_CASE("the output buffer stays small if a client reads steadily but never catches up") {
  constexpr std::size_t kOutput = 64 * 1024;
  constexpr std::size_t kTaken = 4 * 1024 * 1024;
  asio::io_context loop;
  OneConnection one(loop, {.output_bytes = kOutput});
  one.client.non_blocking(true);
  std::string requests;
  for (int i = 0; i < 200; ++i) {
    requests += kPost;
  }
  std::array<char, 8 * 1024> buffer;
  std::size_t most = 0;
  std::size_t caught_up = 0;
  std::size_t offset = 0;
  for (std::size_t taken = 0; taken < kTaken;) {
    REQUIRE_FALSE(one.was_closed);
    asio::error_code error;
    // Send as many requests as the server accepts, so that a response is always pending.
    for (std::size_t sent = 1; sent > 0;) {
      sent = one.client.write_some(asio::buffer(requests) + offset, error);
      offset = (offset + sent) % requests.size();
      loop.poll();
      loop.restart();
    }
    most = std::max(most, one.connection->output().size());
    caught_up += one.connection->output().size() == 0;
    taken += one.client.read_some(asio::buffer(buffer), error);
  }
  CHECK(caught_up == 0);
  // The buffer may grow to twice the limit, because sent bytes are removed in batches. It may also
  // hold the responses to all requests that arrived in one read.
  CHECK(most > kOutput / 2);
  CHECK(most < 4 * kOutput);
}

TEST_CASE_FIXTURE(ServerFixture, "a client that delays reading still gets all responses") {
  start({.limits = {.output_bytes = 4096, .stalled_time = 20s}});
  auto client = connect(false);
  std::string many;
  for (int i = 0; i < 50'000; ++i) {
    many += kPost;
  }
  client->send(many);
  // Wait until the server stops reading.
  std::uint64_t before = 1;
  while (before != service.last) {
    before = service.last;
    loop.run_for(50ms);
  }
  CHECK(service.last < 50'000);
  client->read();
  CHECK(client->wait_for("\r\n\r\n50000"));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "clients that send no request are disconnected to make room for others") {
  start({.limits = {.connections = 2, .authentication_time = 100ms}});
  auto user = connect();
  user->send(kPost);
  REQUIRE(user->wait_for("\r\n\r\n1"));
  auto silent = connect();
  CHECK(until([&] { return status_of(exchange(kPostAndClose)) == "200 OK"; }));
  CHECK(silent->wait_for_end());
  CHECK(silent->received.empty());
  user->send(kPostAndClose);
  CHECK(user->wait_for("Connection: close"));
}

TEST_CASE_FIXTURE(ServerFixture, "a connection above the limit gets 503") {
  start({.limits = {.connections = 2}});
  auto first = connect();
  auto second = connect();
  second->send(kPost);
  REQUIRE(second->wait_for("\r\n\r\n1"));
  auto third = connect();
  third->send(kPost);
  REQUIRE(third->wait_for_end());
  CHECK(third->starts_with("HTTP/1.1 503 Service Unavailable\r\n"));
  CHECK(third->received.find("\r\nConnection: close\r\n") != std::string::npos);
  CHECK(service.last == 1);
  third.reset();
  first.reset();
  REQUIRE(until([&] { return server->connections() == 1; }));
  auto fourth = connect();
  fourth->send(kPost);
  CHECK(fourth->wait_for("\r\n\r\n2"));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a client that does not close its connection after an error is disconnected") {
  start({.limits = {.linger_time = 50ms}});
  auto client = connect();
  client->send("bad\r\n\r\n");
  REQUIRE(client->wait_for_end());
  // The client keeps its side open, so the server must close the connection itself.
  CHECK(until([&] { return server->connections() == 0; }));
}

/// Runs `body` in a child process, because the limit on descriptors affects the whole process.
/// Returns the exit code.
template <class Body>
int in_child(Body body) {
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    _exit(body());
  }
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int serve_out_of_descriptors() {
  asio::io_context loop;
  FakeService service;
  FakeMonitor monitor;
  auto server = std::move(*Server::open(loop, {}, monitor));
  server->start(ticket_routes(service, {}));
  Client client(loop, server->port());
  client.send(kPost);
  std::ostringstream log;
  spdlog::set_default_logger(std::make_shared<spdlog::logger>(
      "test", std::make_shared<spdlog::sinks::ostream_sink_st>(log)));
  const int spare = open("/dev/null", O_RDONLY);
  const rlimit limit{.rlim_cur = static_cast<rlim_t>(spare),
                     .rlim_max = static_cast<rlim_t>(spare)};
  close(spare);
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0) return 1;
  if (dup(0) >= 0) return 2;

  const auto began = std::chrono::steady_clock::now();
  std::size_t handlers = 0;
  while (std::chrono::steady_clock::now() - began < 5 * io::kAcceptPause) {
    loop.restart();
    handlers += loop.run_one_for(io::kAcceptPause);
  }
  if (server->connections() != 0) return 3;
  if (handlers > 40) return 4;

  const std::string logged = log.str();
  if (std::count(logged.begin(), logged.end(), '\n') != 1) return 7;

  // Once a descriptor is free, the client in the backlog is served.
  close(0);
  return client.wait_for("\r\n\r\n1") ? 0 : 6;
}

TEST_CASE("the server stops accepting connections while it has no free descriptor") {
  CHECK(in_child(serve_out_of_descriptors) == 0);
}

}  // namespace
}  // namespace ticketd::http
