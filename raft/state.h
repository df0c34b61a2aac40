// The private part of a Node. Only the .cpp files of raft/ include this header.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/random.h"
#include "raft/disk_lag.h"
#include "raft/log.h"
#include "raft/node.h"
#include "raft/outbox.h"
#include "raft/progress.h"
#include "raft/quorum.h"
#include "raft/ready.h"
#include "raft/save_gate.h"

namespace ticketd::raft {

/// A learner is promoted once it lacks at most this many entries, besides those on their way.
inline constexpr std::uint64_t kPromotionLag = 64;

/// Linearizable reads in one leader's term (thesis 6.4). A read needs a round of heartbeats that
/// began after it, because the responses only prove that this node still led when the round began.
/// Rounds overlap, so that a read waits for only one round trip.
/// too.
struct ReadRounds {
  struct Waiting {
    ReadId id;
    Index index;          // the commit index when the read arrived
    std::uint64_t round;  // the first round after that
  };
  /// The time between overlapping rounds. Near members answer sooner, so their reads share rounds.
  static constexpr Micros kSpacing = 500;

  std::uint64_t round = 0;  // the newest round that has begun
  Time began_at;
  std::deque<Waiting> waiting;

  /// Returns the time for the next round, or nullopt if no read needs one.
  std::optional<Time> due() const {
    if (waiting.empty() || waiting.back().round <= round) return std::nullopt;
    return waiting.front().round > round ? began_at : began_at + kSpacing;
  }
};

/// A leadership transfer that is under way (thesis 3.10).
struct Transfer {
  MemberId target;
  Time gives_up_at;
  bool by_operator = false;
  /// True if the caller has named no target.
  bool to_anyone = false;
};

/// State that exists only while this node leads.
struct Leadership {
  Time since;
  /// Index of the no-op entry of this term. Once it is committed, so is everything that earlier
  /// leaders committed.
  Index first_index;
  Time heartbeat_due;
  /// All other members of the current and of the committed configuration, ordered by id. A member
  /// that is being removed is only in the committed one. It still receives the log, so that it
  /// learns about its removal.
  std::vector<Progress> followers;
  /// True if this node is a voter in the current configuration.
  bool self_votes = false;
  /// True if the current configuration contains a promotion or a replacement that is not complete.
  bool has_intents = false;
  /// Sum of Entry::charge() over the uncommitted entries.
  std::size_t uncommitted_bytes = 0;
  /// The highest index passed to Node::announce(). Followers are notified as soon as the entries up
  /// to this index are committed.
  Index announced;
  ReadRounds reads;
  DiskLag disk_lag;
  std::optional<Transfer> transfer;
};

/// A snapshot that is being received.
struct SnapshotReception {
  struct File {
    SnapshotId snapshot_id;
    std::uint64_t file_id = 0;
    std::uint64_t total_bytes = 0;
    /// Term of the leader that sends the snapshot.
    Term term;
    /// `staged_bytes` counts the bytes that the owner has written to the file, and `received_bytes`
    /// counts the bytes that have arrived from the leader.
    std::uint64_t staged_bytes = 0;
    std::uint64_t received_bytes = 0;  // staged_bytes <= received_bytes <= total_bytes
  };
  enum class Install : std::uint8_t {
    kNone,
    /// The file is complete and will be installed. An outstanding save with entries must finish
    /// first.
    kWanted,
    /// The snapshot is being installed, which replaces the log and the state.
    kRunning,
  };

  std::optional<File> file;
  /// Chunks that are waiting to be written to disk, one at a time. They are contiguous, and end at
  /// file->received_bytes.
  std::deque<SnapshotChunk> waiting;
  /// Identifies the file to which a chunk is being written. Differs from `file` if the leader has
  /// started to send another file in the meantime.
  struct Staging {
    SnapshotId snapshot_id;
    std::uint64_t file_id = 0;
    bool operator==(const Staging&) const = default;
  };
  std::optional<Staging> staging;
  Install install = Install::kNone;  // any other value means that `file` is set and complete
};

/// All data of a Node, and the functions that work on it. The functions are grouped by the file
/// that defines them, and each file implements one section of the Raft paper or thesis.
///
/// `hard` and `log` are the state in memory and may be ahead of the disk. `gate` tracks which part
/// is durable. Work for the owner accumulates in the fields under "Collected for the next Ready"
/// until take_ready().
struct Node::State {
  State(Options given, Restored restored, Time start);

