#include "net/transport_core.h"

#include <algorithm>
#include <asio/post.hpp>
#include <utility>

#include "base/check.h"
#include "net/peer_link.h"
#include "net/session.h"

namespace ticketd::net {

namespace {

/// Returns true for messages without entries or snapshot data.
bool is_small(const raft::Message& message) {
  if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
    return append->entries.empty();
  }
  return !std::holds_alternative<raft::SnapshotRequest>(message);
}

}  // namespace

TransportCore::TransportCore(asio::io_context& loop, TcpOptions options)
    : loop_(loop),
      options_(std::move(options)),
      random_(options_.seed),
      sweep_timer_(loop),
      security_(options_.security),
      handshakes_(std::make_unique<tls::Handshakes>(
          [&loop](std::function<void()> job) { asio::post(loop, std::move(job)); })) {
  mailbox_->loop = &loop;
  ENSURE(security_.callers == nullptr || options_.rights_of);
}

TransportCore::~TransportCore() = default;

Status TransportCore::listen() {
  auto listener = io::Listener::open(loop_, {"peer", options_.host, options_.port});
  if (!listener) {
    return listener.error();
  }
  auto ready_set = io::ReadySet::open(loop_);
  if (!ready_set) {
    return ready_set.error();
  }
  listener_ = std::move(*listener);
  ready_set_ = std::move(*ready_set);
  return {};
}

std::uint16_t TransportCore::port() const { return listener_->port(); }

void TransportCore::answer_probes(std::function<Probed(const Probe&)> probed) {
  probed_ = std::move(probed);
  turn_away();
}

void TransportCore::turn_away() {
  if (std::exchange(accepts_, true)) {
    return;
  }
  ready_set_->start();
  listener_->start([core = weak_from_this()](asio::ip::tcp::socket socket) {
    if (const auto self = core.lock()) {
      self->accepted(std::move(socket));
    }
  });
  schedule_sweep();
}

void TransportCore::start(TransportEvents& events) {
  ENSURE(events_ == nullptr && !closed_);
  events_ = &events;
  turn_away();
  for (auto& [id, links] : links_) {
    links.control->wake();
    links.bulk->wake();
  }
}

// --- Peers ---------------------------------------------------------------------------------------

void TransportCore::set_self(Hello prototype) {
  const bool first = !self_.has_value();
  self_ = std::move(prototype);
  if (first) {
    for (auto& [id, links] : links_) {
      links.control->wake();
      links.bulk->wake();
    }
  }
}

void TransportCore::retire(Links& links) {
  const bool was_ready = links.control->is_ready() || links.bulk->is_ready();
  links.control->close();
  links.bulk->close();
  if (was_ready) {
    later([this, id = links.control->peer().id] {
      // Do not report a peer that has been removed in the meantime.
      if (events_ != nullptr && links_.contains(id)) {
        events_->on_unreachable(id);
      }
    });
  }
}

void TransportCore::set_peers(std::vector<Peer> peers) {
  if (closed_) {
    return;
  }
  std::map<raft::MemberId, Links> before = std::move(links_);
  links_.clear();
  for (Peer& peer : peers) {
    if ((self_ && peer.id == self_->from) || links_.contains(peer.id)) {
      continue;
    }
    const auto known = before.find(peer.id);
    if (known != before.end() && known->second.control->peer() == peer) {
      links_.insert(before.extract(known));
      continue;
    }
    Links links;
    links.control = std::make_shared<PeerLink>(shared_from_this(), peer, Lane::kControl);
    links.bulk = std::make_shared<PeerLink>(shared_from_this(), peer, Lane::kBulk);
    links.control->wake();
    links_.emplace(peer.id, std::move(links));
  }
  for (auto& [id, links] : before) {
    retire(links);
  }
  // Close connections from removed peers. When these peers connect again, they are told that they
  // were removed.
  std::erase_if(sessions_, [this](const std::shared_ptr<Session>& session) {
    const auto& member = session->member();
    const bool is_gone = member && !links_.contains(member->id);
    if (is_gone) {
      session->close();
    }
    return is_gone;
  });
  for (const auto& [id, links] : before) {
    disconnected(id);
  }
}

