#include "replica/members/callers.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>

#include "base/text/escaped.h"

namespace ticketd::replica {
namespace {

constexpr std::string_view kObjects = "an earlier cluster: ";

/// The entry that founds a cluster has index 1, and no change follows until the cluster is open.
bool may_have_changes(const net::Hello& hello) {
  return !hello.introduction.mark || hello.introduction.mark->index > raft::Index(1);
}

std::string objection_to(const net::Hello& hello, std::string_view further_step) {
  return fmt::format(
      "its node {0} has called from {1}, and a new cluster would repeat its numbers. Add {1} to "
      "the --cluster list. If most of its voters are lost, first run `ticketd recover --forward "
      "clock` there. To start over anyway, stop that node{2}",
      hello.from.node.value, escaped(hello.addresses.peer), further_step);
}

}  // namespace

void Callers::greeted(const net::Hello& hello) {
  last_greeting_ = hello;
  if (may_have_changes(hello)) {
    member_ = objection_to(hello, ", and restart the empty ones");
  } else if (!std::ranges::contains(list_, hello.addresses.peer)) {
    suspect(objection_to(hello, ""));
  }
}

void Callers::mismatched(const std::string& caller) {
  last_mismatch_ = caller;
  suspect("a caller from " + caller +
          " may be its member. Give the empty nodes the key or the certificate of that cluster. If "
          "there is none, stop the caller");
}

void Callers::suspect(std::string objection) {
  quiet_for_.reset();
  // Otherwise the caller may be a listed node with the wrong key, which the verdict names.
  if (complete_for_) suspect_ = std::move(objection);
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
  if (is_quiet || !is_complete) suspect_.clear();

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
  return {Act::kWait, fmt::format("{} ms, to listen for members of an existing cluster",
                                  listen_time_ / 1'000)};
}

bool is_objection(std::string_view reason) { return reason.starts_with(kObjects); }

}  // namespace ticketd::replica
