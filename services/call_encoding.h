// The encoding of a LeaderService's answers, and of its groups of requests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "services/answer.h"
#include "services/limits.h"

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

// --- Groups --------------------------------------------------------------------------------------
// A single request or answer is encoded as it is. Several requests are kGroupTag, then each of them
// with its length. Their answers have no tag.

inline constexpr std::uint8_t kGroupTag = 0xff;
/// Maximum number of requests in a group. Their answers must fit into kMaxCallBytes.
inline constexpr std::size_t kGroupRequestsMax = 128;

template <class Request>
std::string encode_requests(const std::vector<Request>& requests, Codec<Request> codec) {
  if (requests.size() == 1) return codec.encode(requests.front());
  ByteWriter out;
  out.u8(kGroupTag);
  for (const Request& request : requests) out.string(codec.encode(request));
  return out.take();
}

/// Returns no request if the bytes are malformed.
template <class Request>
std::vector<Request> decode_requests(std::string_view bytes, Codec<Request> codec) {
  std::vector<Request> requests;
  if (std::optional<Request> single = codec.decode(bytes)) {
    requests.push_back(*std::move(single));
    return requests;
  }
  ByteReader in(bytes);
  if (in.u8() != kGroupTag) return {};
  while (in.remaining() > 0 && requests.size() < kGroupRequestsMax) {
    std::optional<Request> request = codec.decode(in.string(kMaxCallBytes));
    if (!request) return {};
    requests.push_back(*std::move(request));
  }
  if (!in.at_end() || requests.size() < 2) return {};
  return requests;
}

/// An Unknown, or a refusal for lack of a leader, stands for the whole group.
template <class Outcome>
Answer<std::string> encode_answers(const std::vector<Answer<Outcome>>& answers,
                                   Codec<Outcome> codec) {
  if (answers.size() == 1) return encode_answer(answers.front(), codec);
  ByteWriter out;
  for (const Answer<Outcome>& answer : answers) {
    Answer<std::string> reply = encode_answer(answer, codec);
    if (!std::holds_alternative<std::string>(reply)) return reply;
    out.string(std::get<std::string>(reply));
  }
  return out.take();
}

/// Always returns `count` answers.
template <class Outcome>
std::vector<Answer<Outcome>> decode_answers(const Answer<std::string>& reply, std::size_t count,
                                            Codec<Outcome> codec) {
  const auto* bytes = std::get_if<std::string>(&reply);
  const bool is_list = bytes != nullptr && count > 1;
  ByteReader in(is_list ? std::string_view(*bytes) : std::string_view());
  std::vector<Answer<Outcome>> answers;
  answers.reserve(count);
  while (answers.size() < count) {
    answers.push_back(is_list ? decode_answer(std::string(in.string(kMaxCallBytes)), codec)
                              : decode_answer(reply, codec));
  }
  if (!in.at_end()) answers.assign(count, Unknown{kUndecodableReply});
  return answers;
}

}  // namespace ticketd::services
