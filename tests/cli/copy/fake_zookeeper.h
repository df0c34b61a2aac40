// A minimal ZooKeeper server on loopback that answers the requests of copy-tree.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/check.h"
#include "cli/copy/messages.h"
#include "tests/cli/protocol_clients/loopback.h"
#include "zookeeper/jute/message.h"

namespace ticketd::copy {

/// Serves one connection at a time, and must outlive its clients.
class FakeZookeeper {
 public:
  struct Node {
    std::int32_t data_bytes = 0;
    std::vector<std::string> children{};
    Acl acl{{31, "world", "anyone"}};
    /// If true, clients can read this node's ACL, but not its data or children.
    bool is_closed = false;
  };
  using Nodes = std::map<std::string, Node>;

  /// `on_request` runs on the server's thread, before the reply is sent.
  explicit FakeZookeeper(Nodes nodes = {}, std::function<void(jute::Op)> on_request = nullptr)
      : nodes_(std::move(nodes)), on_request_(std::move(on_request)) {
    ENSURE_EQ(::listen(listener_, 5), 0);
    thread_ = std::thread([this] { accept(); });
  }
  ~FakeZookeeper() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
  }
  FakeZookeeper(const FakeZookeeper&) = delete;
  FakeZookeeper& operator=(const FakeZookeeper&) = delete;

  const std::string& address() const { return name_; }

  std::atomic<int> connections{0};
  std::atomic<int> data_reads{0};
  /// If true, the server closes each connection when its first request arrives.
  std::atomic<bool> is_broken{false};

 private:
  void accept() {
    for (int client = 0; (client = ::accept(listener_, nullptr, nullptr)) >= 0; ::close(client)) {
      ++connections;
      take(client);
      send(client, [](jute::Writer& out) {
        out.i32(0);
        out.i32(10'000);
        out.i64(77);
        out.text(std::string(16, 'p'));
      });
      for (std::string frame = take(client); !frame.empty() && !is_broken; frame = take(client)) {
        answer(client, frame);
      }
    }
  }

  /// Returns an empty string if the connection has ended or the frame is too long.
  static std::string take(int client) {
    std::string bytes(4, '\0');
    if (::recv(client, bytes.data(), bytes.size(), MSG_WAITALL) != 4) return "";
    const auto length = static_cast<std::size_t>(jute::Reader(bytes).i32());
    if (length > kRequestBytesMax) return "";
    bytes.resize(length);
    const ssize_t came = ::recv(client, bytes.data(), length, MSG_WAITALL);
    return came == static_cast<ssize_t>(length) ? bytes : "";
  }

  template <class Write>
  static void send(int client, Write write) {
    const std::string frame = jute::framed(write);
    ::send(client, frame.data(), frame.size(), MSG_NOSIGNAL);
  }

  void answer(int client, std::string_view request) {
    jute::Reader in(request);
    const std::int32_t xid = in.i32();
    const jute::Op op{in.i32()};
    if (on_request_) on_request_(op);
    const std::string path = op == jute::Op::kPing || op == jute::Op::kMulti ? "" : in.text();
    const auto found = nodes_.find(path);
    const bool reads = op == jute::Op::kExists || op == jute::Op::kGetData ||
                       op == jute::Op::kGetAcl || op == jute::Op::kGetChildren;
    send(client, [&](jute::Writer& out) {
      out.i32(op == jute::Op::kPing ? -2 : xid);
      out.i64(9);
      const bool is_closed =
          reads && found != nodes_.end() && found->second.is_closed && op != jute::Op::kGetAcl;
      out.i32(is_closed ? kNoAuth : reads && found == nodes_.end() ? kNoNode : kOk);
      if (op == jute::Op::kSync) out.text(path);
      if (op == jute::Op::kMulti) fail_create(in, out);
      if (reads && found != nodes_.end() && !is_closed) put(out, op, found->second);
    });
  }

  /// Replies to a multi whose first operation creates a node. Refuses ACLs with the scheme `sasl`.
  static void fail_create(jute::Reader& in, jute::Writer& out) {
    for (int header = 0; header < 2; ++header) in.i32();
    in.boolean();
    in.text();
    in.text();
    in.count();
    in.i32();
    const bool is_refused = in.text() == "sasl";
    out.i32(static_cast<std::int32_t>(jute::Op::kError));
    out.boolean(false);
    out.i32(is_refused ? kInvalidAcl : kOk);
    out.i32(is_refused ? kInvalidAcl : kOk);
  }

  void put(jute::Writer& out, jute::Op op, const Node& node) {
    if (op == jute::Op::kGetData) {
      ++data_reads;
      out.text(std::string(static_cast<std::size_t>(node.data_bytes), 'x'));
    }
    if (op == jute::Op::kGetChildren) {
      out.count(node.children.size());
      for (const std::string& name : node.children) out.text(name);
      return;
    }
    if (op == jute::Op::kGetAcl) {
      out.count(node.acl.size());
      for (const AclEntry& entry : node.acl) {
        out.i32(entry.permissions);
        out.text(entry.scheme);
        out.text(entry.id);
      }
    }
    for (int zxids_and_times = 4; zxids_and_times > 0; --zxids_and_times) out.i64(1);
    for (int versions = 3; versions > 0; --versions) out.i32(0);
    out.i64(0);
    out.i32(node.data_bytes);
    out.i32(static_cast<std::int32_t>(node.children.size()));
    out.i64(1);
  }

  const Nodes nodes_;
  const std::function<void(jute::Op)> on_request_;
  std::string name_;  // must be declared before listener_, whose initializer sets it
  const int listener_ = client::bind_to_free_port(name_);
  std::thread thread_;
};

}  // namespace ticketd::copy
