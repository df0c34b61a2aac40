// The possible results of a request to a service.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/text/format.h"
#include "raft/configuration.h"

namespace ticketd::services {

/// Decides whether a request needs a log entry, and whether it is repeated if its reply is lost.
enum class Effect {
  /// No entry. Repeated.
  kRead,
  /// Like kRead, but it takes long to answer, so fewer may be pending.
  kLongRead,
  /// A change that does no harm if it is carried out twice. Repeated.
  kIdempotent,
  /// Any other change. Not repeated: its client gets Unknown.
  kNotIdempotent,
};

constexpr bool is_read(Effect effect) { return effect <= Effect::kLongRead; }

/// Why a request has failed, in any service or on the peer port. Nothing was done, except with
/// kUnknown. The numbers are part of the peer protocol.
enum class Reason : std::uint8_t {
  /// Peer port only: ask the leader at net::ErrorReply::leader_peer_address.
  kNotLeader = 1,
  /// This member does not lead, or there is no leader.
  kNoLeader = 2,
  /// Peer port only: refused for the reason in the message, and a retry will not help.
  kRefused = 3,
  /// Too many requests are waiting, or the cluster does not accept changes yet. Retry later.
  kBusy = 4,
  /// A member's free space is below its reserve.
  kNoSpace = 5,
  /// The sequence would pass 2^64 - 1.
  kOverflow = 6,
  /// Peer port only: the request may have been carried out. Services answer with Unknown instead.
  kUnknown = 7,
  /// The sequence would move backward.
  kBehind = 8,
  /// The idempotency key was used for a different request.
  kKeyReused = 9,
  /// The maximum number of idempotency keys is reached. Retry later.
  kKeysFull = 10,
  /// The caller's permissions or the node's options do not allow the request.
  kForbidden = 11,
  /// The take would issue a number that is not above its ticket::Request::highest.
  kSequenceBehind = 12,
};

/// Returns true if only a state machine gives this reason, when it applies the request's entry.
constexpr bool arises_when_applied(Reason why) {
  return why == Reason::kOverflow || why == Reason::kBehind || why == Reason::kKeyReused ||
         why == Reason::kKeysFull || why == Reason::kSequenceBehind;
}

/// The request was not carried out: it never reached the log, or it was refused when it was
/// applied, or a different entry was committed in its place.
struct Refusal {
  Reason why = Reason::kNoLeader;
  /// A one-line message that tells the user what to do next.
  std::string message;
  /// True if this is the answer to an earlier request with the same idempotency key.
  bool replayed = false;
  /// The addresses of the leader to ask instead. Set only if the reason is kNoLeader.
  std::optional<raft::Addresses> leader{};
};

/// The request was appended or sent to the leader, and may or may not be carried out.
struct Unknown {
  std::string message;
};

/// Returns the message for a client. `advice` is a sentence that says what to do next.
inline std::string text_of(const Unknown& unknown, std::string_view advice) {
  return formatted("outcome unknown: {}. The request may still take effect. {}", unknown.message,
                   advice);
}

template <class Outcome>
using Answer = std::variant<Outcome, Refusal, Unknown>;

}  // namespace ticketd::services
