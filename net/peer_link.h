// The outgoing connection to one peer on one lane. Reconnects automatically.
#pragma once

#include <asio/ip/tcp.hpp>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "net/connection.h"
#include "net/pending_calls.h"
#include "net/security.h"
#include "net/transport_core.h"

namespace ticketd::net {

/// Dials one peer, and dials it again whenever the connection breaks. Queues messages, and matches
/// replies to calls. TransportCore owns one link for each peer and lane. Use only on the event
/// loop's thread.
class PeerLink : public ConnectionHandler, public std::enable_shared_from_this<PeerLink> {
 public:
  /// Additional queue space for small messages, so that a queue full of entries does not drop votes
  /// and heartbeats.
  static constexpr std::size_t kSmallReserve = 64 << 10;
  static constexpr std::size_t kPendingCallsMax = 100'000;
  /// A ServiceCall of this size is large. It is held back while kLargeBytesMax of such calls await
  /// their replies, so that small calls and Raft messages never queue behind many of them.
  static constexpr std::size_t kLargeCallBytes = 64 << 10, kLargeBytesMax = 2 << 20;
  static constexpr std::size_t kHeldCallsMax = 1'024;

  PeerLink(std::shared_ptr<TransportCore> core, Peer peer, Lane lane);

  const Peer& peer() const { return peer_; }
  bool is_ready() const { return state_ == State::kReady; }
  /// Returns true if the link is ready, and its data seems to arrive.
  bool is_healthy() const { return is_ready() && !connection_->is_stalling(); }
  /// Returns true if a new message would wait behind much data.
  bool is_congested() const { return is_ready() && connection_->outstanding() > kLargeCallBytes; }
  /// Returns true if an attempt that began at `time` or later has failed.
  bool has_failed_since(Clock::time_point time) const { return failed_dial_at_ >= time; }
  /// Returns the reason for the last failure. Cleared when the link becomes ready.
  const std::string& fault() const { return told_; }
  /// Returns true if the last attempt failed and the next one is not due yet.
  bool has_failed() const { return state_ == State::kWaiting; }
  /// See protection_of() in net/security.h. Requires is_ready().
  std::string protection() const { return protection_of(connection_->channel()); }
  /// Number of pending calls.
  std::size_t calls() const { return pending_.size() + held_.size(); }
  /// Takes over the counters of `before`, the link that this one replaces.
  void succeed(const PeerLink& before);
  /// Closes the connection, and handles that like a connection failure with the given reason.
  void break_off(const std::string& reason);
  /// Number of bytes in the queue.
  std::size_t queued_bytes() const;
  /// Number of bytes sent since this link was created.
  std::uint64_t sent_bytes() const {
    return sent_before_ + (connection_ ? connection_->written() : 0);
  }
  std::uint64_t messages_dropped() const { return dropped_; }

  /// Dials if an attempt is due. Call this after the transport has started, and again after this
  /// node's identity was set.
  void wake();
  /// Skips the backoff and dials now. Used, for example, when the peer has just connected to this
  /// node.
  void nudge();
  /// Dials the peer to check whether it is still alive, and calls TransportCore::lost() if it does
  /// not answer soon. Call this when the last connection with the peer has ended. That alone does
  /// not prove that the peer is down, because a proxy may have closed the connections.
  void check_peer();

  /// Queues a message. If the link is still connecting, the message waits, and is dropped if the
  /// attempt fails. If the queue is full, the new message is dropped. Dropping an older one would
  /// leave a gap, and the peer would reject all entries after it.
  template <class Message>
  void send(const Message& message, bool small) {
    const std::size_t queue_max =
        core_->options().max_queue_bytes + (small ? kSmallReserve : std::size_t{0});
    if (state_ == State::kClosed || !queue(message, queue_max)) {
      ++dropped_;
      core_->count_drop();
    }
  }
  void call(Call call, Clock::time_point deadline, PendingCalls::Done done);

  void sweep(Clock::time_point now);
  /// Closes the link permanently.
  void close();

