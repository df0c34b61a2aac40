#include "replica/members/peers.h"

#include <algorithm>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "replica/members/founding.h"

namespace ticketd::replica {

namespace {

/// After this many election timeouts without a leader, this node asks the other members for the
/// current addresses. There may be a leader that cannot reach this node.
constexpr std::uint64_t kElectionsAlone = 2;

/// Called when a member of a different cluster connects and claims this node as a member. Returns
/// why this node must give up its own cluster, or an empty string if the node can stay.
std::string why_other_cluster_counts(const net::Hello& hello, raft::MemberId self,
                                     const raft::Configuration& own) {
  if (hello.to.node != self.node) return {};
  // True if this node bootstrapped its cluster on an empty disk and is still alone. A recovered
  // node is also alone, but has a higher incarnation and expects connections from its old cluster.
  const bool founder = own.members().size() == 1 && self.incarnation == raft::Incarnation(1);
  const std::vector<std::string>& list = own.founders();
  const bool listed = std::ranges::contains(list, hello.addresses.peer);
  const std::string counts = formatted("cluster {} lists node {} at this address as a member",
                                       hello.cluster_id, self.node.value);
  // If our cluster has never accepted requests, give it up: only the caller's cluster can have
  // issued numbers. But if the caller is on our --cluster list and `founder` is false, leave the
  // decision to decide_by_list().
  if (state_of(own, self, false) == net::Probed::State::kClosed && (founder || !listed)) {
    return formatted(
        "{}, but the data here belongs to a different cluster, which has never accepted requests. "
        "Start all nodes with a --cluster list that contains {}",
        counts, hello.addresses.peer);
  }
  if (!founder) return {};
  return formatted(
      "{}, but the data here belongs to a new cluster, perhaps because a volume was lost. Running "
      "both clusters would issue tickets twice: compare them, and unless clients have used this "
      "one, run `ticketd drop` on this directory, then `ticketd join {} --replace --id {}`",
      counts, hello.addresses.peer, self.node.value);
}

}  // namespace

Peers::Peers(const Context& context)
    : context_(context), book_(context.self(), context.options.addresses) {}

// --- Members and their addresses -----------------------------------------------------------------

void Peers::introduce() {
  net::Hello hello;
  hello.cluster_id = context_.options.cluster_id;
  hello.from = context_.self();
  hello.addresses = context_.options.addresses;
  hello.newest_format = context_.options.newest_format;
  const raft::ConfigurationAt& committed = context_.node.committed_configuration();
  hello.configuration_index = committed.index;
  hello.log_format = committed.configuration.log_format();
  hello.introduction = fence_.introduction();
  context_.transport.set_self(std::move(hello));
}

void Peers::own_addresses_changed() {
  book_.set_own_addresses(context_.options.addresses);
  introduce();
  connect();
}

std::vector<net::Peer> Peers::all() const {
  return book_.peers(context_.members(), context_.committed_members());
}

void Peers::configured() {
  book_.committed(context_.node.committed_configuration());
  connect();
}

std::optional<net::Refused> Peers::check_hello(const net::Hello& hello) {
  const raft::MemberId self = context_.self();
  const raft::ConfigurationAt& configuration = context_.node.configuration();
  auto refused = refuse_hello(hello, context_.options.cluster_id, self, configuration,
                              context_.node.committed_configuration());
  if (refused && refused->reason == net::Refused::Reason::kWrongCluster) {
    const std::string why = why_other_cluster_counts(hello, self, configuration.configuration);
    if (!why.empty()) context_.end(End::kForeignCluster, why);
    if (fence_.met(hello.cluster_id, hello.addresses.peer, hello.introduction)) {
      refused->introduction = fence_.introduction();
      refused->message =
          "this node belongs to another cluster with the same data, after a recovery or a restore";
    }
  }
  if (!refused && hello.log_format > context_.options.newest_format) {
    context_.end(
        End::kOutdated,
        formatted("this cluster uses log format {}, but this ticketd only reads formats up to {}. "
                  "Keep the data directory, and start the newer ticketd that the other members run",
                  hello.log_format, context_.options.newest_format));
  }
  // Ignore addresses that arrive on a bulk connection, because the connection may date from before
  // the member restarted at a new address.
  if (!refused && hello.lane == net::Lane::kControl &&
      book_.note_advertised(hello.from, hello.addresses, hello.configuration_index)) {
    connect();
  }
  return refused;
}

void Peers::refused(raft::MemberId peer, const net::Refused& refused) {
  const bool newer = refused.configuration_index.value > context_.self().incarnation.value;
  if (refused.reason == net::Refused::Reason::kRemoved && newer &&
      refused.cluster_id == context_.options.cluster_id) {
    context_.end(End::kRemoved, "this node was removed from the cluster");
    return;
  }
  for (const net::Peer& each : all()) {
    if (each.id == peer) fence_.refused(each, refused);
  }
  const bool soon = refused.reason == net::Refused::Reason::kStarting;
  if (!soon && book_.is_new_refusal(peer, refused.reason)) {
    logger::warn("member {} rejects this node: {}", peer.node.value, refused.message);
  }
}

/// Warns if the member's durability level differs from this node's, because the cluster is only as
/// durable as its least durable majority. Warns once per member and level.
void Peers::warn_of_other_durability(raft::MemberId member, const net::MemberStatus& status) const {
  if (status.durability == context_.options.durability) return;
  const net::MemberStatus* before = book_.status(member);
  if (before != nullptr && before->durability == status.durability) return;
  logger::warn("member {} runs with --durability {}, this node with {}: use the same on all nodes",
               member.node.value, to_string(status.durability),
               to_string(context_.options.durability));
}

void Peers::reported(raft::MemberId member, const net::MemberStatus& status) {
  warn_of_other_durability(member, status);
  if (book_.reported(member, status, context_.now())) connect();
  fence_.reported(member, status);
}

void Peers::probe_all() {
  update_moved_addresses();
  ask_for_members();
}

void Peers::update_moved_addresses() {
  if (!context_.node.ready_to_serve()) return;
  const raft::Configuration& configuration = context_.members();
  const auto moved = book_.moved(configuration);
  if (!moved) return;
  const raft::Member* member = configuration.find(*moved);
  const raft::Addresses addresses = book_.addresses(*member);
  if (context_.node.change_addresses(context_.now(), *moved, addresses)) {
    logger::info("node {} is now at {}", moved->node.value, addresses.peer);
  }
}

/// Asks all reachable members for the current addresses. If this member was down while others
/// joined or moved, it may not know the leader's address, and the leader may not know this member's
/// new address.
void Peers::ask_for_members() {
  const raft::Micros timeout = kElectionsAlone * context_.node.election_timeout();
  if (context_.now() < context_.node.leader_heard_at() + timeout) {
    unreachable_.clear();
    if (book_.forget_told()) connect();
    return;
  }
  if (all().empty() && book_.told_of(raft::Index(0), context_.options.contacts)) connect();
  for (const net::Peer& peer : all()) {
    context_.transport.call(peer.id, net::StatusCall{}, context_.options.raft.election_timeout_max,
                            context_.lifetime.guard([this](const net::CallResult& result) {
                              const auto* status = reply_in<net::StatusReply>(result);
                              if (status == nullptr || context_.has_ended()) return;
                              learn_about_self(*status);
                              receive(*status);
                            }));
  }
}

/// Checks whether the sender of `status` has failed to connect to this node. Such a failure would
/// explain why this node hears from no leader.
void Peers::learn_about_self(const net::StatusReply& status) {
  if (status.cluster_id != context_.options.cluster_id) return;
  const auto self =
      std::find_if(status.members.begin(), status.members.end(),
                   [this](const auto& view) { return view.member.id == context_.self(); });
  if (self == status.members.end()) return;
  if (self->unreachable.empty()) {
    if (status.role == raft::Role::kLeader) unreachable_.clear();
    return;
  }
  const bool news = unreachable_.empty();
  unreachable_ = formatted(
      "member {} cannot connect to this node at {} ({}); restart this node with an address that "
      "the other members can reach: --advertise HOST or --advertise-peer HOST:PORT",
      status.self.node.value, self->member.addresses.peer, self->unreachable);
  if (news) logger::warn("{}", unreachable_);
}

/// Records the members' addresses from another member's status report, unless this node has a newer
/// configuration. Even a report with the same configuration is useful: the sender may be the only
/// node that knows the new address of a member that has moved.
void Peers::receive(const net::StatusReply& status) {
  const raft::Index newest = context_.node.configuration().index;
  if (status.cluster_id != context_.options.cluster_id || status.configuration_index < newest)
    return;
  std::vector<net::Peer> told;
  told.reserve(status.members.size());
  for (const net::MemberView& view : status.members) {
    told.push_back({view.member.id, view.member.addresses.peer});
  }
  take_told(status.configuration_index, told);
}

void Peers::told_of(const std::vector<net::Peer>& peers) {
  if (!context_.has_ended()) take_told(context_.node.configuration().index, peers);
}

void Peers::take_told(raft::Index committed, const std::vector<net::Peer>& peers) {
  std::vector<net::Peer> told;
  for (const net::Peer& peer : peers) {
    const raft::Member* known = context_.members().find(peer.id);
    const bool news = known == nullptr || known->addresses.peer != peer.address;
    if (news && parse_address(peer.address)) told.push_back(peer);
  }
  if (book_.told_of(committed, told)) connect();
}

// --- Views ---------------------------------------------------------------------------------------

std::optional<raft::Member> Peers::other_leader() const {
  const auto leader = context_.node.leader();
  const raft::Time heard_at = context_.node.leader_heard_at();
  const bool fresh = context_.now() < heard_at + context_.node.election_timeout();
  if (!leader || *leader == context_.self() || !fresh) return std::nullopt;
  const raft::Member* member = context_.members().find(*leader);
  if (member == nullptr) return std::nullopt;
  raft::Member known = *member;
  known.addresses = book_.addresses(*member);
  return known;
}

std::optional<raft::MemberId> Peers::leader() const {
  if (context_.host.leads()) return context_.self();
  const auto leader = other_leader();
  return leader ? std::optional(leader->id) : std::nullopt;
}

std::optional<raft::Micros> Peers::last_contact() const {
  if (context_.host.leads()) return 0;
  const raft::Time heard = context_.node.leader_heard_at();
  if (heard == context_.began) return std::nullopt;
  return context_.now() - heard;
}

bool Peers::call_leader(net::Call call, raft::Micros timeout,
                        std::function<void(net::CallResult)> done) const {
  const auto leader = other_leader();
  if (!leader) return false;
  context_.transport.call(leader->id, std::move(call), timeout, std::move(done));
  return true;
}

/// Returns true if the member seems to be running. This works without a leader, because all members
/// send each other status reports.
bool Peers::is_present(raft::MemberId member) const {
  if (member == context_.self() || member == leader()) return true;
  const raft::Micros timeout =
      std::max(context_.options.raft.election_timeout_max, 3 * report_interval()) +
      context_.node.margin(member);
  const raft::Time now = context_.now();
  // Just after our start, the member may not have reported yet.
  if (now < context_.began + timeout) return true;
  return book_.is_present(member, raft::Time(now.value - timeout));
}

raft::Micros Peers::silent_for(raft::MemberId member) const {
  return context_.now() - book_.heard_at(member).value_or(context_.began);
}

}  // namespace ticketd::replica
