#include "net/peer_link.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/memory.h"
#include "base/text/format.h"

namespace ticketd::net {

using asio::ip::tcp;

namespace {

constexpr std::chrono::milliseconds kFirstBackoff{10};
/// Size of a read. Responses are small, so one read receives many of them.
constexpr std::size_t kLinkReadBytes = 16 << 10;

std::string text_of(raft::MemberId id) {
  std::ostringstream out;
  out << id;
  return std::move(out).str();
}

}  // namespace

PeerLink::PeerLink(std::shared_ptr<TransportCore> core, Peer peer, Lane lane)
    : core_(std::move(core)), peer_(std::move(peer)), lane_(lane), backoff_(kFirstBackoff) {}

std::string PeerLink::name() const {
  return formatted("member {} at {}", text_of(peer_.id), peer_.address);
}

std::size_t PeerLink::queued_bytes() const {
  return backlog_.size() + (connection_ ? connection_->unsent() : 0);
}

void PeerLink::wake() {
  if (state_ == State::kRest && (lane_ == Lane::kControl || !backlog_.empty())) {
    dial();
  }
}

void PeerLink::nudge() {
  // Keep the backoff after two connections in a short time. Otherwise two peers whose connections
  // keep breaking would make each other reconnect in a tight loop.
  if (state_ == State::kWaiting && Clock::now() - ready_before_at_ > core_->election_timeout()) {
    state_ = State::kRest;
    wake();
  }
}

void PeerLink::check_peer() {
  lost_at_ = Clock::now() + core_->election_timeout() / 8 + 2 * core_->margin(peer_.id);
  nudge();
}

void PeerLink::give_up_peer(Clock::time_point now) {
  if (lost_at_ && now >= *lost_at_) {
    lost_at_.reset();
    core_->lost(peer_.id);
  }
}

// --- Connecting ----------------------------------------------------------------------------------

void PeerLink::dial() {
  if (core_->events() == nullptr || core_->self() == nullptr) {
    return;  // wake() tries again when the transport has started and has an identity
  }
  hello_ = *core_->self();
  hello_.to = peer_.id;
  hello_.lane = lane_;
  state_ = State::kResolving;
  dialed_at_ = Clock::now();
  deadline_ = Clock::now() + core_->election_timeout();
  resolve();
}

void PeerLink::resolve() {
  if (lost_at_ && !endpoints_.empty()) {
    next_ = 0;
    return connect_next();  // reuse the known addresses, because a name lookup may be too slow
  }
  const Result<Address> address = parse_address(peer_.address);
  if (!address) {
    return resolved(address.error());
  }
  if (const auto literal = literal_endpoint(*address)) {
    return resolved(Endpoints{in_zone_of(core_->options().host, *literal)});
  }
  if (late_) {
    return resolved(*std::exchange(late_, std::nullopt));
  }
  if (resolving_) {
    return;  // a name lookup is already running, so wait for its result
  }
  resolving_ = true;
  core_->resolve(*address, [link = weak_from_this()](Result<Endpoints> found) {
    if (const std::shared_ptr<PeerLink> self = link.lock()) {
      self->resolving_ = false;
      if (self->state_ == State::kResolving) {
        self->resolved(std::move(found));
      } else {
        self->resolved_late(std::move(found));
      }
    }
  });
}

/// Saves the result of a name lookup that finished too late for its connection attempt. The next
/// attempt uses this result, so that the peer is reachable even if all lookups are slow.
void PeerLink::resolved_late(Result<Endpoints> found) {
  if (!found || found->empty() || state_ == State::kReady || state_ == State::kClosed) {
    return;
  }
  late_ = std::move(*found);
  if (state_ == State::kWaiting && endpoints_.empty()) {
    retry_at_ = Clock::now();  // retry now that there is an address
  }
}

/// If the lookup fails, uses the addresses from the last successful one.
void PeerLink::resolved(Result<Endpoints> found) {
  if (found) {
    const Endpoints before = std::move(endpoints_);
    endpoints_ = std::move(*found);
    if (!before.empty()) {
      std::stable_partition(endpoints_.begin(), endpoints_.end(),
                            [&before](const tcp::endpoint& each) { return each == before[0]; });
    }
  }
  next_ = 0;
  if (endpoints_.empty()) {
    return attempt_failed(found ? "the host name does not resolve to an address"
                                : found.error().message);
  }
  connect_next();
}

void PeerLink::connect_next() {
  const tcp::endpoint endpoint = endpoints_[next_++];
  state_ = State::kConnecting;
  deadline_ = Clock::now() + core_->election_timeout() + core_->margin(peer_.id);
  socket_.emplace(core_->loop());
  socket_->async_connect(
      endpoint, [self = shared_from_this(), attempt = ++attempt_](const asio::error_code& error) {
        if (self->state_ != State::kConnecting || self->attempt_ != attempt) {
          return;
        }
        if (error) {
          if (self->lost_at_) {
            // Nothing accepts connections at this address, so declare the peer lost right away.
            self->lost_at_ = Clock::now();
          }
          return self->attempt_failed(error.message());
        }
        self->connected();
      });
}

void PeerLink::connected() {
  asio::error_code error;
  if (socket_->local_endpoint(error) == socket_->remote_endpoint(error)) {
    // The socket has connected to itself. TCP allows this if nothing listens on a local port and
    // the kernel picks that same port as the source port.
    return attempt_failed("connection refused");
  }
  connection_ =
      std::make_shared<Connection>(std::move(*socket_), core_->ready_set(), Expected::kHelloAnswer,
                                   core_->stall_limit(peer_.id), core_->warnings());
  socket_.reset();
  state_ = State::kHandshake;
  Clock::duration usual = core_->election_timeout() + core_->margin(peer_.id);
  if (core_->security().dials_tls()) {
    usual += core_->election_timeout();  // TLS takes a round trip of its own
    connection_->dial_tls(core_->security().dial(peer_.address), core_->handshakes());
  }
  handshake_time_ = std::max(usual, std::exchange(next_handshake_time_, {}));
  deadline_ = Clock::now() + handshake_time_;
  connection_->start(shared_from_this());
  connection_->send(hello_, kHandshakeBytesMax);
}

void PeerLink::welcomed(const Welcome& welcome) {
  if (welcome.cluster_id != hello_.cluster_id || welcome.self != peer_.id) {
    return attempt_failed(
        formatted("a different node answers at this address: member {} of cluster {}",
                  text_of(welcome.self), welcome.cluster_id));
  }
  lost_at_.reset();
  state_ = State::kReady;
  ready_before_at_ = ready_at_;
  ready_at_ = last_sent_ = Clock::now();
  std::swap(endpoints_[0], endpoints_[next_ - 1]);
  told_.clear();
  late_.reset();
  if (lane_ == Lane::kControl) {
    const bool has_tls = connection_->channel() != nullptr;
    const LogEvent event("member_connected", {{"peer", peer_.id.node.value}});
    logger::info("connected to {}{}", name(), has_tls ? " by TLS with " + protection() : "");
  }
  connection_->expect(lane_ == Lane::kControl ? Expected::kControlResponses : Expected::kResponses,
                      kLinkReadBytes);
  core_->is_ready(*this);
  if (!backlog_.empty()) {
    connection_->send_encoded(backlog_);
    clear_keeping(backlog_, 0);
  }
}

void PeerLink::refused(const Refused& refused) {
  // Only a peer that this node would accept as a member can fence it.
  Refused trusted = refused;
  if (!core_->security().is_member(connection_->channel(), peer_.address)) {
    trusted.introduction.reset();
  }
  const bool another = refused.reason == Refused::Reason::kWrongCluster ||
                       refused.reason == Refused::Reason::kWrongMember;
  if (another && next_ < endpoints_.size()) {
    attempt_failed(refused.message);  // try the host's other addresses
    if (trusted.introduction) core_->events()->on_refused(peer_.id, trusted);
    return;
  }
  let_go();
  backlog_.clear();
  // Do not warn about a peer that is still starting, because it will be ready soon.
  if (refused.reason != Refused::Reason::kStarting) {
    tell(refused.message, formatted("{} refused the connection: {}", name(), refused.message));
  }
  wait();
  core_->events()->on_refused(peer_.id, trusted);
}

/// An overloaded peer may be slow every time, and each new connection begins at the end of its
/// backlog. So the next handshake gets more time.
void PeerLink::handshake_timed_out() {
  next_handshake_time_ = std::min(2 * handshake_time_, core_->options().handshake_time);
  attempt_failed("the handshake timed out");
}

void PeerLink::attempt_failed(const std::string& reason) {
  socket_.reset();
  let_go();
  if (next_ < endpoints_.size()) {
    return connect_next();
  }
  tell(reason, formatted("cannot reach {}: {}", name(), reason));
  const bool lost = !backlog_.empty();
  backlog_.clear();
  wait();
  // If messages on the bulk lane were dropped, report the peer as unreachable. A lost snapshot
  // chunk is then resent without a long timeout. The control lane needs no report here: it has
  // already reported its disconnection, and its messages are resent soon anyway.
  if (lost && lane_ == Lane::kBulk) {
    core_->later([self = shared_from_this()] {
      if (self->state_ != State::kClosed && self->core_->events() != nullptr) {
        self->core_->events()->on_unreachable(self->peer_.id);
      }
    });
  }
}

void PeerLink::tell(const std::string& reason, const std::string& text) {
  if (told_ != reason) {
    told_ = reason;
    core_->warnings()->warn(name() + ": " + reason, text);
  }
}

/// Waits for a random time between 50% and 100% of the backoff, so that peers do not all reconnect
/// at once. The wait is at most half an election timeout, so that a restarted peer is reconnected
/// in time for the next election.
void PeerLink::wait() {
  const Clock::duration longest = core_->election_timeout() / 2 - core_->sweep_interval();
  const Clock::duration full = std::min<Clock::duration>(backoff_, longest);
  const auto half = static_cast<std::uint64_t>(full.count() / 2);
  state_ = State::kWaiting;
  failed_dial_at_ = dialed_at_;
  retry_at_ = Clock::now() + full / 2 +
              Clock::duration(static_cast<Clock::rep>(core_->random().between(0, half)));
  backoff_ = std::min<Clock::duration>(backoff_ * 2, longest);
  give_up_peer(Clock::now());
}

// --- Connected -----------------------------------------------------------------------------------

void PeerLink::on_frame(Frame frame) {
  if (core_->events() == nullptr) {
    return;
  }
  if (auto* response = std::get_if<Response>(&frame)) {
    return answered(std::move(*response));
  }
  if (auto* message = std::get_if<raft::Message>(&frame)) {
    return core_->events()->on_message({peer_.id, hello_.from, std::move(*message)});
  }
  if (const auto* welcome = std::get_if<Welcome>(&frame)) {
    return welcomed(*welcome);
  }
  const auto* refusal = std::get_if<Refused>(&frame);
  ENSURE_MSG(refusal != nullptr, "the decoder accepted an unexpected frame");
  refused(*refusal);
}

void PeerLink::on_broken(const std::string& reason) {
  // An older release closes the connection when it reads our Hello, so it has never welcomed us.
  const bool may_be_older = ready_at_ == Clock::time_point() && !connection_->is_in_tls_handshake();
  let_go();
  if (state_ != State::kReady) {
    return attempt_failed(reason + (may_be_older ? " (" + std::string(kUpgradeAdvice) + ")" : ""));
  }
  tell(reason, formatted("lost the connection to {}: {}", name(), reason));
  // The backoff keeps growing if connections break right after they are made.
  if (Clock::now() - ready_at_ > core_->election_timeout()) {
    backoff_ = kFirstBackoff;
  }
  wait();
  fail(*core_, pending_.take_all());
  core_->events()->on_unreachable(peer_.id);
  if (lane_ == Lane::kControl) {
    core_->disconnected(peer_.id);
  }
}

void PeerLink::sweep(Clock::time_point now) {
  give_up_peer(now);
  switch (state_) {
    case State::kRest:
    case State::kClosed:
      return;
    case State::kResolving:
      return now >= deadline_ ? resolved(Error{"the host name is still being resolved"}) : void();
    case State::kConnecting:
      return now >= deadline_ ? attempt_failed("the connection timed out") : void();
    case State::kHandshake:
      return now >= deadline_ ? handshake_timed_out() : connection_->sweep(now);
    case State::kWaiting:
      if (now >= retry_at_) {
        state_ = State::kRest;
        wake();
      }
      return;
    case State::kReady:
      break;
  }
  // Close an idle bulk connection before the peer times it out, so that neither side reports a
  // failure. Also close the connection if it uses outdated TLS settings.
  if (lane_ == Lane::kBulk &&
      (now - last_sent_ > to_duration(core_->options().idle_timeout) / 2 ||
       protection() != core_->security().outgoing_protection()) &&
      connection_->unsent() == 0 &&
      unacknowledged_bytes(connection_->socket().descriptor()).value_or(0) == 0) {
    let_go();
    state_ = State::kRest;
    return;
  }
  fail(*core_, pending_.take_expired(now));
  release_held(Clock::now());
  connection_->set_stall_limit(core_->stall_limit(peer_.id));
  connection_->sweep(now);
}

void PeerLink::succeed(const PeerLink& before) {
  sent_before_ += before.sent_bytes();
  dropped_ += before.messages_dropped();
}

void PeerLink::break_off(const std::string& reason) {
  connection_->close();
  on_broken(reason);
}

void PeerLink::let_go() {
  if (connection_) {
    connection_->close();
    sent_before_ += connection_->written();
    connection_.reset();
  }
}

void PeerLink::close() {
  state_ = State::kClosed;
  lost_at_.reset();
  socket_.reset();
  backlog_.clear();
  let_go();
  fail(*core_, pending_.take_all());
  release_held(Clock::now());
}

}  // namespace ticketd::net
