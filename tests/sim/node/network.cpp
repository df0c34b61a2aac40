#include "tests/sim/node/network.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "tests/sim/node/transport.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Delay between clients and nodes.
constexpr Micros kClientDelay = 200;

}  // namespace

Network::Network(Simulation& simulation)
    : simulation_(simulation),
      random_(simulation.network_random),
      paths_(kMaxProcesses * kMaxProcesses),
      uplinks_(kMaxProcesses) {
  place_machines();
}

Network::Path& Network::path(std::uint32_t from, std::uint32_t to) {
  return paths_[from * kMaxProcesses + to];
}

// --- Connections ---------------------------------------------------------------------------------

std::optional<SessionId> Network::dial(Process& dialer, const std::string& address,
                                       raft::MemberId to) {
  for (const auto& process : simulation_.processes()) {
    if (!process->up() || process->address() != address || process.get() == &dialer) continue;
    auto session = std::make_unique<Session>();
    session->dialer = dialer.index();
    session->dialer_life = dialer.life();
    session->listener = process->index();
    session->listener_life = process->life();
    session->to = to;
    return add(std::move(session));
  }
  return std::nullopt;
}

SessionId Network::add(std::unique_ptr<Session> session) {
  const auto id = static_cast<SessionId>(sessions_.size());
  sessions_.push_back(std::move(session));
  open_.push_back(id);
  return id;
}

void Network::forget_closed() {
  std::erase_if(open_, [this](SessionId id) { return !sessions_[id]->open; });
}

void Network::close(SessionId id) {
  Session& session = *sessions_[id];
  if (!session.open) return;
  session.end();
  if (session.dialer == kNoProcess) {
    simulation_.events.after(kClientDelay, [reply = std::exchange(session.reply, nullptr)] {
      if (reply) reply(std::nullopt);
    });
    return;
  }
  notify_closed(id, true, simulation_.events.now() + draw_delay(session.listener));
  notify_closed(id, false, simulation_.events.now() + draw_delay(session.dialer));
}

void Network::notify_closed(SessionId id, bool to_dialer, Micros at) {
  const Session& session = *sessions_[id];
  const std::uint32_t end = to_dialer ? session.dialer : session.listener;
  const std::uint32_t life = to_dialer ? session.dialer_life : session.listener_life;
  at += distance(session.dialer, session.listener);
  simulation_.events.push_action(at, end, life, [this, id, to_dialer, end] {
    Process& process = simulation_.process(end);
    process.on_loop([this, &process, id, to_dialer] {
      if (to_dialer) {
        closed_at_dialer(id);
        return process.transport().broke(id);
      }
      sessions_[id]->end();
      const raft::MemberId from = sessions_[id]->from;
      if (from != raft::MemberId()) process.transport().answers_lost(from);
    });
  });
}

bool Network::has_connection_from(const Process& listener, raft::MemberId member) const {
  return std::any_of(open_.begin(), open_.end(), [&](SessionId id) {
    const Session& session = *sessions_[id];
    return session.open && session.listener == listener.index() &&
           session.listener_life == listener.life() && session.from == member;
  });
}

bool Network::has_frames_in_transit(SessionId id) const {
  return sessions_[id]->dialer_until > simulation_.events.now() ||
         queues_.contains({id, Lane::kControl});
}

