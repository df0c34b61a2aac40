// A tree client with its session, which behaves like ZooKeeper's own clients.
//
// The client tries one server after the other, sends the last zxid that it has seen, pings when
// idle, and leaves a server that is silent for two thirds of the session timeout. The session and
// its watches survive a reconnect. When the session has expired, the client starts a new one.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/address.h"
#include "base/random.h"
#include "jepsen/cluster/security.h"
#include "jepsen/history/step_recorder.h"
#include "jepsen/stream.h"
#include "jepsen/tree/message.h"

namespace ticketd::jepsen::tree {

class Session;

/// State that all clients share. Use it only on the event loop's thread.
struct ClientContext {
  asio::io_context& loop;
  /// IP addresses and ports of the servers.
  const std::vector<Address>& servers;
  StepRecorder& recorder;
  Random random;
  /// Called for each request that was answered or lost.
  std::function<void(EventType)> count = [](EventType) {};

  std::uint32_t processes = 0;
  std::int64_t last_data = 0;
  /// Tells the clients to finish.
  bool ending = false;
  std::set<Session*> sessions = {};
  /// Answers that a correct ticketd would never give.
  std::vector<std::string> malformed_answers = {};
  Credentials credentials = {};
};

asio::awaitable<void> pause(ClientContext& context, std::chrono::milliseconds least,
                            std::chrono::milliseconds most);

class Session : public std::enable_shared_from_this<Session> {
 public:
  using Clock = StepRecorder::Clock;
  using OnAnswer = std::function<void(const Step&)>;

  /// A client relies on its session for this long after receiving something from the server.
  static constexpr std::chrono::milliseconds kTrustTime = kSessionTimeout * 2 / 3;

  /// Starts to connect. The session keeps itself alive until it is over.
  static std::shared_ptr<Session> begin(ClientContext& context);
  explicit Session(ClientContext& context);
  ~Session();

  std::uint32_t process() const { return process_; }
  /// Id of the session, or 0 if there is none.
  std::int64_t id() const { return key_.id; }
  bool connected() const { return stage_ == Stage::kConnected; }
  bool over() const { return stage_ == Stage::kOver; }

  /// Waits until the client is connected. Returns false if the session is over.
  asio::awaitable<bool> ready();
  /// Sends a request and waits for the answer. Without a connection the request fails, and is not
  /// recorded.
  asio::awaitable<Step> ask(Step request);
  /// Sends a request. Calls `on_answer` with the answer before
  /// handling any later message.
  void send(Step request, OnAnswer on_answer = {});
  /// Waits until a message arrives or the state of the connection changes.
  asio::awaitable<void> wait_for_change() { return wait(); }

  const Watched& watched() const { return watched_; }
  /// Returns the watch events since the last call.
  std::vector<Step> take_events() { return std::exchange(events_, {}); }

  /// Returns the time until which the client may rely on its session if it receives nothing more.
  Clock::time_point trusted_until() const { return trusted_until_; }
  /// A lapse is a moment when the client can no longer be sure that its session is alive.
  /// lapse_count() returns the number of lapses, and lapsed_at() the time of the last one.
  std::uint64_t lapse_count() const { return lapse_count_; }
  Clock::time_point lapsed_at() const { return lapsed_at_; }

  /// Breaks the connection. The session continues over a new connection.
  void cut();
  /// Stops sending for good, without closing the session. The session must then expire.
  void leave();
  /// Closes the session. Waits for a connection if there is none.
  asio::awaitable<void> close();
  /// Ends this client immediately, without closing its session.
  void abandon();
  /// Wakes all coroutines that wait for a change.
  void wake() { changed_.cancel(); }

 private:
  enum class Stage { kConnecting, kHandshake, kConnected, kOver };
  struct PendingRequest {
    std::int32_t xid = 0;
    Step step;
    OnAnswer on_answer;
  };

  asio::awaitable<void> wait();
  asio::awaitable<void> run();
  /// Connects to the server. Returns when the connection has ended.
  asio::awaitable<void> connect(Address server, std::int64_t number);
  void send_handshake();
  void receive(std::int64_t server);
  /// Handles all complete frames.
  void take_frames(std::int64_t server);
  void check_timeouts();
  void take_frame(std::string_view frame, std::int64_t server);
  void take_handshake(std::string_view frame, std::int64_t server);
  void take_event(const client::Header& header);
  void take_answer(const client::Header& header);
  void note_watch(const Step& answered);
  void write(const std::string& bytes);
  void on_stream_error(const std::string& why);
  /// Closes the connection.
  void close_connection(const std::string& why);
  void on_connection_lost();
  void report(StepFunction function, const std::string& error = {}, std::int64_t server = kMissing);
  void extend_trust();
  void end_trust();
  void reject_malformed(const std::string& what);

  ClientContext& context_;
  const std::uint32_t process_;
  Stage stage_ = Stage::kConnecting;
  /// Null before the first connection.
  std::shared_ptr<Stream> stream_;
  /// A timer that never expires. Canceling it wakes the coroutines that wait on it.
  asio::steady_timer changed_;
  asio::steady_timer timeout_timer_;
  /// Counts connections, so that handlers left over from an earlier connection can be ignored.
  std::uint64_t connection_number_ = 0;
  std::string close_reason_;

  client::SessionKey key_;
  std::int64_t last_zxid_ = 0;
  std::int32_t last_xid_ = 0;
  std::deque<PendingRequest> pending_;
  Watched watched_;
  std::vector<Step> events_;

  Clock::time_point last_received_, last_sent_;
  Clock::time_point trusted_until_, lapsed_at_;
  std::uint64_t lapse_count_ = 0;
};

}  // namespace ticketd::jepsen::tree
