// The kinds of requests of all services, in the form that checks of refusals need.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "base/text/format.h"
#include "raft/types.h"
#include "services/answer.h"

namespace ticketd::sim {

class Process;

/// What a request needs from the cluster. Each value includes those before it.
enum class Need : std::uint8_t {
  /// Only the member that is asked, as for a stale read.
  kMember,
  /// A leader that a majority confirms, as for a linearizable read.
  kLeader,
  /// A change that is served even while space is low, such as a release or a repetition.
  kChange,
  /// A change that needs free space.
  kSpace,
};

/// An answer without its outcome. The service's audit checks the outcome.
using Response = services::Answer<std::monostate>;

template <class... Alternatives>
Response response_of(const std::variant<Alternatives...>& answer) {
  return std::visit(
      []<class Alternative>(const Alternative& each) -> Response {
        if constexpr (std::is_same_v<Alternative, services::Refusal> ||
                      std::is_same_v<Alternative, services::Unknown>) {
          return each;
        } else {
          return std::monostate{};
        }
      },
      answer);
}

inline bool is_served(const Response& response) {
  return std::holds_alternative<std::monostate>(response);
}

inline std::string text_of(const Response& response) {
  if (const auto* refusal = std::get_if<services::Refusal>(&response)) {
    return formatted("refused ({})", refusal->message);
  }
  const auto* unknown = std::get_if<services::Unknown>(&response);
  return unknown != nullptr ? formatted("left unknown ({})", unknown->message) : "served";
}

/// One kind of request to a service, with a function that sends an example. A healthy cluster
/// serves it at any member, any number of times. Send each kind of a service once, in the order of
/// its list, before any other use: later changes may depend on earlier ones.
struct RequestKind {
  using Done = std::function<void(const Response&)>;

  std::string name;
  /// Applies once the request has been served for the first time.
  Need need = Need::kSpace;
  std::function<void(Process&, Done)> ask;
  /// True for a change that a member repeats if its answer is lost (docs/internals/requests.md).
  bool is_repeated = false;
  /// How long the service itself may hold the request back, even in a healthy cluster.
  raft::Micros delay_max = 0;
};
using RequestKinds = std::vector<RequestKind>;

/// The sequence, lock or series in the examples. A different name would change the run of a seed.
inline constexpr const char* kExample = "way";

/// Returns a different name for each number.
inline std::string example_name(std::uint64_t number) {
  return formatted("{}-{}", kExample, number);
}

}  // namespace ticketd::sim
