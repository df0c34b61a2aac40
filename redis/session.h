// Information about a client connection, for CLIENT and HELLO.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "redis/operations.h"
#include "redis/options.h"
#include "redis/reply.h"

namespace ticketd::redis {

/// Settings and names that the client has sent.
struct Session {
  std::uint64_t id = 0;
  Protocol protocol = Protocol::kResp2;
  std::string name;
  std::string library;
  std::string library_version;
};

/// Fields of CLIENT LIST that are not in Session.
struct ClientState {
  /// HOST:PORT.
  std::string address;
  std::chrono::steady_clock::duration age{};
  std::chrono::steady_clock::duration idle{};
  bool in_transaction = false;
};

/// An interface that describes connections in the format of CLIENT LIST.
class Clients {
 public:
  virtual std::string own_line() const = 0;
  virtual std::string all_lines() const = 0;

 protected:
  ~Clients() = default;
};

/// Counters since the server was opened.
struct Counters {
  std::uint64_t connections = 0;
  std::uint64_t commands = 0;
};

/// The server state that is needed for commands that the node answers itself, such as INFO.
struct Surroundings {
  Operations& operations;
  const Options& options;
  const Counters& counters;
  /// Number of open connections.
  std::size_t connections = 0;
  std::uint16_t port = 0;
  std::uint64_t uptime_s = 0;
};

}  // namespace ticketd::redis
