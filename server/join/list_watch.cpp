#include "server/join/list_watch.h"

#include <algorithm>
#include <utility>

#include "base/log/logger.h"
#include "server/join/advertised.h"
#include "server/join/list_entry.h"

namespace ticketd::server {

namespace {

using State = net::Probed::State;

/// How long a cluster that has not opened yet may be without a leader before the node abandons it.
/// The limit is at least kElectionsMax election timeouts.
constexpr raft::Micros kLeaderlessMax = 5'000'000;
constexpr raft::Micros kElectionsMax = 4;
/// Interval at which a node with a leader checks that its address still leads to it.
constexpr raft::Micros kBetweenSearches = 2'000'000;

}  // namespace

net::Probed probe_reply(const store::Opened& opened, const replica::Replica* replica,
                        const std::vector<std::string>& list) {
  net::Probed self;
  self.founders = list;
  const auto step = replica::decide_start(replica::standing_of(opened), Begin::How::kByList);
  if (!opened.identity || (replica == nullptr && step == replica::StartStep::kFollowList)) {
    return self;
  }
  self.cluster_id = opened.identity->cluster_id;
  self.member = {opened.identity->node, opened.identity->incarnation};
  self.state = State::kFull;  // the exact state is unknown until the log is loaded
  if (replica == nullptr) return self;
  self.introduction = replica->peers().fence().introduction();
  const raft::Configuration& newest = replica->node().configuration().configuration;
  self.state = replica::state_of(newest, self.member, opened.identity->is_founder());
  // Empty nodes prefer a cluster that is open.
  if (self.introduction.is_fenced) self.state = State::kFull;
  if (!newest.empty()) self.founders = newest.founders();
  return self;
}

ListWatch::ListWatch(asio::io_context& loop, const NodeOptions& options,
                     const PeerSecurity& security, replica::Replica& replica, Callbacks callbacks)
    : options_(options),
      replica_(replica),
      callbacks_(std::move(callbacks)),
      awaits_opening_(callbacks_.self().state != State::kOpen),
      prober_(loop, security, callbacks_.self().process) {
  prober_.start([this] { return list_to_probe(); },
                [this](const std::vector<replica::ProbeResult>& results) { consider(results); });
}

std::vector<std::string> ListWatch::list_to_probe() {
  const bool led = replica_.peers().leader().has_value();
  if (led) leader_seen_at_ = replica_.now();
  const net::Probed self = callbacks_.self();
  if (std::exchange(awaits_opening_, self.state != State::kOpen) && !awaits_opening_) {
    logger::info("the cluster is open");
  }
  probed_.clear();
  if (self.state == State::kClosed) return self.founders;
  probed_ = led ? list_to_find_self() : options_.cluster;
  return probed_;
}

/// The checks never end, because a name server may give outdated answers for any length of time.
std::vector<std::string> ListWatch::list_to_find_self() {
  if (own_list_index(options_) || replica_.now() < next_search_) return {};
  next_search_ = replica_.now() + kBetweenSearches;
  return is_found_ ? std::vector{replica_.options().addresses.peer} : options_.cluster;
}

/// If this node's address does not lead to it, but another address on the list does, advertises
/// that one.
void ListWatch::find_self(const std::vector<replica::ProbeResult>& results) {
  if (own_list_index(options_) || results.size() != probed_.size()) return;
  const std::uint64_t process = callbacks_.self().process;
  const raft::Addresses& addresses = replica_.options().addresses;
  std::vector<std::string> own;
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (!results[i].answer || results[i].answer->process != process) continue;
    // A name that also leads to another node may be that node's.
    if (results[i].shared.empty() || probed_[i] == addresses.peer) own.push_back(probed_[i]);
  }
  if (is_found_ && own.empty()) next_search_ = replica_.now();
  is_found_ = !own.empty();
  if (own.empty() || std::ranges::contains(own, addresses.peer)) return;
  logger::warn("this node's address on the --cluster list is now {}, instead of {}", own.front(),
               addresses.peer);
  replica_.advertise(addresses_for_entry(options_, addresses, own.front()));
}

bool ListWatch::has_leader_contact() const {
  const raft::Micros timeout = std::max(kLeaderlessMax, kElectionsMax * options_.election_timeout);
  return replica_.now() < leader_seen_at_ + timeout;
}

void ListWatch::consider(const std::vector<replica::ProbeResult>& results) {
  replica::ListedNode node{callbacks_.self()};
  const bool closed = node.self.state == State::kClosed;
  if (!closed) find_self(results);
  const std::vector<std::string>& list = closed ? node.self.founders : options_.cluster;
  if (results.size() != list.size()) return;  // the state has changed meanwhile
  if (closed) {
    node.place = own_list_index(options_);
    node.has_new_list = node.self.founders != options_.cluster;
    node.has_leader_contact = has_leader_contact();
    if (replica::decide_by_list(node, results).act == replica::Verdict::Act::kForget)
      return callbacks_.forget();
  }
  if (replica_.peers().leader()) return;
  std::vector<net::Peer> others;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto& other = results[i].answer;
    const bool here =
        other && other->state != State::kEmpty && other->cluster_id == node.self.cluster_id;
    if (here && other->member != node.self.member) others.push_back({other->member, list[i]});
  }
  replica_.peers().told_of(others);
}

}  // namespace ticketd::server