PeerLink* TransportCore::control_link(raft::MemberId to) {
  const auto found = links_.find(to);
  return found == links_.end() ? nullptr : found->second.control.get();
}

void TransportCore::send(const raft::Envelope& envelope) {
  const auto found = links_.find(envelope.to);
  if (found == links_.end()) {
    count_drop();
    return;
  }
  Links& links = found->second;
  if (std::holds_alternative<raft::AppendResponse>(envelope.message) &&
      acknowledge(links, envelope)) {
    return;
  }
  const bool bulk = std::holds_alternative<raft::SnapshotRequest>(envelope.message);
  PeerLink& link = bulk ? *links.bulk : *links.control;
  link.send(envelope.message, is_small(envelope.message));
  if (std::holds_alternative<raft::HeartbeatRequest>(envelope.message) && link.is_congested()) {
    links.bulk->send(envelope.message, true);  // see raft::Envelope::has_overtaken
  }
}

void TransportCore::send(raft::MemberId to, const MemberStatus& status) {
  if (PeerLink* link = control_link(to)) {
    if (link->is_ready()) link->send(status, true);
  } else {
    count_drop();
  }
}

bool TransportCore::is_connected(raft::MemberId peer) const {
  const auto found = links_.find(peer);
  return found != links_.end() && found->second.control->is_ready();
}

