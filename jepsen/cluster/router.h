// Carries packets between the TUN devices of hosts, and applies the faults of each link.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "jepsen/cluster/descriptor.h"
#include "jepsen/cluster/link.h"

namespace ticketd::jepsen {

/// Runs in its own thread. Hosts are numbered from 0, and host h has the address first_address + h.
/// Packets that are not IPv4, or not for one of the hosts, are dropped. Thread-safe, except for
/// start() and stop().
class Router {
 public:
  /// Maximum number of packets in flight. Further packets are dropped.
  static constexpr std::size_t kInFlightMax = 65'536;

  /// `tuns` are the descriptors of the hosts' devices, which must stay open while the router is
  /// running.
  Router(std::vector<int> tuns, std::uint32_t first_address, std::uint64_t seed);
  ~Router();

  Status start();
  void stop();

  LinkFaults faults(std::size_t from, std::size_t to) const;
  void set_faults(std::size_t from, std::size_t to, const LinkFaults& faults);
  LinkStatistics statistics(std::size_t from, std::size_t to) const;

  /// Examines an IPv4 packet, including its header.
  using PacketTest = bool (*)(const unsigned char* packet, std::size_t bytes);
  /// Waits for the delivery of a packet that comes from host `from` and passes `test`. Returns
  /// false on timeout. Only one thread may wait at a time. `test` runs on the router's thread.
  bool wait_for_packet(std::size_t from, PacketTest test, std::chrono::milliseconds timeout);

 private:
  struct Watch {
    std::size_t from;
    PacketTest test;
    bool seen = false;
  };

  struct InFlight {
    std::int64_t time_ns;
    std::uint64_t serial;  // keeps packets with equal times in order
    std::size_t link;
    std::vector<unsigned char> packet;

    bool operator>(const InFlight& other) const {
      return time_ns != other.time_ns ? time_ns > other.time_ns : serial > other.serial;
    }
  };

  void run();
  /// Reads at most kPacketsPerTurn packets from the device, so that the other devices get their
  /// turn.
  void receive(std::size_t from);
  void route(std::size_t from, unsigned char* packet, std::size_t bytes);
  void enqueue(std::int64_t time_ns, std::size_t link, const unsigned char* packet,
               std::size_t bytes);
  void deliver(std::size_t link, const unsigned char* packet, std::size_t bytes);
  /// Delivers the packets that are due. Returns the nanoseconds until the next one, or a negative
  /// number if there is none.
  std::int64_t deliver_due();
  std::size_t link_between(std::size_t from, std::size_t to) const;

  const std::vector<int> tuns_;
  const std::uint32_t first_address_;
  Descriptor poll_, stop_;
  std::thread thread_;

  mutable std::mutex mutex_;  // guards links_ and watch_
  std::vector<Link> links_;
  std::optional<Watch> watch_;
  std::condition_variable watched_;

  // Used by the router's thread only.
  Random random_;
  std::uint64_t serial_ = 0;
  std::vector<InFlight> in_flight_;  // a heap with the earliest packet in front
};

}  // namespace ticketd::jepsen
