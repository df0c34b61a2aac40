// The kinds of requests of all services, in the form that checks of refusals need.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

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

template <class... Kinds>
Response response_of(const std::variant<Kinds...>& answer) {
  return std::visit(
      []<class Kind>(const Kind& each) -> Response {
        if constexpr (std::is_same_v<Kind, services::Refusal> ||
                      std::is_same_v<Kind, services::Unknown>) {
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
    return "refused (" + refusal->message + ")";
  }
  const auto* unknown = std::get_if<services::Unknown>(&response);
  return unknown != nullptr ? "left unknown (" + unknown->message + ")" : "served";
}

/// One way to ask a service for something. A healthy cluster serves it at any member, any number of
/// times. A change may depend on the first use of the ways before it in its service's list.
struct Way {
  using Done = std::function<void(const Response&)>;

  std::string name;
  /// What the request needs after its first use.
  Need need = Need::kSpace;
  std::function<void(Process&, Done)> ask;
  /// True for a change that a member repeats if its answer is lost (docs/requests.md).
  bool is_repeated = false;
};
using Ways = std::vector<Way>;

}  // namespace ticketd::sim
