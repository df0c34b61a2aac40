// A client session with a cluster that supports ZooKeeper's protocol.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/copy/messages.h"
#include "cli/protocol_clients/connection.h"

namespace ticketd::copy {

using Clock = std::chrono::steady_clock;

/// Sends requests and waits for the replies. If a server fails, continues with the next one, and
/// repeats the requests that have no reply yet. So a change may be made twice, and the second
/// attempt may fail because of the first one.
class Session {
 public:
  struct Options {
    /// Addresses as HOST:PORT, at least one.
    std::vector<std::string> servers;
    /// Credentials as USER:PASSWORD.
    std::vector<std::string> credentials;
    /// Null for plain text.
    std::shared_ptr<const tls::Context> tls{};
    /// Give up on a server that has sent nothing for this long.
    std::chrono::milliseconds silence{5'000};
    /// Time limit for reconnecting to any of the servers. Does not apply to the first connection.
    std::chrono::milliseconds timeout{60'000};
    /// Set this flag to stop early: reconnecting then times out after `silence` instead of
    /// `timeout`. May be null.
    const std::atomic<bool>* stop = nullptr;
    /// Called once per outage, when no server is available. Optional.
    std::function<void(const std::string& why)> on_outage;
  };

  explicit Session(Options options) : options_(std::move(options)) {}

  /// Sends the requests in order, without waiting for each answer. Returns the answers in the same
  /// order. Fails if no server is available.
  Result<std::vector<Answer>> ask(const std::vector<Request>& requests);
  Result<Answer> ask(const Request& request);

  /// Returns when a watch fires, or at the time `until`. Also keeps the session alive.
  Status listen(Clock::time_point until);
  /// Returns the paths that watches have reported since the last call.
  std::set<std::string> take_changed() { return std::exchange(changed_, {}); }
  /// Number of connections made so far. When it changes, the caller must set its watches again.
  std::uint64_t connects() const { return connects_; }

  /// Ends the session, if a server answers.
  void close();

 private:
  Status connect();
  bool is_stopped() const { return options_.stop != nullptr && *options_.stop; }
  /// Sleeps before the next connection attempt. Each sleep is longer than the previous one.
  void pause();
  /// Connects to one of the server's addresses.
  Status open(const std::string& server, Clock::time_point until);
  Status enter(const std::string& server);
  Status authenticate(Clock::time_point until);
  /// Returns the next received frame, or nullopt if there is none. The frame is valid until the
  /// next call of client::transfer().
  Result<std::optional<std::string_view>> take_frame();
  Result<std::string_view> next_frame(Clock::time_point until);
  void send(const Request& request);
  /// Appends the received replies to `answers`. Fails if one is malformed.
  Status take_answers(std::vector<Answer>& answers);

  const Options options_;
  client::Connection connection_;
  std::size_t server_ = 0;
  std::uint64_t connects_ = 0;

  client::SessionKey key_;
  /// The zxid of the newest change seen. After reconnecting, the session must not see older state.
  std::int64_t zxid_ = 0;
  /// Time of the last successful connection.
  Clock::time_point connected_at_;
  /// Delay before the next connection attempt.
  std::chrono::milliseconds pause_{0};

  /// The last xid on this connection.
  std::int32_t last_xid_ = 0;
  /// Xids of the pending requests, in order.
  std::deque<std::int32_t> awaited_;
  std::set<std::string> changed_;
};

}  // namespace ticketd::copy
