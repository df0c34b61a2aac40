// The Redis front end. docs/redis-api.md describes the commands.
#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "net/serve/server.h"
#include "redis/connection.h"
#include "redis/operations.h"
#include "redis/options.h"
#include "redis/session.h"
#include "services/ticket/api.h"

namespace ticketd::redis {

/// Serves Redis clients on one port. Owns their connections. Use only on the event loop's thread.
class Server final : public serve::Server, public Connection::Owner {
 public:
  /// Calls lock::Locks::transact().
  using Transact = std::function<void(std::function<bool(lock::Draft&)>, lock::Done)>;

  /// Starts to listen (see serve::Server::listen()).
  static Result<std::unique_ptr<Server>> open(asio::io_context& loop, Options options);

  /// Starts to serve. Call this once. The arguments must stay valid until the server is destroyed
  /// or close() has called back.
  void start(ticket::Api& service, Operations& operations, Transact transact,
             ServiceCommands service_commands = {});

  const Options& options() const override { return options_; }
  MistakenCounters& mistaken_counters() override { return mistaken_counters_; }

 private:
  Server(asio::io_context& loop, std::shared_ptr<Impl> impl, Options options);

  std::unique_ptr<serve::Protocol> make_protocol(serve::Connection& connection) override;

  // --- Connection::Owner -------------------------------------------------------------------------
  ticket::Api& service() override { return *service_; }
  void transact(std::function<bool(lock::Draft&)> attempt, lock::Done done) override;
  const ServiceCommands& service_commands() const override { return service_commands_; }
  Scripts& scripts() override { return scripts_; }
  Surroundings surroundings() override;
  std::uint64_t count_connection() override { return ++counters_.connections; }
  void count_commands(std::size_t number) override { counters_.commands += number; }
  metrics::Requests& counted_requests(serve::Transport transport) override {
    return requests(transport);
  }
  std::string describe_all() override;

  asio::io_context& loop_;
  const Options options_;
  const std::chrono::steady_clock::time_point opened_ = std::chrono::steady_clock::now();
  ticket::Api* service_ = nullptr;
  Operations* operations_ = nullptr;
  Transact transact_;
  ServiceCommands service_commands_;
  Scripts scripts_;
  MistakenCounters mistaken_counters_;
  Counters counters_;
};

}  // namespace ticketd::redis
