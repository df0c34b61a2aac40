// The Redis front end. docs/reference/redis.md describes the commands.
#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/io/server.h"
#include "redis/counters/counter_guard.h"
#include "redis/lua/scripts.h"
#include "redis/operations.h"
#include "redis/options.h"
#include "redis/session.h"
#include "services/lock/draft.h"
#include "services/series/request.h"
#include "services/ticket/api.h"
#include "services/timestamp/request.h"

namespace ticketd::redis {

/// The functions of series::Series that commands use.
struct SeriesApi {
  using GroupDone = std::function<void(std::vector<series::Answer>)>;
  std::function<void(series::Request, series::Done)> ask;
  std::function<void(std::vector<series::Request>, GroupDone)> ask_together;
};

/// Serves Redis clients on one port. Owns their connections. Use only on the event loop's thread.
class Server final : public io::Server {
 public:
  using Transact = CounterGuard::Transact;

  /// Starts to listen (see io::Server::listen()).
  static Result<std::unique_ptr<Server>> open(asio::io_context& loop, Options options);

  /// Starts to serve. Call this once. The arguments must stay valid until the server is destroyed
  /// or close() has called back.
  void start(ticket::Api& service, timestamp::Api& timestamps, Operations& operations,
             Transact transact, SeriesApi series);

  const Options& options() const { return options_; }

  // --- For connections and their calls -----------------------------------------------------------
  ticket::Api& tickets() { return *service_; }
  timestamp::Api& timestamps() { return *timestamps_; }
  Operations& operations() const { return *operations_; }
  /// See lock::Locks::transact().
  void transact(std::function<bool(lock::Draft&)> attempt, lock::Done done);
  const SeriesApi& series() const { return series_; }
  Scripts& scripts() { return scripts_; }
  using io::Server::loop;
  /// Returns true after the start, until the clock is settled. Gives up soon, because a node
  /// without a majority must still answer TIME.
  bool awaits_clocks() const;
  std::chrono::nanoseconds uptime() const { return std::chrono::steady_clock::now() - opened_; }
  /// Returns the number of a new connection, starting at 1.
  std::uint64_t count_connection() { return ++total_connections_; }
  void count_commands(std::size_t number) { total_commands_ += number; }
  std::uint64_t total_connections() const { return total_connections_; }
  std::uint64_t total_commands() const { return total_commands_; }
  using io::Server::requests;
  /// Returns the lines of CLIENT LIST for all open connections, ordered by connection number.
  std::string describe_all();

 private:
  Server(Sockets sockets, Options options);

  std::unique_ptr<io::Protocol> make_protocol(io::Connection& connection) override;

  const Options options_;
  const std::chrono::steady_clock::time_point opened_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point started_;
  /// Points to counter_guard_ if there are counters.
  ticket::Api* service_ = nullptr;
  std::optional<CounterGuard> counter_guard_;
  timestamp::Api* timestamps_ = nullptr;
  Operations* operations_ = nullptr;
  Transact transact_;
  SeriesApi series_;
  Scripts scripts_;
  std::uint64_t total_connections_ = 0;
  std::uint64_t total_commands_ = 0;
};

}  // namespace ticketd::redis
