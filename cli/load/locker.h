// Encodes the requests that take and release a lock on ticketd, etcd, Redis and ZooKeeper.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "cli/load/reply.h"
#include "cli/load/work.h"

namespace ticketd::load {

/// Encodes the requests of one client for one lock, and interprets their replies. It does no I/O:
/// each function appends at most one request to `out`. The Generator owns one Locker per client. It
/// calls take(), then on_reply() until that returns kHeld. Next it calls release(), then on_reply()
/// until that returns kReleased. After a failure it starts over with take().
class Locker {
 public:
  enum class Step : std::uint8_t {
    /// More replies will follow.
    kPending,
    /// Another client holds the lock, and the server has no queue. Call take() again later.
    kBusy,
    kHeld,
    kReleased,
    /// The reply is an error, or does not match the request.
    kFailed,
  };

  virtual ~Locker() = default;

  virtual void take(std::string& out) = 0;
  virtual void release(std::string& out) = 0;
  virtual Step on_reply(const Reply& reply, std::string& out) = 0;

  /// Returns the holder's fencing number, which must never decrease from one holder to the next.
  /// Valid after kHeld. Returns 0 if the server has no fencing numbers.
  std::uint64_t number() const { return number_; }

 protected:
  /// Returns kHeld and stores the number, or returns kFailed if `digits` is not a number.
  Step held_with(std::string_view digits);

 private:
  std::uint64_t number_ = 0;
};

struct LockNames {
  /// HOST:PORT for the Host header.
  std::string host;
  /// `lock` and `owner` must not need escaping in a URL or in a ZooKeeper path.
  std::string lock;
  std::string owner;
};

/// Returns the Locker for the protocol of `work`. For HTTP, returns the etcd locker if
/// `work.target` is set.
std::unique_ptr<Locker> make_locker(const Work& work, const LockNames& names);

}  // namespace ticketd::load
