// Transports on loopback sockets, and bare sockets that play misbehaving peers.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/clock.h"
#include "net/tcp_transport.h"
#include "net/wire/codec.h"
#include "net/wire/frame_decoder.h"

namespace ticketd::net {

inline constexpr std::uint64_t kCluster = 42;
inline constexpr raft::Micros kElectionTimeout = 200'000;

inline raft::MemberId member(std::uint64_t node, std::uint64_t incarnation = 1) {
  return {raft::NodeId(node), raft::Incarnation(incarnation)};
}

/// Returns a message that contains `number`, so that number_of() can recognize it.
inline raft::Message numbered(std::uint64_t number) {
  return raft::HeartbeatRequest{raft::Term(1), raft::Index(0), number};
}
std::uint64_t number_of(const raft::Envelope& envelope);

/// Returns an AppendRequest with one entry of `bytes` bytes.
raft::Message large(std::size_t bytes, std::uint64_t index = 1);
raft::Message chunk(std::uint64_t offset, std::size_t bytes = 100);

/// Runs the loop until the condition holds. Returns false if that takes longer than ten seconds.
bool run_until(asio::io_context& loop, const std::function<bool()>& condition);
/// Runs the loop for this long, to check that something does not happen.
void run_for(asio::io_context& loop, Clock::duration span);
/// Returns the time that this thread has spent in run_until(), counting at most 1 ms for each turn.
/// Use it for upper bounds: it includes the wait for a timer, but not a pause of the process.
Clock::duration loop_time();

std::string address_of(std::uint16_t port, const std::string& host = "127.0.0.1");

/// A member with a transport. Records all events.
class TestNode : public TransportEvents {
 public:
  explicit TestNode(asio::io_context& loop, std::uint64_t node, TcpOptions options = defaults());

  static TcpOptions defaults();

  TcpTransport& transport() { return *transport_; }
  raft::MemberId id() const { return id_; }
  std::uint16_t port() const { return transport_->port(); }
  Peer as_peer() const { return {id_, address_of(port())}; }
  Hello hello() const;
  void connect_to(const TestNode& other) { transport_->set_peers({other.as_peer()}); }
  void send(raft::MemberId to, raft::Message message) {
    transport_->send(raft::Envelope{id_, to, std::move(message)});
  }
  /// Closes the transport, which frees the port.
  void stop() { transport_.reset(); }
  bool ready(std::size_t connections = 1) const {
    return transport_->counters().dialed_connections == connections;
  }

  void on_message(raft::Envelope envelope) override;
  void on_status(raft::MemberId from, const MemberStatus& status) override;
  void on_receiving(raft::MemberId /*peer*/, std::size_t bytes) override { streamed += bytes; }
  void on_suspected(raft::MemberId peer) override { suspected.push_back(peer); }
  void on_unreachable(raft::MemberId peer) override;
  void on_answers_lost(raft::MemberId peer) override;
  void on_disconnected(raft::MemberId peer) override;
  void on_request(Call call, Responder respond) override;
  std::optional<Refused> check_hello(const Hello& hello) override;
  void on_refused(raft::MemberId peer, const Refused& refused) override;
  raft::Micros margin(raft::MemberId /*peer*/) const override { return peers_margin; }

  std::vector<raft::Envelope> messages, overtakers;
  raft::Micros peers_margin = 0;
  std::vector<std::pair<raft::MemberId, MemberStatus>> statuses;
  std::size_t streamed = 0;
  std::vector<raft::MemberId> suspected;
  std::vector<raft::MemberId> unreachable;
  std::vector<raft::MemberId> answers_lost;
  std::vector<raft::MemberId> disconnected;
  std::vector<Hello> hellos;
  std::vector<Refused> refusals;
  std::vector<std::pair<Call, Responder>> requests;
  /// What check_hello() returns.
  std::optional<Refused> refusal;
  /// Called at every event.
  std::function<void()> on_event = [] {};
  /// If set, answers requests immediately.
  std::function<Reply(const Call&)> answer;

 private:
  raft::MemberId id_;
  std::shared_ptr<TcpTransport> transport_;
};

/// One end of a connection, controlled by the test.
class BareSocket {
 public:
  explicit BareSocket(asio::ip::tcp::socket socket, Expected expected = Expected::kHelloAnswer);
  static BareSocket dial(asio::io_context& loop, std::uint16_t port);

  void write(std::string_view bytes);
  void write(const Frame& frame, std::uint8_t version = kProtocolVersion);
  void expect(Expected expected) { decoder_.expect(expected); }
  /// Reads the available data, up to `max` bytes. Never blocks.
  void read(std::size_t max = 1 << 20);
  /// Returns the next received frame, if any.
  std::optional<Frame> next();
  /// The protocol version of the frame that next() has returned last.
  std::uint8_t version() const { return decoder_.version(); }
  bool is_closed();
  std::size_t bytes_read() const { return bytes_read_; }
  void close() { socket_.close(); }

 private:
  asio::ip::tcp::socket socket_;
  FrameDecoder decoder_;
  bool closed_ = false;
  std::size_t bytes_read_ = 0;
};

/// Listens, and leaves the accepted connections to the test.
class BareListener {
 public:
  /// `receive_bytes` sets the receive buffer of accepted sockets, unless it is 0.
  explicit BareListener(asio::io_context& loop, int receive_bytes = 0);

  std::uint16_t port() const { return port_; }
  /// Returns a new connection, if any.
  std::optional<BareSocket> accept();
  /// Waits for a connection and its Hello, and answers with `welcome`.
  std::optional<BareSocket> welcome(asio::io_context& loop, const Welcome& welcome);

 private:
  asio::ip::tcp::acceptor acceptor_;
  std::uint16_t port_;
};

inline const Welcome kWelcome{kCluster, member(2), 1, raft::Index(1)};

}  // namespace ticketd::net
