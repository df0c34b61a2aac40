// Opens the disk of a node, and takes the steps that its standing requires before it can serve.
#pragma once

#include <asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/exchange.h"
#include "raft/configuration.h"
#include "replica/members/callers.h"
#include "replica/members/standing.h"
#include "server/join/admission.h"
#include "server/join/founding_guard.h"
#include "server/join/list_entry.h"
#include "server/join/repair.h"
#include "server/run.h"
#include "server/security/peer_security.h"
#include "store/lmdb_disk.h"

namespace ticketd::server {

/// Owns the disk of a node. Use only on the event loop's thread.
class MemberDisk {
 public:
  struct Callbacks {
    /// Called after the disk has been opened, if the node has a --cluster list. From then on, the
    /// node can answer probes.
    std::function<void()> opened;
    /// Called when this node cannot continue until other nodes are running.
    std::function<void()> needs_others;
    /// Called with the reason why the node is waiting, and with an empty string when the wait ends.
    std::function<void(const std::string& reason)> waits;
  };

  /// `process` is the random id that this process reports to probes.
  MemberDisk(asio::io_context& loop, const NodeOptions& options, const Begin& begin,
             const PeerSecurity& security, std::uint64_t process, RunBlocking run_blocking,
             Callbacks callbacks)
      : loop_(loop),
        options_(options),
        begin_(begin),
        security_(security),
        process_(process),
        run_blocking_(std::move(run_blocking)),
        callbacks_(std::move(callbacks)),
        callers_(options.cluster, time_to_listen(options, begin)) {}

  /// Call this first. If the program was restarted because of damage, checks all data.
  void prepare(const store::DirectoryLock& lock);
  /// Opens or repairs the disk, and returns once the node is a member or has failed to become one.
  /// `local` is the address that commands on this machine use. `listening` contains the addresses
  /// to advertise, unless a --cluster list overrides them.
  Status open(store::DirectoryLock lock, const std::string& local,
              const raft::Addresses& listening);
  /// See net::Probe::permits_founding. The permission ends with the current round of probes.
  void permit_founding() { is_founding_permitted_ = true; }
  /// Returns true if open() failed because the node was removed from its cluster.
  bool was_removed() const { return was_removed_; }

  /// Requires that open() has opened the disk, even if it failed at a later step.
  store::LmdbDisk& operator*() const { return *disk_; }
  store::LmdbDisk* operator->() const { return disk_.get(); }

  /// Requires prepare().
  Repairs& repairs() { return *repairs_; }
  /// Must be told of the calls that the node refuses until open() returns.
  replica::Callers& callers() { return callers_; }

  /// The addresses that this node advertises.
  const raft::Addresses& addresses() const { return addresses_; }
  /// The members that admitted this node.
  const std::vector<net::Peer>& contacts() const { return contacts_; }
  /// Requires that open() has begun.
  replica::Standing standing() const;
  /// Returns true while the node is joining a cluster.
  bool is_joining() const { return is_joining_; }
  /// Returns true if the node serves with its stored data, without having asked for admission.
  bool resumes() const { return is_resuming_; }
  /// Returns true if the node needs no other one, and should serve within --request-timeout.
  bool serves_soon() const;

  /// Deletes the node's data, so that the next attempt starts from scratch. Used if the cluster has
  /// refused the node, or has never opened.
  void destroy();

 private:
  Status open_database(store::DirectoryLock lock);
  store::DiskOptions disk_options() const;
  Status open_unless_damaged(store::DirectoryLock lock);
  Status take_step(replica::StartStep step);
  Status refuse();
  Status found_unless_called();
  bool listen_for_call(raft::Micros time);
  Status join_caller();
  Error give_up(std::string why);
  Status apply(const std::string& contact, bool replace);
  Status join();
  Status repair();
  ListEntry answer_probes();
  Status follow_list();
  void find_on_list();
  Status resume();
  Result<net::JoinReply> ask_to_join(const store::Identity& asking);
  Status request_admission();
  Status request_readmission();

  asio::io_context& loop_;
  const NodeOptions& options_;
  const Begin& begin_;
  const PeerSecurity& security_;
  const std::uint64_t process_;
  const RunBlocking run_blocking_;
  const Callbacks callbacks_;
  replica::Callers callers_;

  std::string local_;
  raft::Addresses addresses_;
  std::unique_ptr<store::LmdbDisk> disk_;
  std::optional<Repairs> repairs_;
  /// A description of the damage, and the lock. Both are set until a repair has opened `disk_`.
  std::string damage_;
  std::optional<store::DirectoryLock> damaged_directory_;
  bool is_restart_uncounted_ = false;
  std::vector<net::Peer> contacts_;
  bool is_joining_ = false;
  bool is_resuming_ = false;
  bool was_removed_ = false;
  bool is_founding_permitted_ = false;
};

}  // namespace ticketd::server
