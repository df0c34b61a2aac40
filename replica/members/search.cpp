#include "replica/members/search.h"

#include <algorithm>

#include "base/log/logger.h"
#include "replica/members/peers.h"

namespace ticketd::replica {
namespace {

/// A time without a leader is an outage after this long, plus the time to notice. An election takes
/// less, and a recovery takes more.
constexpr raft::Micros kLeaderlessBeforeOutage = 5'000'000;

}  // namespace

/// An echo takes up to two intervals, and news may need two echoes.
raft::Micros Search::news_time() const {
  return context_.node.election_timeout() + 4 * peers_.report_interval();
}

bool Search::has_outage() const {
  return context_.now() > led_at_ + kLeaderlessBeforeOutage + news_time();
}

/// A report may have waited in a socket, so it counts from the time of our own report that it
/// echoes.
bool Search::answers(raft::MemberId member) const {
  if (member == context_.self()) return true;
  const net::MemberStatus* status = peers_.book().status(member);
  const net::LinkReport* link = status != nullptr ? status->link_with(context_.self()) : nullptr;
  if (link == nullptr) return false;
  const raft::Time echoed(link->echo_us);
  const bool is_of_this_process =
      context_.began <= echoed && echoed <= *peers_.book().heard_at(member);
  return is_of_this_process && context_.now() <= echoed + news_time();
}

bool Search::majority_answers() const {
  const auto answering = std::ranges::count_if(
      context_.members().members(), [this](auto& each) { return each.voter && answers(each.id); });
  return std::cmp_greater_equal(answering, context_.members().quorum_size());
}

bool Search::is_connected(raft::MemberId member) const {
  return member != context_.self() && context_.transport.is_connected(member);
}

/// Returns true if the connection and the member's last report may date from before an outage.
bool Search::may_be_stale(raft::MemberId member) const {
  return began_ != context_.began && !answers(member);
}

bool Search::has_tried(raft::MemberId member) const {
  return member == context_.self() || (is_connected(member) && !may_be_stale(member)) ||
         refusing_.contains(member) ||
         context_.transport.has_failed_to_dial(member, context_.now() - *began_);
}

bool Search::may_be_searching(raft::MemberId member) const {
  if (member == context_.self()) return is_searching_;
  if (!is_connected(member)) return false;
  const net::MemberStatus* status = peers_.book().status(member);
  return status == nullptr || may_be_stale(member) || !status->fence || status->fence->is_searching;
}

void Search::update() {
  if (has_outage() && (is_open_ || !majority_answers())) {
    if (is_open_) LOG_DEBUG("no leader for too long: looking for other clusters again");
    is_open_ = false;
    is_searching_ = true;
    began_.reset();
    refusing_.clear();
    waits_until_.reset();
  }
  if (peers_.leader()) led_at_ = context_.now();
}

void Search::refused(raft::MemberId member) {
  update();
  if (is_searching_ && began_) refusing_.insert(member);
}

void Search::reported(raft::MemberId member, const net::FenceReport& report) {
  update();
  if (report.is_open && peers_.leader() == member && answers(member)) is_open_ = true;
}

bool Search::advance() {
  if (is_open_ && !is_searching_ && !has_outage()) return false;
  update();
  const raft::Time now = context_.now();
  const raft::Micros search_time = context_.options.search_time;
  const auto count = [this](bool (Search::*holds)(raft::MemberId) const) {
    return std::ranges::count_if(context_.members().members(),
                                 [&](const raft::Member& each) { return (this->*holds)(each.id); });
  };
  // The leader waits for our report, and the last one may have been sent before we were connected.
  const std::ptrdiff_t connected = count(&Search::is_connected);
  bool has_progress = std::exchange(connected_, connected) < connected;
  if (!began_ && (peers_.leader() || majority_answers())) began_ = now;
  if (is_searching_ && began_) {
    const bool has_tried_all = try_others_(*began_) && count(&Search::has_tried) ==
                                                           std::ssize(context_.members().members());
    is_searching_ = !has_tried_all && now < *began_ + search_time;
    has_progress = has_progress || !is_searching_;
  }
  if (context_.host.leads()) {
    waits_until_ = waits_until_.value_or(now + search_time);
    if (count(&Search::may_be_searching) == 0 || now >= *waits_until_) is_open_ = true;
  } else {
    waits_until_.reset();
  }
  return has_progress && search_time > 0;
}

}  // namespace ticketd::replica
