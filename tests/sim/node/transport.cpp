#include "tests/sim/node/transport.h"

#include <algorithm>
#include <utility>

#include "replica/replica.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

constexpr Micros kFirstBackoff = 10'000;

}  // namespace

SimulatedTransport::SimulatedTransport(Simulation& simulation, Process& process)
    : simulation_(simulation), process_(process) {}

SimulatedTransport::Link* SimulatedTransport::find(raft::MemberId member) {
  for (Link& link : links_) {
    if (link.peer.id == member) return &link;
  }
  return nullptr;
}

SimulatedTransport::Link* SimulatedTransport::find_session(SessionId session) {
  for (Link& link : links_) {
    const bool has_one = link.state == Link::State::kReady || link.state == Link::State::kGreeting;
    if (has_one && link.session == session) return &link;
  }
  return nullptr;
}

void SimulatedTransport::later(std::function<void()> action) {
  simulation_.events.push_action(simulation_.events.now(), process_.index(), process_.life(),
                                 [&process = process_, action = std::move(action)]() mutable {
                                   process.on_loop(std::move(action));
                                 });
}

void SimulatedTransport::fail(std::vector<Pending> pending) {
  for (Pending& each : pending) fail_later(std::move(each.done), net::CallFailure::kNoReply);
}

void SimulatedTransport::fail_later(std::function<void(net::CallResult)> done,
                                    net::CallResult why) {
  failed_.emplace(++last_failed_, [done = std::move(done), why = std::move(why)] { done(why); });
  later([this, id = last_failed_] {
    if (const auto failed = failed_.extract(id)) failed.mapped()();
  });
}

// --- Peers ---------------------------------------------------------------------------------------

void SimulatedTransport::set_peers(std::vector<net::Peer> peers) {
  if (closed_) return;
  std::vector<Link> before = std::exchange(links_, {});
  for (net::Peer& peer : peers) {
    const auto known = std::find_if(before.begin(), before.end(),
                                    [&](const Link& link) { return link.peer == peer; });
    if (known == before.end()) {
      Link& fresh = links_.emplace_back();
      fresh.peer = std::move(peer);
      fresh.until = simulation_.events.now();
      fresh.state = Link::State::kWaiting;
      watch(fresh);
    } else {
      links_.push_back(std::move(*known));
      before.erase(known);
    }
  }
  for (Link& gone : before) {
    if (gone.state == Link::State::kReady || gone.state == Link::State::kGreeting) {
      simulation_.network.session(gone.session).end();
    }
    fail(std::move(gone.pending));
    if (find(gone.peer.id) != nullptr && gone.state == Link::State::kReady) {
      later([this, peer = gone.peer.id] { events_->on_unreachable(peer); });
    }
  }
  // Disconnect members that are no longer peers. When they dial again, the reply tells them that
  // they were removed.
  simulation_.network.close_sessions_to(
      process_, [this](raft::MemberId member) { return find(member) == nullptr; });
}

Micros SimulatedTransport::dial_timeout() const {
  return simulation_.knobs.dial_timeout.value_or(simulation_.knobs.raft.election_timeout_max);
}

Micros SimulatedTransport::stall_limit(raft::MemberId peer) const {
  return simulation_.knobs.raft.election_timeout_max + 4 * events_->margin(peer);
}

Micros SimulatedTransport::round_trip_to(const std::string& address) const {
  for (const auto& other : simulation_.processes()) {
    if (other->address() != address) continue;
    return 2 * simulation_.network.distance(process_.index(), other->index());
  }
  return 0;
}

void SimulatedTransport::dial(Link& link) {
  link.dialed_at = process_.local_now();
  const auto session = simulation_.network.dial(process_, link.peer.address, link.peer.id);
  if (!session) {
    // Nothing listens at the address, so the peer counts as dead once its machine has said so.
    const Micros refused_at = simulation_.events.now() + round_trip_to(link.peer.address);
    if (link.lost_at > refused_at) lose_at(link, refused_at);
    return attempt_failed(link);
  }
  link.state = Link::State::kGreeting;
  link.session = *session;
  link.until = simulation_.events.now() + dial_timeout() + events_->margin(link.peer.id);
  watch(link);
  net::Hello hello = *self_;
  hello.to = link.peer.id;
  simulation_.network.send(*session, Lane::kControl, hello, false);
}

/// Schedules the next connection attempt, or the timeout of the current one. A node dials even if
/// it has nothing to send, because the peer's reply may say that the node was removed.
void SimulatedTransport::watch(const Link& link) {
  simulation_.events.push_action(
      link.until, process_.index(), process_.life(), [this, peer = link.peer, until = link.until] {
        process_.on_loop([this, peer, until] {
          Link* watched = find(peer.id);
          if (watched == nullptr || watched->peer != peer || watched->until != until || closed_) {
            return;
          }
          if (watched->state == Link::State::kGreeting) {
            attempt_failed(*watched);
          } else if (watched->state == Link::State::kWaiting) {
            dial(*watched);
          }
        });
      });
}

