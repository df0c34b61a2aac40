// The simulated network between nodes, and from clients to nodes. Everything is sent as bytes,
// through the real codec, checksums and decoder.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "net/wire/codec.h"
#include "net/wire/frame_decoder.h"
#include "net/wire/message.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

using SessionId = std::uint32_t;

enum class Lane : std::uint8_t { kControl, kBulk, kAnswers };

/// A connection from a client or a node to another node, with its control lane and its bulk lane.
struct Session {
  /// The process that opened the connection (kNoProcess for a client), and its Process::life() at
  /// that time.
  std::uint32_t dialer = 0, dialer_life = 0;
  std::uint32_t listener = 0, listener_life = 0;
  raft::MemberId from, to;
  bool open = true;
  /// True once the listener has received a request on this connection.
  bool request_received = false;
  /// One decoder per direction and lane. Only the dialer sends on the bulk lane.
  net::FrameDecoder control{net::Expected::kHello}, bulk{net::Expected::kBulk},
      answers{net::Expected::kHelloAnswer};
  /// The arrival time of the last frame on each lane. Later frames do not arrive before this time,
  /// unless the network reorders frames.
  Micros last_control = 0, last_bulk = 0, last_answer = 0;
  /// The arrival time of the last frame that the dialer sent, and of the last frame that the
  /// listener sent. Duplicates do not count.
  Micros dialer_until = 0, listener_until = 0;
  /// True if one end has died, but the frames that it had sent still arrive.
  bool drains = false;
  /// True if the dialer has lost the connection, but the requests that it had sent still arrive.
  bool abandoned = false;
  /// Called with the reply to a client.
  std::function<void(std::optional<net::Reply>)> reply;

  /// Returns the process that sends on this lane, and the one that receives.
  std::pair<std::uint32_t, std::uint32_t> ends(Lane lane) const {
    return lane == Lane::kAnswers ? std::pair(listener, dialer) : std::pair(dialer, listener);
  }
  /// Ignores all further frames, and frees the buffers.
  void end() {
    open = false;
    control = net::FrameDecoder(net::Expected::kHello);
    bulk = net::FrameDecoder(net::Expected::kBulk);
    answers = net::FrameDecoder(net::Expected::kHelloAnswer);
  }
};

/// The largest frame that fits into one packet.
inline constexpr std::size_t kPacketBytes = 1'400;

/// A machine's access to the other machines. Clients are not affected.
struct Uplink {
  /// Sites lie on a line. The difference between two positions is the delay in one direction.
  Micros position = 0;
  std::uint64_t bytes_per_second = kUnlimited;
  /// If true, a frame of more than kPacketBytes blocks its lane until the connection breaks.
  bool has_wrong_mtu = false;
};

class Network {
 public:
  explicit Network(Simulation& simulation);

  // --- Connections -------------------------------------------------------------------------------
  /// Returns nullopt if no process listens at the address.
  std::optional<SessionId> dial(Process& dialer, const std::string& address, raft::MemberId to);
  Session& session(SessionId id) { return *sessions_[id]; }
  /// Breaks the connection. Both ends notice after a while.
  void close(SessionId id);
  /// Call this when the dialer has noticed that the connection is closed.
  void closed_at_dialer(SessionId id);
  /// Returns true if the member has an open connection to the process.
  bool has_connection_from(const Process& listener, raft::MemberId member) const;
  /// Returns true if a frame of the dialer has not arrived yet.
  bool has_frames_in_transit(SessionId id) const;
  /// Ends all connections of the dead process. Frames in transit are either lost, or arrive before
  /// the other end sees the close. Both happen with a real kernel: it normally sends the remaining
  /// data, but resets a connection that has unread input. Client connections are always reset.
  void process_died(const Process& process);
  /// Closes the connections of members for which `unwanted` returns true.
  void close_sessions_to(const Process& listener,
                         const std::function<bool(raft::MemberId)>& unwanted);

  /// Sends a message. If `may_repeat` is set, the network may deliver it more than once.
  template <class Message>
  void send(SessionId id, Lane lane, const Message& message, bool may_repeat) {
    const std::uint32_t slot = take_slot(id, lane);
    net::encode(message, flights_[slot].bytes);
    dispatch(slot, may_repeat);
  }
  void send_encoded(SessionId id, Lane lane, std::string_view frame, bool may_repeat);

  /// Sends a request in the same way as the commands of `ticketd`. Calls `done` with nullopt if
  /// there is no reply in time.
  SessionId client_call(Process& listener, const net::Call& call, Micros timeout,
                        std::function<void(std::optional<net::Reply>)> done);

