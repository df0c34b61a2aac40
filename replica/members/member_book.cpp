#include "replica/members/member_book.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/address.h"
#include "base/check.h"

namespace ticketd::replica {

namespace {

bool are_addresses(const raft::Addresses& told) {
  return parse_address(told.peer).ok() &&
         std::all_of(told.front_ends.begin(), told.front_ends.end(),
                     [](const raft::FrontEnd& each) { return parse_address(each.address).ok(); });
}

}  // namespace

void MemberBook::set_own_addresses(raft::Addresses addresses) {
  own_addresses_ = std::move(addresses);
  std::erase_if(advertised_, [this](const auto& each) {
    return each.second.addresses.peer == own_addresses_.peer;
  });
}

bool MemberBook::note_advertised(raft::MemberId member, const raft::Addresses& addresses,
                                 raft::Index known) {
  const auto found = advertised_.find(member);
  if (found == advertised_.end()) {
    if (advertised_.size() >= kMaxAdvertised) return false;
    advertised_[member] = {addresses, known};
    return true;
  }
  found->second.known = known;
  return std::exchange(found->second.addresses, addresses) != addresses;
}

bool MemberBook::reported(raft::MemberId member, const net::MemberStatus& status, raft::Time now) {
  if (committed_.find(member) == nullptr && !advertised_.contains(member)) return false;
  reports_[member] = {status, now, true};
  refusals_.erase(member);
  // Use the member's applied index as the version of the reported addresses, because they are at
  // least as new as any configuration that the member has applied.
  return are_addresses(status.addresses) &&
         note_advertised(member, status.addresses, status.applied_index);
}

bool MemberBook::is_new_refusal(raft::MemberId member, net::Refused::Reason reason) {
  const auto [place, fresh] = refusals_.try_emplace(member, reason);
  return fresh || std::exchange(place->second, reason) != reason;
}

void MemberBook::committed(const raft::ConfigurationAt& at) {
  for (const raft::Member& member : at.configuration.members()) {
    const raft::Member* before = committed_.find(member.id);
    if (before == nullptr || before->addresses == member.addresses) continue;
    const auto note_advertised = advertised_.find(member.id);
    if (note_advertised != advertised_.end() && note_advertised->second.known < at.index) {
      advertised_.erase(note_advertised);
    }
  }
  committed_ = at.configuration;
  const auto gone = [&](const auto& noted) {
    return at.configuration.find(noted.first) == nullptr &&
           noted.first.incarnation.value <= at.index.value;
  };
  std::erase_if(advertised_, gone);
  std::erase_if(reports_, gone);
  std::erase_if(refusals_, gone);
}

bool MemberBook::told_of(raft::Index committed, const std::vector<net::Peer>& peers) {
  if (committed < told_at_) return false;
  bool news = committed > told_at_ && forget_told();
  told_at_ = committed;
  for (const net::Peer& peer : peers) {
    if (told_.size() >= kMaxAdvertised && !told_.contains(peer.id)) continue;
    news |= std::exchange(told_[peer.id], peer.address) != peer.address;
  }
  return news;
}

bool MemberBook::forget_told() {
  told_at_ = raft::Index(0);
  return !std::exchange(told_, {}).empty();
}

const raft::Addresses& MemberBook::addresses(const raft::Member& member) const {
  if (member.id == self_) return own_addresses_;
  const auto found = advertised_.find(member.id);
  return found == advertised_.end() ? member.addresses : found->second.addresses;
}

std::vector<net::Peer> MemberBook::peers(const raft::Configuration& newest,
                                         const raft::Configuration& committed) const {
  std::map<raft::MemberId, std::string> peers;
  for (const auto& [member, advertised] : advertised_) {
    peers.try_emplace(member, advertised.addresses.peer);
  }
  peers.insert(told_.begin(), told_.end());
  for (const raft::Configuration* configuration : {&newest, &committed}) {
    for (const raft::Member& member : configuration->members()) {
      peers.try_emplace(member.id, member.addresses.peer);
    }
  }
  peers.erase(self_);
  std::vector<net::Peer> listed;
  for (auto& [member, address] : peers) listed.push_back({member, std::move(address)});
  return listed;
}

std::optional<raft::MemberId> MemberBook::moved(const raft::Configuration& configuration) const {
  for (const raft::Member& member : configuration.members()) {
    if (addresses(member) != member.addresses) return member.id;
  }
  return std::nullopt;
}

const net::MemberStatus* MemberBook::status(raft::MemberId member) const {
  const auto found = reports_.find(member);
  return found == reports_.end() ? nullptr : &found->second.status;
}

void MemberBook::receiving(raft::MemberId member, raft::Time now) {
  const auto found = reports_.find(member);
  if (found != reports_.end()) found->second.heard = now;
}

void MemberBook::unreachable(raft::MemberId member) {
  const auto found = reports_.find(member);
  if (found != reports_.end()) found->second.reachable = false;
}

std::optional<raft::Time> MemberBook::heard_at(raft::MemberId member) const {
  const auto report = reports_.find(member);
  return report == reports_.end() ? std::nullopt : std::optional(report->second.heard);
}

bool MemberBook::is_present(raft::MemberId member, raft::Time since) const {
  const auto found = reports_.find(member);
  return found != reports_.end() && found->second.reachable && found->second.heard >= since;
}

std::optional<raft::MemberId> MemberBook::voter_low_on_space(
    const raft::Configuration& configuration, raft::Time now, raft::Micros freshness) const {
  for (const auto& [member, report] : reports_) {
    const bool fresh = now <= report.heard + freshness;
    if (fresh && report.status.space_low && configuration.is_voter(member)) return member;
  }
  return std::nullopt;
}

std::optional<net::Refused> refuse_hello(const net::Hello& hello, std::uint64_t cluster_id,
                                         raft::MemberId self,
                                         const raft::ConfigurationAt& configuration,
                                         const raft::ConfigurationAt& committed) {
  using Why = net::Refused::Reason;
  const auto refuse = [&](Why reason, std::string message) {
    return net::Refused{reason, cluster_id, committed.index, std::move(message)};
  };
  if (hello.cluster_id != cluster_id) {
    return refuse(Why::kWrongCluster, "this node belongs to another cluster");
  }
  if (hello.to != self) {
    return refuse(Why::kWrongMember, "another member listens at this address");
  }
  if (!are_addresses(hello.addresses)) {
    return refuse(Why::kUnknownMember, "the member's addresses are invalid");
  }
  if (configuration.configuration.find(hello.from) != nullptr ||
      committed.configuration.find(hello.from) != nullptr) {
    return std::nullopt;
  }
  // A member's incarnation is the log index at which it was admitted. If our committed
  // configuration is at least that new and does not list the sender, the sender has been removed.
  if (!committed.configuration.empty() && committed.index.value >= hello.from.incarnation.value) {
    return refuse(Why::kRemoved, "the cluster has removed that member");
  }
  // The sender was added by a configuration that has not reached this node yet.
  return std::nullopt;
}

void DigestHistory::applied(raft::Index index, std::uint64_t digest) {
  if (!digests_.empty() && index != digests_.back().first + 1) digests_.clear();
  digests_.emplace_back(index, digest);
  if (digests_.size() > kRemembered) digests_.pop_front();
}

std::optional<bool> DigestHistory::agrees(raft::Index index, std::uint64_t digest) const {
  if (digests_.empty() || index < digests_.front().first || index > digests_.back().first) {
    return std::nullopt;
  }
  const auto& [its_index, own_digest] = digests_[index - digests_.front().first];
  ENSURE_EQ(its_index, index);
  return own_digest == digest;
}

}  // namespace ticketd::replica
