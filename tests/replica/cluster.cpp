#include "tests/replica/cluster.h"

#include <doctest/doctest.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <set>
#include <utility>

#include "replica/members/founding.h"
#include "replica/members/lineage.h"

namespace ticketd::replica::testing {
namespace {

/// Does what server::NodeProcess does with a probe.
net::Probed answer_probe(Cluster::Node& node, const net::Probe& probe) {
  Fence& fence = node.replica->peers().fence();
  if (const auto& other = probe.prober) {
    fence.met(other->cluster_id, other->address, other->introduction);
  }
  net::Probed self;
  self.cluster_id = node.durable->identity.cluster_id;
  self.member = node.replica->node().self();
  self.introduction = fence.introduction();
  self.state = self.introduction.is_fenced
                   ? net::Probed::State::kFull
                   : state_of(node.replica->node().configuration().configuration, self.member,
                              node.durable->identity.is_founder());
  if (probe.prober) self.related = fence.related_for(probe.prober->cluster_id);
  return self;
}

}  // namespace

// --- Cluster -------------------------------------------------------------------------------------

Cluster::Cluster() : network(world) { spdlog::set_level(spdlog::level::off); }

void Cluster::make(Node& node) {
  node.process = std::make_shared<std::monostate>();
  node.loop = std::make_unique<FakeLoop>(world);
  node.disk = std::make_unique<FakeDisk>(world, node.durable);
  node.transport = std::make_unique<FakeTransport>(network, node.address);
  ReplicaOptions options;
  options.raft.self = {node.durable->identity.node, node.durable->identity.incarnation};
  options.raft.seed = node.durable->identity.node.value * 7919 + world.now().value;
  options.raft.snapshot_chunk_bytes = snapshot_chunk_bytes;
  options.raft.oldest_written_format = oldest_written_format;
  options.cluster_id = node.durable->identity.cluster_id;
  options.addresses = {node.address, {{"http", "http-" + node.address}}};
  options.newest_format = reads_up_to(node.durable->identity.node.value);
  options.upgrade_after = upgrade_after;
  options.list = cluster_list;
  options.fence = node.fence;
  options.old_addresses = old_addresses(node.durable->identity);
  options.join_address = node.join_address;
  options.search_time = search_time;
  options.verify_interval = verify_interval;
  options.verify_step_records = verify_step_records;
  options.verify_step_bytes = verify_step_bytes;
  options.applied_bytes_per_turn = applied_bytes_per_turn;
  options.unapplied_bytes_max = unapplied_bytes_max;
  options.verify_after = verify_interval;
  options.wall_clock_us = [this, &node] {
    return node.clock_origin_ms == 0 ? 0 : node.clock_origin_ms * 1'000 + world.now().value;
  };
  options.processor_us = [this, &node] {
    return node.uses_whole_processor ? world.now().value : 0;
  };
  ServiceOptions service_options;
  service_options.tickets = {key_limits, allow_delete};
  service_options.tree = tree;
  service_options.locks = locks;
  service_options.series = series_options;
  ReplicaCallbacks callbacks;
  callbacks.voting = [&node] { node.voting = true; };
  callbacks.learning = [&node] { node.learning = true; };
  callbacks.verified = [&node] { ++node.verifications; };
  callbacks.store_fence = [this, &node](const store::FenceFile& file, auto done) {
    const auto finish = [&node, file, done, process = std::weak_ptr(node.process)](bool succeeds) {
      if (process.expired()) return false;
      if (succeeds) node.fence = file;
      node.loop->defer([done, succeeds] { done(succeeds); });
      return succeeds;
    };
    write_fence(node.durable->identity.node.value, finish);
  };
  callbacks.probe = std::bind_front(&FakeTransport::probe, node.transport.get());
  node.transport->answer_probe = std::bind_front(answer_probe, std::ref(node));
  callbacks.ended = [&node](End why, const std::string& message) {
    node.ended = why;
    node.end_message = message;
  };
  node.services = std::make_unique<Services>(service_options);
  if (more_services) {
    for (services::Service* service : more_services(options.raft.self.node.value)) {
      node.services->all.push_back(service);
    }
  }
  node.member = std::make_unique<LocalMember>(options, *node.services, node.disk->opened(),
                                              *node.loop, *node.disk, *node.transport, callbacks);
  node.replica = &node.member->replica();
  node.tickets = &node.member->tickets();
  node.loop->after_turn = [replica = node.replica] { replica->check_skipped_work(); };
  node.transport->start(*node.replica);
  node.replica->start();
}

raft::LogFormat Cluster::reads_up_to(std::uint64_t id) const {
  const auto found = reads.find(id);
  return found == reads.end() ? raft::kNewestLogFormat : found->second;
}

void Cluster::bootstrap(std::uint64_t id, raft::LogFormat format) {
  Node& node = nodes[id];
  node.address = address_of(id);
  node.clock_origin_ms = std::max(node.clock_origin_ms, clock_origin_ms);
  node.durable = std::make_shared<DurableState>();
  node.durable->identity.node = raft::NodeId(id);
  node.durable->identity.incarnation = raft::Incarnation(1);
  node.durable->identity.cluster_id = cluster_id;
  raft::Member self;
  self.id = {raft::NodeId(id), raft::Incarnation(1)};
  self.voter = true;
  self.addresses = {node.address, {{"http", "http-" + node.address}}};
  node.durable->hard_state.current_term = raft::Term(1);
  raft::Configuration configuration({self}, format);
  if (!founders.empty()) configuration = configuration.closed_for(founders);
  oldest_written_format = std::min(oldest_written_format, format);
  node.durable->log.push_back({raft::Index(1), raft::Term(1), raft::EntryType::kConfiguration,
                               raft::Payload(configuration.encode())});
  make(node);
}

net::JoinCall Cluster::join_call(std::uint64_t id) const {
  const std::string address = address_of(id);
  return {raft::NodeId(id),
          world.now().value,
          false,
          {address, {{"http", "http-" + address}}},
          reads_up_to(id)};
}

bool Cluster::join(std::uint64_t id, bool replace, bool learner) {
  net::JoinCall call = join_call(id);
  call.replace = replace;
  call.learner = learner;
  std::optional<net::JoinReply> joined;
  const bool admitted = world.run_until([&] {
    const std::uint64_t leader = await_leader();
    const net::Reply reply = ask(leader, call);
    if (const auto* accepted = std::get_if<net::JoinReply>(&reply)) joined = *accepted;
    const auto* error = std::get_if<net::ErrorReply>(&reply);
    return joined.has_value() || (error && error->code == services::Reason::kRefused);
  });
  if (!admitted || !joined) return false;
  start_joined(id, *joined, learner);
  return world.run_until([&] { return learner ? at(id).learning : at(id).voting; });
}

void Cluster::start_joined(std::uint64_t id, const net::JoinReply& joined, bool learner) {
  Node& node = nodes[id];
  node = Node();
  node.address = address_of(id);
  node.clock_origin_ms = clock_origin_ms;
  node.durable = std::make_shared<DurableState>();
  node.durable->identity = {
      raft::NodeId(id), joined.self.incarnation, joined.cluster_id, 1, false, learner, {}};
  make(node);
}

void Cluster::crash(std::uint64_t id) {
  Node& node = at(id);
  if (node.replica) node.replica->close();
  node.replica = nullptr;
  node.tickets = nullptr;
  node.member.reset();
  node.transport.reset();
  node.disk.reset();
  node.loop.reset();
  node.process.reset();
}

void Cluster::restart(std::uint64_t id) { make(at(id)); }

void Cluster::freeze(std::uint64_t id) {
  at(id).transport->freezer.freeze();
  at(id).loop->freezer.freeze();
}

void Cluster::thaw(std::uint64_t id) {
  at(id).transport->freezer.thaw();
  at(id).loop->freezer.thaw();
}

std::uint64_t Cluster::await_leader() {
  std::uint64_t leader = 0;
  const bool found = world.run_until([&] {
    for (auto& [id, node] : nodes) {
      if (!node.replica || node.ended || !node.replica->node().ready_to_serve()) continue;
      if (!network.connected(raft::NodeId(id), raft::NodeId(id))) continue;
      leader = id;
      return true;
    }
    return false;
  });
  REQUIRE_MESSAGE(found, "no leader");
  return leader;
}

net::Reply Cluster::ask(std::uint64_t id, net::Call call) {
  std::optional<net::Reply> reply;
  at(id).replica->on_request(std::move(call), [&](net::Reply r) { reply = std::move(r); });
  REQUIRE(world.run_until([&] { return reply.has_value(); }));
  return *reply;
}

ticket::Answer Cluster::take(std::uint64_t id, std::uint64_t count) {
  return change(id, {.value = count});
}

ticket::Answer Cluster::change(std::uint64_t id, ticket::Request request) {
  std::optional<ticket::Answer> answer;
  at(id).tickets->ask(std::move(request), ticket::IfFollower::kRefuse,
                      [&](ticket::Answer a) { answer = std::move(a); });
  REQUIRE(world.run_until([&] { return answer.has_value(); }));
  return *answer;
}

ticket::QueryAnswer Cluster::read(std::uint64_t id, ticket::Query query) {
  std::optional<ticket::QueryAnswer> answer;
  at(id).tickets->ask(ticket::Read{std::move(query)}, ticket::IfFollower::kRefuse,
                      [&](ticket::QueryAnswer a) { answer = std::move(a); });
  REQUIRE(world.run_until([&] { return answer.has_value(); }));
  return *answer;
}

// --- Three ---------------------------------------------------------------------------------------

Three::Three(raft::LogFormat format) {
  bootstrap(1, format);
  REQUIRE(join(2));
  REQUIRE(join(3));
}

void Three::settle() {
  REQUIRE(world.run_until([&] {
    std::set<std::pair<std::uint64_t, std::uint64_t>> states;
    for (auto& [id, node] : nodes) {
      if (!node.replica) continue;
      const services::Position& position = node.replica->position();
      states.emplace(position.index.value, position.digest);
    }
    return states.size() == 1;
  }));
}

net::MemberStatus Three::own_report(std::uint64_t id) {
  return at(id).replica->report().status().members[id - 1].status.value();
}

bool is_unavailable(const ticket::Answer& answer) {
  const auto* not_done = std::get_if<services::Refusal>(&answer);
  return not_done != nullptr && not_done->why == services::Reason::kNoLeader;
}

}  // namespace ticketd::replica::testing
