// keep: lets a fenced cluster go on, and stops the other one.
#include <map>
#include <string>

#include "base/text/escaped.h"
#include "base/text/times.h"
#include "cli/commands/commands.h"
#include "cli/commands/keep_preview.h"
#include "cli/commands/newer_data.h"
#include "cli/commands/recovery_preview.h"
#include "cli/console.h"
#include "cli/rpc/local_node.h"
#include "cli/rpc/member_snapshot.h"
#include "cli/series/recovery_advice.h"
#include "replica/keep.h"
#include "services/fence/state_machine.h"

namespace ticketd::cli {
namespace {

bool is_outcome_unknown(const Result<net::Reply>& reply) {
  const auto* error = reply ? std::get_if<net::ErrorReply>(&*reply) : nullptr;
  return error != nullptr && error->code == services::Reason::kUnknown;
}

/// Uses several clients, because a client stays with one cluster.
class PeerPortAccess final : public replica::KeepAccess {
 public:
  PeerPortAccess(std::chrono::milliseconds timeout, const net::Security& security)
      : timeout_(timeout), security_(security) {}

  Result<net::StatusReply> leader_status(const replica::ClusterAt& cluster) override {
    PeerRpcClient rpc = client_of(cluster);
    // Unlike a search for the leader, this fails at once if the nodes are down.
    const auto any = first_answer<net::StatusReply>(rpc, cluster.addresses, net::StatusCall{});
    if (!any) return Error{"no member responds"};
    rpc.renew();
    auto leader = expect<net::OverviewReply>(rpc.call_leader(members_of(*any, cluster), kOverview));
    if (!leader) return leader.error();
    return std::move(leader->status);
  }

  Result<replica::RecoveryPlan> read(const replica::ClusterAt& cluster) override {
    PeerRpcClient rpc = client_of(cluster);
    const auto member = MemberSnapshot::take(rpc, cluster.addresses);
    return member ? numbers_in(**member) : member.error();
  }

  Status commit(const replica::ClusterAt& cluster, const std::string& command) override {
    PeerRpcClient& rpc = committers_.try_emplace(cluster.id, client_of(cluster)).first->second;
    rpc.renew();
    const net::ServiceCall call{fence::kServiceNumber, command};
    Result<net::Reply> reply = rpc.call_leader(cluster.addresses, call);
    while (is_outcome_unknown(reply) && !rpc.is_over()) {
      reply = rpc.call_leader(cluster.addresses, call);
    }
    const auto done = expect<net::DoneReply>(std::move(reply));
    return done ? Status() : done.error();
  }

  void pause() override { client_of({}).pause(kBetweenPolls); }

 private:
  static constexpr net::OverviewCall kOverview{};

  static Addresses members_of(const net::StatusReply& status, const replica::ClusterAt& cluster) {
    Addresses addresses = cluster.addresses;
    for (const net::MemberView& view : status.members) {
      if (view.member.id != status.self) addresses.push_back(view.member.addresses.peer);
    }
    return addresses;
  }
  PeerRpcClient client_of(const replica::ClusterAt& cluster) const {
    PeerRpcClient rpc(timeout_, security_);
    rpc.expect_cluster(cluster.id);
    return rpc;
  }

  const std::chrono::milliseconds timeout_;
  const net::Security& security_;
  /// By cluster id. Many series need many commits, which share a connection.
  std::map<std::uint64_t, PeerRpcClient> committers_;
};

std::string next_steps(const replica::KeepPlan& done, const SuggestedCommands& commands) {
  std::string text;
  for (const replica::OtherSide& other : done.others) {
    const std::string cluster = "The cluster at " + escaped(other.known.address);
    text += cluster + (other.numbers ? " is fenced.\n"
                                     : " was not reached, so it may still issue numbers.\n");
    text +=
        "It may have documents that this one lacks, so save them with `ticketd backup FILE` "
        "there.\nThen stop all its nodes, and on each run `ticketd drop` and `ticketd join`.\n";
  }
  return text + how_to_resume(done.moves, commands);
}

}  // namespace

int keep(const KeepCommand& command, PeerRpcClient& rpc) {
  const Result<Numbers> floors = read_floor_file(command.floor);
  if (!floors) return fail(floors.error());
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const auto node = first_answer<net::StatusReply>(rpc, *contacts, net::StatusCall{});
  if (!node) return fail(node.error());
  rpc.expect_cluster(node->cluster_id);
  rpc.renew();
  if (const auto members = read_members(rpc, *contacts); !members) {
    if (rpc.has_token()) return fail_unchanged(members.error());
    return fail_unchanged(Error{members.error().message +
                                ". keep needs a majority of this cluster's nodes: start them. If "
                                "they are lost for good, see `ticketd recover --help`"});
  }

  const auto adjust = [&](replica::RecoveryPlan& plan) {
    plan.forward = command.forward;
    plan.clock_ms = now_ms();
    const Status set = set_floors(plan, *floors);
    return set ? check_forward(plan) : set;
  };
  PeerPortAccess access(command.target.timeout, rpc.security());
  replica::Keep steps(access, {node->cluster_id, *contacts}, {command.has_forward, adjust});
  const Result<replica::KeepPlan> plan = steps.preview();
  if (!plan) return fail_unchanged(plan.error());
  print_note(keep_preview(*plan, command));
  const Status agreed =
      ask_to_go_ahead(command.yes, command.target.directory.commands.confirmation());
  if (!agreed) return fail(agreed.error());
  const Result<replica::KeepPlan> done = steps.carry_out(*plan);
  if (!done) return fail(done.error());
  print_note(next_steps(*done, command.target.directory.commands));
  return print("kept: this cluster is no longer fenced\n");
}

}  // namespace ticketd::cli