void Network::process_died(const Process& process) {
  forget_closed();
  for (const SessionId id : open_) {
    const Session& session = *sessions_[id];
    const bool dials = session.dialer == process.index() && session.dialer_life == process.life();
    const bool listens =
        session.listener == process.index() && session.listener_life == process.life();
    if (!dials && !listens) continue;
    const bool other_end_lives =
        dials ? is_alive(session.listener, session.listener_life)
              : session.dialer != kNoProcess && is_alive(session.dialer, session.dialer_life);
    const unsigned permille = simulation_.knobs.drain_permille;
    if (other_end_lives && permille > 0 && random_.chance(permille, 1'000)) {
      drain(id, dials);
    } else {
      close(id);
    }
  }
}

bool Network::is_alive(std::uint32_t index, std::uint32_t life) const {
  const Process& process = simulation_.process(index);
  return process.up() && process.life() == life;
}

/// Closes the connection of a dead process. The other end sees the close only after all frames have
/// arrived, even if the network reorders frames.
void Network::drain(SessionId id, bool dialer_died) {
  Session& session = *sessions_[id];
  ++simulation_.statistics.drained;
  session.drains = true;
  const std::uint32_t from = dialer_died ? session.dialer : session.listener;
  const std::uint32_t to = dialer_died ? session.listener : session.dialer;
  const Micros sent = dialer_died ? session.dialer_until : session.listener_until;
  const Micros arrives = simulation_.events.now() + draw_delay(from);
  notify_closed(id, !dialer_died, std::max({arrives, sent, path(from, to).clogged_until}));
}

/// Breaks the connection at the dialer's end, but still delivers the dialer's requests to the
/// listener. A proxy that closes the dialer's connection early has this effect.
void Network::abandon(SessionId id) {
  Session& session = *sessions_[id];
  session.abandoned = true;
  const Micros now = simulation_.events.now();
  notify_closed(id, true, now + draw_delay(session.listener));
  notify_closed(id, false, std::max(now + draw_delay(session.dialer), session.dialer_until));
}

void Network::closed_at_dialer(SessionId id) {
  if (!sessions_[id]->abandoned) sessions_[id]->end();
}

void Network::close_sessions_to(const Process& listener,
                                const std::function<bool(raft::MemberId)>& unwanted) {
  forget_closed();
  for (const SessionId id : open_) {
    Session& session = *sessions_[id];
    if (session.listener == listener.index() && session.dialer != kNoProcess &&
        session.from != raft::MemberId() && unwanted(session.from)) {
      session.abandoned ? void(session.from = {}) : close(id);
    }
  }
}

// --- Sending -------------------------------------------------------------------------------------

std::uint32_t Network::take_slot(SessionId id, Lane lane) {
  std::uint32_t slot = static_cast<std::uint32_t>(flights_.size());
  if (free_.empty()) {
    flights_.emplace_back();
  } else {
    slot = free_.back();
    free_.pop_back();
  }
  Flight& flight = flights_[slot];
  flight.session = id;
  flight.lane = lane;
  flight.bytes.clear();
  return slot;
}

void Network::send_encoded(SessionId id, Lane lane, std::string_view frame, bool may_repeat) {
  const std::uint32_t slot = take_slot(id, lane);
  flights_[slot].bytes = frame;
  dispatch(slot, may_repeat);
}

std::uint32_t Network::copy(std::uint32_t slot) {
  const std::uint32_t second = take_slot(flights_[slot].session, flights_[slot].lane);
  flights_[second].bytes = flights_[slot].bytes;
  return second;
}

void Network::record_fault(Fault fault, std::uint32_t sender) {
  simulation_.record_fault(fault, simulation_.process(sender));
}

Micros Network::draw_delay(std::uint32_t from) {
  const Knobs& knobs = simulation_.knobs;
  if (knobs.delay_min == knobs.delay_max) return knobs.delay_min;
  if (!calm_ && knobs.long_delay_permille > 0 && random_.chance(knobs.long_delay_permille, 1'000)) {
    ++simulation_.statistics.delayed;
    record_fault(Fault::kDelay, from);
    return log_uniform(random_, 10'000, 3'000'000);
  }
  return random_.between(knobs.delay_min, knobs.delay_max);
}

void Network::dispatch(std::uint32_t slot, bool may_repeat) {
  const Session& session = *sessions_[flights_[slot].session];
  if (session.dialer == kNoProcess) return launch(slot, kClientDelay);
  const Knobs& knobs = simulation_.knobs;
  const bool back = flights_[slot].lane == Lane::kAnswers;
  const auto [from, to] = session.ends(flights_[slot].lane);
  const bool cut = is_cut(from, to);
  const bool taken = simulation_.observer != nullptr &&
                     simulation_.observer->intercept(slot, from, to, flights_[slot].lane,
                                                     flights_[slot].bytes, cut);
  if (cut) {
    ++simulation_.statistics.cut_off;
    return drop(slot);
  }
  if (taken) return;
  if (!calm_) {
    if (knobs.loss_permille > 0 && random_.chance(knobs.loss_permille, 1'000)) {
      ++simulation_.statistics.lost;
      record_fault(Fault::kLoss, from);
      return drop(slot);
    }
    if (knobs.break_permille > 0 && random_.chance(knobs.break_permille, 1'000)) {
      ++simulation_.statistics.broken;
      record_fault(Fault::kBreaks, from);
      const unsigned permille = knobs.abandon_permille;
      const bool abandons = permille > 0 && !session.abandoned && random_.chance(permille, 1'000);
      abandons ? abandon(flights_[slot].session) : close(flights_[slot].session);
      if (!abandons || back) return drop(slot);
    }
    if (knobs.damage_permille > 0 && random_.chance(knobs.damage_permille, 1'000)) {
      ++simulation_.statistics.damaged;
      record_fault(Fault::kDamage, from);
      damage(flights_[slot].bytes);
    }
    while (may_repeat && can_pass(flights_[slot]) && knobs.duplicate_permille > 0 &&
           random_.chance(knobs.duplicate_permille, 1'000)) {
      ++simulation_.statistics.duplicated;
      record_fault(Fault::kDuplicates, from);
      launch(copy(slot), draw_delay(from) + log_uniform(random_, 1, 1'000'000), true);
    }
  }
  must_queue(flights_[slot]) ? enqueue(slot) : launch(slot, draw_delay(from));
}

void Network::release(std::uint32_t slot) {
  const Session& session = *sessions_[flights_[slot].session];
  const bool back = flights_[slot].lane == Lane::kAnswers;
  launch(slot, draw_delay(back ? session.listener : session.dialer));
}

void Network::damage(std::string& bytes) {
  const std::uint64_t bit = random_.below(bytes.size() * 8);
  char& byte = bytes[bit / 8];
  byte = static_cast<char>(static_cast<unsigned char>(byte) ^ (1U << (bit % 8)));
}

void Network::launch(std::uint32_t slot, Micros delay, bool repeated) {
  const Flight& flight = flights_[slot];
  Session& session = *sessions_[flight.session];
  const bool back = flight.lane == Lane::kAnswers;
  const auto [from, to] = session.ends(flight.lane);
  Micros at = simulation_.events.now() + delay;
  if (from != kNoProcess && to != kNoProcess) {
    at = std::max(at + distance(from, to), path(from, to).clogged_until);
  }
  if (simulation_.knobs.ordered || calm_) {
    Micros& last = back                            ? session.last_answer
                   : flight.lane == Lane::kControl ? session.last_control
                                                   : session.last_bulk;
    // Repeated and very late frames do not delay the frames that are sent after them.
    if (delay <= simulation_.knobs.delay_max) last = at = std::max(at, last);
  }
  Micros& until = back ? session.listener_until : session.dialer_until;
  if (!repeated) until = std::max(until, at);
  simulation_.events.push({.at = at,
                           .process = to,
                           .life = back ? session.dialer_life : session.listener_life,
                           .slot = slot,
                           .kind = EventKind::kFrame});
}

void Network::arrive(std::uint32_t slot) {
  Flight& flight = flights_[slot];
  const SessionId id = flight.session;
  const Lane lane = flight.lane;
  Session& session = *sessions_[id];
  if (!session.open) return drop(slot);
  simulation_.statistics.after_death += session.drains;
  simulation_.trace(ByteReader(std::string_view(flight.bytes).substr(net::kChecksumOffset)).u64());
  net::FrameDecoder& decoder = lane == Lane::kAnswers   ? session.answers
                               : lane == Lane::kControl ? session.control
                                                        : session.bulk;
  decoder.feed(flight.bytes);
  drop(slot);
  auto frame = decoder.next();
  if (!frame) {  // corrupt or unexpected
    require(simulation_.knobs.damage_permille > 0,
            "the decoder rejected an undamaged frame: ", frame.error().message);
    ++simulation_.statistics.damage_found;
    return close(id);
  }
  require(frame->has_value(), "the decoder waits for more bytes after a complete frame");
  if (lane == Lane::kAnswers) {
    received_by_dialer(id, session, std::move(**frame));
  } else {
    received_by_listener(id, session, lane, std::move(**frame));
  }
}

// --- Clients -------------------------------------------------------------------------------------

SessionId Network::client_call(Process& listener, const net::Call& call, Micros timeout,
                               std::function<void(std::optional<net::Reply>)> done) {
  auto session = std::make_unique<Session>();
  session->dialer = kNoProcess;
  session->listener = listener.index();
  session->listener_life = listener.life();
  session->control.expect(net::Expected::kRequests);
  session->answers.expect(net::Expected::kResponses);
  session->reply = std::move(done);
  session->open = listener.up();
  const SessionId id = add(std::move(session));
  if (listener.up()) send(id, Lane::kControl, net::Request{1, call}, false);
  simulation_.events.after(listener.up() ? timeout : kClientDelay, [this, id] {
    Session& waiting = *sessions_[id];
    if (waiting.open) waiting.end();
    if (auto reply = std::exchange(waiting.reply, nullptr)) reply(std::nullopt);
  });
  return id;
}

// --- Faults --------------------------------------------------------------------------------------

void Network::cut(std::uint32_t from, std::uint32_t to) {
  cut_paths_ += path(from, to).cuts++ == 0;
}

void Network::clog(std::uint32_t from, std::uint32_t to, Micros until) {
  Micros& clogged = path(from, to).clogged_until;
  clogged = std::max(clogged, until);
  clogged_until_ = std::max(clogged_until_, until);
}

void Network::heal(std::uint32_t from, std::uint32_t to) {
  require(is_cut(from, to), "cannot heal a link that is not cut");
  Path& healed = path(from, to);
  cut_paths_ -= --healed.cuts == 0;
  healed.healed_at = simulation_.events.now();
}

void Network::heal_all() {
  for (Path& each : paths_) each = {};
  cut_paths_ = 0;
}

std::optional<Micros> Network::free_since(std::uint32_t from, std::uint32_t to) const {
  const Path& path = paths_[from * kMaxProcesses + to];
  if (path.cuts > 0) return std::nullopt;
  return std::max(path.healed_at, path.clogged_until);
}

bool Network::is_cut(std::uint32_t from, std::uint32_t to) const {
  return cut_paths_ > 0 && paths_[from * kMaxProcesses + to].cuts > 0;
}

}  // namespace ticketd::sim
