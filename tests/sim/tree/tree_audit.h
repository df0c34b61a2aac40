// Checks the answers that tree clients received, by comparing them with a second, simple
// implementation of the session rules, and with the TreeModel.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "services/tree/command.h"
#include "services/tree/outcome.h"
#include "services/tree/state_machine.h"
#include "tests/sim/tree/tree_model.h"

namespace ticketd::sim {

class TreeAudit {
 public:
  /// Identifies a write by its session and connection.
  struct WriteId {
    std::uint64_t session = 0, epoch = 0, ordinal = 0;
    auto operator<=>(const WriteId&) const = default;
  };

  /// Checks the outcomes of a newly committed entry. `time_us` is the replicated time after it.
  void committed(const tree::BatchCommand& entry, std::uint64_t time_us);
  /// Throws a Violation if the outcome that the client received differs from the one in the log.
  void answered(const WriteId& id, const tree::Outcome& reported) const;
  /// Returns the changes that the log has for a write that answered() has accepted.
  const std::vector<tree::Change>& changes_of(const WriteId& id) const { return changes_.at(id); }

  const TreeModel& model() const { return model_; }
  bool has_session(std::uint64_t session) const { return sessions_.contains(session); }
  std::size_t sessions() const { return sessions_.size(); }
  /// Returns the sessions that have expired or were closed since the last call.
  std::vector<std::uint64_t> take_expired() { return std::exchange(expired_, {}); }

 private:
  using Fate = tree::Outcome::Fate;
  struct Session {
    std::string password;
    std::uint64_t epoch = 1, nonce = 0, ordinal = 0;
  };

  Fate fate_of(const tree::Open& open, const tree::Outcome& outcome);
  Fate fate_of(const tree::Attach& attach, const tree::Outcome& outcome);
  Fate fate_of(const tree::Write& write, const tree::Outcome& outcome);
  Fate fate_of(const tree::Close& close, const tree::Outcome& outcome);
  Fate fate_of(const tree::Sweep&, const tree::Outcome&) { return Fate::kDone; }
  Fate fate_of(const tree::Skip&, const tree::Outcome&) { return Fate::kDone; }
  /// Returns whether a write or a request to close the session should be executed or ignored.
  Fate advance_ordinal(const WriteId& id);

  TreeModel model_;
  std::map<std::uint64_t, Session> sessions_;
  std::uint64_t last_session_ = 0;
  tree::Zxid zxid_ = 0;
  /// Outcomes of successful writes.
  std::map<WriteId, tree::Outcome> outcomes_;
  std::map<WriteId, std::vector<tree::Change>> changes_;
  std::vector<std::uint64_t> expired_;
};

}  // namespace ticketd::sim
