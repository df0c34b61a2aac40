// Encodes the requests of a benchmark.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/load/uuid_writer.h"
#include "cli/load/work.h"

namespace ticketd::load {

/// Writes requests one after the other, without allocations. Each writer draws its own UUIDs.
class RequestWriter {
 public:
  /// `host` goes into the Host header.
  RequestWriter(const Work& work, std::string_view host);

  void append_to(std::string& out);

 private:
  std::uint64_t next_key();

  std::uint64_t keys_;
  /// Distance between consecutive keys. It has no common divisor with keys_, so that every key is
  /// used. It is about keys_ divided by the golden ratio, so that consecutive keys are far apart.
  std::uint64_t stride_;
  std::uint64_t key_ = 0;
  std::string request_;
  /// Position of the key's index in request_, if there are several keys.
  std::size_t digits_at_ = 0;
  /// Positions of the idempotency key or the references in request_.
  std::vector<std::size_t> uuids_at_;
  bool is_ascending_;
  UuidWriter uuids_;
};

/// Returns a harmless request that makes a follower redirect to the leader. Returns an empty string
/// if no probe is needed, because followers redirect the benchmark's requests anyway. Also returns
/// an empty string if the server may not be ticketd.
std::string leader_probe(const Work& work, std::string_view host);

/// Returns the requests that a new connection must send first, one after the other.
std::vector<std::string> opening(const Work& work, std::string_view host);
/// Returns the Work to pass to parse_reply() when parsing the replies to the opening() requests.
Work opening_work(const Work& work);

/// The xid of all requests in ZooKeeper's protocol.
inline constexpr std::int32_t kZookeeperXid = 1;

}  // namespace ticketd::load
