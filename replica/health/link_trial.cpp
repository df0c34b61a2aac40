#include "replica/health/link_trial.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"

namespace ticketd::replica {
namespace {

/// The leader's link may be this many times slower, because all followers share it, and because
/// TCP's speed on lossy links varies a lot.
constexpr raft::Micros kSlowerLinkFactor = 8;
constexpr raft::Micros kTimeoutsPerTrialMax = 10, kTimeoutsPerElection = 2;

}  // namespace

LinkTrial::LinkTrial(const Context& context, const Peers& peers, const Links& links,
                     std::function<void()> report)
    : context_(context),
      peers_(peers),
      links_(links),
      report_(std::move(report)),
      after_run_(context.options.raft.election_timeout_min),
      after_deposing_(kTimeoutsBetweenHandovers * context.options.raft.election_timeout_max) {}

void LinkTrial::follow() {
  const raft::Time now = context_.now();
  if (deposed_ && awaits_successor(now)) return;
  deposed_.reset();
  if (run_ && is_over(now)) {
    if (!run_->majority_took) congested_at_ = now;
    after_run_.begin(now, run_->began);
    run_.reset();
  }
  follow_congestion(now);
  if (const auto leader = context_.node.leader(); leader && is_late(*leader)) begin(now);
  if (run_ && now >= run_->next_check) {
    run_->next_check = now + context_.options.raft.heartbeat_interval;
    if (run_->majority_took && run_->to_leader == Run::Padding::kUnsent) send_padding(run_->leader);
  }
  const bool doubts = run_ && has_leader_failed(now);
  const raft::Term doubted = doubts ? run_->term : raft::Term(0);
  if (std::exchange(doubted_, doubted) != doubted) {
    LOG_DEBUG("{}", doubts ? "doubting the leader: data reaches the other voters much faster"
                           : "withdrawing the doubts about the leader's network");
    report_();
  }
  if (doubts && does_majority_doubt()) depose_leader(now);
}

std::optional<raft::Time> LinkTrial::next_deadline() const {
  return run_ ? std::optional(run_->next_check) : std::nullopt;
}

void LinkTrial::join() {
  context_.host.leads() ? report_() : begin(context_.now());
  context_.wake();
}

bool LinkTrial::is_late(raft::MemberId member) const {
  return links_.lateness(member, peers_.report_interval()) >= context_.node.election_timeout() / 4;
}

/// Waits for two intervals, so that the reports of both ends have left the padding behind.
void LinkTrial::follow_congestion(raft::Time now) {
  if (!congested_at_) return;
  const auto is_punctual = [this](const raft::Member& member) {
    // A member that has never reported does not count as late, so it must also be present.
    return member.voter && member.id != context_.node.leader() && peers_.is_present(member.id) &&
           (member.id == context_.self() || !is_late(member.id));
  };
  if (std::cmp_less(std::ranges::count_if(context_.members().members(), is_punctual),
                    context_.members().quorum_size())) {
    congested_at_ = now;
  } else if (now - *congested_at_ >= 2 * peers_.report_interval()) {
    congested_at_.reset();
  }
}

void LinkTrial::begin(raft::Time now) {
  const auto leader = context_.node.leader();
  const raft::Configuration& members = context_.members();
  if (run_ || congested_at_ || after_run_.lasts(now) || after_deposing_.lasts(now) || !leader ||
      !links_.has_echoed(*leader, context_.began + 1) || !members.is_voter(context_.self()) ||
      members.voter_count() == members.quorum_size()) {
    return;
  }
  run_ = {*leader, context_.node.current_term(), now, now, links_.streamed_bytes(*leader)};
  report_();  // the leader echoes it when the padding arrives, which tries the other direction
  for (const raft::Member& member : members.members()) {
    if (member.voter && member.id != context_.self()) send_padding(member.id);
  }
}

void LinkTrial::send_padding(raft::MemberId member) {
  ENSURE(run_.has_value());
  if (member == run_->leader) run_->to_leader = Run::Padding::kSent;
  const auto done = [this, member, began = run_->began](const net::CallResult& result) {
    if (!run_ || run_->began != began) return;
    const bool has_arrived = std::holds_alternative<net::Reply>(result);
    if (member == run_->leader) {
      run_->to_leader = has_arrived ? Run::Padding::kAnswered : Run::Padding::kUnsent;
    } else if (has_arrived && ++run_->reached == context_.members().quorum_size()) {
      run_->majority_took = context_.now() - began;
    }
  };
  context_.transport.call(member, net::ServiceCall{kService, std::string(kPaddingBytes, '\0')},
                          kTimeoutsPerTrialMax * context_.node.election_timeout(),
                          context_.lifetime.guard(done));
}

bool LinkTrial::is_over(raft::Time now) const {
  return (run_->to_leader == Run::Padding::kAnswered &&
          links_.has_echoed(run_->leader, run_->began)) ||
         run_->term != context_.node.current_term() ||
         now - run_->began >= kTimeoutsPerTrialMax * context_.node.election_timeout();
}

/// The padding may wait behind other messages, so their bytes count as progress too.
bool LinkTrial::has_leader_failed(raft::Time now) const {
  const raft::Micros waited = now - run_->began;
  if (!run_->majority_took || waited < context_.node.election_timeout()) return false;
  const std::uint64_t streamed = links_.streamed_bytes(run_->leader) - run_->streamed_before;
  const raft::Micros for_padding =
      waited * kPaddingBytes / std::max<std::uint64_t>(streamed, kPaddingBytes);
  // Distance has its own rule, which an operator can suspend. TCP's slow start needs these trips.
  constexpr raft::Micros kRoundTrips = 3;
  const raft::Micros usual =
      std::max(*run_->majority_took, kRoundTrips * links_.distance(run_->leader));
  return for_padding > kSlowerLinkFactor * usual + context_.options.raft.heartbeat_interval;
}

bool LinkTrial::does_majority_doubt() const {
  const auto doubts = [this](const raft::Member& member) {
    if (member.id == context_.self()) return true;
    const net::MemberStatus* status = peers_.book().status(member.id);
    return member.voter && status != nullptr && peers_.is_present(member.id) &&
           status->doubted_term == doubted_;
  };
  return std::cmp_greater_equal(std::ranges::count_if(context_.members().members(), doubts),
                                context_.members().quorum_size());
}

/// Others may withdraw their doubts before ours reaches them, and then the leader stays. But doubts
/// also waver, so the election always gets its time.
bool LinkTrial::awaits_successor(raft::Time now) const {
  const raft::Micros timeouts = does_majority_doubt() ? kTimeoutsPerTrialMax : kTimeoutsPerElection;
  return !context_.node.leader() && now - deposed_at_ < timeouts * context_.node.election_timeout();
}

void LinkTrial::depose_leader(raft::Time now) {
  ENSURE(run_.has_value());
  ENSURE_EQ(run_->term, doubted_);
  deposed_ = std::exchange(run_, std::nullopt)->leader;
  deposed_at_ = now;
  after_deposing_.begin(now);
  const LogEvent event("leader_slow", {{"peer", deposed_->node.value}});
  logger::warn(
      "data moves much more slowly to or from the leader, node {}, than between the other voters; "
      "electing another leader. Check that node's network, and its MTU",
      deposed_->node.value);
  context_.node.disconnected(now, *deposed_);
}

void LinkTrial::check_invariants(raft::Time now) const {
  ENSURE(doubted_ == raft::Term(0) || deposed_ || (run_ && run_->term == doubted_));
  ENSURE_LE(deposed_at_, now);
  if (!run_) return;
  ENSURE(!congested_at_);
  ENSURE_LE(run_->term, context_.node.current_term());
  ENSURE_LE(run_->began, run_->next_check);
  ENSURE_LE(run_->began + run_->majority_took.value_or(0), now);
  ENSURE(run_->reached > 1 || !run_->majority_took);
}

}  // namespace ticketd::replica
