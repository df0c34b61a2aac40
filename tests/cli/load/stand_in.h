// A fake server for tests of the load generator.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <thread>

namespace ticketd::load {

/// Listens on a free loopback port, and answers requests of a fixed length on its own thread.
class StandIn {
 public:
  /// Returns the reply to the next request on any connection, or nullopt to close the connection.
  /// Called on the server's thread.
  using Answer = std::function<std::optional<std::string>()>;

  StandIn(std::size_t request_bytes, Answer answer);
  /// Stops the thread and closes all connections.
  ~StandIn();
  StandIn(const StandIn&) = delete;
  StandIn& operator=(const StandIn&) = delete;

  /// Returns the server's address as HOST:PORT.
  const std::string& name() const { return name_; }

 private:
  void serve();
  /// Returns false if the connection must be closed.
  bool serve(int connection, std::string& unanswered);

  const std::size_t request_bytes_;
  const Answer answer_;
  std::string name_;  // must be declared before listener_, whose initializer sets it
  int listener_ = -1;
  int end_[2] = {-1, -1};
  std::thread thread_;
};

/// Returns a loopback address where nothing listens, as HOST:PORT.
std::string dead_name();

}  // namespace ticketd::load
