// The safety checks of the simulator.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "raft/node.h"
#include "store/disk.h"
#include "tests/sim/checks/reference_log.h"
#include "tests/sim/node/durable_state.h"
#include "tests/sim/observer.h"
#include "tests/sim/ticket/audit.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

/// The state of a node after an event.
struct View {
  raft::Role role = raft::Role::kFollower;
  raft::Term term;
  raft::Index commit;
  raft::Index applied;
  raft::Index last;
  /// Term of the entry at `last`. Together with `last`, this term identifies the whole log.
  raft::Term last_term;

  bool operator==(const View&) const = default;
};

View view_of(const raft::Node& node);

/// Checks the invariants of Raft and of the replicated state after every event, and throws a
/// Violation if one is broken. The oracle sees the state of each node, the messages that it sends,
/// and what becomes durable, but not the replicas themselves.
///
/// Each check takes constant time. scan() compares complete disks.
class Oracle {
 public:
  /// Returns how far the process's clock has advanced in total, across restarts.
  using ElapsedTime = std::function<raft::Micros(std::uint32_t process)>;

  /// `limits` are the Raft options that all nodes share. The observer, if any, is notified of saves
  /// and snapshots.
  Oracle(raft::Options limits, ElapsedTime elapsed, Observer* observer = nullptr)
      : audit(reference),
        limits_(std::move(limits)),
        elapsed_(std::move(elapsed)),
        observer_(observer) {}

  // --- Processes and their disks -----------------------------------------------------------------
  /// Call this when a process gets a new disk. `durable` must outlive the oracle.
  void add_disk(std::uint32_t process, const DurableState& durable);
  /// Call this for each initial member. Everything in its log counts as committed.
  void bootstrapped(const DurableState& durable);
  void started(std::uint32_t process, std::uint32_t life, const raft::Node& node);
  void stopped(std::uint32_t process);
  /// Call this after every event of the process.
  void observed(std::uint32_t process, const raft::Node& node) {
    const View view = view_of(node);
    ProcessState& state = states_[process];
    if (view == state.view && !state.unchecked && !state.replacing_log) return;
    changed(process, state, view, node);
  }

  // --- Messages ----------------------------------------------------------------------------------
  void sent(std::uint32_t process, const raft::Envelope& envelope) const;
  /// Checks the state digest that a member reports for this index.
  void check_state_digest(std::uint32_t process, raft::Index index, std::uint64_t digest) const;

  // --- Disk --------------------------------------------------------------------------------------
  /// Call this when the save is about to become durable.
  void saving(std::uint32_t process, const raft::Save& save);
  /// Call this for each entry that is about to become durable. `previous` is the hash of the log
  /// before the entry. Returns the hash of the log including the entry.
  std::uint64_t saving_entry(std::uint32_t process, std::uint64_t previous,
                             const raft::Entry& entry);
  void applied(std::uint32_t process, const store::AppliedState& applied);
  /// Call this when a snapshot is about to replace the log and the state. Returns the hash of the
  /// log up to the snapshot's last entry.
  std::uint64_t installing(std::uint32_t process, raft::SnapshotId snapshot_id,
                           const SnapshotContent& content);

  /// Records whether the process is currently installing a received snapshot.
  void set_replacing_log(std::uint32_t process, bool begins) {
    states_[process].replacing_log = begins;
  }
  bool is_replacing_log(std::uint32_t process) const { return states_[process].replacing_log; }

  /// The replicated time by the clock of a term's leader.
  struct LeaderTime {
    raft::Term term;
    std::uint64_t time_us = 0;
  };
  /// Derives the current replicated time from the last committed command. Returns nullopt unless
  /// its leader still leads.
  std::optional<LeaderTime> leader_time() const;

  /// Compares every disk with the reference log. Slow.
  void scan() const;

  ReferenceLog reference;
  Audit audit;
  /// If set, receives each committed command after the reference log has applied it.
  std::function<void(const services::Command&)> on_command;
  std::uint64_t elections = 0;
  std::uint64_t truncations = 0;
  /// How often Overlap::kProposedTwice and Overlap::kElectedInChange occurred.
  std::uint64_t proposed_twice = 0, elected_in_change = 0;
  /// Number of installed snapshots that replaced a conflicting log.
  std::uint64_t branches_replaced = 0;

