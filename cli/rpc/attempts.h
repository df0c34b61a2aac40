// Decides whether the command line repeats a request to a service. See docs/internals/requests.md.
#pragma once

#include <chrono>
#include <functional>
#include <utility>
#include <variant>

#include "cli/rpc/rpc_client.h"
#include "services/leader_service.h"

namespace ticketd::cli {

template <class Outcome>
struct Attempts {
  /// The outcome of the last attempt, or the reason why it has none.
  Result<Outcome> outcome;
  /// True if an attempt may have been carried out without reporting its outcome.
  bool was_unanswered = false;
  /// True if the last attempt failed in a way that rules out another one.
  bool is_final = false;
};

/// Calls `attempt` until it returns an outcome, or until repeating it is useless or unsafe. The
/// service declares the request's `effect`. `pause` gets the error of each attempt that may be
/// repeated, and returns false to give up.
template <class Outcome>
Attempts<Outcome> repeat(services::Effect effect,
                         const std::function<services::Answer<Outcome>()>& attempt,
                         const std::function<bool(const Error&)>& pause) {
  using services::Reason;
  bool was_unanswered = false;
  while (true) {
    services::Answer<Outcome> answer = attempt();
    if (auto* outcome = std::get_if<Outcome>(&answer)) return {std::move(*outcome), was_unanswered};
    const auto* refusal = std::get_if<services::Refusal>(&answer);
    const Error error{refusal ? refusal->message : std::get<services::Unknown>(answer).message};
    was_unanswered = was_unanswered || refusal == nullptr;
    const bool is_final =
        refusal ? refusal->why == Reason::kForbidden || refusal->why == Reason::kRefused
                : effect == services::Effect::kNotIdempotent;
    if (is_final || !pause(error)) return {error, was_unanswered, is_final};
  }
}

/// Like repeat(), with a fixed pause. Restarts the timeout of `rpc`, and gives up when it passes.
template <class Outcome>
Attempts<Outcome> repeat(RpcClient& rpc, services::Effect effect,
                         const std::function<services::Answer<Outcome>()>& attempt) {
  constexpr std::chrono::milliseconds kBetweenAttempts{100};
  rpc.renew();
  return repeat<Outcome>(effect, attempt, [&](const Error& /*last*/) {
    rpc.pause(kBetweenAttempts);
    return !rpc.is_over();
  });
}

}  // namespace ticketd::cli
