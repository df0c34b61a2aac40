// The leader's replies to changes that other members forwarded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "net/transport.h"
#include "net/wire/call.h"
#include "raft/configuration.h"

namespace ticketd::replica {

/// Recognizes a repeated net::ForwardCall, so that it is carried out only once:
///
///   if (!filter.begin(call, respond)) return;
///   ...
///   filter.finish(call.id, reply);
///   respond(reply);
///
/// Remembers the newest calls of each asker (a member that forwards changes). An older call is
/// answered with "unknown outcome", because it may have been carried out and forgotten.
class DuplicateFilter {
 public:
  /// Maximum total weight of the calls that are remembered for one member. A call's weight is its
  /// number of requests plus kCallWeight.
  static constexpr std::size_t kRemembered = 32'768;
  static constexpr std::size_t kCallWeight = 7;
  /// Maximum number of askers (members that forward changes). A restarted member counts as a new
  /// asker. The least recently active asker is dropped first.
  static constexpr std::size_t kAskersMax = 2 * raft::Configuration::kMaxMembers;

  /// Returns true if the call is new. In that case, carry it out and call finish(). Otherwise
  /// `respond` receives the reply to the first copy, either immediately or in finish(). Requires
  /// that this member leads in the call's term.
  bool begin(const net::ForwardCall& call, const net::Responder& respond);
  void finish(const net::CallId& id, const net::Reply& reply);
  bool holds_nothing() const { return waiting_.empty(); }

 private:
  struct Remembered {
    std::size_t weight = 0;
    /// Unset while the call is being carried out.
    std::optional<net::Reply> reply{};
  };
  struct Asker {
    std::uint64_t id = 0;
    /// The value of calls_ when this member last forwarded a call.
    std::uint64_t last_call = 0;
    /// The highest call number that was dropped from `calls`.
    std::uint64_t forgotten = 0;
    /// The sum of the weights in `calls`.
    std::size_t weight = 0;
    std::map<std::uint64_t, Remembered> calls{};
  };

  Asker* find(std::uint64_t id);
  Asker& admit(std::uint64_t id);

  /// Term of the remembered calls. All calls are forgotten when a new term begins.
  raft::Term term_;
  std::vector<Asker> askers_;
  std::uint64_t calls_ = 0;
  /// Duplicates that arrived while the original call was being carried out. Keyed by term, sender
  /// and call number.
  std::multimap<std::tuple<raft::Term, std::uint64_t, std::uint64_t>, net::Responder> waiting_;
};

}  // namespace ticketd::replica