 private:
  struct ProcessState {
    bool running = false;
    std::uint32_t life = 0;
    View view;
    /// The configuration that the node uses.
    raft::ConfigurationAt configuration;
    raft::Index applied;
    /// The newest applied index and its state digest, if they were stored during this event.
    /// Checked at the end of the event.
    std::optional<std::pair<raft::Index, std::uint64_t>> unchecked;
    /// True while a snapshot is being installed.
    bool replacing_log = false;
    /// The last term in which the process was the leader.
    raft::Term led;
  };
  struct Leader {
    raft::MemberId member;
    std::uint32_t process = 0, life = 0;
    raft::Index first;            // this leader's first entry
    raft::Index last;             // never decreases during the term
    raft::Micros elected_at = 0;  // on the leader's clock
    /// One element per append: the log's new last index, and the time on the leader's clock.
    /// Elements are dropped once their entries are committed.
    std::deque<std::pair<raft::Index, raft::Micros>> appended;
  };
  /// How replicated time advances in the term of the last committed command.
  struct TermTime {
    raft::Term term;
    std::uint64_t began_us = 0;
    Leader* leader = nullptr;
    std::uint64_t last_us = 0;  // newest timestamp; timestamps never decrease
    /// Difference between timestamps and the leader's clock, constant during a term.
    std::optional<std::uint64_t> ahead_us;
  };
  struct KnownEntry {
    raft::Term term;
    std::uint64_t chain = 0;
  };

  void changed(std::uint32_t process, ProcessState& state, const View& view,
               const raft::Node& node);
  void check_configuration(std::uint32_t process, const ProcessState& state, const View& view);
  void leads(std::uint32_t process, ProcessState& state, const View& view);
  void elected(std::uint32_t process, ProcessState& state, const View& view);
  void append(const StoredEntry& stored, raft::Term committed_in);
  void catch_up(raft::Index commit, raft::Term term, std::uint32_t process);
  void check_stamp(raft::Term term, std::uint64_t before_us);
  void check_clock_rate(std::uint64_t stamp_us);
  void check_new_configuration(const DurableState& durable, const raft::Entry& entry) const;
  void check_durable_majority(std::uint32_t process, const ProcessState& state, const View& view,
                              const std::optional<raft::ConfigurationAt>& before) const;
  bool majority_holds(const raft::Configuration& configuration, raft::Index index,
                      raft::Term term) const;
  const DurableState* durable_state_of(raft::MemberId member) const;
  raft::MemberId member(std::uint32_t process) const { return durable_states_[process]->member(); }

  void check_sizes(const raft::Envelope& envelope) const;
  void check_acknowledged(const DurableState& durable, const raft::AppendResponse& response) const;
  void check_snapshot_held(const DurableState& durable, raft::SnapshotId snapshot_id) const;
  /// Returns true if the log on this disk has the committed entry at `index`. Compacted entries
  /// were checked when they were applied.
  bool holds_committed(const DurableState& durable, raft::Index index) const {
    return index < durable.compacted.index || durable.chain_at(index) == reference.chain(index);
  }

  const raft::Options limits_;
  const ElapsedTime elapsed_;
  Observer* const observer_;
  std::vector<const DurableState*> durable_states_;  // by process
  std::vector<const DurableState*> lost_;            // acknowledgements of lost members still count
  std::vector<ProcessState> states_;                 // by process
  /// The configurations on each process's disk, oldest first. The list may omit configurations
  /// before the last applied one.
  std::vector<std::vector<raft::ConfigurationAt>> on_disk_;
  std::map<raft::Term, Leader> leaders_;
  TermTime term_time_;
  /// Durable votes: the candidate that each member voted for in each term.
  std::map<std::pair<raft::MemberId, raft::Term>, raft::MemberId> votes_;
  /// For each index, the entry with the highest term that any node has saved. Entries with lower
  /// terms are in others_.
  std::vector<KnownEntry> newest_;
  std::map<std::pair<raft::Index, raft::Term>, std::uint64_t> others_;
};

}  // namespace ticketd::sim