void TransportCore::call(raft::MemberId to, Call call, raft::Micros timeout,
                         std::function<void(CallResult)> done) {
  if (PeerLink* link = control_link(to)) {
    // Limit the timeout to a day, so that the deadline cannot overflow.
    const Clock::duration bounded = std::min<Clock::duration>(
        to_duration(std::min<raft::Micros>(timeout, 86'400'000'000)), std::chrono::hours(24));
    return link->call(std::move(call), Clock::now() + bounded, std::move(done));
  }
  later([done = std::move(done)] { done(CallFailure::kNotSent); });
}

std::string TransportCore::unreachable(raft::MemberId peer) const {
  const auto found = links_.find(peer);
  return found == links_.end() ? std::string() : found->second.control->fault();
}

bool TransportCore::has_failed_to_dial(raft::MemberId peer, raft::Micros within) const {
  const auto found = links_.find(peer);
  return found != links_.end() &&
         found->second.control->has_failed_since(Clock::now() - to_duration(within));
}

// --- Lost peers ----------------------------------------------------------------------------------

bool TransportCore::has_connection(raft::MemberId peer) {
  const PeerLink* link = control_link(peer);
  return (link != nullptr && link->is_ready()) ||
         std::any_of(sessions_.begin(), sessions_.end(),
                     [peer](const std::shared_ptr<Session>& session) {
                       const auto& member = session->member();
                       return member && member->id == peer && member->lane == Lane::kControl;
                     });
}

void TransportCore::disconnected(raft::MemberId peer) {
  later([this, peer] {
    if (events_ == nullptr || has_connection(peer)) {
      return;
    }
    if (PeerLink* link = control_link(peer)) {
      link->check_peer();
      events_->on_suspected(peer);
    } else {
      lost(peer);
    }
  });
}

void TransportCore::lost(raft::MemberId peer) {
  later([this, peer] {
    if (events_ == nullptr || has_connection(peer)) {
      return;
    }
    // Close the peer's bulk connection too. Otherwise data that is still buffered there could make
    // a dead leader look alive.
    std::erase_if(sessions_, [peer](const std::shared_ptr<Session>& session) {
      const bool left = session->member() && session->member()->id == peer;
      if (left) {
        session->close();
      }
      return left;
    });
    events_->on_disconnected(peer);
  });
}

// --- Timers and deferred calls -------------------------------------------------------------------

Clock::duration TransportCore::sweep_interval() const {
  return std::clamp<Clock::duration>(election_timeout() / 32, std::chrono::milliseconds(1),
                                     std::chrono::milliseconds(20));
}

void TransportCore::schedule_sweep() {
  sweep_timer_.expires_after(sweep_interval());
  sweep_timer_.async_wait([self = shared_from_this()](const asio::error_code&) {
    if (!self->closed_) {
      self->sweep();
      self->schedule_sweep();
    }
  });
}

/// Checks all deadlines, which share one timer. Iterates over copies, because callbacks may change
/// both lists or close the transport.
void TransportCore::sweep() {
  const Clock::time_point now = Clock::now();
  std::vector<std::shared_ptr<PeerLink>> links;
  links.reserve(2 * links_.size());
  for (const auto& [id, each] : links_) {
    links.push_back(each.control);
    links.push_back(each.bulk);
  }
  for (const auto& link : links) {
    link->sweep(now);
  }
  const std::vector<std::shared_ptr<Session>> sessions(sessions_.begin(), sessions_.end());
  for (const auto& session : sessions) {
    session->sweep(now);
  }
  renew(now);
}

void TransportCore::later(std::function<void()> event) {
  later_.push_back(std::move(event));
  if (!later_posted_) {
    later_posted_ = true;
    asio::post(loop_, [self = shared_from_this()] {
      self->later_posted_ = false;
      self->run_later();
    });
  }
}

/// Runs the callbacks in later_. New callbacks wait for the next turn of the event loop, so that
/// retries cannot block the loop. Pops each callback before running it, because it may call
/// close(), which also drains the queue.
void TransportCore::run_later() {
  for (std::size_t count = later_.size(); count > 0 && !later_.empty(); --count) {
    const std::function<void()> event = std::move(later_.front());
    later_.pop_front();
    event();
  }
}

void TransportCore::resolve(const Address& address, std::function<void(Result<Endpoints>)> done) {
  options_.resolve(address, [mailbox = mailbox_, done = std::move(done)](Result<Endpoints> found) {
    const std::lock_guard lock(mailbox->mutex);
    if (mailbox->loop != nullptr) {
      asio::post(*mailbox->loop, [done, found = std::move(found)] { done(found); });
    }
  });
}

void TransportCore::close() {
  if (closed_) {
    return;
  }
  closed_ = true;
  {
    const std::lock_guard lock(mailbox_->mutex);
    mailbox_->loop = nullptr;
  }
  events_ = nullptr;
  listener_->stop();
  sweep_timer_.cancel();
  for (const auto& session : std::exchange(sessions_, {})) {
    session->close();
  }
  for (auto& [id, links] : std::exchange(links_, {})) {
    retire(links);
  }
  for (const auto& link : std::exchange(former_links_, {})) {
    link->close();
  }
  if (const auto successor = std::exchange(successor_, nullptr)) {
    successor->close();
  }
  ready_set_->stop();
  handshakes_.reset();
  run_later();
}

TransportCounters TransportCore::counters() const {
  TransportCounters counters = counters_;
  counters.accept_failures = listener_->failures();
  counters.accepted_connections = sessions_.size();
  for (const auto& [id, links] : links_) {
    for (const auto& link : {links.control, links.bulk}) {
      counters.dialed_connections += link->is_ready() ? 1U : 0U;
      counters.queued_bytes += link->queued_bytes();
    }
  }
  return counters;
}

PeerCounters TransportCore::counters(raft::MemberId peer) const {
  const auto found = links_.find(peer);
  if (found == links_.end()) {
    return {};
  }
  const auto& [control, bulk, incoming, acknowledgment_bytes] = found->second;
  return {control->is_ready(), control->sent_bytes() + bulk->sent_bytes() + acknowledgment_bytes,
          control->messages_dropped() + bulk->messages_dropped()};
}

}  // namespace ticketd::net
