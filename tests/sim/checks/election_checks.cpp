#include "tests/sim/checks/election_checks.h"

#include <algorithm>
#include <variant>

#include "tests/sim/violation.h"

namespace ticketd::sim {

ElectionChecks::ProcessState& ElectionChecks::state(std::uint32_t process) {
  if (process >= states_.size()) states_.resize(process + 1);
  return states_[process];
}

void ElectionChecks::started(std::uint32_t process) { state(process) = {}; }

void ElectionChecks::disconnected(std::uint32_t process, raft::MemberId member) {
  std::optional<LeaderContact>& contact = state(process).contact;
  if (contact && contact->leader == member) contact.reset();
}

bool ElectionChecks::has_live_leader(const ProcessState& state, raft::Term term,
                                     raft::Time now) const {
  return state.contact && state.contact->term == term && now < state.contact->at + leader_timeout_;
}

void ElectionChecks::received(std::uint32_t process, const raft::Envelope& envelope,
                              raft::Term term, raft::Time now) {
  ProcessState& self = state(process);
  if (const auto* heartbeat = std::get_if<raft::HeartbeatRequest>(&envelope.message)) {
    if (heartbeat->term < term || envelope.has_overtaken) return;
    self.contact = LeaderContact{envelope.from, heartbeat->term, now};
  } else if (const auto* request = std::get_if<raft::VoteRequest>(&envelope.message)) {
    if (!request->leadership_transfer && has_live_leader(self, term, now)) return;
    raft::Term& newest = may_grant_[{process, envelope.from}];
    newest = std::max(newest, request->term);
  } else if (const auto* answer = std::get_if<raft::VoteResponse>(&envelope.message)) {
    if (!answer->pre_vote || !answer->granted || answer->term < self.term) return;
    if (answer->term > self.term) self.supporters.clear();
    self.term = answer->term;
    self.supporters.insert(envelope.from);
  }
}

void ElectionChecks::sent(std::uint32_t process, const raft::Envelope& envelope,
                          const raft::Configuration& configuration) const {
  if (const auto* answer = std::get_if<raft::VoteResponse>(&envelope.message)) {
    const auto allowed = may_grant_.find({process, envelope.to});
    require(!answer->granted || (allowed != may_grant_.end() && answer->term <= allowed->second),
            envelope.from, " grants its vote to ", envelope.to, " in term ", answer->term,
            " although it has a leader");
  }
  const auto* request = std::get_if<raft::VoteRequest>(&envelope.message);
  if (request == nullptr || request->pre_vote || request->leadership_transfer) return;
  std::size_t supporters = configuration.is_voter(envelope.from) ? 1U : 0U;
  if (process < states_.size() && states_[process].term == request->term) {
    for (const raft::MemberId member : states_[process].supporters) {
      supporters += configuration.is_voter(member) ? 1U : 0U;
    }
  }
  require(supporters >= configuration.quorum_size(), envelope.from, " campaigns in term ",
          request->term, " although only ", supporters, " of ", configuration.voter_count(),
          " voters support it in the pre-vote");
}

}  // namespace ticketd::sim
