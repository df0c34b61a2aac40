// Runs TLS handshakes on their own thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "base/result.h"
#include "net/tls/channel.h"

namespace ticketd::tls {

/// Runs TLS handshakes on a separate thread. A handshake takes about half a millisecond of CPU
/// time, and after a failover all clients connect to the new leader at once. On the event loop,
/// that many handshakes could delay heartbeats enough to trigger another election. So a connection
/// hands its channel to this thread until the handshake is complete. Sockets, limits and timeouts
/// stay on the event loop.
class Handshakes {
 public:
  /// The result of one Channel::open().
  struct Step {
    std::unique_ptr<Channel> channel;
    Status status;
    std::string plain;
    std::string to_send;
    std::chrono::nanoseconds processor_time{0};
  };
  using Done = std::function<void(Step)>;
  /// Posts a function to the event loop.
  using Post = std::function<void(std::function<void()>)>;

  /// The thread starts with the first call of take().
  explicit Handshakes(Post post);
  /// Drops pending jobs.
  ~Handshakes();
  Handshakes(const Handshakes&) = delete;
  Handshakes& operator=(const Handshakes&) = delete;

  /// Calls channel->open(received) on the thread, then `done` on the event loop. Call this from one
  /// thread at a time.
  ///
  /// Skips both calls if `wanted` returns false when the thread gets to this job. Under load,
  /// clients time out and reconnect. Their abandoned handshakes would otherwise delay the new ones.
  void take(std::unique_ptr<Channel> channel, std::string received, Done done,
            std::function<bool()> wanted = {});

 private:
  struct Job {
    std::unique_ptr<Channel> channel;
    std::string received;
    Done done;
    std::function<bool()> wanted;
  };

  void work();
  void carry_out(Job job);

  const Post post_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Job> jobs_;
  /// Paused handshakes of unauthenticated callers (see Channel::is_paused()). They run only when
  /// jobs_ is empty, so that they cannot delay members.
  std::deque<Job> callers_;
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace ticketd::tls
