// The tree client, against a scripted server on the loopback.
#include <doctest/doctest.h>
#include <unistd.h>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <filesystem>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "jepsen/history/step_history.h"
#include "jepsen/tree/clients.h"
#include "jepsen/tree/session.h"
#include "zookeeper/jute/message.h"
#include "zookeeper/jute/op.h"

namespace ticketd::jepsen::tree {
namespace {

using asio::ip::tcp;

/// Serves one connection at a time.
class Server {
 public:
  Server() : acceptor_(loop_, tcp::endpoint(asio::ip::address_v4::loopback(), 0)), socket_(loop_) {}
  ~Server() { thread_.join(); }

  Address address() const { return {"127.0.0.1", acceptor_.local_endpoint().port()}; }

  void run(std::function<void(Server&)> script) {
    thread_ = std::thread([this, script = std::move(script)] { script(*this); });
  }

  void accept() {
    socket_.close();
    socket_ = acceptor_.accept();
  }

  std::string frame() {
    std::string head(4, '\0');
    asio::read(socket_, asio::buffer(head));
    std::string body(static_cast<std::size_t>(jute::Reader(head).i32()), '\0');
    asio::read(socket_, asio::buffer(body));
    return body;
  }

  template <class Write>
  void say(Write write) {
    asio::write(socket_, asio::buffer(jute::framed(write)));
  }

  void greet(std::uint64_t session, std::int32_t timeout_ms = 4000) {
    say([&](jute::Writer& out) {
      out.i32(0);
      out.i32(timeout_ms);
      out.i64(session);
      out.text("0123456789abcdef");
      out.boolean(false);
    });
  }

  /// Answers the next request, which must have this type. Returns the part of the request that
  /// follows the header.
  std::string answer(jute::Op op, std::uint64_t zxid,
                     const std::function<void(jute::Writer&)>& body = {}) {
    std::string request = frame();
    jute::Reader in(request);
    const std::int32_t xid = in.i32();
    CHECK(in.i32() == static_cast<std::int32_t>(op));
    say([&](jute::Writer& out) {
      out.i32(xid);
      out.i64(zxid);
      out.i32(0);
      if (body) body(out);
    });
    return request.substr(request.size() - in.remaining());
  }

 private:
  asio::io_context loop_;
  tcp::acceptor acceptor_;
  tcp::socket socket_;
  std::thread thread_;
};

/// Runs a client against the server. Returns the function of each recorded step.
std::vector<StepFunction> run_against(
    Server& server, std::vector<std::string>& malformed_answers,
    const std::function<asio::awaitable<void>(ClientContext&)>& client) {
  const std::filesystem::path file = std::filesystem::temp_directory_path() /
                                     ("ticketd-tree-" + std::to_string(::getpid()) + ".edn");
  const std::vector<Address> servers = {server.address()};
  {
    StepRecorder recorder(file, StepRecorder::Clock::now(), kFormat.title);
    asio::io_context loop;
    ClientContext context{loop, servers, recorder, Random(1)};
    asio::co_spawn(loop, client(context), asio::detached);
    loop.run();
    malformed_answers = context.malformed_answers;
    REQUIRE(recorder.close().ok());
  }
  const auto history = read_step_history(file, kFormat);
  std::filesystem::remove(file);
  REQUIRE_MESSAGE(history.ok(), history.error().message);
  std::vector<StepFunction> functions;
  for (const Step& step : history->steps) functions.push_back(step.function);
  return functions;
}

void put_stat(jute::Writer& out) {
  for (const std::uint64_t field : {5U, 5U, 0U, 0U}) out.i64(field);
  for (int left = 3; left > 0; --left) out.i32(0);
  out.i64(0);
  out.i32(0);
  out.i32(0);
  out.i64(5);
}

asio::awaitable<void> read_until_expired(ClientContext& context) {
  const auto session = Session::begin(context);
  co_await session->ready();
  CHECK(session->id() == 7);
  Step get = request(context, StepFunction::kGet, "/a");
  get.watch = 1;
  const Step read = co_await session->ask(get);
  CHECK(read.data == 42);
  CHECK(read.created == 5);
  const Step lost = co_await session->ask(request(context, StepFunction::kSync, "/a"));
  CHECK(lost.type == EventType::kInfo);
  const Step unsent = co_await session->ask(request(context, StepFunction::kSync, "/a"));
  CHECK(unsent.type == EventType::kFail);
  while (session->id() != 8) co_await session->wait_for_change();
  CHECK(session->watched().empty());
  CHECK(session->lapse_count() > 0);
  co_await session->close();
}

TEST_CASE("a ZooKeeper session and its watches survive reconnects, until the server ends them") {
  Server server;
  server.run([](Server& here) {
    here.accept();
    CHECK(jute::Reader(here.frame()).i32() == 0);
    here.greet(7);
    here.answer(jute::Op::kGetData, 9, [](jute::Writer& out) {
      out.text("42");
      put_stat(out);
    });
    here.frame();  // read the sync request, and leave it unanswered
    here.accept();
    const std::string again = here.frame();
    jute::Reader greeting(again);
    greeting.i32();
    CHECK(greeting.i64() == 9);
    CHECK(greeting.i32() == 4000);
    CHECK(greeting.i64() == 7);
    CHECK(greeting.text() == "0123456789abcdef");
    here.greet(7);
    const std::string watches = here.answer(jute::Op::kSetWatches, 10);
    jute::Reader in(watches);
    CHECK(in.i64() == 9);
    CHECK(in.count() == 1);
    CHECK(in.text() == "/a");
    here.accept();
    here.frame();
    here.greet(0, 0);
    here.accept();
    here.frame();
    here.greet(8);
    here.answer(jute::Op::kClose, 11);
  });
  std::vector<std::string> malformed_answers;
  const auto functions = run_against(server, malformed_answers, read_until_expired);
  CHECK(malformed_answers.empty());
  using enum StepFunction;
  CHECK(functions == std::vector{kConnected, kGet, kSync, kDisconnected, kConnected, kWatchAgain,
                                 kDisconnected, kExpired, kConnected, kClose});
}

asio::awaitable<void> leave_after_loss(ClientContext& context) {
  const auto session = Session::begin(context);
  co_await session->ready();
  co_await session->ask(request(context, StepFunction::kSync, "/a"));
  session->leave();
}

TEST_CASE("a ZooKeeper answer that belongs to no request is malformed") {
  Server server;
  server.run([](Server& here) {
    here.accept();
    here.frame();
    here.greet(7);
    here.frame();
    here.say([](jute::Writer& out) {
      out.i32(99);
      out.i64(1);
      out.i32(0);
    });
  });
  std::vector<std::string> malformed_answers;
  const auto functions = run_against(server, malformed_answers, leave_after_loss);
  CHECK(malformed_answers == std::vector<std::string>{"an answer with the wrong xid 99"});
  CHECK(functions.back() == StepFunction::kLeft);
}

}  // namespace
}  // namespace ticketd::jepsen::tree
