// An accepted connection from a member or a client.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/client_network.h"
#include "net/connection.h"
#include "net/security.h"
#include "net/transport_core.h"

namespace ticketd::net {

/// Handles one accepted connection: checks the handshake and the caller's permissions, passes
/// messages and requests to TransportEvents, and sends the replies. Owned by TransportCore until
/// the connection ends. Use only on the event loop's thread.
class Session : public ConnectionHandler, public std::enable_shared_from_this<Session> {
 public:
  /// How long a client may leave data unacknowledged. This is longer than the limit for members,
  /// because no election depends on clients.
  static constexpr std::chrono::seconds kClientStall{10};
  /// Maximum number of pending requests. Further requests are answered with kBusy.
  static constexpr std::size_t kRequestsMax = 10'000;
  /// Maximum number of queued bytes. A long reply that does not fit is replaced with an error.
  static constexpr std::size_t kUnreadBytesMax = 4 << 20;
  /// Additional queue space for errors and other short replies. If this space fills up too, the
  /// client is evidently not reading its replies, and the connection is closed.
  static constexpr std::size_t kShortAnswersReserve = 64 << 10;

  Session(std::shared_ptr<TransportCore> core, asio::ip::tcp::socket socket);

  void start() { connection_->start(shared_from_this()); }
  void close() { connection_->close(); }
  void sweep(Clock::time_point now);
  /// Closes the connection to make room for a newer one. Requires a connection whose handshake is
  /// not complete.
  void make_room();

  bool is_welcome() const { return stage_ == Stage::kWelcome; }
  Clock::time_point accepted_at() const { return accepted_at_; }
  /// Address of the peer, without the port.
  const std::string& machine() const { return machine_; }
  /// Unfinished handshakes compete within their crowd: the same network, and either callers with
  /// a token, or all others. So callers cannot crowd out a member, even on its own machine.
  using Crowd = std::pair<asio::ip::address, bool>;
  Crowd crowd() const {
    return {network_of(connection_->socket().client().address()), connection_->is_of_caller()};
  }
  /// The member at the other end.
  struct Member {
    raft::MemberId id;
    /// The id that the member expects this node to have (Hello::to).
    raft::MemberId to;
    Lane lane;
    /// The member's IP address and advertised address. Used to detect and refuse a duplicate: a
    /// second process that runs on a copy of the member's data directory.
    std::string origin;
  };
  /// The member at the other end. Unset for a client, or if a newer connection replaced this one.
  const std::optional<Member>& member() const { return member_; }
  /// Call this when the member has opened a newer connection on this lane. Returns true if this
  /// connection stays open, or false if it was closed. It stays open only if both are control
  /// connections with the same origin. It then answers pending requests, but ignores Raft messages.
  bool make_way(const Member& newer);
  /// Makes this the member's active connection again, after the newer one was closed.
  void come_back() {
    if (former_) member_ = std::exchange(former_, std::nullopt);
  }
  /// Returns true if this connection has the same member id and lane as `member`. Works even after
  /// make_way().
  bool is_of(const Member& member) const;
  /// Returns true if this is the member's active connection on the control lane.
  bool is_control_of(raft::MemberId id) const {
    return member_ && member_->id == id && member_->lane == Lane::kControl &&
           connection_->is_open();
  }
  /// Sends an AppendResponse to the member. Returns its size, or 0 if the queue is full.
  std::size_t acknowledge(const raft::Message& response);
  /// See protection_of() in net/security.h.
  std::string protection() const { return protection_of(connection_->channel()); }
  /// Closes the connection because the new security settings do not allow it.
  void end_unprotected() {
    end("the current --peer-tls mode or keys no longer allow this connection");
  }
  bool is_client() const { return is_client_; }

 private:
  enum class Stage {
    /// Waiting for Hello, ClientHello or Probe.
    kSilent,
    kWelcome,
    /// The last message was sent. The connection stays open for a moment, so that the peer can read
    /// it.
    kRefused,
  };

  void on_frame(Frame frame) override;
  void on_receiving(std::size_t bytes) override;
  void on_broken(const std::string& reason) override;

  void take(Hello hello);
  void take(const ClientHello& hello);
  void take(Probe probe);
  void take(raft::Message message);
  void take(const MemberStatus& status);
  void take(Request request);
  // The decoder rejects these messages on incoming connections.
  void take(const Welcome&) { refused_by_decoder(); }
  void take(const Refused&) { refused_by_decoder(); }
  void take(const Probed&) { refused_by_decoder(); }
  void take(const Response&) { refused_by_decoder(); }
  [[noreturn]] static void refused_by_decoder();

  /// Determines the caller's permissions. Fails if the caller has none.
  Status learn_rights(const ClientHello& hello);
  void welcome(Expected expected, std::size_t read_bytes);
  void refuse(Refused refused);
  /// Refuses the connection. `reason` is logged. `told` is sent to the caller, so it must contain
  /// nothing confidential.
  void refuse_unauthenticated(const std::string& reason, const std::string& told);
  /// Refuses the connection because the node is starting.
  void refuse_at_start();
  void respond(std::uint64_t id, Reply reply);
  /// Closes the connection and logs the reason. Call this when this node ends the connection, not
  /// when the peer does.
  void end(const std::string& reason);

  std::shared_ptr<TransportCore> core_;
  std::shared_ptr<Connection> connection_;
  const std::string machine_;
  const Clock::time_point accepted_at_;
  Stage stage_ = Stage::kSilent;
  std::optional<Member> member_;
  /// The value of member_ before make_way().
  std::optional<Member> former_;
  Clock::time_point made_way_at_;
  bool is_client_ = false;
  /// Null if the caller has all permissions.
  std::unique_ptr<CallerRights> rights_;
  std::size_t requests_ = 0;
};

}  // namespace ticketd::net
