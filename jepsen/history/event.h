// Events of a history. A history file has one event per line, in EDN, like Jepsen's:
//
//   {:process 0, :type :invoke, :f :take, :value ["orders" {:count 3, :key "a1"}], :time 1200}
//   {:process 0, :type :ok, :f :take, :value ["orders" {:count 3, :key "a1", :first 4, :last 6}],
//    :time 3400, :node 2}                                                    (on one line)
//   {:process 1, :type :invoke, :f :read, :value ["orders" {}], :time 3500}
//   {:process 1, :type :ok, :f :read, :value ["orders" {:last 6}], :time 3600, :node 1}
//   {:process 2, :type :info, :f :take, :value ["" {}], :time 4000, :error "timed out"}
//   {:process 3, :type :invoke, :f :take, :value ["" {:pipeline 8}], :time 4100}
//   {:process :nemesis, :type :info, :f :kill, :value "node 1", :time 5000}
//
// The value of a client's event is a pair of the sequence name and a map of the other fields, so
// that a checker can split the history by sequence. "" is the unnamed sequence. :count is omitted
// if it is 1. :last is -1 if the sequence has not issued a number yet. Operations with the same
// :pipeline share a connection, and take effect in the order of their lines. Times are nanoseconds
// of one monotonic clock. Integers above 2^63 - 1 have the suffix N, as EDN requires.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd::jepsen {

enum class EventType : std::uint8_t { kInvoke, kOk, kFail, kInfo };
enum class Function : std::uint8_t { kTake, kRead, kFault };

/// Process number of the fault injector.
inline constexpr std::uint32_t kNemesis = std::numeric_limits<std::uint32_t>::max();
/// The largest number that a cluster can issue.
inline constexpr std::uint64_t kNumberMax = std::numeric_limits<std::uint64_t>::max() - 1;

/// The string views point to memory that the event's creator owns.
struct Event {
  std::uint32_t process = 0;
  EventType type = EventType::kInvoke;
  Function function = Function::kTake;
  std::int64_t time_ns = 0;

  /// For a client's event, the sequence name. For a fault, a description of what it affected.
  std::string_view value;
  /// Name of the fault: letters, digits and dashes.
  std::string_view fault;
  /// Idempotency key. Empty if there is none.
  std::string_view key;
  /// Number of tickets requested.
  std::uint64_t count = 1;
  /// Identifies the pipeline that contains the request. 0 if there is none. Requests of one
  /// pipeline take effect in the order of their invocations.
  std::uint32_t pipeline = 0;
  /// Answer to a successful request. A take got the numbers from `begin` to `end` - 1. A read
  /// returned `end` - 1, where -1 means that no number has been issued.
  std::uint64_t begin = 0, end = 0;
  /// Number of the node that answered, or 0 if none did.
  std::uint32_t node = 0;
  /// Why a request failed, or why its outcome is unknown.
  std::string_view error;

  bool operator==(const Event&) const = default;
};

/// Appends the event as a line. Requires end > 0 for the answer to a take.
void append_line(std::string& out, const Event& event);

/// Parses lines. The keys of a map may come in any order. Unknown and repeated keys are errors.
class LineParser {
 public:
  /// `line` must not include the line break. The result refers to `line` and to this parser, so it
  /// is valid until the next call. Errors include the position.
  Result<Event> parse(std::string_view line);

 private:
  /// Buffers for the last event's strings, used if the strings contained escapes.
  std::array<std::string, 4> unescaped_;
};

}  // namespace ticketd::jepsen
