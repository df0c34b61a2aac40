// The encoding of a LeaderService's answer, for the member or the command that has asked.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "base/check.h"
#include "services/answer.h"

namespace ticketd::services {

/// Converts a service's requests or outcomes to bytes and back. `decode` gets untrusted bytes.
template <class T>
struct Codec {
  std::string (*encode)(const T&);
  std::optional<T> (*decode)(std::string_view);
};

/// The first byte of an encoded answer. An outcome or a message follows.
inline constexpr char kOutcomeTag = 0, kBusyTag = 1, kNoSpaceTag = 2;
inline constexpr const char* kUndecodableReply = "cannot decode the leader's reply";

/// Returns an Unknown, and a refusal for lack of a leader, as they are: the member that has asked
/// may try the next leader.
template <class Outcome>
Answer<std::string> encode_answer(const Answer<Outcome>& answer, Codec<Outcome> codec) {
  if (const auto* outcome = std::get_if<Outcome>(&answer)) {
    return kOutcomeTag + codec.encode(*outcome);
  }
  const auto* refusal = std::get_if<Refusal>(&answer);
  if (refusal == nullptr) return std::get<Unknown>(answer);
  if (refusal->why == Reason::kNoLeader) return *refusal;
  ENSURE(refusal->why == Reason::kBusy || refusal->why == Reason::kNoSpace);
  return (refusal->why == Reason::kBusy ? kBusyTag : kNoSpaceTag) + refusal->message;
}

template <class Outcome>
Answer<Outcome> decode_answer(const Answer<std::string>& reply, Codec<Outcome> codec) {
  if (const auto* refusal = std::get_if<Refusal>(&reply)) return *refusal;
  if (const auto* unknown = std::get_if<Unknown>(&reply)) return *unknown;
  const std::string_view bytes = std::get<std::string>(reply);
  if (bytes.empty()) return Unknown{kUndecodableReply};
  if (bytes[0] == kBusyTag) return Refusal{Reason::kBusy, std::string(bytes.substr(1))};
  if (bytes[0] == kNoSpaceTag) return Refusal{Reason::kNoSpace, std::string(bytes.substr(1))};
  std::optional<Outcome> outcome = codec.decode(bytes.substr(1));
  if (!outcome) return Unknown{kUndecodableReply};
  return *std::move(outcome);
}

}  // namespace ticketd::services
