// The implementation of TcpTransport: outgoing connections (PeerLink), accepted ones (Session), and
// their shared state.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "base/random.h"
#include "net/clock.h"
#include "net/security.h"
#include "net/io/listener.h"
#include "net/io/ready_set.h"
#include "net/sockets.h"
#include "net/tcp_transport.h"
#include "net/tls/handshakes.h"
#include "net/warnings.h"

namespace ticketd::net {

class PeerLink;
class Session;

/// Owns all connections of the peer port. Pending Asio handlers may keep this object alive longer
/// than its owner does; after close() they do nothing.
class TransportCore final : public TcpTransport,
                            public std::enable_shared_from_this<TransportCore> {
 public:
  /// Number of accepted connections that are reserved for members, so that clients cannot lock them
  /// out.
  static constexpr std::size_t kMemberReserve = 2 * raft::Configuration::kMaxMembers;
  /// Maximum number of extra connections that are still in their handshake. At this limit, the
  /// transport finds the largest Session::Crowd of such connections and closes its oldest one. So a
  /// connection flood can slightly delay a member, but cannot lock it out.
  static constexpr std::size_t kUnknownConnectionsMax = 64;

  TransportCore(asio::io_context& loop, TcpOptions options);
  ~TransportCore() override;
  Status listen();

  // --- TcpTransport ------------------------------------------------------------------------------
  std::uint16_t port() const override;
  void answer_probes(std::function<Probed(const Probe&)> probed) override;
  void turn_away() override;
  void start(TransportEvents& events) override;
  void set_self(Hello prototype) override;
  void set_peers(std::vector<Peer> peers) override;
  void send(const raft::Envelope& envelope) override;
  void send(raft::MemberId to, const MemberStatus& status) override;
  bool is_connected(raft::MemberId peer) const override;
  void call(raft::MemberId to, Call call, raft::Micros timeout,
            std::function<void(CallResult)> done) override;
  std::string unreachable(raft::MemberId peer) const override;
  bool has_failed_to_dial(raft::MemberId peer, raft::Micros within) const override;
  void set_security(Security security) override;
  std::optional<TlsReport> tls_report() const override;
  void close() override;
  TransportCounters counters() const override;
  PeerCounters counters(raft::MemberId peer) const override;

  // --- For PeerLink and Session ------------------------------------------------------------------
  asio::io_context& loop() { return loop_; }
  const std::shared_ptr<io::ReadySet>& ready_set() const { return ready_set_; }
  const TcpOptions& options() const { return options_; }
  Clock::duration election_timeout() const { return to_duration(options_.election_timeout); }
  /// See TransportEvents::margin().
  Clock::duration margin(raft::MemberId peer) const {
    return to_duration(events_ != nullptr ? events_->margin(peer) : 0);
  }
  /// Lets TCP send a packet several times, because a new connection starts a long message over.
  Clock::duration stall_limit(raft::MemberId peer) const {
    return election_timeout() + 4 * margin(peer);
  }
  /// Interval between two calls of sweep(), which checks all deadlines. A small fraction of the
  /// election timeout.
  Clock::duration sweep_interval() const;
  Random& random() { return random_; }
  const std::shared_ptr<Warnings>& warnings() const { return warnings_; }
  const Security& security() const { return security_; }
  tls::Handshakes& handshakes() { return *handshakes_; }
  /// Null before start() and after close().
  TransportEvents* events() { return events_; }
  /// Null until set_self().
  const Hello* self() const { return self_ ? &*self_ : nullptr; }
  /// Returns true if the transport has started and set_self() was called, so that members and
  /// clients are accepted.
  bool knows_itself() const { return self_ && events_ != nullptr; }
  bool is_open() const { return !closed_; }
  /// Returns the answer to a Probe, or nullopt if this node does not answer Probes.
  std::optional<Probed> probed(const Probe& probe) const {
    return probed_ ? std::optional(probed_(probe)) : std::nullopt;
  }

  /// Calls `event` from the loop, or from close() if that comes first. Use this for callbacks, so
  /// that the transport never reenters its owner.
  void later(std::function<void()> event);
  /// Resolves a name. `done` runs on the loop, and never after close().
  void resolve(const Address& address, std::function<void(Result<Endpoints>)> done);

  /// Returns true if there is room for this member's connection. If the new connection replaces an
  /// older one, the older one does not count toward the limit.
  bool has_room_for(const Hello& hello) const;
  bool has_room_for_client() const;
  /// Call this when a member has completed its handshake. The new connection replaces the member's
  /// older one on the same lane.
  void welcomed(const std::shared_ptr<Session>& session);
  void ended(const std::shared_ptr<Session>& session);
  /// Call this when a connection with that member has ended. If no other connection with the member
  /// remains, dials the member, and notifies the owner if there is no answer.
  void disconnected(raft::MemberId peer);
  /// Call this when a member does not answer. Notifies the owner in the next turn of the event
  /// loop, unless there is a connection with the member by then.
  void lost(raft::MemberId peer);
  /// Call this when a link is ready.
  void is_ready(PeerLink& link);
  void note_mismatch(const std::string& caller) const {
    if (events_ == nullptr) options().on_early_mismatch(caller);
  }
  void count_drop() { ++counters_.messages_dropped; }

 private:
  struct Links {
    std::shared_ptr<PeerLink> control;
    std::shared_ptr<PeerLink> bulk;
    /// The peer's own control connection, as acknowledge() last found it. May be outdated.
    std::weak_ptr<Session> incoming;
    /// Bytes that acknowledge() has sent.
    std::uint64_t acknowledgment_bytes = 0;
  };
  /// Shared with threads that resolve names, because they may outlive the loop.
  struct Mailbox {
    std::mutex mutex;
    asio::io_context* loop = nullptr;
  };

  void schedule_sweep();
  void sweep();
  void run_later();
  void retire(Links& links);
  PeerLink* control_link(raft::MemberId to);
  /// Returns true if there is a connection on the control lane with that peer, in either direction.
  bool has_connection(raft::MemberId peer);

  // Defined in transport_sessions.cpp.
  void accepted(asio::ip::tcp::socket socket);
  void limit_unknown_connections();
  bool acknowledge(Links& links, const raft::Envelope& envelope);

  // The functions below replace open connections after the security settings have changed. They are
  // defined in transport_renewal.cpp.
  void renew(Clock::time_point now);
  void begin_renewal(Clock::time_point now);
  void follow_renewal(Clock::time_point now);
  void close_unprotected();

  asio::io_context& loop_;
  const TcpOptions options_;
  Random random_;
  std::shared_ptr<Warnings> warnings_ = std::make_shared<Warnings>();
  std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
  asio::steady_timer sweep_timer_;
  bool closed_ = false;

  TransportEvents* events_ = nullptr;
  std::function<Probed(const Probe&)> probed_;
  bool accepts_ = false;
  std::optional<Hello> self_;
  std::shared_ptr<io::Listener> listener_;
  std::shared_ptr<io::ReadySet> ready_set_;
  std::map<raft::MemberId, Links> links_;
  std::unordered_set<std::shared_ptr<Session>> sessions_;

  Security security_;
  /// Runs the TLS handshakes of the peer port. Client ports use a separate thread, so that clients
  /// do not delay members. Null after close().
  std::unique_ptr<tls::Handshakes> handshakes_;
  /// A control link that is still connecting. Once ready, it replaces the current link to the same
  /// peer. Null if no renewal is in progress.
  std::shared_ptr<PeerLink> successor_;
  /// Links that were replaced, but still wait for replies.
  std::vector<std::shared_ptr<PeerLink>> former_links_;
  /// The peer whose link was renewed last. Renewal continues with the next peer.
  raft::MemberId renewed_last_;
  Clock::time_point next_renewal_;
  Clock::time_point renewals_end_ = Clock::time_point::max();

  std::deque<std::function<void()>> later_;
  bool later_posted_ = false;
  TransportCounters counters_;
};

}  // namespace ticketd::net