void SimulatedTransport::attempt_failed(Link& link) {
  const Micros longest = dial_timeout() / 2;
  link.backlog.clear();
  link.failed_dial_at = link.dialed_at;
  link.backoff = std::min(std::max(2 * link.backoff, kFirstBackoff), longest);
  link.state = Link::State::kWaiting;
  link.until = simulation_.events.now() + link.backoff / 2 +
               simulation_.network_random.below(link.backoff / 2 + 1);
  watch(link);
  if (link.lost_at && *link.lost_at <= simulation_.events.now()) {
    link.lost_at.reset();
    later([this, peer = link.peer.id] { lost(peer); });
  }
}

bool SimulatedTransport::has_failed_to_dial(raft::MemberId peer, Micros within) const {
  return std::ranges::any_of(links_, [&](const Link& each) {
    return each.peer.id == peer && each.failed_dial_at &&
           process_.local_now() - *each.failed_dial_at <= within;
  });
}

void SimulatedTransport::welcomed(SessionId session, const net::Welcome& welcome) {
  Link* link = find_session(session);
  if (link == nullptr || link->state != Link::State::kGreeting) return;
  if (welcome.cluster_id != self_->cluster_id || welcome.self != link->peer.id) {
    simulation_.network.session(session).end();
    return attempt_failed(*link);
  }
  link->state = Link::State::kReady;
  link->lost_at.reset();
  link->backoff = 0;
  link->stalled_since.reset();
  for (const Waiting& waiting : std::exchange(link->backlog, {})) {
    simulation_.network.send_encoded(session, waiting.lane, waiting.frame, true);
  }
}

void SimulatedTransport::refused(SessionId session, const net::Refused& refused) {
  Link* link = find_session(session);
  if (link == nullptr) return;
  const raft::MemberId peer = link->peer.id;
  attempt_failed(*link);
  events_->on_refused(peer, refused);
}

void SimulatedTransport::broke(SessionId session) {
  Link* link = find_session(session);
  if (link == nullptr || closed_) return;
  const bool was_ready = link->state == Link::State::kReady;
  const raft::MemberId peer = link->peer.id;
  simulation_.network.closed_at_dialer(session);
  attempt_failed(*link);
  fail(std::exchange(link->pending, {}));
  if (!was_ready) return;
  events_->on_unreachable(peer);
  ended(peer);
}

void SimulatedTransport::received(raft::Envelope envelope) {
  for (const Link& link : links_) {
    if (!process_.replica().ignores(link.peer.id)) continue;
    simulation_.election_checks.disconnected(process_.index(), link.peer.id);
  }
  if (envelope.to == process_.durable().member() && !process_.replica().ignores(envelope.from)) {
    simulation_.election_checks.received(process_.index(), envelope,
                                         process_.replica().node().current_term(), process_.now());
  }
  events_->on_message(std::move(envelope));
}

void SimulatedTransport::answers_lost(raft::MemberId peer) {
  if (closed_) return;
  if (find(peer) != nullptr) events_->on_answers_lost(peer);
  ended(peer);
}

/// Returns true if there is a connection in either direction.
bool SimulatedTransport::has_connection(raft::MemberId peer) const {
  return is_connected(peer) || simulation_.network.has_connection_from(process_, peer);
}

/// Handles a closed connection. If it was the last one to the peer, redials immediately, because
/// the peer may still be alive.
void SimulatedTransport::ended(raft::MemberId peer) {
  if (closed_ || !simulation_.knobs.reports_disconnects || has_connection(peer)) return;
  Link* link = find(peer);
  if (link == nullptr) return lost(peer);
  const Micros margin = events_->margin(peer);
  lose_at(*link, simulation_.events.now() + dial_timeout() / 8 + 2 * margin);
  if (link->state == Link::State::kWaiting) dial(*link);
  // Only the followers of a far leader may vote before they know whether it has died.
  if (margin > 0) simulation_.election_checks.disconnected(process_.index(), peer);
  events_->on_suspected(peer);
}

void SimulatedTransport::lose_at(Link& link, Micros lost_at) {
  const raft::MemberId peer = link.peer.id;
  link.lost_at = lost_at;
  simulation_.events.push_action(lost_at, process_.index(), process_.life(), [this, peer, lost_at] {
    process_.on_loop([this, peer, lost_at] {
      Link* silent = find(peer);
      if (silent == nullptr || silent->lost_at != lost_at) return;
      silent->lost_at.reset();
      lost(peer);
    });
  });
}

void SimulatedTransport::lost(raft::MemberId peer) {
  if (closed_ || has_connection(peer)) return;
  simulation_.election_checks.disconnected(process_.index(), peer);
  events_->on_disconnected(peer);
}

// --- Messages ------------------------------------------------------------------------------------

