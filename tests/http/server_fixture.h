// A server on a loopback socket, a service whose answers the test controls, and clients. All share
// an event loop, which the test runs until a condition holds.
#pragma once

#include <doctest/doctest.h>

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "http/routes/tickets.h"
#include "http/server.h"
#include "tests/net/io/client.h"
#include "tests/services/ticket/fake_service.h"

namespace ticketd::http {

using namespace std::chrono_literals;
using io::testing::Client;
using io::testing::kDeadline;
using io::testing::run_until;
using ticket::testing::FakeService;

/// A request after which the server closes the connection. `headers` must include their line ends.
inline std::string last_request(const std::string& method_and_target,
                                const std::string& headers = "", const std::string& body = "") {
  const std::string length =
      body.empty() ? "" : "Content-Length: " + std::to_string(body.size()) + "\r\n";
  return method_and_target + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n" + headers + length +
         "\r\n" + body;
}

inline const std::string kPost = "POST / HTTP/1.1\r\nHost: h\r\n\r\n";
inline const std::string kPostAndClose = "POST / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";

/// A monitor with check results that the test sets. The test also answers status page requests.
struct FakeMonitor final : Monitor {
  std::vector<Check> checks() override { return check_results; }
  std::string metrics() override { return "a_total 1\n"; }
  void status(std::function<void(Response)> done) override {
    done({.body = "{}", .type = ContentType::kJson});
  }
  void status_page(const Exchange& /*exchange*/, ticket::Listing sequences,
                   std::function<void(Response)> done) override {
    listing = std::move(sequences);
    waiting = std::move(done);
  }

  std::vector<Check> check_results;
  /// The parameters of the last status page.
  ticket::Listing listing;
  std::function<void(Response)> waiting;
};

struct ServerFixture {
  ~ServerFixture() {
    service.answer_all();
    server.reset();
    loop.poll();
  }

  void start(Options options = {}) {
    options.server = "ticketd/test";
    Result<std::unique_ptr<Server>> opened = Server::open(loop, options, monitor);
    REQUIRE(opened.ok());
    server = std::move(*opened);
    REQUIRE(server->port() != 0);
    server->start(ticket_routes(service, options));
  }
  std::unique_ptr<Client> connect(bool reading = true) {
    return std::make_unique<Client>(loop, server->port(), reading);
  }
  bool until(const std::function<bool()>& done) { return run_until(loop, done); }

  /// Sends `bytes`, and returns everything that the server sends until it closes the connection.
  std::string exchange(const std::string& bytes) {
    auto client = connect();
    client->send(bytes);
    CHECK(client->wait_for_end());
    return client->received;
  }

  asio::io_context loop{1};
  FakeService service;
  FakeMonitor monitor;
  std::unique_ptr<Server> server;
};

/// Returns the value of a header, or an empty string.
inline std::string header(const std::string& answer, const std::string& name) {
  const std::string head = answer.substr(0, answer.find("\r\n\r\n") + 2);
  const std::size_t at = head.find("\r\n" + name + ": ");
  const std::size_t begin = at + name.size() + 4;
  return at == std::string::npos ? "" : head.substr(begin, head.find("\r\n", begin) - begin);
}

/// Returns the status line without the version, for example "404 Not Found".
inline std::string status_of(const std::string& answer) {
  return answer.substr(9, answer.find("\r\n") - 9);
}

/// Returns the body of a response.
inline std::string body_of(const std::string& answer) {
  return answer.substr(answer.find("\r\n\r\n") + 4);
}

}  // namespace ticketd::http
