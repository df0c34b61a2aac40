// Options and limits of the HTTP front end.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/text/times.h"
#include "base/version.h"
#include "http/response.h"
#include "net/access/guard.h"
#include "net/io/budget.h"
#include "net/io/limits.h"
#include "net/io/slow_requests.h"

namespace ticketd::http {

/// Maximum size of the request line and all headers. Larger requests are answered with 431.
inline constexpr std::size_t kHeaderBytesMax = 16 * 1024;
/// Maximum size of a request body, without the framing of chunks. Larger ones are answered with
/// 413.
inline constexpr std::size_t kBodyBytesMax = 64 * 1024;
/// Limits for one request.
struct MessageLimits {
  std::size_t header_bytes = kHeaderBytesMax;
  std::size_t body_bytes = kBodyBytesMax;
  /// Replaces body_bytes for a route that takes a batch.
  std::size_t batch_bytes = std::size_t{4} << 20;
};

/// Default idle timeout. It must exceed the load balancer's: 60 s for nginx and AWS, and up to
/// 600 s for others. If the server closed an idle connection first, a request could already be on
/// its way, and the load balancer would return an error to its client.
inline constexpr std::chrono::milliseconds kIdleTime{620'000};

/// How a follower answers a request that the leader must handle. The status in the mode's name has
/// two exceptions: GET and HEAD are always redirected with 307, and 301 is used only for POST.
enum class RedirectMode {
  k301,
  k307,
  k308,
  /// Forwards the request to the leader, and returns the response.
  kProxy,
};

struct Options {
  /// The IP address or host name to listen on.
  std::string host = "127.0.0.1";
  /// 0 chooses a free port.
  std::uint16_t port = 0;
  /// Whether a follower redirects or forwards requests for "/".
  RedirectMode redirect = RedirectMode::k301;
  /// Whether a follower redirects or forwards requests for paths below "/seq".
  RedirectMode redirect_sequences = RedirectMode::kProxy;
  /// Allows DELETE /seq/KEY on this node. The leader may still refuse it.
  bool allow_delete = false;
  /// Origins whose web pages may send requests other than GET and HEAD (--web-pages).
  std::vector<std::string> web_pages{};
  /// Turns a refusal into a page for a browser that opens a link. `root` is the relative URL of the
  /// node, such as "../". If this is null, browsers get plain text.
  std::function<Response(Response refusal, std::string root)> error_page{};
  MessageLimits message{};
  io::Limits limits{.idle_time = kIdleTime};
  /// Logs slow requests. Must outlive the server. May be null.
  io::SlowRequests* slow_requests = nullptr;
  /// The access rules.
  std::shared_ptr<access::Guard> guard = std::make_shared<access::Guard>();
  /// The memory for batches that are larger than other requests may be.
  std::shared_ptr<io::Budget> budget = std::make_shared<io::Budget>();
  /// Returns the Unix time for the Date header.
  std::function<std::uint64_t()> wall_clock_ms = now_ms;
  /// Value of the Server header: NAME/VERSION in visible ASCII.
  std::string server = "ticketd/" + std::string(version());
};

}  // namespace ticketd::http