void SimulatedTransport::send(const raft::Envelope& envelope) {
  simulation_.oracle.sent(process_.index(), envelope);
  simulation_.election_checks.sent(process_.index(), envelope,
                                   process_.replica().node().configuration().configuration);
  const bool bulk = std::holds_alternative<raft::SnapshotRequest>(envelope.message);
  const bool needs_copy = simulation_.knobs.copies_heartbeats &&
                          std::holds_alternative<raft::HeartbeatRequest>(envelope.message) &&
                          is_congested(envelope.to);
  send(envelope.to, bulk ? Lane::kBulk : Lane::kControl, envelope.message);
  if (needs_copy) send(envelope.to, Lane::kBulk, envelope.message);
}

bool SimulatedTransport::is_congested(raft::MemberId peer) {
  const Link* link = find(peer);
  return link != nullptr && link->state == Link::State::kReady &&
         simulation_.network.has_frames_in_transit(link->session);
}

void SimulatedTransport::send(raft::MemberId to, const net::MemberStatus& status) {
  simulation_.oracle.observed(process_.index(), process_.replica().node());
  simulation_.oracle.check_state_digest(process_.index(), status.applied_index, status.digest);
  if (is_connected(to)) send(to, Lane::kControl, status);
}

template <class Message>
void SimulatedTransport::send(raft::MemberId to, Lane lane, const Message& message) {
  Link* link = find(to);
  if (link == nullptr || closed_) return;
  if (link->state == Link::State::kReady && !is_stalled(*link)) {
    return simulation_.network.send(link->session, lane, message, true);
  }
  if (link->state != Link::State::kReady && link->backlog.size() < kMaxBacklog) {
    net::encode(message, link->backlog.emplace_back(Waiting{lane, {}}).frame);
  }
}

/// Closes the connection if its link has been cut for longer than an election takes, as TCP does
/// when it gets no acknowledgements.
bool SimulatedTransport::is_stalled(Link& link) {
  if (!simulation_.network.any_cut()) {
    link.stalled_since.reset();
    return false;
  }
  const Session& session = simulation_.network.session(link.session);
  const bool cut = simulation_.network.is_cut(session.dialer, session.listener) ||
                   simulation_.network.is_cut(session.listener, session.dialer);
  const Micros now = simulation_.events.now();
  if (!cut) {
    link.stalled_since.reset();
  } else if (!link.stalled_since) {
    link.stalled_since = now;
  } else if (now - *link.stalled_since >= stall_limit(link.peer.id)) {
    const SessionId id = link.session;
    later([this, id] { broke(id); });
  }
  return false;
}

// --- Calls ---------------------------------------------------------------------------------------

bool SimulatedTransport::is_connected(raft::MemberId peer) const {
  return std::ranges::any_of(links_, [peer](const Link& each) {
    return each.peer.id == peer && each.state == Link::State::kReady;
  });
}

void SimulatedTransport::call(raft::MemberId to, net::Call call, raft::Micros timeout,
                              std::function<void(net::CallResult)> done) {
  Link* link = find(to);
  if (link == nullptr || closed_ || link->state != Link::State::kReady) {
    return fail_later(std::move(done), net::CallFailure::kNotSent);
  }
  simulation_.statistics.forwarded += !std::holds_alternative<net::StatusCall>(call);
  if (const auto* forward = std::get_if<net::ForwardCall>(&call)) {
    simulation_.statistics.repeated += forward->id.number <= last_number_;
    last_number_ = std::max(last_number_, forward->id.number);
  }
  const std::uint64_t id = ++last_call_;
  link->pending.push_back({id, std::move(done)});
  simulation_.network.send(link->session, Lane::kControl, net::Request{id, std::move(call)}, false);
  simulation_.events.push_action(
      process_.moment_after(timeout), process_.index(), process_.life(), [this, to, id] {
        process_.on_loop([this, to, id] {
          Link* late = find(to);
          if (late == nullptr) return;
          const auto pending = std::find_if(late->pending.begin(), late->pending.end(),
                                            [id](const Pending& each) { return each.id == id; });
          if (pending == late->pending.end()) return;
          const auto expired = std::move(pending->done);
          late->pending.erase(pending);
          expired(net::CallFailure::kNoReply);
        });
      });
}

void SimulatedTransport::answered(SessionId session, net::Response response) {
  Link* link = find_session(session);
  if (link == nullptr) return;
  const auto pending = std::find_if(link->pending.begin(), link->pending.end(),
                                    [&](const Pending& each) { return each.id == response.id; });
  if (pending == link->pending.end()) return;  // the call has timed out
  const auto done = std::move(pending->done);
  link->pending.erase(pending);
  done(std::move(response.reply));
}

void SimulatedTransport::close() {
  closed_ = true;
  for (Link& link : links_) {
    for (Pending& pending : std::exchange(link.pending, {})) {
      pending.done(net::CallFailure::kNoReply);
    }
  }
  while (!failed_.empty()) failed_.extract(failed_.begin()).mapped()();
}

}  // namespace ticketd::sim
