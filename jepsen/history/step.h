// The steps of tree clients and lock clients: requests, answers and events. A history file has one
// step per line, in EDN:
//
//   {:process 4, :type :info, :f :connected, :session 17, :node 2, :time 900}
//   {:process 4, :type :invoke, :f :set, :path "/order/1", :data 4003, :expected 8, :time 1200}
//   {:process 4, :type :ok, :f :set, :path "/order/1", :data 4003, :expected 8, :zxid 93,
//    :created 12, :modified 93, :version 9, :time 3400}                              (on one line)
//   {:process 4, :type :invoke, :f :get, :path "/order/2", :watch 1, :time 3500}
//   {:process 4, :type :fail, :f :get, :path "/order/2", :watch 1, :zxid 93, :error "NoNode",
//    :time 3600}
//   {:process 4, :type :info, :f :data-changed, :path "/order/1", :time 3700}
//
// A process is a client. Its requests are answered in order, so an answer belongs to the oldest
// open request. :ok means that the request succeeded, :fail that the server refused it, and :info
// that the connection was lost and the outcome is unknown. Times are nanoseconds of one monotonic
// clock.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "jepsen/history/event.h"

namespace ticketd::jepsen {

enum class StepFunction : std::uint8_t {
  // Requests.
  kCreate,
  kDelete,
  kSet,
  kGet,
  kExists,
  kChildren,
  kSync,
  kWatchAgain,  ///< the client sets its watches again on a new connection
  kClose,
  kTakeMany,  ///< a batch of a series (jepsen/series/history.h)
  kNext,      ///< an id, while a site is replaced (jepsen/series/history.h)
  kAcquire,   ///< a lock, while a site is replaced
  // Requests of lock clients (jepsen/lock/history.h).
  kTake,
  kRenew,
  kRelease,
  // Connection events.
  kConnected,
  kDisconnected,
  kExpired,  ///< the server reported that the session is over
  kLeft,     ///< the client fell silent without closing the session
  // Watch events.
  kNodeCreated,
  kNodeDeleted,
  kDataChanged,
  kChildrenChanged,
  // Steps of a lock holder. `path` is the lock's parent znode. `created` is the fencing token: the
  // zxid that created the holder's znode.
  kHolds,     ///< the client's znode is the first one
  kUses,      ///< the client uses a resource that rejects outdated fencing tokens
  kReleased,  ///< the client stopped using the lock, or relying on it, at `until`
  // The znodes that a client knows at the end of the run.
  kCopied,  ///< the znodes that the client learned of through watches
  kFound,   ///< the znodes that the client read after a sync
};

constexpr bool is_request(StepFunction function) { return function <= StepFunction::kRelease; }

/// Marks a missing value. Valid values are never negative.
inline constexpr std::int64_t kMissing = -1;

/// One take of a batch. The fields have the same meaning as in a Step.
struct BatchTake {
  std::string path;
  std::int64_t data = kMissing, day = kMissing, fingerprint = kMissing;
};

struct Step {
  std::uint32_t process = 0;
  EventType type = EventType::kInfo;
  StepFunction function = StepFunction::kGet;
  std::int64_t time_ns = 0;

  /// Path of the znode. After a successful create, this is the path that the server returned.
  std::string path;
  /// The number that was written or read as data. Each write uses a different number.
  std::int64_t data = kMissing;
  /// Version that a conditional write requires.
  std::int64_t expected = kMissing;
  /// Request flags: 1 if set, otherwise kMissing.
  std::int64_t watch = kMissing, ephemeral = kMissing, sequential = kMissing;

  /// Number of the last change that the server had applied when it answered.
  std::int64_t zxid = kMissing;
  /// The zxid that created the znode, the zxid that last wrote its data, and the version of the
  /// data.
  std::int64_t created = kMissing, modified = kMissing, version = kMissing;
  std::vector<std::string> names;

  /// The fencing number of a lock client, a number of a series, or a timestamp.
  std::int64_t number = kMissing;
  /// The parameters of a request for timestamps.
  std::int64_t count = kMissing, highest = kMissing;
  /// The client's time of day when it got the answer, in microseconds since 1970.
  std::int64_t clock_us = kMissing;
  /// The day of the month and the fingerprint of a document (jepsen/series/history.h).
  std::int64_t day = kMissing, fingerprint = kMissing;
  std::vector<BatchTake> takes{};

  std::int64_t session = kMissing, node = kMissing;
  std::int64_t until_ns = kMissing;
  std::string error;

  // The fields below are not stored in the history file. They are computed when it is read.

  /// Time when the request was sent.
  std::int64_t invoked_ns = 0;
  std::uint32_t line = 0;
};

/// Appends the step as a line.
void append_line(std::string& out, const Step& step);

/// `line` must not include the line break. Errors include the position.
Result<Step> parse_step(std::string_view line);

/// Returns text such as "process 4: set "/order/1" data 4003 zxid 93 from 1.200000000 to
/// 3.400000000 s (line 17)".
std::string describe(const Step& step);

}  // namespace ticketd::jepsen
