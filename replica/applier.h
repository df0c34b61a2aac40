// Applies committed entries to the replicated state.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "raft/configuration.h"
#include "raft/entry.h"
#include "replica/loop.h"
#include "services/state_machine.h"
#include "services/state_store.h"
#include "store/disk.h"

namespace ticketd::replica {

/// Applies committed log entries to the replicated state, in order, and reports each one to its
/// Owner (the Replica).
///
/// Applying must not block the event loop. So the records that an entry needs are first loaded from
/// disk in the background, together with those of some later entries, and a long queue is
/// applied over several turns. If it grows too large, entries are applied at once with blocking
/// reads, which slows clients down.
///
/// Nothing is applied while a snapshot is being installed: call begin_install(), then installed()
/// or install_failed(). Use only on the event loop's thread.
class Applier {
 public:
  enum class Stage {
    /// Entries are applied as soon as they are added.
    kReady,
    /// The next entry waits for records from the disk, for a save, or for the next turn of the
    /// loop.
    kCaching,
    /// A snapshot is replacing the state.
    kInstalling,
    /// An entry could not be applied.
    kStopped,
  };

  class Owner {
   public:
    /// Called after `entry` has been applied. `command` is its decoded command, or null if the
    /// entry has none.
    virtual void on_applied(const raft::Entry& entry, const services::Command* command) = 0;
    /// Called at the end of each series of on_applied() calls.
    virtual void on_settled() = 0;
    /// Called after on_settled() if the Applier had to wait.
    virtual void on_resumed() = 0;
    /// Loads records into the cache and then calls `done`. The records stay cached until `done`
    /// returns. `done` is not called after the replica has been closed.
    virtual void cache(std::vector<std::string> keys, std::function<void()> done) = 0;
    virtual void cache(services::Range range, std::function<void()> done) = 0;
    /// Called when an entry cannot be applied. The Applier has stopped.
    virtual void on_failed(const std::string& message) = 0;

   protected:
    ~Owner() = default;
  };

  /// All arguments must outlive the Applier.
  Applier(const services::StateMachines& machines, store::Disk& disk, Loop& loop,
          const store::AppliedState& from, std::size_t bytes_per_turn, Owner& owner);
  Applier(const Applier&) = delete;
  Applier& operator=(const Applier&) = delete;

  const services::StateStore& state_store() const { return state_store_; }
  Stage stage() const { return stage_; }
  /// Size of the committed entries that are not applied yet.
  std::size_t waiting_bytes() const { return bytes_; }
  /// Returns the time at which the next entry began to wait for the disk, or nullopt if it is not
  /// waiting.
  std::optional<raft::Time> caching_since() const;

  void add(const raft::Entries& committed);
  /// A follower learns that an entry is committed when the next one arrives. That one's client
  /// should not wait while the follower applies a large entry. So a large entry waits for one small
  /// save.
  void begin_save(const raft::Entries& saved);
  /// Call this after scheduling the turn that acknowledges the save.
  void end_save();
  void begin_install();
  void installed(const store::AppliedState& state);
  void install_failed();
  /// See StateStore::recount().
  std::optional<std::uint64_t> recount(const services::Range& range) {
    return state_store_.recount(range);
  }
  void stop() { stage_ = Stage::kStopped; }

  void check_invariants() const;
  bool holds_nothing() const {
    return entries_.empty() && bytes_ == 0 && keys_.empty() && ranges_.empty() && !after_save_;
  }

 private:
  void run();
  bool may_apply() const;
  bool decode_next();
  bool cache_first();
  std::function<void()> begin_caching();
  void apply_next();
  void forget_next();

  const services::StateMachines& machines_;
  store::Disk& disk_;
  Loop& loop_;
  Owner& owner_;
  const std::size_t bytes_per_turn_;
  services::StateStore state_store_;
  raft::ConfigurationAt configuration_;
  Stage stage_ = Stage::kReady;
  raft::Time caching_since_;
  bool is_saving_little_ = false;
  /// Set while the first entry waits for the save.
  std::function<void()> after_save_;
  /// Committed entries that are not applied yet.
  std::deque<raft::Entry> entries_;
  std::size_t bytes_ = 0;
  // State of the first entry in `entries_`: whether it has been decoded, its command, and how often
  // its records have been requested.
  bool decoded_ = false;
  std::unique_ptr<services::Command> next_;
  int rounds_ = 0;
  bool needs_many_records_ = false;
  /// The records and ranges of the first entry that remain to be loaded.
  std::deque<std::string> keys_;
  std::vector<services::Range> ranges_;
  /// Number of queued entries that may be decoded ahead of time. Grows as entries are applied.
  std::size_t may_decode_;
  /// Number of the newest request to the disk. Answers to older requests are ignored.
  std::uint64_t asked_ = 0;
  Lifetime lifetime_;
};

}  // namespace ticketd::replica
