#include "replica/members/callers.h"

#include <algorithm>
#include <cstddef>

#include "base/text/escaped.h"
#include "base/text/format.h"

namespace ticketd::replica {
namespace {

constexpr std::string_view kObjects = "an earlier cluster: ";

/// The entry that founds a cluster has index 1, and no change follows until the cluster is open.
bool may_have_changes(const net::Hello& hello) {
  return !hello.introduction.mark || hello.introduction.mark->index > raft::Index(1);
}

constexpr std::string_view kRestart = ", and restart the empty nodes";

std::string objection_to(const net::Hello& hello) {
  return formatted(
      "its node {0} has called from {1}, and a new cluster would repeat its numbers. If most of "
      "its "
      "voters are lost, run `ticketd recover --forward clock` there. Then add {1} to the --cluster "
      "list. To start over anyway, stop that node",
      hello.from.node.value, escaped(hello.addresses.peer));
}

}  // namespace

void Callers::greeted(const net::Hello& hello) {
  last_greeting_ = hello;
  if (may_have_changes(hello)) {
    member_ = objection_to(hello).append(kRestart);
  } else if (!std::ranges::contains(list_, hello.addresses.peer)) {
    quiet_for_.reset();
    suspect_ = objection_to(hello);
  }
}

void Callers::probed(const net::Prober& prober) {
  last_prober_ = escaped(prober.address);
  member_ = formatted(
      "its member at {0} has called, and a new cluster would repeat its numbers. Add {0} to the "
      "--cluster list. To start over anyway, stop that cluster{1}",
      last_prober_, kRestart);
}

void Callers::mismatched(const std::string& caller) {
  last_mismatch_ = caller;
  quiet_for_.reset();
  // A listed node with the wrong key seems silent, and the verdict names it.
  if (!complete_for_ || !member_.empty()) return;
  member_ = formatted(
      "a caller from {} may be its member. Give the empty nodes the key or the certificate of that "
      "cluster. If there is none, stop the caller{}",
      caller, kRestart);
}

Verdict Callers::review(Verdict verdict, const ListedNode& node,
                        const std::vector<ProbeResult>& results, raft::Micros pause) {
  using Act = Verdict::Act;
  using State = net::Probed::State;
  bool is_complete = true;
  bool has_cluster = false;
  std::optional<std::size_t> objector;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const std::optional<net::Probed>& other = results[i].answer;
    is_complete = is_complete && (other || i == node.place);
    if (!other || other->process == node.self.process) continue;
    has_cluster = has_cluster || other->state == State::kFull || other->state == State::kOpen;
    if (is_objection(other->waits_for)) objector = i;
  }
  quiet_for_ = quiet_for_ ? *quiet_for_ + pause : 0;
  complete_for_ = complete_for_ ? *complete_for_ + pause : 0;
  if (!is_complete) complete_for_.reset();
  const bool is_quiet = *quiet_for_ >= listen_time_;
  if (is_quiet) suspect_.clear();

  if (has_cluster || verdict.act == Act::kRefuse) return verdict;
  if (const std::string& objection = member_.empty() ? suspect_ : member_; !objection.empty()) {
    return {Act::kWait, std::string(kObjects) + objection};
  }
  if (verdict.act == Act::kWait) return verdict;
  const bool founds = verdict.act == Act::kFound;
  if (founds && objector) {
    return {Act::kWait, list_[*objector] + ", which an earlier cluster has called: see its log"};
  }
  if (is_quiet && (!founds || complete_for_ >= listen_time_)) return verdict;
  return {Act::kWait,
          formatted("{} ms, to listen for members of an existing cluster", listen_time_ / 1'000)};
}

bool is_objection(std::string_view reason) { return reason.starts_with(kObjects); }

}  // namespace ticketd::replica
