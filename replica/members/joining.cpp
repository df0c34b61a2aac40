#include "replica/members/joining.h"

namespace ticketd::replica {

net::JoinCall join_call(const store::Identity& asking, const raft::Addresses& addresses) {
  return {.node = asking.node,
          .join_token = asking.join_token,
          .replace = asking.replace,
          .addresses = addresses,
          .newest_format = raft::kNewestLogFormat,
          .spare_living = true,
          .learner = asking.learner};
}

store::Identity admitted_as(store::Identity asking, const net::JoinReply& reply) {
  asking.node = reply.self.node;
  asking.incarnation = reply.self.incarnation;
  asking.cluster_id = reply.cluster_id;
  asking.contacts = contacts_in(reply.configuration.configuration, reply.self);
  return asking;
}

std::vector<std::string> contacts_in(const raft::Configuration& configuration,
                                     raft::MemberId except) {
  std::vector<std::string> contacts;
  for (const raft::Member& member : configuration.members()) {
    if (member.id != except) contacts.push_back(member.addresses.peer);
  }
  return contacts;
}

std::optional<raft::Member> stored_member(const store::Opened& opened) {
  const raft::MemberId self{opened.identity->node, opened.identity->incarnation};
  const raft::Member* newest = opened.applied.configuration.configuration.find(self);
  for (const raft::ConfigurationAt& at : opened.restored.configurations) {
    if (const raft::Member* member = at.configuration.find(self)) newest = member;
  }
  return newest != nullptr ? std::optional(*newest) : std::nullopt;
}

}  // namespace ticketd::replica
