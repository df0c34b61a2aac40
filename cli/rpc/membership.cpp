#include "cli/rpc/membership.h"

#include <optional>

#include "base/text/format.h"

namespace ticketd::cli {

using services::Reason;

std::vector<std::uint64_t> ids_besides(const raft::Configuration& configuration,
                                       raft::NodeId node) {
  std::vector<std::uint64_t> ids;
  for (const raft::Member& member : configuration.members()) {
    if (member.id.node != node) ids.push_back(member.id.node.value);
  }
  return ids;
}

std::string node_name(raft::NodeId node) { return formatted("node {}", node.value); }

std::string list_members(const raft::Configuration& configuration) {
  std::string list;
  for (const raft::Member& member : configuration.members()) {
    list += formatted("{}{} ({}{})", list.empty() ? "" : ", ", member.id.node.value,
                      member.addresses.peer, member.voter ? "" : ", learner");
  }
  return list;
}

Result<raft::Configuration> read_members(RpcClient& rpc, const Addresses& contacts) {
  Result<net::MembersReply> reply =
      expect<net::MembersReply>(rpc.call_leader(contacts, net::MembersCall{}));
  if (!reply) return reply.error();
  return std::move(reply->configuration.configuration);
}

Error without_leader(const RpcClient& rpc, const Error& reason) {
  // With a token, the cause may be a missing permission, so advice about leaders could mislead.
  if (rpc.has_token()) return reason;
  return Error{reason.message +
               ". Only a leader can change the membership, and electing one takes a majority of "
               "the members. If a majority is lost for good, see `ticketd recover --help`"};
}

namespace {

/// Returns true if the cluster definitely refused the request.
bool refused_for_good(const Result<net::Reply>& reply) {
  if (!reply) return false;
  const auto* error = std::get_if<net::ErrorReply>(&*reply);
  return error != nullptr && error->code != Reason::kUnknown;
}

}  // namespace

Status remove_member(RpcClient& rpc, const Addresses& contacts, raft::MemberId member) {
  const Result<net::Reply> reply =
      rpc.call_leader(contacts, net::RemoveCall{member.node, member.incarnation});
  const Result<net::DoneReply> done = expect<net::DoneReply>(reply);
  // Check the members even after an error: the reply may have been lost, or somebody else may have
  // removed the member.
  const bool is_final = refused_for_good(reply);
  std::string last;
  while (true) {
    const Result<raft::Configuration> members = read_members(rpc, contacts);
    if (members && members->find(member) == nullptr) return {};
    last = members ? node_name(member.node) + " is still a member" : members.error().message;
    if (is_final || rpc.is_over()) break;
    rpc.pause(kBetweenPolls);
  }
  if (!done) return done.error();
  return Error{formatted("the removal of {} was not confirmed: {}; run the same command again",
                         node_name(member.node), last)};
}

Result<std::string> transfer_leadership(RpcClient& rpc, const Addresses& contacts,
                                        const raft::Member& target) {
  const Result<net::Reply> reply = rpc.call_leader(contacts, net::TransferCall{target.id.node});
  const Result<net::DoneReply> done = expect<net::DoneReply>(reply);
  const bool is_final = refused_for_good(reply);
  bool elsewhere = false;
  while (true) {
    const auto status =
        expect<net::StatusReply>(rpc.call(target.addresses.peer, net::StatusCall{}, 2));
    if (status && status->self == target.id && status->role == raft::Role::kLeader) {
      return formatted("{} leads in term {}", node_name(target.id.node), status->term.value);
    }
    elsewhere = !status || status->self != target.id;
    if (elsewhere || is_final || rpc.is_over()) break;
    rpc.pause(kBetweenPolls);
  }
  if (!done) return done.error();
  if (elsewhere) {
    // We cannot reach the new leader to confirm the transfer, so trust the old leader's answer.
    return done->message;
  }
  return Error{
      formatted("{} is not the leader (reply of the old leader: {}); `ticketd status` shows the "
                "current leader",
                node_name(target.id.node), done->message)};
}

}  // namespace ticketd::cli
