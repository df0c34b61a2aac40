// The leader's answers to changes that other members forwarded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "net/call.h"
#include "net/transport.h"
#include "raft/configuration.h"
#include "services/ticket/request.h"

namespace ticketd::replica {

/// Recognizes a repeated change, so that it is carried out only once:
///
///   if (!changes.begin(id, respond)) return;
///   ...
///   changes.finish(id, answer);
///   respond(to_reply(answer));
///
/// Each asker (a member that forwards changes) has a ring buffer, indexed by call number. A call is
/// new if its slot holds a lower number. The new call then takes over the slot. If the slot holds a
/// higher number, the call is refused, because the call may have been carried out and forgotten.
class ForwardedChanges {
 public:
  /// Number of calls to remember for each asker. Exceeds the maximum number of pending calls on one
  /// connection (net::Session::kRequestsMax).
  static constexpr std::size_t kRemembered = 16'384;
  /// Maximum number of askers. A member that restarts becomes a new asker. The asker that has been
  /// inactive for the longest time is dropped first.
  static constexpr std::size_t kAskersMax = 2 * raft::Configuration::kMaxMembers;

  /// Returns true if the change is new. In that case, carry it out and call finish(). Otherwise
  /// `respond` receives the answer to the first copy, either immediately or in finish(). Requires
  /// that this member leads in the id's term.
  bool begin(const net::CallId& id, const net::Responder& respond);
  void finish(const net::CallId& id, const ticket::Answer& answer);

 private:
  struct Change {
    std::uint64_t number = 0;
    /// Unset while the change is being carried out.
    std::optional<ticket::Answer> answer;
  };
  struct Asker {
    std::uint64_t id = 0;
    std::uint64_t last_call = 0;
    std::vector<Change> ring;
  };

  Asker* find(std::uint64_t id);
  Asker& admit(std::uint64_t id);

  /// Term of the remembered calls. A new term drops all askers.
  raft::Term term_;
  std::vector<Asker> askers_;
  std::uint64_t calls_ = 0;
  /// Copies of a call that arrived while the first copy was being carried out. The key consists of
  /// term, asker and call number.
  std::multimap<std::tuple<raft::Term, std::uint64_t, std::uint64_t>, net::Responder> waiting_;
};

}  // namespace ticketd::replica
