#include "replica/members/service_watch.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "replica/members/peers.h"

namespace ticketd::replica {
namespace {

/// A service ends after a gap of this length, plus the time to notice. An election takes less, and
/// a recovery takes more.
constexpr Moment kServiceGapMax = 5'000'000;
/// About 140 years. Keeps an age from a message or a wrong clock from overflowing.
constexpr raft::Micros kMomentAgeMax = raft::Micros{1} << 52;

}  // namespace

ServiceWatch::ServiceWatch(const Context& context, const Peers& peers)
    : context_(context), peers_(peers), led_at_(ago(0)), search_began_(context.began) {}

// --- Time ----------------------------------------------------------------------------------------

Moment ServiceWatch::ago(raft::Micros age) const {
  return static_cast<Moment>(context_.now().value) -
         static_cast<Moment>(std::min(age, kMomentAgeMax));
}

/// An echo takes up to two intervals, and news may need two echoes.
bool ServiceWatch::is_fresh(Moment moment) const {
  return moment >= ago(context_.node.election_timeout() + 4 * peers_.report_interval());
}

bool ServiceWatch::has_lapsed(Moment moment) const { return !is_fresh(moment + kServiceGapMax); }

Moment ServiceWatch::answered_at(raft::MemberId member) const {
  if (member == context_.self()) return ago(0);
  const net::MemberStatus* status = peers_.book().status(member);
  if (status == nullptr) return kLongAgo;
  const std::uint64_t heard_us = peers_.book().heard_at(member)->value;
  const net::LinkReport* link = status->link_with(context_.self());
  const bool echoes_this_process =
      link != nullptr && context_.began.value <= link->echo_us && link->echo_us <= heard_us;
  return echoes_this_process ? static_cast<Moment>(link->echo_us) : kLongAgo;
}

Moment ServiceWatch::majority_answered_at() const {
  std::vector<Moment> times;
  for (const raft::Member& member : context_.members().members()) {
    const net::MemberStatus* status = peers_.book().status(member.id);
    if (member.voter && (status == nullptr || !status->is_fenced())) {
      times.push_back(answered_at(member.id));
    }
  }
  std::ranges::sort(times, std::greater());
  const std::size_t quorum = context_.members().quorum_size();
  return times.size() < quorum ? kLongAgo : times[quorum - 1];
}

// --- Service -------------------------------------------------------------------------------------

std::optional<ServiceWatch::Span> ServiceWatch::service() const {
  return service_ && !has_lapsed(service_->proven_at) ? service_ : std::nullopt;
}

void ServiceWatch::update() {
  const Moment proven_at = majority_answered_at();
  if (has_lapsed(led_at_) && (is_open_ || !is_fresh(proven_at))) {
    close();
    is_searching_ = true;
    search_began_.reset();
    refusing_.clear();
    waits_until_.reset();
  }
  if (!peers_.leader()) return;
  led_at_ = ago(0);
  if (is_open_ && is_fresh(proven_at)) {
    service_ = Span{service() ? service_->since : led_at_, proven_at};
  }
}

bool ServiceWatch::adopt(raft::MemberId member, Moment since) {
  const Moment proven_at = majority_answered_at();
  if (!peers_.leader() || !is_fresh(answered_at(member)) || !is_fresh(proven_at)) return false;
  is_open_ = true;
  service_ = Span{service() ? std::min(since, service_->since) : since, proven_at};
  return true;
}

void ServiceWatch::close() {
  is_open_ = false;
  service_.reset();
}

// --- Searching -----------------------------------------------------------------------------------

void ServiceWatch::refused(raft::MemberId member) {
  if (is_searching_ && search_began_) refusing_.insert(member);
}

bool ServiceWatch::is_starting() const {
  return !is_open_ && search_began_ &&
         context_.now() < *search_began_ + context_.options.search_time;
}

bool ServiceWatch::is_connected(raft::MemberId member) const {
  return member != context_.self() && context_.transport.is_connected(member);
}

/// Returns true if the connection and the member's last report may date from before an outage.
bool ServiceWatch::may_be_stale(raft::MemberId member) const {
  return search_began_ != context_.began && !is_fresh(answered_at(member));
}

bool ServiceWatch::has_tried(raft::MemberId member) const {
  return member == context_.self() || (is_connected(member) && !may_be_stale(member)) ||
         refusing_.contains(member) ||
         context_.transport.has_failed_to_dial(member, context_.now() - *search_began_);
}

bool ServiceWatch::may_be_searching(raft::MemberId member) const {
  if (member == context_.self()) return is_searching_;
  if (!is_connected(member)) return false;
  const net::MemberStatus* status = peers_.book().status(member);
  return status == nullptr || may_be_stale(member) || !status->fence || status->fence->is_searching;
}

bool ServiceWatch::advance(bool may_open) {
  if (is_open_ && !is_searching_ && !has_lapsed(led_at_)) return false;
  update();
  const raft::Time now = context_.now();
  const raft::Micros search_time = context_.options.search_time;
  const auto count = [this](bool (ServiceWatch::*holds)(raft::MemberId) const) {
    return std::ranges::count_if(context_.members().members(),
                                 [&](const raft::Member& each) { return (this->*holds)(each.id); });
  };
  // The leader waits for our report, and the last one may have been sent before we were connected.
  const std::ptrdiff_t connected = count(&ServiceWatch::is_connected);
  bool has_progress = std::exchange(connected_, connected) < connected;
  if (!search_began_ && (peers_.leader() || is_fresh(majority_answered_at()))) search_began_ = now;
  if (is_searching_ && search_began_ &&
      (count(&ServiceWatch::has_tried) == std::ssize(context_.members().members()) ||
       now >= *search_began_ + search_time)) {
    is_searching_ = false;
    has_progress = true;
  }
  if (may_open && context_.host.leads()) {
    waits_until_ = waits_until_.value_or(now + search_time);
    if (count(&ServiceWatch::may_be_searching) == 0 || now >= *waits_until_) is_open_ = true;
    update();
  } else {
    waits_until_.reset();
  }
  return has_progress && search_time > 0;
}

}  // namespace ticketd::replica
