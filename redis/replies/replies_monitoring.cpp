// Replies to commands that monitoring programs send to any Redis server.
#include <string>

#include "base/address.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

namespace {

void reply_leading(const NodeView& view, ReplyWriter& reply) {
  const auto replicas = live_replicas(view);
  const Member* self = view.find(view.self);
  reply.array(3);
  reply.bulk("master");
  reply.number(self != nullptr ? self->applied_index : 0);
  reply.array(replicas.size());
  for (const Replica& replica : replicas) {
    reply.array(3);
    reply.bulk(replica.address.host);
    reply.bulk(std::to_string(replica.address.port));
    reply.bulk(std::to_string(replica.applied_index));
  }
}

}  // namespace

std::vector<Replica> live_replicas(const NodeView& view) {
  std::vector<Replica> replicas;
  for (const Member& member : view.members) {
    const auto address = parse_address(member.redis);
    if (member.alive && member.id != view.leader && address) {
      replicas.push_back({*address, member.applied_index});
    }
  }
  return replicas;
}

void reply_role(const NodeView& view, ReplyWriter& reply) {
  if (view.leader == view.self) {
    return reply_leading(view, reply);
  }
  const Member* leader = view.leading();
  const Member* self = view.find(view.self);
  const auto address = leader != nullptr ? parse_address(leader->redis) : Error{""};
  reply.array(5);
  reply.bulk("slave");
  reply.bulk(address ? address->host : "");
  reply.integer(address ? address->port : 0);
  reply.bulk(leader != nullptr ? "connected" : "connect");
  reply.number(self != nullptr ? self->applied_index : 0);
}

void reply_dbsize(const NodeView& view, ReplyWriter& reply) {
  reply.number(std::stoull(view.stats.at("sequences")));
}

/// There are no latency measurements, so all lists are empty.
void reply_latency(Arguments arguments, ReplyWriter& reply) {
  const auto is = [&](std::string_view name) { return equals_ignoring_case(arguments[1], name); };
  if ((is("LATEST") && arguments.size() == 2) || (is("HISTORY") && arguments.size() == 3)) {
    reply.array(0);
  } else if (is("HISTOGRAM")) {
    reply.map(0);
  } else if (is("RESET")) {
    reply.integer(0);
  } else if (is("LATEST") || is("HISTORY")) {
    reply.error(kWrongArguments);
  } else {
    reply.error(unknown_subcommand(arguments[1]));
  }
}

void reply_slowlog(Arguments arguments, ReplyWriter& reply) {
  const auto is = [&](std::string_view name) { return equals_ignoring_case(arguments[1], name); };
  if (is("LEN") && arguments.size() == 2) {
    reply.integer(0);
  } else if (is("GET") && arguments.size() <= 3) {
    reply.array(0);
  } else if (is("RESET") && arguments.size() == 2) {
    reply.ok();
  } else if (is("LEN") || is("GET") || is("RESET")) {
    reply.error(kWrongArguments);
  } else {
    reply.error(unknown_subcommand(arguments[1]));
  }
}

}  // namespace ticketd::redis
