// A history as a list of operations. An operation pairs an invocation with its completion.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "base/result.h"
#include "jepsen/history/event.h"
#include "jepsen/history/names.h"

namespace ticketd::jepsen {

/// The end time of operations whose outcome is unknown.
inline constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

enum class Outcome : std::uint8_t {
  kOk,       ///< succeeded
  kFail,     ///< certainly had no effect
  kUnknown,  ///< may have taken effect, or may still do so
};

/// An invocation and its completion. The operation covers the closed interval of time between them.
/// `sequence`, `key` and `error` are ids in the tables of History.
struct Operation {
  std::int64_t invoked_ns = 0;
  /// kNever if the outcome is unknown.
  std::int64_t returned_ns = kNever;
  /// The answer; see Event::begin and Event::end. Both are 0 unless the outcome is kOk.
  std::uint64_t begin = 0, end = 0;
  /// Line of the invocation in the history file, counted from 1.
  std::uint32_t line = 0;
  std::uint32_t process = 0;
  std::uint32_t sequence = 0;
  /// Id of the idempotency key, or 0 if there is none.
  std::uint32_t key = 0;
  std::uint32_t count = 1;
  std::uint32_t error = 0;
  /// Id of the pipeline that contains the operation, or 0 if there is none.
  std::uint32_t pipeline = 0;
  std::uint16_t node = 0;
  Function function = Function::kTake;
  Outcome outcome = Outcome::kUnknown;
};
static_assert(sizeof(Operation) <= 64, "one cache line");

struct FaultEvent {
  std::int64_t time_ns = 0;
  std::string fault;
  std::string value;
};

/// `operations` is sorted by invocation time. In the tables `keys` and `errors`, id 0 stands for
/// the empty string.
struct History {
  History();

  Names sequences, keys, errors;
  std::vector<Operation> operations;
  std::vector<FaultEvent> faults;
};

/// Returns the time at which an operation is counted: its return, or its invocation if the outcome
/// is unknown.
inline std::int64_t moment_of(const Operation& operation) {
  return operation.outcome == Outcome::kUnknown ? operation.invoked_ns : operation.returned_ns;
}

/// Returns the time of the last event, but at least 1.
std::int64_t span_ns(const History& history);

/// Returns text such as "process 3 took 4-6 of "orders" from 1.200000000 to 3.400000000 s (line
/// 17)".
std::string describe(const History& history, const Operation& operation);

/// Combines events into operations.
class HistoryBuilder {
 public:
  /// Exclusive upper limit for process numbers.
  static constexpr std::uint32_t kProcessesMax = 1 << 24;

  /// Events must be sorted by time. A process has at most one operation at a time. After an
  /// operation of unknown outcome, which may still be running, the process must not start another
  /// one. A completion must repeat the value of its invocation. An event that violates these rules
  /// is ignored, and an error is returned.
  Status add(const Event& event);

  /// Returns the history. Operations that did not complete have an unknown outcome.
  History finish();

 private:
  Status invoke(const Event& event);
  Status complete(const Event& event);

  History history_;
  struct Current {
    std::size_t operation_plus_one = 0;  // 0 if the process is idle
    bool unknown = false;                // the process must not start another operation
  };
  std::vector<Current> current_;  // indexed by process number
  std::int64_t latest_ns_ = 0;
  std::uint32_t lines_ = 0;
};

}  // namespace ticketd::jepsen
