// The possible results of a request to a service.
#pragma once

#include <string>
#include <variant>

namespace ticketd::services {

/// The request was definitely not carried out.
struct Refusal {
  enum class Why {
    /// This member does not lead, or lost its leadership before anything was done.
    kNoLeader,
    /// Too many requests are waiting, or the cluster does not accept changes yet.
    kBusy,
    /// Free space is below the reserve.
    kNoSpace,
  };
  Why why = Why::kNoLeader;
  std::string message;
};

/// The request was written to the log, but it is not known whether it will be carried out.
struct Unknown {
  std::string message;
};

/// The answer type for services that have no additional reasons to refuse a request.
template <class Outcome>
using Answer = std::variant<Outcome, Refusal, Unknown>;

}  // namespace ticketd::services
