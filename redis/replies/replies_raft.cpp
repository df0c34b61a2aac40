#include "base/check.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

namespace {

void reply_configuration(const NodeView& view, ReplyWriter& reply) {
  reply.array(view.members.size());
  for (const Member& member : view.members) {
    reply.array(6);
    reply.bulk("id");
    reply.bulk(std::to_string(member.id.node));
    reply.bulk("address");
    reply.bulk(member.peer);
    reply.bulk("suffrage");
    reply.bulk(member.voter ? "Voter" : "Nonvoter");
  }
}

void reply_stats(const NodeView& view, ReplyWriter& reply) {
  reply.array(2 * view.stats.size());
  for (const auto& [name, value] : view.stats) {
    reply.bulk(name);
    reply.bulk(value);
  }
}

}  // namespace

void reply_raft(CommandId id, const NodeView& view, ReplyWriter& reply) {
  switch (id) {
    case CommandId::kRaftLeader: {
      const Member* leader = view.leading();
      return reply.simple(leader != nullptr ? leader->peer : "");
    }
    case CommandId::kRaftStats:
      return reply_stats(view, reply);
    case CommandId::kRaftLastContact:
      return reply.bulk(view.stats.at("last_contact"));
    case CommandId::kRaftConfiguration:
      return reply_configuration(view, reply);
    default:
      UNREACHABLE("expected a RAFT command that reports on the cluster");
  }
}

void reply_outcome(const Outcome& outcome, ReplyWriter& reply) {
  if (!outcome.failure) return reply.ok();
  switch (*outcome.failure) {
    case services::Reason::kBusy:
      return reply.error("TRYAGAIN " + outcome.message);
    case services::Reason::kNoLeader:
      return reply.error(kNoLeader);
    case services::Reason::kUnknown:
      return reply.error("UNKNOWN outcome unknown: " + outcome.message);
    default:
      return reply.error("ERR " + outcome.message);
  }
}

}  // namespace ticketd::redis
