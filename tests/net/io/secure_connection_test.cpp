// Client ports with TLS, and how they treat both TLS and plain-text clients.
#include <doctest/doctest.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/io/encryption.h"
#include "net/io/server.h"
#include "net/tls/channel.h"
#include "tests/net/io/client.h"
#include "tests/net/tls/authority.h"

namespace ticketd::io {
namespace {

using testing::Client;
using testing::run_until;

/// Sends each line back.
class LineEcho final : public Protocol {
 public:
  explicit LineEcho(Connection& connection) : connection_(connection) {}

  void take(std::string_view& input) override {
    line_.append(input.substr(0, input.find('\n') + 1));
    input.remove_prefix(line_.ends_with('\n') ? input.find('\n') + 1 : input.size());
    if (!line_.ends_with('\n')) return;
    connection_.note_request();
    ready_ += std::exchange(line_, {});
  }
  Load load() const override { return {ready_.empty() ? 0U : 1U, ready_.size(), !line_.empty()}; }
  void write_ready(std::string& out) override { out += std::exchange(ready_, {}); }
  std::size_t message_bytes(std::string_view out) const override {
    return std::min(out.size(), out.substr(0, out.find('\n')).size() + 1);
  }
  void send_close_reason(Reason why) override {
    if (why == Reason::kNotServing) ready_ += "not yet";
    if (why == Reason::kTlsRequired) ready_ += "speak TLS";
    if (why == Reason::kTlsUnknown) ready_ += "speak plain text";
  }
  void release_memory() override {}
  void set_certificate_names(const std::vector<std::string>& names) override {
    CHECK(line_.empty());
    client = names;
  }

  /// The names in the client's certificate.
  std::vector<std::string> client;

  void discard() { connection_.discard(); }
  void push(std::string_view event) {
    ready_ += event;
    connection_.write_soon();
  }

 private:
  Connection& connection_;
  std::string line_;
  std::string ready_;
};

class LineServer final : public Server {
 public:
  LineServer(asio::io_context& loop, const Limits& limits)
      : Server(*listen(loop, {"lines", "127.0.0.1", 0}), limits) {}
  using Server::start;

  /// The protocol of the newest connection.
  LineEcho* echo = nullptr;

 private:
  std::unique_ptr<Protocol> make_protocol(Connection& connection) override {
    auto made = std::make_unique<LineEcho>(connection);
    echo = made.get();
    return made;
  }
};

class TlsClient {
 public:
  TlsClient(asio::io_context& loop, std::uint16_t port, std::shared_ptr<const tls::Context> context,
            bool reading = true)
      : loop_(loop),
        client(loop, port, reading),
        channel(tls::Channel::dial(std::move(context), "127.0.0.1")) {
    take();
  }

  /// Decrypts the received data, and sends what the TLS handshake requires.
  void take() {
    std::string to_send;
    if (status) status = channel->open(std::exchange(client.received, {}), plain, to_send);
    if (!to_send.empty()) client.send(std::move(to_send));
  }
  template <class Done>
  bool until(Done done) {
    return run_until(loop_, [&] {
      take();
      return done();
    });
  }
  bool begin() {
    return until([&] { return channel->is_open(); });
  }
  bool wait_for(std::string_view text) {
    return until([&] { return plain.contains(text); });
  }
  void send(std::string_view text) {
    std::string to_send;
    channel->seal(text, to_send);
    client.send(std::move(to_send));
  }

 private:
  asio::io_context& loop_;

 public:
  Client client;
  std::unique_ptr<tls::Channel> channel;
  std::string plain;
  Status status;
};

struct Secured {
  explicit Secured(const Limits& limits = {},
                   std::size_t handshakes_max = Encryption::kHandshakesMax)
      : encryption([this](std::function<void()> job) { asio::post(loop, std::move(job)); },
                   handshakes_max),
        server(std::make_unique<LineServer>(loop, limits)) {
    server->use(encryption);
  }
  ~Secured() {
    server.reset();
    loop.restart();
    loop.poll();
  }
  void speak_tls(bool required = false) { encryption.set(certified, required); }