 private:
  enum class State {
    /// Not connected, and no attempt is planned: the transport has not started, or the bulk lane
    /// has nothing to send.
    kRest,
    kResolving,
    kConnecting,
    /// Connected; Hello was sent.
    kHandshake,
    kReady,
    /// Waiting until retry_at_.
    kWaiting,
    kClosed,
  };

  struct HeldCall {
    ServiceCall call;
    Clock::time_point since, deadline;
    PendingCalls::Done done;
  };

  template <class Message>
  bool queue(const Message& message, std::size_t queue_max) {
    last_sent_ = Clock::now();
    if (state_ == State::kReady) {
      return connection_->send(message, queue_max);
    }
    const std::size_t before = backlog_.size();
    encode(message, backlog_);
    if (backlog_.size() > queue_max) {
      backlog_.resize(before);
      return false;
    }
    if (state_ == State::kRest) {
      dial();
    }
    return true;
  }

  void send_call(Call call, Clock::time_point deadline, PendingCalls::Done done);
  /// Sends the held calls that fit. Fails a held call if it is late, or if the link is down.
  void release_held(Clock::time_point now);
  bool has_stale_queue() const;
  void not_sent(PendingCalls::Done done);
  void refuse_as_busy(PendingCalls::Done done);

  // The steps of a connection attempt.
  void dial();
  void resolve();
  void resolved(Result<Endpoints> found);
  void resolved_late(Result<Endpoints> found);
  void connect_next();
  void connected();
  void welcomed(const Welcome& welcome);
  void refused(const Refused& refused);
  void answered(Response response);
  void handshake_timed_out();
  /// Tries the next endpoint, or schedules another attempt.
  void attempt_failed(const std::string& reason);
  void wait();
  /// Declares the peer lost if lost_at_ has passed.
  void give_up_peer(Clock::time_point now);
  void let_go();
  /// Logs a failure, unless the last logged failure had the same reason.
  void tell(const std::string& reason, const std::string& text);
  static void fail(TransportCore& core, std::vector<PendingCalls::Done> calls);

  void on_frame(Frame frame) override;
  void on_broken(const std::string& reason) override;
  std::string name() const;

  std::shared_ptr<TransportCore> core_;
  const Peer peer_;
  const Lane lane_;
  State state_ = State::kRest;
  /// Deadline of the current step of the attempt.
  Clock::time_point deadline_;
  /// The time limit of the last handshake, and the minimum for the next one.
  Clock::duration handshake_time_{}, next_handshake_time_{};
  /// Number of the current attempt. Late callbacks of earlier attempts are ignored.
  std::uint64_t attempt_ = 0;
  /// When the current attempt began, and the last one that failed.
  std::optional<Clock::time_point> dialed_at_, failed_dial_at_;
  Clock::time_point retry_at_;
  Clock::duration backoff_;
  /// Set by check_peer(). If the peer has not answered by this time, it counts as lost.
  std::optional<Clock::time_point> lost_at_;
  /// The last logged failure, to suppress repeats. Cleared when an attempt succeeds.
  std::string told_;

  /// The addresses from the latest lookup, starting with the one that worked most recently. The
  /// current attempt has already tried the first `next_` addresses.
  Endpoints endpoints_;
  std::size_t next_ = 0;
  bool resolving_ = false;
  /// Addresses from a lookup that took longer than the connection attempt. The next attempt uses
  /// them.
  std::optional<Endpoints> late_;
  std::optional<asio::ip::tcp::socket> socket_;
  /// The Hello that was sent in this attempt.
  Hello hello_;

  /// Raft messages to send once the link is ready.
  std::string backlog_;
  std::shared_ptr<Connection> connection_;
  /// Number of bytes sent on earlier connections.
  std::uint64_t sent_before_ = 0;
  std::uint64_t dropped_ = 0;
  /// When the last two connections were made.
  Clock::time_point ready_at_, ready_before_at_;
  Clock::time_point last_sent_;
  PendingCalls pending_;
  std::deque<HeldCall> held_;
  /// Size of the large calls that were sent, and whose callbacks have not run yet. Counted for
  /// each service, so that batches of takes cannot hold up the sessions of the tree.
  std::map<std::uint8_t, std::size_t> large_bytes_;
};

}  // namespace ticketd::net