  void arrive(std::uint32_t slot);
  void drop(std::uint32_t slot) { free_.push_back(slot); }
  /// Delivers a frame that the observer intercepted, even if the link was cut in the meantime.
  void release(std::uint32_t slot);
  /// Copies an intercepted frame for the observer.
  std::uint32_t copy(std::uint32_t slot);

  // --- Faults ------------------------------------------------------------------------------------
  /// Drops all frames from one process to the other. Overlapping cuts add up: the link works again
  /// when each of them has been healed.
  void cut(std::uint32_t from, std::uint32_t to);
  /// Holds back all frames that are sent on this link before `until`, and delivers them at that
  /// moment.
  void clog(std::uint32_t from, std::uint32_t to, Micros until);
  /// Ends one cut of this link. Requires that the link is cut.
  void heal(std::uint32_t from, std::uint32_t to);
  /// Ends all cuts and clogs.
  void heal_all();
  bool is_cut(std::uint32_t from, std::uint32_t to) const;
  bool any_cut() const { return cut_paths_ > 0; }
  /// Returns when the last cut or clog of this link ended, which may be in the future for a clog.
  /// Returns nullopt if the link is cut now.
  std::optional<Micros> free_since(std::uint32_t from, std::uint32_t to) const;
  /// Returns when the last clog of any link ends. Healing does not release the delayed frames.
  Micros clogged_until() const { return clogged_until_; }
  Uplink& uplink(std::uint32_t process) { return uplinks_[process]; }
  /// Moves all machines to one site, and lifts the limits of their links.
  void reset_uplinks();
  /// Returns the delay in one direction that is due to distance.
  Micros distance(std::uint32_t from, std::uint32_t to) const;
  void calm_down() {
    calm_ = true;
    reset_uplinks();
  }
  bool is_calm() const { return calm_; }

 private:
  struct Flight {
    SessionId session = 0;
    Lane lane = Lane::kControl;
    std::string bytes;
  };
  struct Path {
    std::uint32_t cuts = 0;
    Micros healed_at = 0;
    Micros clogged_until = 0;
  };
  using StreamId = std::pair<SessionId, Lane>;
  /// The frames that wait for their link. They leave in order, piece by piece.
  struct Queue {
    std::deque<std::uint32_t> slots;
    std::size_t unsent_bytes = 0, sent_of_first = 0;
    Micros moved_at = 0;
  };

  Path& path(std::uint32_t from, std::uint32_t to);
  std::uint32_t take_slot(SessionId id, Lane lane);
  void dispatch(std::uint32_t slot, bool may_repeat);
  void launch(std::uint32_t slot, Micros delay, bool repeated = false);
  void drain(SessionId id, bool dialer_died);
  void abandon(SessionId id);
  void notify_closed(SessionId id, bool to_dialer, Micros at);
  bool is_alive(std::uint32_t process, std::uint32_t life) const;
  Micros draw_delay(std::uint32_t from);
  void record_fault(Fault fault, std::uint32_t sender);
  void damage(std::string& bytes);
  void received_by_listener(SessionId id, Session& session, Lane lane, net::Frame&& frame);
  void received_by_dialer(SessionId id, Session& session, net::Frame&& frame);
  void greet(SessionId id, Session& session, const net::Hello& hello);
  void request(SessionId id, Session& session, net::Request request);

  // Defined in network_streams.cpp.
  void place_machines();
  std::uint64_t bytes_per_second(const Session& session) const;
  bool can_pass(const Flight& flight) const;
  bool must_queue(const Flight& flight) const;
  void enqueue(std::uint32_t slot);
  void begin_piece(StreamId id);
  void end_piece(StreamId id, std::size_t bytes);
  void send_piece(StreamId id, std::size_t bytes);
  void notify_receiving(SessionId id, std::size_t bytes);
  void break_if_stalled(StreamId id);

  SessionId add(std::unique_ptr<Session> session);
  void forget_closed();

  Simulation& simulation_;
  Random& random_;
  std::vector<std::unique_ptr<Session>> sessions_;
  std::vector<SessionId> open_;  // may still contain closed connections
  std::vector<Flight> flights_;
  std::vector<std::uint32_t> free_;
  std::vector<Path> paths_;
  std::vector<Uplink> uplinks_;
  std::map<StreamId, Queue> queues_;  // none is empty
  std::uint32_t cut_paths_ = 0;
  Micros clogged_until_ = 0;
  bool calm_ = false;
};

/// Maximum number of processes.
inline constexpr std::uint32_t kMaxProcesses = 24;

}  // namespace ticketd::sim
