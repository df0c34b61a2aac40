// The ZooKeeper front end. docs/reference/zookeeper.md describes what it supports.
#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/lifetime.h"
#include "base/result.h"
#include "net/io/server.h"
#include "services/tree/reader.h"
#include "services/tree/tree.h"
#include "zookeeper/connection.h"
#include "zookeeper/counters.h"
#include "zookeeper/four_letter_words.h"
#include "zookeeper/options.h"

namespace ticketd::zookeeper {

/// Serves ZooKeeper clients on one port. Owns their connections. Use only on the event loop's
/// thread.
class Server final : public io::Server {
 public:
  ~Server() override { abandon(); }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Starts to listen (see io::Server::listen()).
  static Result<std::unique_ptr<Server>> open(asio::io_context& loop, Options options);

  /// Starts to serve. Call this once. `tree` must stay valid until the server is destroyed or
  /// close() has called back. `role` returns the current role of this member.
  void start(tree::Tree& tree, std::function<Role()> role);

  // --- For connections ---------------------------------------------------------------------------

  const Options& options() const { return options_; }
  tree::Tree& tree() const { return *tree_; }
  /// Returns the number of a new connection, starting at 1.
  std::uint64_t next_number() { return ++last_number_; }
  Counters& counters() { return counters_; }
  using io::Server::requests;
  /// Answers a four-letter command, such as `ruok`. `done` may be called immediately or later.
  void answer_word(std::string_view word, std::function<void(std::string)> done);
  /// Logs why the server has closed a connection.
  void log_close(std::string_view why);

  // --- For four-letter commands ------------------------------------------------------------------

  Role role() const { return role_(); }
  std::chrono::nanoseconds uptime() const { return std::chrono::steady_clock::now() - opened_; }
  void visit_clients(const std::function<void(const Connection&)>& see) const;

 private:
  Server(Sockets sockets, Options options);

  std::unique_ptr<io::Protocol> make_protocol(io::Connection& connection) override;
  void list_watches(std::shared_ptr<WatchList> list, std::function<void(std::string)> done);

  const Options options_;
  const std::chrono::steady_clock::time_point opened_ = std::chrono::steady_clock::now();
  tree::Tree* tree_ = nullptr;
  /// Set by start().
  std::optional<tree::Reader> reader_;
  std::function<Role()> role_;
  Counters counters_;
  std::uint64_t last_number_ = 0;
  /// Earliest time for the next log line about closed connections.
  std::chrono::steady_clock::time_point next_note_{};
  std::uint64_t unlogged_closes_ = 0;
  Lifetime lifetime_;
};

}  // namespace ticketd::zookeeper
