#include "replica/health/health.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "replica/health/space.h"

namespace ticketd::replica {

using net::Trouble;

namespace {

/// Long enough for all members to have measured a change of the network.
constexpr raft::Micros kFarForAtLeast = 3'000'000, kFarForReportsMin = 12;
constexpr raft::Micros kTimeoutsOfShortRest = 6;
/// The troubles for which a leader hands over, the most urgent first.
constexpr std::array kCausesOfHandover{Trouble::kDisk, Trouble::kProcessor, Trouble::kSpace,
                                       Trouble::kDistance};

const char* in_words(Trouble trouble) {
  switch (trouble) {
    case Trouble::kDisk:
      return "a slow disk";
    case Trouble::kProcessor:
      return "a lack of processor time";
    case Trouble::kSpace:
      return "a lack of space";
    case Trouble::kNetwork:
      return "a loss of contact";
    case Trouble::kDistance:
      return "the distance to a majority";
    case Trouble::kNone:
      break;
  }
  UNREACHABLE("no trouble");
}

}  // namespace

Health::Health(const Context& context, const Peers& peers, const Applier& applier,
               std::function<void()> report)
    : context_(context),
      peers_(peers),
      disk_(context, applier),
      clocks_(context),
      links_(context),
      report_(std::move(report)),
      trial_(context, peers, links_, report_),
      rest_(kTimeoutsBetweenHandovers * context.options.raft.election_timeout_max),
      short_rest_(kTimeoutsOfShortRest * context.options.raft.election_timeout_max) {}

// --- Measuring -----------------------------------------------------------------------------------

void Health::measure(raft::Time due) {
  clocks_.compare();
  starvation_.update(due, context_.now(), context_.options.processor_us());
  links_.forget_former_members();
  check_invariants();
}

void Health::describe(net::MemberStatus& status) const {
  const raft::Time now = context_.now();
  status.clock_ms = context_.options.wall_clock_us() / 1'000;
  status.clock_error_s = clocks_.error_s();
  status.disk_hangs = disk_.hangs();
  status.is_starved = starvation_.is_starved();
  status.checkpoint_us = disk_.slowest_checkpoint(now);
  status.rests_after = rest_.lasts(now) || short_rest_.lasts(now) ? rests_after_ : Trouble::kNone;
  status.doubted_term = trial_.doubted_term();
  status.is_stopping = context_.host.life() >= services::Life::kStopping;
  links_.describe(status);
  for (net::LinkReport& link : status.links) link.is_down = !peers_.is_present(link.member);
}

void Health::sent(const net::MemberStatus& status) {
  sent_ = status;
  rank_voters();
}

void Health::reported(raft::MemberId member, const net::MemberStatus& status) {
  clocks_.reported(member, status);
  links_.reported(member, status);
  rank_voters();
  trial_.follow();
}

void Health::leader_changed() {
  if (context_.node.leader() && !context_.host.leads()) awaits_successor_ = false;
  const raft::Term deposed_in = context_.node.deposed_in();
  if (std::exchange(deposed_in_, deposed_in) != deposed_in) {
    rest(context_.node.left_for_disk() ? Trouble::kDisk : Trouble::kNetwork, context_.now());
  }
  rank_voters();
  trial_.follow();
}

/// Judges this member by its last report, as the others do. Members that disagree about their order
/// would campaign at the same time, and split the votes.
const net::MemberStatus* Health::last_report(raft::MemberId member) const {
  return member == context_.self() ? &sent_ : peers_.book().status(member);
}

void Health::rank_voters() {
  std::vector<Voter> voters;
  for (const raft::Member& member : context_.members().members()) {
    const net::MemberStatus* status = last_report(member.id);
    const bool runs = peers_.is_present(member.id) && (status == nullptr || !status->is_stopping);
    if (member.voter) voters.push_back({member.id, status, runs});
  }
  ranking_ = Ranking(voters);
  raft::Distances distances{.reach = reach()};
  for (const raft::Member& member : context_.members().members()) {
    distances.members.push_back(
        {member.id, links_.round_trip(member.id), ranking_.rank(member.id)});
  }
  context_.node.set_distances(std::move(distances));
  const bool is_far =
      context_.host.leads() && (ranking_.rank(context_.self()) & Ranking::kFar) != 0;
  if (!is_far) too_far_at_.reset();
  const raft::Micros wait = std::max(kFarForAtLeast, kFarForReportsMin * peers_.report_interval());
  if (is_far && !too_far_at_) too_far_at_ = context_.now() + wait;
}

/// See raft::Distances::reach. Silent voters count only if there is no majority without them.
raft::Micros Health::reach() const {
  std::vector<std::pair<bool, raft::Micros>> voters;
  for (const raft::Member& member : context_.members().members()) {
    if (member.voter)
      voters.emplace_back(!peers_.is_present(member.id), links_.round_trip(member.id));
  }
  std::ranges::sort(voters);
  voters.resize(context_.members().quorum_size());
  raft::Micros reach = links_.round_trip(context_.node.leader().value_or(context_.self()));
  for (const auto& [is_silent, round_trip] : voters) reach = std::max(reach, round_trip);
  return reach;
}

// --- Handing over --------------------------------------------------------------------------------

std::optional<raft::Time> Health::next_deadline() const {
  return services::earliest({disk_.next_deadline(), trial_.next_deadline()});
}

void Health::expire(raft::Time now) {
  disk_.expire(now);
  if (!context_.host.leads()) return trial_.follow();
  if (!context_.node.ready_to_serve()) return;
  for (const Trouble trouble : kCausesOfHandover) {
    if (!has(trouble, now) || must_wait(trouble, now)) continue;
    if (const auto successor = better_voter(trouble, now))
      return hand_over(trouble, *successor, now);
  }
  if (logger::is_debugging()) log_why_it_stays(now);
}

void Health::log_why_it_stays(raft::Time now) {
  const auto* trouble =
      std::ranges::find_if(kCausesOfHandover, [&](Trouble each) { return has(each, now); });
  if (trouble == kCausesOfHandover.end()) return logged_stay_.clear();
  const std::string line =
      formatted("keeping leadership despite {}: {}", in_words(*trouble),
                must_wait(*trouble, now) ? "the last handover was too recent"
                                         : "no other voter would do much better");
  if (std::exchange(logged_stay_, line) != line) logger::debug("{}", line);
}

bool Health::has(Trouble trouble, raft::Time now) const {
  if (trouble == Trouble::kDistance) {
    return too_far_at_ && now >= *too_far_at_ && !context_.node.is_appointed();
  }
  if (trouble == Trouble::kDisk) return disk_.holds_up_requests(now);
  if (trouble == Trouble::kProcessor) return starvation_.is_starved();
  const store::SpaceReport space = context_.disk.space();
  return (space.low || space.full) && majority_has_space(context_, peers_);
}

/// A node pauses before it repeats a handover that has failed, or whose cause is back. It also
/// waits while another voter rests for the same cause, which may have moved with the leadership.
bool Health::must_wait(Trouble trouble, raft::Time now) const {
  const bool pauses = now < pause_ends_at_;
  if (pauses && awaits_successor_) return true;
  // Leadership cannot return to a resting voter for distance, or to a full one for any cause.
  if (trouble == Trouble::kDistance || context_.disk.space().full) return false;
  if (pauses && rests_after_ == trouble) return true;
  if (trouble == Trouble::kSpace) return false;  // free space does not depend on who leads
  return std::ranges::any_of(context_.members().members(), [&](const raft::Member& member) {
    const net::MemberStatus* status = peers_.book().status(member.id);
    return status != nullptr && status->rests_after == trouble && peers_.is_present(member.id);
  });
}

std::optional<raft::MemberId> Health::better_voter(Trouble trouble, raft::Time now) const {
  const std::uint8_t limit = trouble == Trouble::kDistance ? Ranking::kFar : Ranking::kTroubled;
  for (const raft::MemberId id : context_.node.successors(now)) {
    const net::MemberStatus* status = last_report(id);
    if (status == nullptr || ranking_.rank(id) >= limit) continue;
    if (trouble == Trouble::kDisk && !disk_.is_outdone_by(*status, now)) continue;
    if (trouble == Trouble::kDistance && !ranking_.is_much_nearer(id, context_.self())) continue;
    return id;
  }
  return std::nullopt;
}

void Health::hand_over(Trouble trouble, raft::MemberId successor, raft::Time now) {
  ENSURE(context_.node.ready_to_serve());
  ENSURE_NE(successor, context_.self());
  ENSURE(context_.members().is_voter(successor));
  if (!context_.node.transfer_leadership(now, successor)) return;
  rest(trouble, now);
  report_();  // otherwise the successor could hand back before it knows of the trouble
  awaits_successor_ = true;
  pause_ends_at_ = now + kTimeoutsBetweenHandovers * context_.options.raft.election_timeout_max;
  const LogEvent event("handing_over", {{"peer", successor.node.value}});
  if (trouble == Trouble::kDistance) {
    return logger::info("node {} is much nearer to a majority; transferring leadership to it",
                        successor.node.value);
  }
  const char* why = trouble == Trouble::kProcessor ? "is starved of processor time"
                    : trouble == Trouble::kSpace   ? "is short of space"
                    : context_.disk.is_busy()      ? "has a disk that writes checkpoints slowly"
                                                   : "has a disk that reads slowly";
  logger::warn("this node {}; transferring leadership to node {}", why, successor.node.value);
}

void Health::rest(Trouble trouble, raft::Time now) {
  Backoff& backoff = trouble == Trouble::kNetwork ? short_rest_ : rest_;
  backoff.begin(now);
  rests_after_ = trouble;
  LOG_DEBUG("preferring other leaders for {} ms, because of {} as the leader",
            backoff.length() / 1'000, in_words(trouble));
}

void Health::check_invariants() const {
  const raft::Time now = context_.now();
  ENSURE_LE(deposed_in_, context_.node.deposed_in());
  ENSURE(rests_after_ != Trouble::kNone || !(rest_.lasts(now) || short_rest_.lasts(now)));
  ENSURE(rests_after_ != Trouble::kNone || !awaits_successor_);
  ENSURE_LE(pause_ends_at_,
            now + kTimeoutsBetweenHandovers * context_.options.raft.election_timeout_max);
  ENSURE_LE(sent_.doubted_term, context_.node.current_term());
  // All members must arrive at the same order, so the Raft core has the ranks of the last reports.
  for (const raft::Distances::To& to : context_.node.distances().members) {
    ENSURE_EQ(to.rank, ranking_.rank(to.member));
  }
  disk_.check_invariants(now);
  clocks_.check_invariants(now);
  links_.check_invariants(now);
  trial_.check_invariants(now);
}

}  // namespace ticketd::replica
