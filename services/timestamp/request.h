// A request for timestamps, and its answer. A timestamp is an id that is also the time, in
// microseconds since 1970.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <variant>

#include "services/answer.h"

namespace ticketd::timestamp {

/// Keeps one request from using up the million timestamps that a second has.
inline constexpr std::uint64_t kCountMax = 1'000;

struct Request {
  /// 1 to kCountMax.
  std::uint64_t count = 1;
  /// A timestamp that the caller holds. The request is refused unless its first one is larger.
  std::optional<std::uint64_t> highest{};
};

/// Consecutive timestamps.
struct Taken {
  std::uint64_t first = 0;
  std::uint64_t count = 0;

  std::uint64_t last() const { return first + count - 1; }
};

/// No outcome is unknown, because a timestamp that nobody receives is only a gap.
using Answer = std::variant<Taken, services::Refusal>;
using Done = std::function<void(const Answer&)>;

/// How front ends get timestamps. Use only on the event loop's thread.
class Api {
 public:
  virtual ~Api() = default;
  /// Works on any member. Calls `done` exactly once, possibly before it returns. A later call gets
  /// larger timestamps, even if the earlier one is still waiting.
  virtual void take(const Request& request, Done done) = 0;
};

}  // namespace ticketd::timestamp
