// The Raft algorithm, without I/O, clocks or threads.
//
// "Raft" in comments is the paper "In Search of an Understandable Consensus Algorithm", and
// "thesis" is Ongaro's. docs/internals/raft.md lists where this implementation differs from them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "raft/configuration.h"
#include "raft/distances.h"
#include "raft/options.h"
#include "raft/progress.h"
#include "raft/ready.h"
#include "raft/role.h"
#include "raft/storage.h"

namespace ticketd::raft {

/// Why the leader refused a request. Nothing was appended.
enum class Refusal : std::uint8_t {
  kNotLeader,
  /// Leadership is being handed over.
  kTransferring,
  /// Options::max_uncommitted_bytes or Options::max_pending_reads has been reached. Try again
  /// later.
  kBusy,
  /// The leader has not yet committed an entry of its own term.
  kNotReady,
  /// The active log format is older than Options::oldest_written_format.
  kOldFormat,
  /// Another configuration change is under way.
  kChangePending,
  /// There is no member with that id, or the member is not eligible for this request.
  kNoSuchMember,
  /// A member with this id exists already.
  kIdInUse,
  /// A voter, or a learner that will be promoted, cannot become a permanent learner.
  kVotes,
  /// The new configuration would not have a live majority.
  kNoLiveQuorum,
  kLastVoter,
  kTooManyMembers,
};

const char* to_string(Refusal refusal);

/// The log position of a proposal. The proposal has succeeded once Ready::committed contains an
/// entry with this index *and* term. If the committed entry at this index has a different term, the
/// proposal was lost.
struct Proposed {
  Index index;
  Term term;
};

/// A value, or the reason for a refusal.
template <class T>
using Answer = Result<T, Refusal>;

/// What a leader knows about one follower.
struct FollowerStatus {
  MemberId id;
  Index match_index;
  Index next_index;
  ReplicationState state = ReplicationState::kProbe;
  /// Microseconds since the follower's last message. Unset if this leader has not received any.
  std::optional<Micros> last_heard;
};

/// A node's leader and membership. They change rarely, and never by an ordinary entry.
struct Standing {
  Role role = Role::kFollower;
  Term term;
  std::optional<MemberId> leader;
  /// The indexes of Node::configuration() and Node::committed_configuration().
  Index configuration, committed_configuration;

  bool operator==(const Standing&) const = default;
};

/// The Raft state machine of one cluster member: elections, log replication, membership changes,
/// leadership transfer, linearizable reads and snapshots.
///
/// Its owner (replica::Replica) passes in events together with the current time, collects the
/// resulting work with take_ready(), carries it out, and reports completions back. Nothing happens
/// between calls. Not thread-safe.
///
///   Node node(options, opened.restored, now);
///   node.step(now, envelope);          // or tick(), propose(), read(), ...
///   node.take_ready(ready);
///   // Store ready.save, send ready.messages, apply ready.committed. When the save is durable:
///   node.saved(now, save_id);          // may release more messages and commit entries
class Node {
 public:
  /// Aborts if `restored` is inconsistent. The node never campaigns while its configuration does
  /// not list it as a voter.
  Node(Options options, Restored restored, Time now);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // --- Time --------------------------------------------------------------------------------------
  /// Returns the time at which tick() must be called next.
  Time next_deadline() const;
  /// Handles the timeouts that have expired. `now` must never decrease from one call on this Node
  /// to the next.
  void tick(Time now);
  void set_distances(Distances distances);
  const Distances& distances() const;
  /// Options::election_timeout_max, plus the margin for Distances::reach.
  Micros election_timeout() const;
  /// Returns the time to add to a timeout that waits for this member.
  Micros margin(MemberId member) const;

  // --- Messages ----------------------------------------------------------------------------------
  /// Handles a message. Messages may be lost, delayed, duplicated and reordered. Ignores messages
  /// for a different MemberId, and messages from unknown members where safety requires it.
  void step(Time now, const Envelope& envelope);
  /// Call this when a part of a message has arrived. That counts as contact.
  void receiving(Time now, MemberId from);
  /// Call this when a connection to the member was lost. Messages in flight may be lost too.
  void unreachable(Time now, MemberId member);
  /// Call this when no connection to the member is left, and a new one is being tried.
  void suspect(Time now, MemberId member);
  /// Call this when that attempt has failed. If the member is the leader, this node considers it
  /// dead and campaigns soon. If the leader is in fact alive, members that still hear from it
  /// refuse to vote.
  void disconnected(Time now, MemberId member);

  // --- Requests (leader only; a refused request changes nothing) ---------------------------------
  Answer<Proposed> propose(Time now, std::string command);
  /// Notifies the followers as soon as entry `index` is committed, instead of with the next
  /// heartbeat. Use this if a client of a follower is waiting for the entry. Does nothing unless
  /// this node leads.
  void announce(Index index);
  /// Starts a linearizable read (thesis 6.4). The answer always arrives in Ready::reads.
  Answer<ReadId> read(Time now);
  /// Returns the voters that could take over from this leader at once, the best one first.
  std::vector<MemberId> successors(Time now);
  /// Hands leadership to `target`. If that is unset, chooses the best voter, and another one if
  /// that voter drops out. Watch leader() for the result. After election_timeout_max the node gives
  /// up and continues to lead. Returns kNoSuchMember if the target is this node or not a voter, and
  /// kNoLiveQuorum if the target has been silent for election_timeout_max.
  Answer<MemberId> transfer_leadership(Time now, std::optional<MemberId> target,
                                       bool by_operator = false);
  /// Records that an operator wants this leader.
  void appoint();
  /// Call this when the node begins to shut down. It still votes, but begins no more elections.
  void stop_campaigning();

