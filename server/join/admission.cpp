#include "server/join/admission.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "base/log/logger.h"
#include "base/random_id.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "net/client.h"
#include "replica/members/joining.h"
#include "services/ticket/command.h"
#include "store/files/file.h"
#include "store/files/file_system.h"
#include "store/files/layout.h"
#include "store/files/permissions.h"

namespace ticketd::server {

namespace {

Error in_use(const std::string& path) {
  const auto holder = store::DirectoryLock::holder(path);
  const std::string by = holder ? formatted("process {}", holder->pid) : "another process";
  return {formatted(
      "the data directory {} is in use by {}; stop it, or choose another directory with --path",
      path, by)};
}

Result<store::DirectoryLock> take(const std::string& path) {
  auto lock = store::DirectoryLock::acquire(path, true, [&path] {
    logger::info("waiting for a command that is reading {}, such as `ticketd verify`", path);
  });
  if (!lock) return lock.error();
  if (!*lock) return in_use(path);
  return std::move(**lock);
}

std::string number(raft::NodeId node) { return std::to_string(node.value); }

/// Returns the addresses of all other members, collected from every configuration on the disk.
std::vector<std::string> addresses_of_others(const store::Opened& opened) {
  // The node has lost its whole log, so use the contacts that it stored when it joined.
  if (opened.restored.last_index.value == 0) return opened.identity->contacts;
  std::set<std::string> addresses;
  const auto add = [&](const raft::Configuration& configuration) {
    for (const raft::Member& member : configuration.members()) {
      if (member.id.node != opened.identity->node) addresses.insert(member.addresses.peer);
    }
  };
  add(opened.applied.configuration.configuration);
  for (const raft::ConfigurationAt& at : opened.restored.configurations) add(at.configuration);
  return {addresses.begin(), addresses.end()};
}

bool stays_learner(const store::Opened& opened) {
  const std::optional<raft::Member> self = replica::stored_member(opened);
  return self ? self->stays_learner() : opened.identity->learner;
}

}  // namespace

bool confirm_membership(const store::Identity& before, store::Identity& asking,
                        const PeerSecurity& security, std::chrono::milliseconds time) {
  net::Client client{time, security.now()};
  client.expect_cluster(before.cluster_id);
  const auto reply = client.call_leader(asking.contacts, net::MembersCall{});
  const auto* members = reply ? std::get_if<net::MembersReply>(&*reply) : nullptr;
  if (members == nullptr) return true;
  const raft::Configuration& configuration = members->configuration.configuration;
  const raft::Member* bearer = configuration.find_node(before.node);
  if (bearer != nullptr) asking.learner = bearer->stays_learner();
  return configuration.find({before.node, before.incarnation}) != nullptr ||
         (bearer != nullptr && bearer->join_token == asking.join_token);
}

Result<net::JoinReply> wait_for_decision(const std::vector<std::string>& contacts,
                                         const net::JoinCall& call, const PeerSecurity& security,
                                         std::chrono::milliseconds time) {
  // The old incarnation of a restarted node seems alive for a moment.
  const auto final_from = std::chrono::steady_clock::now() + (call.replace ? time : 0 * time);
  while (true) {
    net::Client client{time, security.now()};
    auto reply = client.call_leader(contacts, call);
    if (!reply) {
      logger::warn("waiting to be admitted: {}", reply.error().message);
    } else if (auto* joined = std::get_if<net::JoinReply>(&*reply)) {
      return std::move(*joined);
    } else if (const auto* error = std::get_if<net::ErrorReply>(&*reply)) {
      if (error->code == services::Reason::kRefused &&
          std::chrono::steady_clock::now() >= final_from) {
        return Error{error->message};
      }
      logger::warn("waiting to be admitted: {}", error->message);
    }
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

std::vector<net::Peer> others_in(const net::JoinReply& reply) {
  std::vector<net::Peer> others;
  for (const raft::Member& member : reply.configuration.configuration.members()) {
    if (member.id != reply.self) others.push_back({member.id, member.addresses.peer});
  }
  return others;
}

Result<store::DirectoryLock> take_directory(const std::string& path, const Begin& begin) {
  if (Status access = store::check_access(path); !access) return access.error();
  if (begin.how == Begin::How::kRejoin && !store::holds_data(path)) return no_database(begin);
  Result<store::DirectoryLock> lock = take(path);
  if (!lock) return lock;
  if (Status mounted = store::check_mount(path); !mounted) return mounted.error();
  return lock;
}

Result<store::DirectoryLock> start_over(store::DirectoryLock lock) {
  const std::string path = lock.path();
  logger::warn("--force: destroying the data in {}", path);
  Status destroyed = store::destroy(std::move(lock));
  if (destroyed) destroyed = store::remove_file(store::in_directory(path, store::kLeftFile));
  if (!destroyed) return destroyed.error();
  return take(path);
}

Error no_database(const Begin& begin) {
  return Error{"No database available. Please start or join a cluster." + begin.advice};
}

std::string describe_removal(const std::string& path) {
  return formatted(
      "this node was removed from the cluster, so its data cannot serve again. To add it again, "
      "run `ticketd drop --path {}`, and then its `join` line, or its start with --cluster",
      shell_quoted(path));
}

Status check_identity(const store::Opened& opened, const std::string& path, const Begin& begin) {
  if (begin.how == Begin::How::kRejoin || begin.how == Begin::How::kByList) return {};
  const raft::NodeId held = opened.identity->node;
  if (held != begin.node) {
    return Error{
        formatted("the data directory {} holds node {}, not node {}: choose another --path, or add "
                  "--force to destroy the existing data",
                  path, number(held), number(begin.node))};
  }
  const bool is_member = replica::standing_of(opened) == replica::Standing::kMember;
  if (begin.learner && is_member && !stays_learner(opened)) {
    return Error{
        formatted("node {} is a voter, and cannot become a learner directly: run `ticketd leave`, "
                  "then join again",
                  number(held))};
  }
  logger::info("{} already contains node {}: resuming it", path, held.value);
  return {};
}

Status found_cluster(store::LmdbDisk& disk, raft::NodeId node, const raft::Addresses& addresses,
                     const NodeOptions& options, const std::vector<std::string>& founders) {
  store::Identity identity;
  identity.node = node;
  identity.cluster_id = random_id();
  identity.incarnation = raft::Incarnation(1);  // the index of the entry that bootstrap() writes
  raft::Member self;
  self.id = {identity.node, identity.incarnation};
  self.voter = true;
  self.addresses = addresses;
  // Holding the format lets nodes of the last release join.
  const raft::Configuration first(
      {self}, options.hold_format ? raft::kOldestWrittenLogFormat : raft::kNewestLogFormat);
  return disk.bootstrap(identity, founders.empty() ? first : first.closed_for(founders));
}

std::chrono::milliseconds time_to_join(const NodeOptions& options) {
  return std::chrono::milliseconds(std::max<raft::Micros>(options.request_timeout / 1'000, 5'000));
}

Result<store::Identity> apply_to_rejoin(store::LmdbDisk& disk) {
  const store::Opened& opened = disk.opened();
  if (!opened.readmission) {
    store::Identity asking;
    asking.node = opened.identity->node;
    asking.join_token = random_id();
    asking.replace = true;
    asking.learner = stays_learner(opened);
    asking.contacts = addresses_of_others(opened);
    if (asking.contacts.empty()) {
      return Error{
          (opened.doubt.empty()
               ? "a power cut or a failed flush may have lost numbers that this node issued"
               : opened.doubt) +
          ", and the cluster has no other member. Run 'ticketd recover --forward clock' first. It "
          "moves every sequence forward and pauses all series, so that those numbers are not "
          "issued again"};
    }
    if (auto stored = disk.set_readmission(asking); !stored) return stored.error();
  }
  logger::warn(
      "{}. The node must rejoin as a new incarnation before it can vote. If most nodes are "
      "affected, see 'ticketd recover --help'",
      opened.doubt.empty()
          ? "a power cut or a failed flush may have lost data that this node acknowledged"
          : opened.doubt);
  return *opened.readmission;
}

}  // namespace ticketd::server
