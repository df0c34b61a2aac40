// The event loop of a real node.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <optional>
#include <utility>

#include "net/io/rounds.h"
#include "replica/loop.h"

namespace ticketd::server {

/// Lets a replica run on an io_context. Only one thread at a time may run the io_context. Destroy
/// this object only after the io_context has stopped.
class AsioLoop : public replica::Loop {
 public:
  explicit AsioLoop(asio::io_context& context)
      : context_(context), timer_(context), turn_(context, [this] { turn_handler_(); }) {}

  raft::Time now() override;
  void defer(std::function<void()> turn) override;
  void defer_turn() override { turn_.schedule(); }
  void on_turn(std::function<void()> handler) override { turn_handler_ = std::move(handler); }
  void set_alarm(raft::Time when) override;
  void on_alarm(std::function<void()> handler) override { handler_ = std::move(handler); }

 private:
  void arm();

  asio::io_context& context_;
  asio::steady_timer timer_;
  io::Task turn_;
  std::function<void()> turn_handler_;
  std::function<void()> handler_;
  /// When the timer will fire. Every heartbeat postpones the alarm, so set_alarm() avoids resetting
  /// the timer for a later time. Instead, the timer fires early and is then set again.
  std::optional<raft::Time> armed_;
  std::optional<raft::Time> wanted_;
};

}  // namespace ticketd::server