  // Membership changes (thesis 4.1). Only one may be uncommitted at a time. A change is refused if
  // the new configuration would not have a live majority.

  /// Result of add_learner(). `proposed.index` is 0 if the admission is committed already.
  struct Admitted {
    MemberId id;
    Proposed proposed;
  };
  /// Adds `member` as a learner, and returns its id with the incarnation that the leader assigned.
  /// If `member.promote` is set, the learner becomes a voter once it has caught up. Requires valid
  /// addresses.
  ///
  /// A joiner may repeat the call with the same join_token. The joiner then gets the id from its
  /// first admission, and nothing is appended. There is one exception: if the joiner was admitted
  /// as a permanent learner, and `member.promote` is now set, it will be promoted.
  ///
  /// If a different member has the same NodeId, the call is refused unless `replace` is set. With
  /// `replace`, a learner is replaced immediately. A voter is replaced once the new member has
  /// caught up, unless the voter answers again before that.
  Answer<Admitted> add_learner(Time now, Member member, bool replace);
  Answer<Proposed> remove(Time now, MemberId member);
  /// Changes the addresses of a member. Returns index 0, and appends nothing, if the member has
  /// these addresses already.
  Answer<Proposed> change_addresses(Time now, MemberId member, Addresses addresses);
  /// Appends an entry that activates `log_format`, which all members must support. Returns index 0,
  /// and appends nothing, if the active format is already at least that new.
  Answer<Proposed> raise_log_format(Time now, LogFormat log_format);

  // --- Completions -------------------------------------------------------------------------------
  /// Call this when the save is durable.
  void saved(Time now, SaveId id);
  /// While the disk hangs, the node does not campaign, and steps down if it leads. A leader also
  /// steps down by itself if its saves are much slower than another voter's (DiskLag).
  void set_disk_hangs(bool hangs);
  /// Returns true if the node has stepped down in the current term for one of these reasons.
  bool left_for_disk() const;
  /// Delivers the requested entries. They must be consecutive, and begin at request.from. Pass an
  /// empty list if they have been compacted in the meantime.
  void fetched(Time now, const FetchEntries& request, Entries entries);
  /// Delivers the requested chunk. Pass nullopt if no snapshot could be created or read. The node
  /// retries later.
  void fetched(Time now, const FetchChunk& request, std::optional<SnapshotChunk> chunk);
  /// Call this after writing a chunk. The file now contains the first `next_offset` bytes.
  void staged(Time now, SnapshotId snapshot_id, std::uint64_t file_id, std::uint64_t next_offset);
  /// Call this when the snapshot has durably replaced the state and the log. `configuration` comes
  /// from the snapshot.
  void installed(Time now, SnapshotId snapshot_id, ConfigurationAt configuration);
  /// Call this if the received file was corrupt. The node requests it again.
  void install_failed(Time now, SnapshotId snapshot_id);
  /// Call this when the disk has dropped all entries up to and including `index`. Requires that
  /// these entries have been applied.
  void compacted(Index index);

  /// Moves all pending work into `ready`, which must be empty. Reuse the object to save
  /// allocations.
  void take_ready(Ready& ready);
  Ready take_ready();
  /// Empties a Ready that was carried out, and keeps some of its memory for later ones.
  void recycle(Ready& ready);
  /// Turns Ready::decisions on or off. They are off at first, and change nothing else.
  void record_decisions(bool records);

  // --- Views (references are valid until the next non-const call) --------------------------------
  MemberId self() const;
  Standing standing() const;
  Role role() const;
  Term current_term() const;
  /// The leader of current_term(), if known.
  std::optional<MemberId> leader() const;
  /// Time of the last message from the leader. If this node leads, the time when it last heard from
  /// a majority.
  Time leader_heard_at() const;
  /// Returns true if this node leads, has committed an entry of its own term, and is not handing
  /// over leadership.
  bool ready_to_serve() const;
  /// Returns true if an operator has chosen this node to lead in the current term.
  bool is_appointed() const;
  /// The last term in which this node lost its leadership without a transfer, or 0.
  Term deposed_in() const;
  Index commit_index() const;
  Index applied_index() const;
  Index last_index() const;
  Term last_term() const;
  /// Returns false if a log with this entry cannot contain all entries that this node has committed.
  bool fits_committed(Index index, Term term) const;
  SnapshotId compacted_snapshot() const;
  /// configuration() returns the newest configuration in the log, even if it is uncommitted.
  /// committed_configuration() returns the newest committed one.
  const ConfigurationAt& configuration() const;
  const ConfigurationAt& committed_configuration() const;
  std::vector<FollowerStatus> followers(Time now) const;
  /// Number of requests that were dropped because a correct leader never sends them.
  std::uint64_t malformed_messages() const;
  const Options& options() const;

  /// Aborts if the state is inconsistent. Cheap enough to call after every event.
  void check_invariants() const;

 private:
  struct State;  // declared in raft/state.h
  std::unique_ptr<State> state_;
};

}  // namespace ticketd::raft
