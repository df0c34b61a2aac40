// A simulated node's connections to its peers, with the same handshake, reconnects and backoff as
// net/.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/transport.h"
#include "tests/sim/node/network.h"

namespace ticketd::sim {

class SimulatedTransport : public net::Transport {
 public:
  /// Each start of the process creates a new SimulatedTransport.
  SimulatedTransport(Simulation& simulation, Process& process);

  void start(net::TransportEvents& events) { events_ = &events; }
  net::TransportEvents& events() { return *events_; }
  const std::optional<net::Hello>& self() const { return self_; }
  /// Returns how long a connection with the peer may make no progress before it breaks.
  Micros stall_limit(raft::MemberId peer) const;

  // --- Callbacks of Network ----------------------------------------------------------------------
  void welcomed(SessionId session, const net::Welcome& welcome);
  void refused(SessionId session, const net::Refused& refused);
  void broke(SessionId session);
  void received(raft::Envelope envelope);
  /// Call this when a connection from this peer has closed. Answers sent on it may be lost.
  void answers_lost(raft::MemberId peer);
  void ended(raft::MemberId peer);
  void lost(raft::MemberId peer);
  void answered(SessionId session, net::Response response);

  // --- net::Transport ----------------------------------------------------------------------------
  void set_self(net::Hello prototype) override { self_ = std::move(prototype); }
  void set_peers(std::vector<net::Peer> peers) override;
  void send(const raft::Envelope& envelope) override;
  void send(raft::MemberId to, const net::MemberStatus& status) override;
  bool is_connected(raft::MemberId peer) const override;
  void call(raft::MemberId to, net::Call call, raft::Micros timeout,
            std::function<void(net::CallResult)> done) override;
  bool has_failed_to_dial(raft::MemberId peer, raft::Micros within) const override;
  void close() override;

 private:
  struct Pending {
    std::uint64_t id = 0;
    std::function<void(net::CallResult)> done;
  };
  struct Waiting {
    Lane lane;
    std::string frame;
  };
  struct Link {
    enum class State : std::uint8_t { kWaiting, kGreeting, kReady };
    net::Peer peer;
    State state = State::kWaiting;
    SessionId session = 0;
    /// In state kGreeting: when the attempt times out. In state kWaiting: when to dial again.
    Micros until = 0;
    Micros backoff = 0;
    /// When the current attempt began, and the last one that failed, by the process's clock.
    std::optional<raft::Time> dialed_at, failed_dial_at;
    /// The time at which the peer will count as dead unless it reconnects. Set when its last
    /// connection closes.
    std::optional<Micros> lost_at;
    /// When the network cut the link. Set only in state kReady, while the link is cut.
    std::optional<Micros> stalled_since;
    /// Frames to send once the link is ready, at most kMaxBacklog.
    std::vector<Waiting> backlog;
    std::vector<Pending> pending;
  };
  static constexpr std::size_t kMaxBacklog = 64;

  template <class Message>
  void send(raft::MemberId to, Lane lane, const Message& message);
  Link* find(raft::MemberId member);
  Link* find_session(SessionId session);
  bool has_connection(raft::MemberId peer) const;
  raft::Micros dial_timeout() const;
  raft::Micros round_trip_to(const std::string& address) const;
  void dial(Link& link);
  void lose_at(Link& link, Micros lost_at);
  void watch(const Link& link);
  void attempt_failed(Link& link);
  bool is_stalled(Link& link);
  bool is_congested(raft::MemberId peer);
  void fail(std::vector<Pending> pending);
  void fail_later(std::function<void(net::CallResult)> done, net::CallResult why);
  void later(std::function<void()> action);

  Simulation& simulation_;
  Process& process_;
  net::TransportEvents* events_ = nullptr;
  std::optional<net::Hello> self_;
  std::vector<Link> links_;
  /// Callbacks of failed calls that have not run yet. Each runs in its own event, or in close().
  std::map<std::uint64_t, std::function<void()>> failed_;
  std::uint64_t last_failed_ = 0;
  std::uint64_t last_call_ = 0;
  /// The highest number used in a net::CallId so far.
  std::uint64_t last_number_ = 0;
  bool closed_ = false;
};

}  // namespace ticketd::sim
