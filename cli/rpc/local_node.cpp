#include "cli/rpc/local_node.h"

#include <algorithm>
#include <cstdlib>
#include <thread>

#include "base/text/format.h"
#include "cli/console.h"
#include "replica/services.h"
#include "store/files/layout.h"
#include "store/files/permissions.h"
#include "store/lmdb/database.h"
#include "store/lmdb/schema.h"
#include "store/lmdb_disk.h"
#include "store/offline/as_owner.h"

namespace ticketd::cli {
namespace {

constexpr std::chrono::milliseconds kBetweenGlances{20};
constexpr int kLockAttempts = 10;

void add(Addresses& addresses, const std::string& address) {
  if (!address.empty() &&
      std::find(addresses.begin(), addresses.end(), address) == addresses.end()) {
    addresses.push_back(address);
  }
}

std::string in_use(const std::string& path) {
  return formatted("the data directory '{}' is in use", path);
}

Result<store::Identity> identity_in(const std::string& path) {
  // A running node shares no table of readers. It would have to finish two more checkpoints to
  // reuse a page during this short read, and the value has a checksum.
  const store::Environment environment({.path = store::in_directory(path, store::kDatabaseFile),
                                        .read_only = true,
                                        .bare_file = true});
  const store::ReadTransaction view(environment);
  store::Table meta = 0;
  if (mdb_dbi_open(view.handle(), "meta", 0, &meta) != MDB_SUCCESS) {
    return Error{"the table \"meta\" is missing"};
  }
  const Result<std::optional<std::string>> value =
      store::get_value(view, meta, store::kIdentityKey);
  if (!value) return value.error();
  if (!*value) return Error{"it does not belong to a node yet"};
  return store::decode_identity(**value);
}

}  // namespace

std::optional<store::Holder> running_node(const std::string& path,
                                          std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (true) {
    std::optional<store::Holder> holder = store::DirectoryLock::holder(path);
    if (!holder || !holder->peer_address.empty() || std::chrono::steady_clock::now() >= deadline) {
      return holder;
    }
    std::this_thread::sleep_for(kBetweenGlances);
  }
}

StoredNode stored_node(const store::Opened& opened) {
  StoredNode node;
  node.identity = opened.identity;
  std::vector<raft::ConfigurationAt> configurations = opened.restored.configurations;
  configurations.insert(configurations.begin(), opened.applied.configuration);
  // Also collect the members of older configurations. The newest configuration may never have been
  // committed, so a member that is missing from it may still be in the cluster.
  for (auto at = configurations.rbegin(); at != configurations.rend(); ++at) {
    for (const raft::Member& member : at->configuration.members()) {
      if (node.identity && member.id.node == node.identity->node) {
        if (node.own.empty()) node.own = member.addresses.peer;
      } else {
        add(node.others, member.addresses.peer);
      }
    }
  }
  if (node.identity) {
    for (const std::string& contact : node.identity->contacts) add(node.others, contact);
  }
  return node;
}

Result<store::Identity> read_identity(const std::string& path) {
  std::string fault;
  try {
    Result<store::Identity> identity = identity_in(path);
    if (identity) return identity;
    fault = identity.error().message;
  } catch (const store::DatabaseError& error) {
    fault = error.what();
  }
  return Error{formatted("cannot read which node the data in '{}' belongs to: {}", path, fault)};
}

Result<std::optional<StoredNode>> read_stored_node(const Directory& directory) {
  const store::AsOwner as_owner(directory.path);
  Result<std::optional<store::DirectoryLock>> lock =
      store::DirectoryLock::acquire_to_read(directory.path);
  if (!lock) return lock.error();
  if (!*lock) return std::optional<StoredNode>();
  store::DiskOptions options;
  options.path = directory.path;
  options.map_bytes = directory.map_bytes;
  options.machines = &replica::machines();
  // No event loop is needed, because no asynchronous disk operation is started.
  const auto no_loop = [](const std::function<void()>&) {};
  auto disk = store::LmdbDisk::open(std::move(**lock), options, no_loop);
  if (!disk) return disk.error();
  StoredNode node = stored_node((*disk)->opened());
  (*disk)->close();
  return std::optional(std::move(node));
}

Result<std::string> address_by_port(const Target& target) {
  if (target.raft_port == 0) {
    return Error{"no member's address is known: give one with --peer HOST:PORT"};
  }
  return "127.0.0.1:" + std::to_string(target.raft_port);
}

Result<Addresses> contacts_of(const Target& target) {
  if (!target.peers.empty()) return target.peers;
  const std::string& path = target.directory.path;
  const Status access = store::check_access(path);
  // Do not warn about the service's data directory. Ordinary users cannot read it, and the
  // service's configuration has the node's address anyway.
  if (!access && !target.directory.commands.is_service()) {
    print_note(access.error().message);
  }
  // A starting node or another command may take the lock between the two checks.
  for (int attempt = 0; attempt < kLockAttempts; ++attempt) {
    if (const auto holder = running_node(path, target.timeout)) {
      if (!holder->peer_address.empty()) return Addresses{holder->peer_address};
      return Error{
          formatted("{} by process {}, which has not published its address yet: try again, or "
                    "choose another member with --peer",
                    in_use(path), holder->pid)};
    }
    if (!access || !store::holds_data(path)) break;
    const Result<std::optional<StoredNode>> stored = read_stored_node(target.directory);
    if (!stored) {
      print_note(formatted("cannot read the members' addresses from '{}': {}", path,
                           stored.error().message));
      break;
    }
    if (*stored) {
      Addresses contacts = (*stored)->others;
      add(contacts, (*stored)->own);
      if (contacts.empty()) break;
      return contacts;
    }
    std::this_thread::sleep_for(kBetweenGlances);
  }
  if (!target.cluster.empty()) return target.cluster;
  if (std::getenv("TICKETD_NODES") != nullptr) {
    print_note("commands ignore TICKETD_NODES: they read peer addresses from TICKETD_CLUSTER");
  }
  const Result<std::string> address = address_by_port(target);
  if (!address) return address.error();
  return Addresses{*address};
}

}  // namespace ticketd::cli