  const Options options;
  Random random;
  Time now;
  Distances distances;

  // The per-server state from figure 2 of the Raft paper.
  HardState hard;  // hard.current_term >= log.last_term()
  Log log;
  SaveGate gate;
  /// Index of the last entry that was returned in Ready::committed. Invariant: compacted index <=
  /// handed_out <= min(commit index, last durable index).
  Index handed_out;

  Role role = Role::kFollower;
  /// The leader of hard.current_term, if known. Equals this node if and only if role is kLeader.
  std::optional<MemberId> leader;
  Time leader_heard_at;  // used only while not leading
  Time election_due;     // used only while not leading
  /// The last other node that led, and its term. Unlike `leader`, this outlasts a pre-vote.
  std::optional<std::pair<Term, MemberId>> last_leader;
  /// When this node last sent AppendResponse::still_receiving().
  Time told_receiving_at;
  /// The leader whose connections have closed, while it is unknown whether it has died. This node
  /// collects pre-votes meanwhile, but does not become a candidate.
  std::optional<MemberId> suspected;
  /// Short delay between election attempts, so that a failed leader is replaced quickly. Set when
  /// the connection to the leader breaks, and doubled with each attempt. If it is unset or has
  /// reached election_timeout_min, the normal election timeout applies. An attempt ends early only
  /// if votes are refused, because silent voters may just be waiting for their disks.
  std::optional<Micros> fast_retry;
  /// Number of refused votes and pre-votes since the last candidacy began. A voter may be counted
  /// twice, which at worst starts the next election attempt early.
  std::size_t refusals = 0;
  bool disk_hangs = false;   // see Node::set_disk_hangs()
  bool is_stopping = false;  // see Node::stop_campaigning()
  /// How long a voter probably needs to save its vote: the duration of this node's last save, or
  /// the time after which a vote arrived too late. The latter counts until there is a leader.
  Micros save_time = 0, late_vote_time = 0;
  /// When the vote requests of the last candidacy were sent.
  Time votes_requested_at;
  /// The other voters that support this candidate or pre-candidate, without duplicates.
  std::vector<MemberId> granted;
  std::optional<Leadership> leading;  // set if and only if role is kLeader
  SnapshotReception reception;

  // Work that is collected for the next Ready
  Outbox outbox;
  std::vector<ReadAnswer> read_answers;
  std::vector<FetchEntries> fetch_entries;
  std::vector<FetchChunk> fetch_chunks;
  ReadId last_read;
  /// Test `records` before building a decision, so that it costs nothing while nobody reads it.
  std::vector<Decision> decisions;
  bool records = false;

  Term left_for_disk_in;        // see Node::left_for_disk()
  Term deposed_in;              // see Node::deposed_in()
  Term appointed_in;            // see Node::is_appointed()
  std::uint64_t malformed = 0;  // see Node::malformed_messages()

  // state.cpp: helpers, and the functions that send messages
  Term current_term() const { return hard.current_term; }
  Index commit_index() const { return hard.commit_index; }
  MemberId self() const { return options.self; }
  const Configuration& configuration() const { return log.configuration().configuration; }
  const ConfigurationAt& committed_configuration() const {
    return log.configuration_at(hard.commit_index);
  }
  void advance_clock(Time to);
  /// Requires since <= now.
  Micros elapsed(Time since) const;
  bool knows(MemberId member) const;
  Micros margin() const { return options.margin_round_trips * distances.reach; }
  Micros margin(MemberId member) const {
    return options.margin_round_trips * distances.to(member).round_trip;
  }
  Micros timeout_min() const { return options.election_timeout_min + margin(); }
  Micros timeout_max() const { return options.election_timeout_max + margin(); }
  /// Returns true if this leader should make way for a member with a faster disk.
  bool disk_lags() const;
  /// Sends a message once the term, the vote, and the log up to `promised` are durable.
  void send(MemberId to, Message message, Index promised = Index(0));
  [[gnu::cold]] void record(Decision decision);

