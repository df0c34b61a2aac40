// A fake cluster, with replies that a test defines.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/rpc/rpc_client.h"

namespace ticketd::cli {

inline raft::Member voter(std::uint64_t node, std::uint64_t incarnation) {
  raft::Member member;
  member.id = {raft::NodeId(node), raft::Incarnation(incarnation)};
  member.voter = true;
  member.addresses.peer = "127.0.0.1:" + std::to_string(9000 + node);
  return member;
}

class ScriptedCluster : public RpcClient {
 public:
  explicit ScriptedCluster(std::vector<raft::Member> members) : members_(std::move(members)) {}

  /// Every call in order, as "members", "remove 2.3", "leave 127.0.0.1:9002", ...
  std::vector<std::string> calls;
  /// The contact addresses of the most recent call_leader().
  std::vector<std::string> contacts;
  int pauses = 0;

  // Tests set the following fields to control how the cluster behaves.
  bool leader_reachable = true;
  /// If false, a request to remove a member leaves the membership unchanged.
  bool removes = true;
  /// Replaces the reply to a removal.
  std::optional<Result<net::Reply>> removal_answer;
  std::optional<net::Reply> change_answer;
  /// All changes that were requested.
  std::vector<net::ChangeCall> changes;
  /// Answers the queries, which are recorded in `queries`.
  std::function<net::Reply(const ticket::Query&)> query_answer;
  std::vector<net::QueryCall> queries;
  std::function<net::Reply(const net::ServiceCall&)> service_reply;
  std::optional<net::Reply> transfer_answer;
  std::optional<net::Reply> upgrade_answer;
  std::optional<raft::NodeId> leader;
  std::function<void()> on_removed = [] {};
  std::function<void()> on_pause = [] {};
  /// The timeout expires after this many pauses.
  int pauses_until_over = 20;
  int renewals = 0;
  /// Replaces the status reply of every member.
  std::optional<net::StatusReply> impostor;

  void expect_cluster(std::uint64_t cluster_id) override { expected_cluster = cluster_id; }
  std::optional<std::uint64_t> expected_cluster;

  Result<net::Reply> call(const std::string& address, const net::Call& call, std::size_t) override {
    if (const auto* query = std::get_if<net::QueryCall>(&call)) {
      calls.push_back("query " + address);
      queries.push_back(*query);
      if (members_.members().empty() || address != members_.members().back().addresses.peer) {
        return Error{"no node answers at " + address};
      }
      return query_answer(query->query);
    }
    if (std::holds_alternative<net::LeaveCall>(call)) {
      calls.push_back("leave " + address);
      return net::Reply(net::DoneReply{"marked"});
    }
    calls.push_back("status " + address);
    if (impostor) return net::Reply(*impostor);
    for (const raft::Member& member : members_.members()) {
      if (member.addresses.peer == address) return net::Reply(status_of(member));
    }
    return Error{"no node answers at " + address};
  }

  Result<net::Reply> call_leader(const std::vector<std::string>& addresses,
                                 const net::Call& call) override {
    contacts = addresses;
    if (const auto* remove = std::get_if<net::RemoveCall>(&call)) return removal(*remove);
    calls.push_back(name_of(call));
    if (!leader_reachable) return Error{"no leader answered within 5000 ms"};
    if (const auto* change = std::get_if<net::ChangeCall>(&call)) {
      changes.push_back(*change);
      return *change_answer;
    }
    if (const auto* query = std::get_if<net::QueryCall>(&call)) {
      queries.push_back(*query);
      return query_answer(query->query);
    }
    if (const auto* service = std::get_if<net::ServiceCall>(&call); service && service_reply) {
      return service_reply(*service);
    }
    if (const auto* transfer = std::get_if<net::TransferCall>(&call)) {
      if (!transfer_answer) leader = transfer->target;
      return transfer_answer.value_or(net::Reply(net::DoneReply{"done"}));
    }
    if (std::holds_alternative<net::UpgradeCall>(call)) return *upgrade_answer;
    return net::Reply(net::MembersReply{{raft::Index(9), members_}});
  }

  void pause(std::chrono::milliseconds) override {
    ++pauses;
    on_pause();
  }
  bool is_over() const override { return pauses >= pauses_until_over; }
  void renew() override { ++renewals; }

 private:
  static std::string name_of(const net::Call& call) {
    if (std::holds_alternative<net::MembersCall>(call)) return "members";
    if (std::holds_alternative<net::ChangeCall>(call)) return "change";
    if (std::holds_alternative<net::QueryCall>(call)) return "query";
    if (std::holds_alternative<net::UpgradeCall>(call)) return "upgrade";
    return std::holds_alternative<net::TransferCall>(call) ? "transfer" : "other";
  }

  Result<net::Reply> removal(const net::RemoveCall& call) {
    calls.push_back("remove " + std::to_string(call.node.value) + "." +
                    std::to_string(call.incarnation.value_or(raft::Incarnation(0)).value));
    if (removes) {
      members_ = members_.without({call.node, *call.incarnation});
      on_removed();
    }
    return removal_answer.value_or(net::Reply(net::DoneReply{"removed"}));
  }

  net::StatusReply status_of(const raft::Member& member) const {
    net::StatusReply reply;
    reply.cluster_id = 0xabc;
    reply.self = member.id;
    const bool leads = leader == member.id.node;
    reply.role = leads ? raft::Role::kLeader : raft::Role::kFollower;
    reply.term = raft::Term(7);
    for (const raft::Member& other : members_.members()) {
      if (leader == other.id.node) reply.leader = other.id;
      reply.members.push_back({other, std::nullopt, std::nullopt, std::nullopt});
    }
    return reply;
  }

  raft::Configuration members_;
};

inline const std::vector<raft::Member> kTwo = {voter(1, 1), voter(2, 3)};

inline net::ErrorReply refusal(services::Reason code, const std::string& message) {
  return {code, message, {}, false};
}

}  // namespace ticketd::cli
