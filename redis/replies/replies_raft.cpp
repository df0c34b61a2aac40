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
  switch (outcome.kind) {
    case Outcome::Kind::kDone:
      return reply.ok();
    case Outcome::Kind::kRefused:
      return reply.error("ERR " + outcome.message);
    case Outcome::Kind::kBusy:
      return reply.error("TRYAGAIN " + outcome.message);
    case Outcome::Kind::kNoLeader:
      return reply.error(kNoLeader);
    case Outcome::Kind::kUnknown:
      return reply.error("UNKNOWN outcome unknown: " + outcome.message);
  }
  UNREACHABLE("unknown outcome");
}

}  // namespace ticketd::redis
