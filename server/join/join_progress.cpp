#include "server/join/join_progress.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"

namespace ticketd::server {
namespace {

constexpr std::chrono::seconds kLeaderWait{5};
constexpr std::chrono::milliseconds kLeaderPoll{20};

}  // namespace

void JoinProgress::start(replica::Replica& replica, const std::string& contact) {
  replica_ = &replica;
  is_confirmed_ = contact.empty();
  report();
  if (is_confirmed_) return;
  dial(contact);
  await_leader(kLeaderWait / kLeaderPoll);
}

void JoinProgress::report() {
  if (ended_) return;
  const replica::Membership& membership = replica_->membership();
  if (votes_) membership.ask_to_vote();
  logger::info("{}", membership.progress());
  timer_.expires_after(std::chrono::seconds(1));
  timer_.async_wait([this](asio::error_code cancelled) {
    if (!cancelled) report();
  });
}

/// The members in the stored data may all be gone, so the contact must get its say too.
void JoinProgress::dial(const std::string& contact) {
  const auto tell = [this, contact](const std::vector<replica::ProbeResult>& results) {
    const std::optional<net::Probed>& other = results.front().answer;
    has_probed_contact_ = true;
    if (!other || other->state == net::Probed::State::kEmpty) return;
    if (other->cluster_id != replica_->options().cluster_id) {
      foreign_contact_ = contact;
    } else if (other->member != replica_->node().self()) {
      replica_->peers().told_of({{other->member, contact}});
    }
  };
  prober_.start([contact] { return std::vector{contact}; }, tell);
  prober_.hurry();
}

void JoinProgress::await_leader(int polls_left) {
  if (ended_) return;
  // A leader that still looks for other clusters may be about to find one at the contact.
  const replica::Peers& peers = replica_->peers();
  const bool has_leader =
      replica_->leads() ? !peers.fence().delays_requests() : peers.leader().has_value();
  if (has_leader && (has_probed_contact_ || polls_left <= 0)) {
    is_confirmed_ = true;
    prober_.stop();
    return finish();
  }
  if (polls_left == 0) {
    logger::warn("{}", caveat());
    joined_(caveat());
  }
  leader_timer_.expires_after(kLeaderPoll);
  leader_timer_.async_wait([this, polls_left](asio::error_code cancelled) {
    if (!cancelled) await_leader(std::max(polls_left - 1, -1));
  });
}

std::string JoinProgress::caveat() const {
  const replica::Fence& fence = replica_->peers().fence();
  if (fence.stop() != fence::Stop::kNothing) return fence.why_fenced();
  if (!foreign_contact_.empty()) {
    return formatted(
        "this node has not joined {}, which belongs to another cluster. It keeps running in the "
        "cluster of its stored data. To move it, run `ticketd leave`, and join again",
        foreign_contact_);
  }
  if (is_confirmed_) return "";
  return "no leader has confirmed that this node is still a member. It keeps running. Start the "
         "other nodes, and then run `ticketd status --check`";
}

void JoinProgress::voting() {
  role_ = Role::kVoter;
  finish();
}

void JoinProgress::learning() {
  if (!votes_) role_ = Role::kLearner;
  finish();
}

void JoinProgress::stop() {
  ended_ = true;
  timer_.cancel();
  leader_timer_.cancel();
  prober_.stop();
}

void JoinProgress::finish() {
  if (ended_ || !is_confirmed_ || role_ == Role::kNone) return;
  {
    const bool is_voter = role_ == Role::kVoter;
    const LogEvent logged(is_voter ? "voter" : "learner");
    logger::info("this node {}",
                 is_voter ? "is a voter of the cluster" : "has caught up, and stays a learner");
  }
  stop();
  if (!foreign_contact_.empty()) logger::warn("{}", caveat());
  joined_(caveat());
}

}  // namespace ticketd::server
