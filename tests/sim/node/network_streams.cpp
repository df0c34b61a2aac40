// Distances between machines, and the queues in front of links that have a limit.
#include <algorithm>
#include <utility>

#include "tests/sim/node/network.h"
#include "tests/sim/node/transport.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

void Network::place_machines() {
  const Knobs& knobs = simulation_.knobs;
  Random random = stream(simulation_.plan.seed, "sites");
  const Micros farthest = knobs.round_trip_max / 2;
  const Micros sites[] = {0, farthest, log_uniform(random, 0, farthest),
                          random.between(0, farthest)};
  const std::uint64_t used = random.between(2, std::size(sites));
  for (Uplink& each : uplinks_) each = {sites[random.below(used)], knobs.bytes_per_second};
}

void Network::reset_uplinks() { std::ranges::fill(uplinks_, Uplink()); }

Micros Network::distance(std::uint32_t from, std::uint32_t to) const {
  const auto [near, far] = std::minmax(uplinks_[from].position, uplinks_[to].position);
  return far - near;
}

std::uint64_t Network::bytes_per_second(const Session& session) const {
  return std::min(uplinks_[session.dialer].bytes_per_second,
                  uplinks_[session.listener].bytes_per_second);
}

bool Network::can_pass(const Flight& flight) const {
  const Session& session = *sessions_[flight.session];
  return flight.bytes.size() <= kPacketBytes ||
         !(uplinks_[session.dialer].has_wrong_mtu || uplinks_[session.listener].has_wrong_mtu);
}

/// Returns true if the frame cannot leave at once.
bool Network::must_queue(const Flight& flight) const {
  return bytes_per_second(*sessions_[flight.session]) != kUnlimited || !can_pass(flight) ||
         queues_.contains({flight.session, flight.lane});
}

void Network::enqueue(std::uint32_t slot) {
  const StreamId id{flights_[slot].session, flights_[slot].lane};
  Queue& queue = queues_[id];
  queue.slots.push_back(slot);
  queue.unsent_bytes += flights_[slot].bytes.size();
  if (queue.slots.size() > 1) return;
  queue.moved_at = simulation_.events.now();
  begin_piece(id);
}

/// A piece is one packet, or more on a link that is so fast that no timer could tell.
void Network::begin_piece(StreamId id) {
  constexpr std::uint64_t kPiecesPerSecondMax = 200;
  const Queue& queue = queues_.at(id);
  const std::uint64_t speed = bytes_per_second(*sessions_[id.first]);
  const std::size_t bytes = std::min<std::uint64_t>(
      queue.unsent_bytes, std::max<std::uint64_t>(kPacketBytes, speed / kPiecesPerSecondMax));
  const Micros span = can_pass(flights_[queue.slots.front()])
                          ? bytes * kSecond / speed
                          : simulation_.knobs.raft.heartbeat_interval;
  simulation_.events.after(span, [this, id, bytes] { end_piece(id, bytes); });
}

void Network::end_piece(StreamId id, std::size_t bytes) {
  Queue& queue = queues_.at(id);
  const Session& session = *sessions_[id.first];
  const bool has_ends = is_alive(session.dialer, session.dialer_life) &&
                        is_alive(session.listener, session.listener_life);
  if (session.open && has_ends) {
    can_pass(flights_[queue.slots.front()]) ? send_piece(id, bytes) : break_if_stalled(id);
    if (!queue.slots.empty()) return begin_piece(id);
  }
  for (const std::uint32_t slot : queue.slots) drop(slot);
  queues_.erase(id);
}

void Network::send_piece(StreamId id, std::size_t bytes) {
  Queue& queue = queues_.at(id);
  const auto [from, to] = sessions_[id.first]->ends(id.second);
  queue.moved_at = simulation_.events.now();
  for (std::size_t room = bytes; room > 0 && can_pass(flights_[queue.slots.front()]);) {
    const std::uint32_t slot = queue.slots.front();
    const std::size_t rest = flights_[slot].bytes.size() - queue.sent_of_first;
    queue.unsent_bytes -= std::min(room, rest);
    if (room < rest) {
      queue.sent_of_first += room;
      if (id.second == Lane::kControl && !is_cut(from, to)) notify_receiving(id.first, bytes);
      return;
    }
    room -= rest;
    queue.sent_of_first = 0;
    queue.slots.pop_front();
    is_cut(from, to) ? drop(slot) : launch(slot, draw_delay(from));
  }
}

void Network::notify_receiving(SessionId id, std::size_t bytes) {
  const Session& session = *sessions_[id];
  const Micros delay = simulation_.knobs.delay_min + distance(session.dialer, session.listener);
  const Micros at = std::max({simulation_.events.now() + delay, session.last_control,
                              path(session.dialer, session.listener).clogged_until});
  Process& listener = simulation_.process(session.listener);
  simulation_.events.push_action(at, listener.index(), listener.life(), [&, bytes] {
    listener.on_loop([&, bytes] {
      if (!session.open || session.abandoned || session.from == raft::MemberId()) return;
      listener.transport().events().on_receiving(session.from, bytes);
    });
  });
}

void Network::break_if_stalled(StreamId id) {
  const auto [from, to] = sessions_[id.first]->ends(id.second);
  const raft::MemberId peer = simulation_.process(to).durable().member();
  const Micros limit = simulation_.process(from).transport().stall_limit(peer);
  if (simulation_.events.now() - queues_.at(id).moved_at > limit) close(id.first);
}

}  // namespace ticketd::sim