  // roles.cpp: all changes of role
  void become_follower(Term term, std::optional<MemberId> of_leader);
  void become_pre_candidate();
  void become_candidate(bool transfer);
  void become_leader();
  void record_stepping_down(decision::SteppedDown::Why why);

  // election.cpp (Raft 5.2, 5.4.1; thesis 4.2.2, 4.2.3, 6.2, 9.6)
  void arm_election_timer();
  /// Like arm_election_timer(), but uses the shorter delay of `fast_retry` if it is set.
  void arm_next_attempt();
  /// Call this when an election attempt has failed. Starts the next attempt soon if `fast_retry` is
  /// set.
  void hurry();
  Micros time_for_slow_votes() const;
  void count_refusal();
  void election_timed_out();
  void suspect(MemberId member);
  void disconnected(MemberId member);
  std::optional<Obstacle> obstacle_to_campaign() const;
  bool has_live_leader() const;
  void request_votes(const VoteRequest& request);
  bool election_won() const;
  void count_votes();
  bool yields_to(MemberId candidate, const VoteRequest& request) const;
  Ballot judge(MemberId candidate, const VoteRequest& request) const;
  void record_vote(MemberId candidate, const VoteRequest& request, Ballot ballot);
  void handle(MemberId from, const VoteRequest& request);
  void handle(MemberId from, const VoteResponse& response);

  // step.cpp: checks terms and senders
  void step(const Envelope& envelope);
  bool meet_newer_term(MemberId from, const Message& message);
  void answer_older_term(MemberId from, const Message& message);
  void note_leader(MemberId from);
  Progress* note_follower(MemberId from);

  // append.cpp: the follower's side (Raft 5.3)
  void handle(MemberId from, const AppendRequest& request);
  /// Acknowledges the entries up to `index` to the leader, once they are durable.
  void acknowledge_append(MemberId leader_of_term, Index index);
  void refuse_append(MemberId from, const AppendRequest& request);
  void store(std::span<const Entry> news);
  void commit_as_follower(Index index);

  // replication.cpp: the leader's side (Raft 5.3, 5.4.2)
  Index append_entry(EntryType type, Payload payload);
  Answer<Proposed> propose(std::string command);
  void replicate();
  void send_probe(Progress& follower);
  bool send_entries(Progress& follower);
  void send_append(Progress& follower, Entries entries);
  /// Returns true for a single entry that exceeds the usual size of an append.
  bool is_large(const Entries& entries) const;
  void handle(MemberId from, const AppendResponse& response);
  void append_refused(Progress& follower, const AppendResponse& response);
  void fetched(const FetchEntries& request, Entries entries);
  void unreachable(MemberId member);
  void advance_commit_index();
  /// Returns the index that the follower should have. Later entries may still be on their way.
  Index due_index(const Progress& follower) const;
  bool has_committed_entries(const Progress& follower) const {
    return follower.match_index >= std::min(commit_index(), due_index(follower));
  }
  Progress* find_follower(MemberId member);
  const Progress* find_follower(MemberId member) const;
  /// Returns the highest value that a majority of voters has reached, given `own` for this node and
  /// `of(progress)` for the others.
  template <class Value, class Of>
  Value reached_by_majority(Value own, Of of) const;

  // heartbeat.cpp: sends and answers heartbeats
  void send_heartbeat(Progress& follower);
  void announce_commit(Progress& follower);
  void broadcast_heartbeat();
  void receiving(MemberId from);
  void handle(MemberId from, const HeartbeatRequest& request);
  void answer_heartbeat(MemberId from, const HeartbeatRequest& request);
  void handle(MemberId from, const HeartbeatResponse& response);
  /// Returns the time at which this leader last heard from a majority of voters. Winning the
  /// election counts as hearing from every voter.
  Time majority_heard_at() const;

