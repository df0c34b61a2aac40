// Test cluster whose members run in virtual time but serve ZooKeeper clients on real sockets. Also
// provides a minimal client. Virtual time advances whenever all sockets are idle, so no test waits
// for the real clock.
#pragma once

#include <doctest/doctest.h>

#include <asio/io_context.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/net/io/client.h"
#include "tests/replica/cluster.h"
#include "zookeeper/jute/message.h"
#include "zookeeper/jute/op.h"
#include "zookeeper/server.h"

namespace ticketd::zookeeper::testing {

using jute::Op;

struct Members : replica::testing::Cluster {
  explicit Members(std::uint64_t count, const io::Limits& limits = Options().limits) {
    tree = {.serves = true,
            .random = [this] { return ++last_random_; },
            .wall_clock_ms = [this] { return world.now().value / 1'000; }};
    bootstrap(1);
    for (std::uint64_t id = 2; id <= count; ++id) REQUIRE(join(id));
    world.run_for(1'000'000);  // until all members know about the upgrade
    for (const auto& [id, node] : nodes) {
      Options options;
      options.limits = limits;
      auto opened = Server::open(loop, options);
      REQUIRE(opened);
      ports[id] = std::move(*opened);
      ports[id]->start(node.services->tree, [] { return Role{"follower", 3, 0, 0}; });
    }
    for (const auto& [id, node] : nodes) {
      REQUIRE(world.run_until([&tree = node.services->tree] { return tree.is_serving(); }));
    }
  }
  ~Members() {
    ports.clear();
    loop.restart();
    loop.poll();
  }

  /// Runs the cluster until `done` returns true. Returns false after a minute of virtual time.
  template <class Done>
  bool run_until(Done done) {
    const raft::Time end = world.now() + 60'000'000;
    while (!done()) {
      if (world.now() > end) return false;
      loop.restart();
      if (loop.poll() == 0) world.run_for(1'000);
    }
    return true;
  }
  void run_for(raft::Micros time) {
    const raft::Time end = world.now() + time;
    run_until([&] { return world.now() >= end; });
  }

  asio::io_context loop{1};
  std::map<std::uint64_t, std::unique_ptr<Server>> ports;

 private:
  std::uint64_t last_random_ = 0;
};

/// A response or an event.
struct Message {
  std::int32_t xid = 0;
  std::int64_t zxid = 0;
  std::int32_t error = 0;
  std::string body;
};

class Client {
 public:
  static constexpr std::int32_t kTimeoutMs = 10'000;

  /// Begins a session.
  Client(Members& members, std::uint64_t member)
      : Client(members, member, 0, std::string(16, '\0')) {}
  /// Continues the session of another client.
  Client(Members& members, std::uint64_t member, const Client& other)
      : Client(members, member, other.session, other.password_) {}

  /// Sends a request without waiting for the answer. Returns its xid.
  template <class Write>
  std::int32_t send_body(Op op, Write write) {
    client_.send(jute::framed([&](jute::Writer& out) {
      out.i32(++xid_);
      out.i32(static_cast<std::int32_t>(op));
      write(out);
    }));
    return xid_;
  }
  std::int32_t send(Op op, const std::string& path, bool watch = false) {
    return send_body(op, [&](jute::Writer& out) {
      out.text(path);
      out.boolean(watch);
    });
  }
  std::int32_t create(const std::string& path, std::int32_t flags = 0) {
    return send_body(Op::kCreate, [&](jute::Writer& out) {
      out.text(path);
      out.text("");
      out.count(1);
      out.i32(31);
      out.text("world");
      out.text("anyone");
      out.i32(flags);
    });
  }
  std::int32_t set(const std::string& path, const std::string& data) {
    return send_body(Op::kSetData, [&](jute::Writer& out) {
      out.text(path);
      out.text(data);
      out.i32(-1);
    });
  }
  std::int32_t remove(const std::string& path) {
    return send_body(Op::kDelete, [&](jute::Writer& out) {
      out.text(path);
      out.i32(-1);
    });
  }
  /// Returns the next message, or nullopt if the connection ends first.
  std::optional<Message> receive() {
    const std::optional<std::string> frame = take_frame();
    if (!frame) return std::nullopt;
    jute::Reader in(*frame);
    Message message;
    message.xid = in.i32();
    message.zxid = in.i64();
    message.error = in.i32();
    message.body = frame->substr(frame->size() - in.remaining());
    return message;
  }
  /// Sends a request. Returns the error code of its answer, or nullopt if the connection ends
  /// first.
  std::optional<std::int32_t> ask(Op op, const std::string& path, bool watch = false) {
    return error_of(send(op, path, watch));
  }
  std::optional<std::int32_t> error_of(std::int32_t xid) {
    const std::optional<Message> message = receive();
    if (!message) return std::nullopt;
    CHECK(message->xid == xid);
    return message->error;
  }
  bool ended() const { return client_.ended || client_.reset; }
  bool has_received() const { return !client_.received.empty(); }
  bool has_whole_message() const {
    return client_.received.size() >= kLengthBytes && client_.received.size() >= frame_bytes();
  }

  /// Zero if the server refused to continue the session.
  std::uint64_t session = 0;

 private:
  Client(Members& members, std::uint64_t member, std::uint64_t wanted, const std::string& password)
      : members_(members), client_(members.loop, members.ports.at(member)->port()) {
    // Disable Nagle's algorithm, which could hold back a request while virtual time advances.
    client_.socket().set_option(asio::ip::tcp::no_delay(true));
    client_.send(jute::framed([&](jute::Writer& out) {
      out.i32(0);
      out.i64(0);
      out.i32(kTimeoutMs);
      out.i64(wanted);
      out.text(password);
    }));
    const std::optional<std::string> response = take_frame();
    REQUIRE(response);
    jute::Reader in(*response);
    in.i32();
    in.i32();
    session = static_cast<std::uint64_t>(in.i64());
    password_ = in.text();
  }

  static constexpr std::size_t kLengthBytes = 4;

  std::size_t frame_bytes() const {
    return kLengthBytes + static_cast<std::size_t>(jute::Reader(client_.received).i32());
  }
  std::optional<std::string> take_frame() {
    REQUIRE(members_.run_until([&] { return has_whole_message() || ended(); }));
    if (!has_whole_message()) return std::nullopt;
    std::string frame = client_.received.substr(kLengthBytes, frame_bytes() - kLengthBytes);
    client_.received.erase(0, frame_bytes());
    return frame;
  }

  Members& members_;
  io::testing::Client client_;
  std::int32_t xid_ = 0;
  std::string password_;
};

inline constexpr std::int32_t kNoNode = -101;
inline constexpr std::int32_t kEphemeral = 1;

}  // namespace ticketd::zookeeper::testing
