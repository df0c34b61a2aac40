// Options and limits of the ZooKeeper front end.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "net/access/guard.h"
#include "net/io/limits.h"
#include "net/io/slow_requests.h"

namespace ticketd::zookeeper {

/// ZooKeeper's own limit for a request (`jute.maxbuffer`).
inline constexpr std::size_t kFrameBytesMax = 0xfffff;
/// Maximum size of a client's first message, which usually has about 45 bytes.
inline constexpr std::size_t kConnectRequestBytesMax = 1'024;
/// Maximum size of a request before the client has proven that it may use the tree.
inline constexpr std::size_t kUnauthenticatedFrameBytesMax = 64 << 10;
/// Maximum number of identities per connection. Limited because every write includes all of them.
inline constexpr std::size_t kIdentitiesMax = 20;
inline constexpr std::size_t kCredentialBytesMax = 512;
/// A connection is closed if its client leaves more than this many bytes of answers and events
/// unread.
inline constexpr std::size_t kUnreadBytesMax = 32 << 20;
/// Maximum size of the answer to a multi-read request. Once the answer exceeds this size, the
/// remaining reads fail.
inline constexpr std::size_t kMultiReadBytesMax = 4 << 20;

/// The connection timeouts are longer than any session timeout. So if a client stops sending or
/// reading, its session expires before its connection is closed.
inline io::Limits default_limits() {
  io::Limits limits;
  limits.output_bytes = 2 << 20;
  limits.idle_time = limits.stalled_time = std::chrono::seconds(60);
  return limits;
}

struct Options {
  /// An address or a name that resolves to one. If empty, no port is opened.
  std::string host = "127.0.0.1";
  /// 0 chooses a free port.
  std::uint16_t port = 0;
  io::Limits limits = default_limits();
  /// Clients with this identity ("user:digest", as in an ACL) pass every ACL check. Empty if there
  /// is no super user.
  std::string super;
  /// Logs slow requests. Must outlive the server. May be null.
  io::SlowRequests* slow_requests = nullptr;
  /// The access rules.
  std::shared_ptr<access::Guard> guard = std::make_shared<access::Guard>();
};

}  // namespace ticketd::zookeeper
