// The interface between the tree and a client's connection.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "services/tree/outcome.h"

namespace ticketd::tree {

/// The session to which a connection has just been attached.
struct Attached {
  std::uint64_t session = 0;
  std::string password;
  std::uint32_t timeout_ms = 0;
};

/// Returns a node with its complete data in Node::data. Blocks if its records are not cached.
using FindNode = std::function<std::optional<Node>(std::string_view path)>;

/// A client's connection, with the callbacks that the Tree calls. For each write, the client first
/// receives the watch events, then the outcome, and finally a call to on_settled().
class Client {
 public:
  /// `number` must be unique among the clients of this member.
  explicit Client(std::uint64_t number) : number_(number) {}
  virtual ~Client() = default;
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  std::uint64_t number() const { return number_; }

  /// Receives the result of Tree::open() or Tree::attach(). `attached` is unset if the session has
  /// expired or the password is wrong.
  virtual void on_attached(const std::optional<Attached>& attached) = 0;
  /// Receives the results of Tree::write() and Tree::close_session(), in the order of the calls.
  virtual void on_written(const Outcome& outcome) = 0;
  /// Called when a watch has fired.
  virtual void on_event(const Event& event, Zxid zxid) = 0;
  /// Called after on_written(), once all events of the log entry were delivered. Only then may the
  /// client use a Reader.
  virtual void on_settled() = 0;
  /// Called when contact with the leader is restored. Only called if Tree::may_send_to() has
  /// returned false for this client.
  virtual void on_contact() = 0;
  /// Called when the outcomes of pending requests can no longer be known. The client must close the
  /// connection without answering these requests. This is the last callback.
  virtual void on_lost(std::string_view why) = 0;
  /// Returns the client's identities. Watches fire only for nodes that the client may read.
  virtual const Identities& identities() const = 0;
  /// Called after each operation of the client's session, and after its on_written() call, if any.
  /// `find` reads the tree as it was right after that operation, without later operations of the
  /// same log entry. `find` is valid only during this call.
  virtual void on_operation(const FindNode& /*find*/) {}

 private:
  const std::uint64_t number_;
};

}  // namespace ticketd::tree