  // reads.cpp (thesis 6.4)
  Answer<ReadId> read();
  void begin_read_round();
  void confirm_read_round();
  void fail_reads();

  // membership.cpp (thesis 4.1, 4.2)
  Answer<Admitted> add_learner(Member member, bool replace);
  Answer<Admitted> promote(Member learner);
  Admitted admitted_before(MemberId member) const;
  Answer<Proposed> remove(MemberId member);
  Answer<Proposed> change_addresses(MemberId member, Addresses addresses);
  Answer<Proposed> raise_log_format(LogFormat log_format);
  std::optional<Refusal> change_refused() const;
  std::optional<Refusal> configuration_refused() const;
  Answer<Proposed> change_configuration(const Configuration& next);
  bool is_live(MemberId member) const;
  bool has_live_majority(const Configuration& next) const;
  bool caught_up(MemberId learner) const;
  void refresh_followers();
  void configuration_committed();
  void leave_leadership();
  std::optional<Configuration> next_step_for(const Member& member) const;
  bool all_founders_hold_it() const;
  void pursue_intents();

  // transfer.cpp (thesis 3.10)
  Answer<MemberId> transfer_leadership(std::optional<MemberId> target, bool by_operator);
  bool is_fit(const Progress& follower) const;
  std::vector<const Progress*> successors() const;
  void replace_unfit_target();
  void push_transfer();
  void record_transfer(decision::Transferred::Step step, MemberId target);
  void handle(MemberId from, const TimeoutNowRequest& request);

  // snapshot_send.cpp (Raft 7)
  void begin_snapshot(Progress& follower);
  void ask_chunk(Progress& follower);
  void send_chunk(Progress& follower, SnapshotChunk chunk);
  void resend_chunk(Progress& follower);
  void fetched(const FetchChunk& request, std::optional<SnapshotChunk> chunk);
  void handle(MemberId from, const SnapshotResponse& response);
  void go_on_with_snapshot(Progress& follower, const SnapshotResponse& response);

  // snapshot_receive.cpp (Raft 7)
  void handle(MemberId from, const SnapshotRequest& request);
  bool begins_other_file(const SnapshotChunk& chunk) const;
  bool holds_already(const SnapshotId& snapshot_id) const;
  void answer_held(MemberId to, SnapshotId snapshot_id, std::uint64_t file_id);
  void acknowledge_chunks(MemberId to, const SnapshotReception::File& file);
  void ask_from(MemberId to, const SnapshotReception::File& file);
  void staged(SnapshotId snapshot_id, std::uint64_t file_id, std::uint64_t next_offset);
  void installed(SnapshotId snapshot_id, ConfigurationAt at);
  void install_failed(SnapshotId snapshot_id);
  /// Discards the snapshot that is being received. Requires that its installation is not running.
  void drop_reception();

  // clock.cpp: deadlines and timeouts
  Time next_deadline() const;
  void tick();
  void tick_leader();

  // ready.cpp: hands work to the owner, and handles its completion
  void saved(SaveId id);
  void compacted(Index index);
  void take_ready(Ready& ready);
  Entries take_committed();

  // invariants.cpp: consistency checks
  void check_invariants() const;
  void check_leader() const;
  void check_follower(const Progress& follower) const;
};

template <class Value, class Of>
Value Node::State::reached_by_majority(Value own, Of of) const {
  std::array<Value, Configuration::kMaxMembers> reached;
  std::size_t count = 0;
  if (leading->self_votes) {
    reached[count++] = own;
  }
  for (const Progress& follower : leading->followers) {
    if (follower.voter) {
      reached[count++] = of(follower);
    }
  }
  return majority_reached(std::span<Value>(reached.data(), count));
}

}  // namespace ticketd::raft
