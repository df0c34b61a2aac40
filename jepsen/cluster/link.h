// Faults of a network link, in one direction between two hosts.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/random.h"

namespace ticketd::jepsen {

/// All faults are off by default. Probabilities are from 0 to 1, and apply to each packet
/// separately.
struct LinkFaults {
  /// Drops all packets, including those in flight.
  bool cut = false;
  std::chrono::nanoseconds delay{0};
  /// If not 0, the link alternates between down and up, and stays in each state for this long.
  std::chrono::nanoseconds flapping{0};
  /// Maximum random delay that is added to each packet, uniformly distributed. Packets stay in
  /// order.
  std::chrono::nanoseconds jitter{0};
  double loss = 0;
  double duplication = 0;
  /// Probability that a packet is held back for up to `reordering_delay`, so that others overtake
  /// it.
  double reordering = 0;
  std::chrono::nanoseconds reordering_delay{std::chrono::milliseconds(20)};
  /// Probability that `flipped_bits` bits after the IP header are flipped. TCP's checksum always
  /// detects a single flipped bit, but not always several.
  double corruption = 0;
  unsigned flipped_bits = 1;
  /// Bandwidth limit. 0 means none. Packets that do not fit into a queue of kBacklogBytes are
  /// dropped.
  std::uint64_t bytes_per_s = 0;

  bool operator==(const LinkFaults&) const = default;
};

struct LinkStatistics {
  /// Numbers of packets and bytes that entered and left the link.
  std::uint64_t sent = 0, sent_bytes = 0, delivered = 0, delivered_bytes = 0;
  /// Number of packets that were dropped because of a cut, random loss, or a full queue.
  std::uint64_t cut = 0, lost = 0, overflowed = 0;
  std::uint64_t duplicated = 0, reordered = 0, corrupted = 0;
};

/// When one copy of a packet arrives, and how much of it is damaged.
struct Arrival {
  std::int64_t time_ns = 0;
  /// Number of bits to flip.
  unsigned flips = 0;
};

/// Decides when packets arrive. The caller passes in the current time, and keeps each packet until
/// it arrives. Not thread-safe.
class Link {
 public:
  /// Queue size of a link with a bandwidth limit.
  static constexpr std::uint64_t kBacklogBytes = 256 << 10;

  const LinkFaults& faults() const { return faults_; }
  /// Replaces the link's faults. New packets do not queue behind packets that were delayed earlier,
  /// so healing takes effect immediately. Probabilities must be from 0 to 1, and delays must not be
  /// negative.
  void set_faults(const LinkFaults& faults);

  /// Call this when a packet enters the link. Returns zero, one or two arrivals, which are valid
  /// until the next call.
  const std::vector<Arrival>& send(std::int64_t now_ns, std::size_t bytes, Random& random);

  /// Call this when a packet leaves the link. Returns false if the packet must be dropped, because
  /// the link has been cut.
  bool deliver(std::size_t bytes);
  /// Call this if a packet was dropped because too many are in flight.
  void overflow() { ++statistics_.overflowed; }

  const LinkStatistics& statistics() const { return statistics_; }

 private:
  bool is_flapped_down(std::int64_t now_ns) const;
  /// Sets `sent_ns` to the time when the last byte has been sent. Returns false if the queue is
  /// full.
  bool transmit(std::int64_t now_ns, std::size_t bytes, std::int64_t& sent_ns);
  Arrival arrival(std::int64_t sent_ns, Random& random);

  LinkFaults faults_;
  LinkStatistics statistics_;
  std::vector<Arrival> arrivals_;
  /// When all queued packets will have been sent.
  std::int64_t busy_until_ns_ = 0;
  /// The latest arrival time so far, not counting reordered packets.
  std::int64_t latest_ns_ = 0;
};

/// Flips `count` random bits in the payload of an IPv4 packet. If the packet has no payload, flips
/// bits in the header.
void flip_bits(unsigned char* packet, std::size_t bytes, unsigned count, Random& random);

}  // namespace ticketd::jepsen
