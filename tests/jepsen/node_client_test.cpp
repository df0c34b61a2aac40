// Tests the ticket client against scripted servers on the loopback interface.
#include "jepsen/ticket/node_client.h"

#include <doctest/doctest.h>

#include <asio/ip/tcp.hpp>
#include <asio/read_until.hpp>
#include <asio/write.hpp>
#include <atomic>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "jepsen/cluster/security.h"
#include "tests/jepsen/scratch.h"

namespace ticketd::jepsen {
namespace {

using asio::ip::tcp;

std::string answer(const std::string& status, const std::string& body,
                   const std::string& header = "") {
  return "HTTP/1.1 " + status + "\r\n" + header + "Content-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

/// A scripted server for any protocol. It reads each request up to the delimiter `until`, and sends
/// the next scripted answer. The answer "" closes the connection, and "..." sends nothing.
class Server {
 public:
  Server() : acceptor_(loop_, tcp::endpoint(asio::ip::address_v4::loopback(), 0)) {}
  ~Server() { finish(); }

  Address address() const { return {"127.0.0.1", acceptor_.local_endpoint().port()}; }

  /// Waits until the script has ended.
  void finish() {
    if (thread_.joinable()) thread_.join();
  }

  /// Runs the script in a thread. The thread ends when the last answer has been sent and the client
  /// has closed the connection.
  void serve(std::vector<std::string> answers, std::string until = "\r\n\r\n") {
    thread_ = std::thread([this, answers = std::move(answers), until = std::move(until)] {
      std::optional<tcp::socket> connection;
      for (const std::string& text : answers) {
        if (!connection) connection.emplace(acceptor_.accept()), ++connections;
        std::string request;
        std::error_code error;
        asio::read_until(*connection, asio::dynamic_buffer(request), until, error);
        if (error) return;
        requests.push_back(request);
        ++seen;
        if (text.empty()) {
          connection.reset();
        } else if (text != "...") {
          asio::write(*connection, asio::buffer(text), error);
        }
      }
      char byte;
      std::error_code error;
      if (connection) connection->read_some(asio::buffer(&byte, 1), error);
    });
  }

  /// Number of requests so far.
  std::atomic<int> seen = 0;
  // Valid after finish().
  int connections = 0;
  std::vector<std::string> requests;

 private:
  asio::io_context loop_;
  tcp::acceptor acceptor_;
  std::thread thread_;
};

/// Sends the requests and waits for all replies, which must come in order.
std::vector<Reply> ask_all(asio::io_context& loop, NodeClient& client, std::uint32_t node,
                           TicketClient::Requests requests,
                           std::chrono::milliseconds timeout = std::chrono::seconds(20)) {
  const std::size_t count = requests.size();
  std::vector<Reply> replies;
  client.ask(node, std::move(requests), TicketClient::Clock::now() + timeout,
             [&](std::size_t which, const Reply& reply) {
               REQUIRE(which == replies.size());
               replies.push_back(reply);
             });
  loop.restart();
  while (replies.size() < count && loop.run_one() > 0) {
  }
  REQUIRE(replies.size() == count);
  return replies;
}

Reply ask(asio::io_context& loop, NodeClient& client, std::uint32_t node,
          const TicketRequest& request = {},
          std::chrono::milliseconds timeout = std::chrono::seconds(20)) {
  return ask_all(loop, client, node, {request}, timeout).front();
}

TEST_CASE("a client sends all its requests over one connection") {
  asio::io_context loop;
  Server server;
  server.serve({answer("200 OK", "1"), answer("200 OK", "2"), answer("503 No", "busy")});
  NodeClient client(loop, kHttp, {server.address()});
  CHECK(ask(loop, client, 1).begin == 1);
  const Reply second = ask(loop, client, 1);
  CHECK(second.begin == 2);
  CHECK(second.node == 1);
  const Reply third = ask(loop, client, 1);
  CHECK(third.type == EventType::kFail);
  CHECK(third.error == "503 busy");
  client.cut();
  server.finish();
  CHECK(server.connections == 1);
}

TEST_CASE("a client follows a redirect with the same HTTP method") {
  asio::io_context loop;
  Server first, second;
  first.serve({answer("301 Moved Permanently", "",
                     "Location: http://" + to_string(second.address()) + "/seq/s\r\n")});
  second.serve({answer("200 OK", "7-9")});
  {
    NodeClient client(loop, kHttp, {first.address(), second.address()});
    TicketRequest request;
    request.sequence = "s";
    request.count = 3;
    const Reply reply = ask(loop, client, 1, request);
    CHECK(reply.type == EventType::kOk);
    CHECK(reply.begin == 7);
    CHECK(reply.node == 2);
  }
  second.finish();
  CHECK(second.requests.at(0).starts_with("POST /seq/s?count=3 "));
}

TEST_CASE("a request fails if it is redirected to an unknown address") {
  asio::io_context loop;
  Server server;
  server.serve({answer("307 Temporary Redirect", "", "Location: http://10.0.0.1/\r\n")});
  NodeClient client(loop, kHttp, {server.address()});
  const Reply reply = ask(loop, client, 1);
  CHECK(reply.type == EventType::kFail);
  CHECK(reply.error == "redirected to 10.0.0.1");
}

TEST_CASE("a request fails if the connection is refused") {
  asio::io_context loop;
  Address nobody;
  {
    const Server server;
    nobody = server.address();
  }
  NodeClient client(loop, kHttp, {nobody});
  CHECK(ask(loop, client, 1).type == EventType::kFail);
}

TEST_CASE("the outcome of a request is unknown if the connection breaks before the answer") {
  asio::io_context loop;
  Server server;
  server.serve({"", answer("200 OK", "2")});
  NodeClient client(loop, kHttp, {server.address()});
  CHECK(ask(loop, client, 1).type == EventType::kInfo);
  CHECK(ask(loop, client, 1).begin == 2);
}

TEST_CASE("the outcome of a request is unknown if only half of the answer arrives") {
  asio::io_context loop;
  Server server;
  server.serve({"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n12", ""});
  NodeClient client(loop, kHttp, {server.address()});
  const Reply reply = ask(loop, client, 1, {}, std::chrono::seconds(1));
  CHECK(reply.type == EventType::kInfo);
  CHECK_FALSE(reply.malformed);
}

TEST_CASE("the outcome of a request is unknown if there is no answer in time") {
  asio::io_context loop;
  Server server;
  server.serve({"..."});
  NodeClient client(loop, kHttp, {server.address()});
  const Reply reply = ask(loop, client, 1, {}, std::chrono::seconds(1));
  CHECK(reply.type == EventType::kInfo);
  CHECK(reply.error == "no answer in time");
}

TEST_CASE("an answer that is not HTTP is malformed") {
  asio::io_context loop;
  Server server;
  server.serve({"hello\r\n\r\n"});
  NodeClient client(loop, kHttp, {server.address()});
  CHECK(ask(loop, client, 1).malformed);
}

TEST_CASE("an answer that belongs to no request is malformed") {
  asio::io_context loop;
  Server server;
  server.serve({answer("200 OK", "1") + answer("200 OK", "2")});
  NodeClient client(loop, kHttp, {server.address()});
  const Reply reply = ask(loop, client, 1);
  CHECK(reply.malformed);
  CHECK(reply.error == "more answers than requests");
}

TEST_CASE("an unencrypted answer is malformed if the client uses TLS") {
  const Scratch scratch;
  const auto security = Security::create(scratch.path, {"127.0.0.1"});
  REQUIRE_MESSAGE(security.ok(), security.error().message);
  asio::io_context loop;
  Server server;
  server.serve({answer("400 Bad Request", "what?")}, "\x16\x03");
  NodeClient client(loop, kHttp, {server.address()}, {security->context()});
  const Reply reply = ask(loop, client, 1);
  CHECK(reply.malformed);
  CHECK(reply.error == "the peer does not speak TLS");
}

TEST_CASE("a client sends its token with each HTTP request, but once per Redis connection") {
  asio::io_context loop;
  Server http, redis;
  http.serve({answer("200 OK", "1"), answer("200 OK", "2")});
  redis.serve({"+OK\r\n+3\r\n", "+4\r\n"}, "TICKET\r\n");
  for (Server* server : {&http, &redis}) {
    NodeClient client(loop, server == &http ? kHttp : kRedis, {server->address()}, {nullptr, "s"});
    const std::uint64_t first = ask(loop, client, 1).begin;
    CHECK(first > 0);
    CHECK(ask(loop, client, 1).begin == first + 1);
    client.cut();
    server->finish();
    const auto has_token = [&](std::size_t request) {
      return server->requests[request].find(server == &http ? "Bearer s\r\n" : "AUTH") !=
             std::string::npos;
    };
    CHECK(has_token(0));
    CHECK(has_token(1) == (server == &http));
  }
}

TEST_CASE("if AUTH fails, the client reports the error for its first request") {
  asio::io_context loop;
  Server server;
  server.serve({"-CLUSTERDOWN No Raft leader\r\n"}, "TICKET\r\n");
  NodeClient client(loop, kRedis, {server.address()}, {nullptr, "s"});
  const Reply reply = ask(loop, client, 1);
  CHECK(reply.type == EventType::kFail);
  CHECK(reply.error == "CLUSTERDOWN No Raft leader");
}

TEST_CASE("cutting a client's connections ends its pending request") {
  asio::io_context loop;
  Server server;
  server.serve({"..."});
  NodeClient client(loop, kHttp, {server.address()});
  std::optional<Reply> reply;
  client.ask(1, {{}}, TicketClient::Clock::now() + std::chrono::seconds(20),
             [&](std::size_t, const Reply& result) { reply = result; });
  while (server.seen == 0) {
    loop.poll_one();
    std::this_thread::yield();
  }
  client.cut();
  REQUIRE(reply);
  CHECK(reply->type == EventType::kInfo);
  CHECK(reply->error == "cut by the client");
}

// --- Pipelines -----------------------------------------------------------------------------------

/// The final bytes of the pipeline that three() builds.
constexpr const char* kLast = "$4\r\nlast\r\n";

TicketClient::Requests three() {
  TicketRequest request;
  request.sequence = "s";
  TicketClient::Requests requests(3, request);
  requests.back().key = "last";
  return requests;
}

TEST_CASE("a pipeline is sent as a whole, and each answer is reported when it arrives") {
  asio::io_context loop;
  Server server;
  server.serve({":4\r\n:5\r\n-UNKNOWN outcome unknown: well\r\n", ":6\r\n:7\r\n:8\r\n"}, kLast);
  {
    NodeClient client(loop, kRedis, {server.address()});
    CHECK(client.keeps_order());
    const auto replies = ask_all(loop, client, 1, three());
    CHECK(replies[0].begin == 4);
    CHECK(replies[1].begin == 5);
    CHECK(replies[1].node == 1);
    CHECK(replies[2].type == EventType::kInfo);
    CHECK(ask_all(loop, client, 1, three())[2].begin == 8);
  }
  server.finish();
  CHECK(server.connections == 1);
  CHECK(server.requests.at(0).starts_with("*2\r\n$6\r\nTICKET\r\n$1\r\ns\r\n*2\r\n$6\r\n"));
}

TEST_CASE("a pipeline is redirected as a whole") {
  asio::io_context loop;
  Server first, second;
  const std::string moved = "-MOVED 99 " + to_string(second.address()) + "\r\n";
  first.serve({moved + moved + moved}, kLast);
  second.serve({":4\r\n:5\r\n:6\r\n"}, kLast);
  NodeClient client(loop, kRedis, {first.address(), second.address()});
  const auto replies = ask_all(loop, client, 1, three());
  CHECK(replies[0].begin == 4);
  CHECK(replies[2].begin == 6);
  CHECK(replies[2].node == 2);
}

TEST_CASE("a redirect is not followed if another request in the pipeline was already answered") {
  asio::io_context loop;
  Server first, second;
  const std::string moved = "-MOVED 99 " + to_string(second.address()) + "\r\n";
  first.serve({moved + ":4\r\n" + moved}, kLast);
  NodeClient client(loop, kRedis, {first.address(), second.address()});
  const auto replies = ask_all(loop, client, 1, three());
  CHECK(replies[0].type == EventType::kFail);
  CHECK(replies[1].begin == 4);
  CHECK(replies[2].type == EventType::kFail);
  CHECK(replies[2].error == "redirected to " + to_string(second.address()));
}

TEST_CASE("a pipeline with an invalid request is still redirected") {
  asio::io_context loop;
  Server first, second;
  const std::string moved = "-MOVED 99 " + to_string(second.address()) + "\r\n";
  first.serve({"-ERR unknown command 'NOWHERE'\r\n" + moved + moved}, kLast);
  second.serve({"-ERR unknown command 'NOWHERE'\r\n:4\r\n:5\r\n"}, kLast);
  NodeClient client(loop, kRedis, {first.address(), second.address()});
  auto requests = three();
  requests.front().unsupported = true;
  const auto replies = ask_all(loop, client, 1, requests);
  CHECK(replies[0].type == EventType::kFail);
  CHECK_FALSE(replies[0].malformed);
  CHECK(replies[1].begin == 4);
  CHECK(replies[2].begin == 5);
}

TEST_CASE("a pipeline with pauses accepts an answer only after its request was sent") {
  asio::io_context loop;
  auto requests = three();
  requests[1].pause = requests[2].pause = std::chrono::milliseconds(1);
  Server server;
  server.serve({":4\r\n:5\r\n:6\r\n"}, kLast);
  {
    NodeClient client(loop, kRedis, {server.address()});
    CHECK(ask_all(loop, client, 1, requests)[2].begin == 6);
  }
  Server early_server;  // answers the second request before it arrives
  early_server.serve({":4\r\n:5\r\n"}, "$1\r\ns\r\n");
  requests[1].pause = std::chrono::seconds(60);
  NodeClient client(loop, kRedis, {early_server.address()});
  const auto replies = ask_all(loop, client, 1, requests);
  CHECK(replies[0].begin == 4);
  CHECK(replies[1].malformed);
  CHECK(replies[1].error == "an answer before its request");
}

TEST_CASE("a pipeline keeps the answers that arrived before its connection broke") {
  asio::io_context loop;
  for (const std::string rest : {"", ":5", "what\r\n"}) {
    Server first;
    first.serve({"-MOVED 99 10.0.0.1:1\r\n:4\r\n" + rest, ""}, kLast);
    NodeClient client(loop, kRedis, {first.address()});
    const auto replies = ask_all(loop, client, 1, three(), std::chrono::seconds(2));
    CHECK(replies[0].type == EventType::kFail);
    CHECK(replies[1].begin == 4);
    CHECK(replies[2].type == EventType::kInfo);
    CHECK(replies[2].malformed == (rest == "what\r\n"));
  }
}

TEST_CASE("a pipeline fails if it is redirected too often") {
  asio::io_context loop;
  Server server;
  const std::string moved = "-MOVED 99 " + to_string(server.address()) + "\r\n";
  server.serve(std::vector<std::string>(6, moved + moved + moved), kLast);
  NodeClient client(loop, kRedis, {server.address()});
  for (const Reply& reply : ask_all(loop, client, 1, three())) {
    CHECK(reply.type == EventType::kFail);
    CHECK(reply.error == "redirected too often");
  }
}

TEST_CASE("pipelined HTTP requests may take effect in any order, but are answered in order") {
  asio::io_context loop;
  Server server;
  server.serve({answer("200 OK", "5") + answer("200 OK", "4")});
  NodeClient client(loop, kHttp, {server.address()});
  CHECK_FALSE(client.keeps_order());
  TicketRequest request;
  request.sequence = "s";
  const auto replies = ask_all(loop, client, 1, {request, request});
  CHECK(replies[0].begin == 5);
  CHECK(replies[1].begin == 4);
}

}  // namespace
}  // namespace ticketd::jepsen
