#include "replica/decisions.h"

#include <utility>
#include <variant>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::replica {
namespace {

namespace decision = raft::decision;

std::string node_name(raft::MemberId member) { return formatted("node {}", member.node.value); }
const char* kind_of_vote(bool pre_vote) { return pre_vote ? "pre-vote" : "vote"; }

const char* in_words(raft::Obstacle obstacle) {
  switch (obstacle) {
    case raft::Obstacle::kStopping:
      return "this node is shutting down";
    case raft::Obstacle::kNotVoter:
      return "this node is not a voter";
    case raft::Obstacle::kDiskStuck:
      return "this node's disk does not answer";
    case raft::Obstacle::kInstalling:
      return "this node is installing a snapshot";
    case raft::Obstacle::kUnsavedVote:
      return "this node is still saving its last vote";
  }
  UNREACHABLE("unknown obstacle");
}

std::string cause_of(const decision::TimedOut& timeout) {
  const raft::Micros silence_ms = timeout.silence / 1'000;
  if (timeout.leader) {
    return formatted("no message from the leader, {}, for {} ms", node_name(*timeout.leader),
                     silence_ms);
  }
  if (timeout.role == raft::Role::kFollower) return formatted("no leader for {} ms", silence_ms);
  return formatted("no majority of {}s", kind_of_vote(timeout.role == raft::Role::kPreCandidate));
}

std::string in_words(const decision::TimedOut& timeout) {
  if (!timeout.obstacle) {
    return formatted("election timeout: {}; asking for pre-votes", cause_of(timeout));
  }
  return formatted("election timeout: {}; not campaigning, because {}", cause_of(timeout),
                   in_words(*timeout.obstacle));
}

std::string in_words(const decision::SuspectedLeader& suspected) {
  return formatted("no connection to the leader, {}: beginning the pre-vote while reconnecting",
                   node_name(suspected.leader));
}

std::string in_words(const decision::LostLeader& lost) {
  return formatted("treating the leader, {}, as dead: the election timeout ends in {} ms",
                   node_name(lost.leader), lost.delay / 1'000);
}

std::string cause_of(const decision::Voted& vote) {
  const auto logs = [&vote] {
    return formatted("(index {} of term {}; here {} of term {})", vote.request.last_log_index.value,
                     vote.request.last_log_term.value, vote.last_index.value, vote.last_term.value);
  };
  switch (vote.ballot) {
    case raft::Ballot::kGranted:
      return formatted("{}, and its log is up to date {}",
                       vote.request.leadership_transfer ? "the leader hands over to it"
                       : vote.request.pre_vote          ? "no leader is heard"
                                                        : "it has asked first",
                       logs());
    case raft::Ballot::kNoConfiguration:
      return "this node has no log yet";
    case raft::Ballot::kOlderLog:
      return "its log is behind " + logs();
    case raft::Ballot::kOldTerm:
      return formatted("this node is already in term {}", vote.hard.current_term.value);
    case raft::Ballot::kHasLeader:
      return node_name(vote.leader.value()) + " still leads";
    case raft::Ballot::kVotedForAnother:
      return "this node has voted for " + node_name(vote.hard.voted_for);
  }
  UNREACHABLE("unknown ballot");
}

std::string in_words(const decision::Voted& vote) {
  return formatted("{} {} a {} for term {}: {}",
                   vote.ballot == raft::Ballot::kGranted ? "granting" : "refusing",
                   node_name(vote.candidate), kind_of_vote(vote.request.pre_vote),
                   vote.request.term.value, cause_of(vote));
}

std::string in_words(const decision::Yielded& yielded) {
  return formatted("ending this node's campaign: {} has a newer log or a better rank",
                   node_name(yielded.candidate));
}

std::string in_words(const decision::CountedVote& vote) {
  return formatted("{} has {} its {} for term {}", node_name(vote.voter),
                   vote.response.granted ? "granted" : "refused",
                   kind_of_vote(vote.response.pre_vote), vote.response.term.value);
}

std::string in_words(const decision::Won& won) {
  std::string line =
      formatted("won the {} for term {}", won.pre_vote ? "pre-vote" : "election", won.term.value);
  if (won.supporters.empty()) return line + " as the only voter";
  line += formatted(" among {} voters", won.voters);
  const char* separator = ", with the support of ";
  for (const raft::MemberId each : won.supporters) {
    line += std::exchange(separator, " and ") + node_name(each);
  }
  return line;
}

std::string in_words(const decision::AdoptedTerm& adopted) {
  const char* step = adopted.role_before == raft::Role::kLeader     ? "stepping down"
                     : adopted.role_before == raft::Role::kFollower ? "leaving the current term"
                                                                    : "ending this node's campaign";
  return formatted("{}: {} is in term {}", step, node_name(adopted.from), adopted.term.value);
}

std::string in_words(const decision::SteppedDown& stepped) {
  using Why = decision::SteppedDown::Why;
  switch (stepped.why) {
    case Why::kNoMajority:
      return formatted("stepping down: no answer from a majority for {} ms",
                       stepped.silence / 1'000);
    case Why::kDiskHangs:
      return "stepping down: this node's disk hangs";
    case Why::kDiskLags:
      return "stepping down: another voter saves entries much faster";
    case Why::kNotVoter:
      return "stepping down: this node's removal is committed";
  }
  UNREACHABLE("unknown reason to step down");
}

std::string in_words(const decision::Transferred& transfer) {
  using Step = decision::Transferred::Step;
  const std::string target = node_name(transfer.target);
  switch (transfer.step) {
    case Step::kBegun:
      return formatted("handing over to {}: new entries wait until it leads", target);
    case Step::kNewTarget:
      return formatted("handing over to {} instead: the first choice has dropped out", target);
    case Step::kAskedToCampaign:
      return formatted("asking {} to campaign at once: it has all entries", target);
    case Step::kTimedOut:
      return formatted("ending the handover: {} has not taken over in time", target);
    case Step::kTargetGone:
      return formatted("ending the handover: {} is not a voter anymore", target);
  }
  UNREACHABLE("unknown step of a transfer");
}

std::string in_words(const decision::AskedToLead& asked) {
  if (!asked.obstacle) {
    return formatted("{} hands over to this node: asking for votes", node_name(asked.leader));
  }
  return formatted("{} hands over to this node: not campaigning, because {}",
                   node_name(asked.leader), in_words(*asked.obstacle));
}

std::string in_words(const decision::Resent& resent) {
  return formatted(
      "sending {} to {} again: no acknowledgement has arrived in time",
      resent.what == decision::Resent::What::kEntries ? "entries" : "a part of the snapshot",
      node_name(resent.follower));
}

}  // namespace

std::string explain(const raft::Decision& decision) {
  return std::visit([](const auto& typed) { return in_words(typed); }, decision);
}

}  // namespace ticketd::replica