  tls::Authority authority{"Shop CA"};
  std::string file = authority.issue({"IP:127.0.0.1"});
  std::shared_ptr<const tls::Context> certified = *tls::Context::for_clients({file, "", ""});
  /// The TLS context of the test's clients. Uses for_members() to get the strictest checks of the
  /// server's certificate.
  std::shared_ptr<const tls::Context> dialer =
      *tls::Context::for_members(tls::CertificateFiles{file, "", authority.file()});
  asio::io_context loop{1};
  Encryption encryption;
  std::unique_ptr<LineServer> server;
};

TEST_CASE_FIXTURE(Secured, "one port serves clients with and without TLS") {
  speak_tls();
  server->start();
  TlsClient secure(loop, server->port(), dialer);
  Client open(loop, server->port());
  REQUIRE(secure.begin());
  secure.send("one\n");
  open.send("two\n");
  CHECK(secure.wait_for("one\n"));
  CHECK(open.wait_for("two\n"));
  CHECK(server->connections(Transport::kTls) == 1);
  CHECK(server->connections(Transport::kPlain) == 1);
  CHECK(encryption.handshake_times().count() == 1);
  CHECK(server->refusals().tls == 0);
}

TEST_CASE_FIXTURE(Secured, "a client that delays reading still receives everything, in order") {
  speak_tls();
  server->start();
  TlsClient client(loop, server->port(), dialer);
  REQUIRE(client.begin());
  client.send("begin\n");
  REQUIRE(client.wait_for("begin\n"));
  client.plain.clear();
  std::string large;
  while (large.size() < 8'000'000) large += std::to_string(large.size()) + ",";
  server->echo->push(large);
  server->echo->push("end");
  // Run the loop without the client until all buffers are full.
  for (int i = 0; i < 1'000; ++i) loop.poll();
  REQUIRE(client.wait_for("end"));
  CHECK(client.plain == large + "end");
}

/// Removes the first TLS record from `received`. Returns an empty string until it is complete.
std::string take_record(std::string& received) {
  constexpr std::size_t kHeaderBytes = 5;
  if (received.size() < kHeaderBytes) return {};
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(received[at]); };
  const std::size_t size = kHeaderBytes + (std::size_t{byte(3)} << 8) + byte(4);
  if (received.size() < size) return {};
  std::string record = received.substr(0, size);
  received.erase(0, size);
  return record;
}

TEST_CASE_FIXTURE(Secured, "messages that are sent together do not share a TLS record") {
  speak_tls();
  server->start();
  TlsClient client(loop, server->port(), dialer);
  REQUIRE(client.begin());
  client.send("begin\n");
  REQUIRE(client.wait_for("begin\n"));
  client.plain.clear();
  const std::string large(100'000, 'x');
  for (const std::string& message : {std::string("one"), large, std::string("two"), large}) {
    server->echo->push(message + "\n");
  }
  std::string received;
  const std::string all = "one\n" + large + "\ntwo\n" + large + "\n";
  CHECK(run_until(loop, [&] {
    for (std::string record = take_record(client.client.received); !record.empty();
         record = take_record(client.client.received)) {
      std::string plain;
      std::string to_send;
      REQUIRE(client.channel->open(record, plain, to_send));
      CHECK(plain.find('\n') >= plain.size() - 1);
      received += plain;
    }
    return received.size() >= all.size();
  }));
  CHECK(received == all);
}

TEST_CASE_FIXTURE(Secured, "discard() drops unsent responses and resets the connection") {
  server->start();
  Client client(loop, server->port(), false);
  client.send("begin\n");
  REQUIRE(run_until(loop, [&] { return server->echo != nullptr; }));
  server->echo->push(std::string(8'000'000, 'x'));
  REQUIRE(run_until(loop, [&] { return server->connections() == 1; }));
  server->echo->discard();
  REQUIRE(run_until(loop, [&] { return server->connections() == 0; }));
  client.read();
  CHECK(run_until(loop, [&] { return client.reset; }));
}

TEST_CASE_FIXTURE(Secured,
                  "a client that closes its side after the last request still gets the answer") {
  speak_tls();
  server->start();
  TlsClient client(loop, server->port(), dialer);
  REQUIRE(client.begin());
  std::string to_send;
  client.channel->seal("first\nlast\n", to_send);
  client.channel->finish(to_send);
  client.client.send(std::move(to_send));
  client.client.half_close();
  CHECK(client.wait_for("first\nlast\n"));
  CHECK(client.until([&] { return client.channel->ended(); }));
  CHECK(client.client.wait_for_end());
}

TEST_CASE_FIXTURE(Secured, "a plain-text client is told that TLS is required") {
  server->start();
  Client before(loop, server->port());
  before.send("a\n");
  REQUIRE(before.wait_for("a\n"));
  speak_tls(true);
  Client after(loop, server->port());
  after.send("b\n");
  CHECK(after.wait_for_end());
  CHECK(after.received == "speak TLS");
  CHECK(server->refusals().tls == 1);
  // A plain-text connection keeps working if it was opened before TLS became required.
  before.send("c\n");
  CHECK(before.wait_for("c\n"));
}

TEST_CASE_FIXTURE(Secured, "a TLS client is told immediately that the port does not use TLS") {
  server->start();
  TlsClient client(loop, server->port(), dialer);
  CHECK(client.until([&] { return !client.status; }));
  CHECK(client.status.error().message == "the peer does not speak TLS");
  CHECK(server->refusals().tls == 1);
}

TEST_CASE_FIXTURE(Secured, "a server that is not ready rejects TLS clients too") {
  speak_tls(true);
  server->turn_away();
  TlsClient client(loop, server->port(), dialer);
  REQUIRE(client.begin());
  client.send("x");
  CHECK(client.wait_for("not yet"));
}

TEST_CASE_FIXTURE(Secured, "an invalid handshake ends with an alert, not with a reset") {
  speak_tls();
  server->start();
  Client client(loop, server->port());
  client.send(std::string("\x16\x03\x01\x00\x05hello", 10));
  CHECK(client.wait_for_end());
  constexpr char kAlert = 0x15;
  REQUIRE_FALSE(client.received.empty());
  CHECK(client.received.front() == kAlert);
  CHECK(server->refusals().tls == 1);
}

TEST_CASE("a client that does not finish its handshake is disconnected") {
  using namespace std::chrono_literals;
  Secured secured({.request_time = 50ms});
  secured.speak_tls();
  secured.server->start();
  Client silent(secured.loop, secured.server->port());
  silent.send("\x16\x03\x01");
  CHECK(silent.wait_for_end());
  CHECK(silent.received.empty());
  CHECK(secured.server->refusals().tls == 1);
}

TEST_CASE("at the handshake limit, a new client waits until another handshake ends") {
  Secured secured({}, 4);  // four handshake slots, so at most two per address
  secured.speak_tls();
  secured.server->start();
  const Slots& slots = secured.encryption.slots();
  auto first = std::make_unique<Client>(secured.loop, secured.server->port());
  Client second(secured.loop, secured.server->port());
  for (Client* silent : {first.get(), &second}) silent->send("\x16\x03\x01");
  REQUIRE(run_until(secured.loop, [&] { return slots.count() == 2; }));
  TlsClient third(secured.loop, secured.server->port(), secured.dialer);
  REQUIRE(run_until(secured.loop, [&] { return slots.has_waiters(); }));
  first.reset();
  REQUIRE(third.begin());
  third.send("x\n");
  CHECK(third.wait_for("x\n"));
  CHECK(slots.count() == 3);
}

TEST_CASE("stalled handshakes from one address do not delay clients at other addresses") {
  Secured secured({}, 4);
  secured.speak_tls();
  secured.server->start();
  const Slots& slots = secured.encryption.slots();
  std::vector<asio::ip::tcp::socket> silent;
  for (int i = 0; i < 10; ++i) {
    auto& socket = silent.emplace_back(secured.loop, asio::ip::tcp::v4());
    socket.bind({asio::ip::make_address("127.0.0.2"), 0});
    socket.connect({asio::ip::make_address("127.0.0.1"), secured.server->port()});
    asio::write(socket, asio::buffer(std::string("\x16\x03\x01")));
  }
  REQUIRE(run_until(secured.loop, [&] { return slots.has_waiters(); }));
  TlsClient client(secured.loop, secured.server->port(), secured.dialer);
  REQUIRE(client.begin());
  CHECK(slots.has_waiters());  // the silent clients are still waiting
}

TEST_CASE("a client's certificate is known before its first request") {
  Secured secured;
  const std::string ca = secured.authority.file();
  tls::Authority::Wanted wanted{"DNS:ops.example"};
  wanted.use = "clientAuth";
  secured.dialer =
      *tls::Context::for_members(tls::CertificateFiles{secured.authority.issue(wanted), "", ca});
  secured.encryption.set(*tls::Context::for_clients({secured.file, "", ca}), true);
  secured.server->start();
  TlsClient client(secured.loop, secured.server->port(), secured.dialer);
  REQUIRE(client.begin());
  client.send("x\n");
  REQUIRE(client.wait_for("x\n"));
  CHECK(secured.server->echo->client == std::vector<std::string>{"ops.example"});
}

TEST_CASE_FIXTURE(Secured, "the handshakes of disconnected clients are dropped") {
  speak_tls();
  server->start();
  for (int i = 0; i < 20; ++i) TlsClient(loop, server->port(), dialer);
  CHECK(run_until(loop, [&] { return server->connections() == 0; }));
  TlsClient client(loop, server->port(), dialer);
  REQUIRE(client.begin());
  client.send("x\n");
  CHECK(client.wait_for("x\n"));
}

TEST_CASE("the server sends a TLS close message when it closes an idle connection") {
  // Leave enough time for the handshake, which is slow under ThreadSanitizer.
  Secured secured({.idle_time = std::chrono::milliseconds(1000)});
  secured.speak_tls();
  secured.server->start();
  TlsClient client(secured.loop, secured.server->port(), secured.dialer);
  REQUIRE(client.begin());
  CHECK(client.until([&] { return client.channel->ended(); }));
}

}  // namespace
}  // namespace ticketd::io
