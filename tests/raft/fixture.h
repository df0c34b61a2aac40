// Test fixture for one Node. The test controls the node's clock, its disk and its peers.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "raft/node.h"

namespace ticketd::raft::testing {

/// Returns the id of the node's first incarnation.
MemberId member(std::uint64_t node);
Configuration voters(std::initializer_list<std::uint64_t> nodes);
Configuration with_learner(const Configuration& configuration, std::uint64_t node);
Entry configuration_entry(std::uint64_t index, std::uint64_t term,
                          const Configuration& configuration);
/// Returns consecutive log entries with these terms. The first entry has index `first`.
Entries entries(std::uint64_t first, std::initializer_list<std::uint64_t> terms);

/// The state from which the node starts. The default is a new member in a cluster of three.
struct Start {
  std::uint64_t self = 1;
  /// The configuration at `compacted`.
  Configuration configuration = voters({1, 2, 3});
  HardState hard_state;
  SnapshotId compacted;
  /// The entries after `compacted`. All of them are cached.
  Entries log;
  /// The last applied entry. At least `compacted`.
  Index applied;
  Options options;
  Time now{4'294'967'000'000};  // just before a 32-bit millisecond counter would overflow
};

/// Returns `start` with `term` as its current term.
Start at_term(std::uint64_t term, Start start = {});

AppendRequest append(std::uint64_t term, std::uint64_t prev, std::uint64_t prev_term,
                     Entries entries = {}, std::uint64_t commit = 0);
VoteRequest vote(std::uint64_t term, std::uint64_t last, std::uint64_t last_term);
VoteRequest pre_vote(std::uint64_t term, std::uint64_t last, std::uint64_t last_term);
AppendResponse stored(std::uint64_t term, std::uint64_t index);

/// Runs a Node and records its output. Saves succeed immediately, unless stop_disk() was called.
class Stage {
 public:
  explicit Stage(Start start = {});

  Node& node() { return *node_; }
  Time now() const { return now_; }

  /// These functions pass a message to the node or let time pass, and then call carry_out().
  void receive(std::uint64_t from, Message message);
  void receive_from(MemberId from, Message message);
  void pass(Micros time);
  /// Lets time pass until the node's next deadline.
  void pass_to_deadline();
  /// Takes all pending work from the node. Confirms saves immediately, unless the disk is stopped.
  void carry_out();

  /// From now on, each save stays outstanding until confirm().
  void stop_disk() { disk_runs_ = false; }
  void run_disk();
  void confirm();
  bool is_saving() const { return outstanding_.has_value(); }

  /// Removes the messages of type T from `sent`, and returns them, oldest first. If `to` is set,
  /// takes only the messages to that node.
  template <class T>
  std::vector<T> take(std::optional<std::uint64_t> to = std::nullopt) {
    std::vector<T> taken;
    std::vector<Envelope> rest;
    for (Envelope& envelope : sent) {
      const bool wanted = !to || envelope.to.node == NodeId(*to);
      if (T* message = wanted ? std::get_if<T>(&envelope.message) : nullptr) {
        taken.push_back(std::move(*message));
      } else {
        rest.push_back(std::move(envelope));
      }
    }
    sent = std::move(rest);
    return taken;
  }
  /// Like take(), but requires that there is exactly one such message, and returns it.
  template <class T>
  T take_one(std::optional<std::uint64_t> to = std::nullopt) {
    std::vector<T> taken = take<T>(to);
    REQUIRE(taken.size() == 1);
    return taken.front();
  }

  /// Lets time pass until the node campaigns, and elects it with pre-votes and votes from
  /// `supporters`.
  void elect(std::initializer_list<std::uint64_t> supporters);
  /// Elects the node with votes from `followers`, which then acknowledge all entries.
  void lead(std::initializer_list<std::uint64_t> followers);
  /// Acknowledges the appends to these followers until no more are sent.
  void acknowledge(std::initializer_list<std::uint64_t> followers);
  /// Answers the heartbeats to these followers.
  void answer_heartbeats(std::initializer_list<std::uint64_t> followers);
  /// Lets time pass while these followers answer heartbeats.
  void pass_heard_by(Micros time, std::initializer_list<std::uint64_t> followers);

  /// Returns the state after a crash: only confirmed saves survive. Requires an uncompacted log.
  Start restart() const;

  std::vector<Envelope> sent;
  std::vector<Save> saves;
  Entries applied;
  std::vector<ReadAnswer> reads;
  std::vector<FetchEntries> fetch_entries;
  std::vector<FetchChunk> fetch_chunks;
  std::vector<SnapshotChunk> staged;
  std::vector<SnapshotId> installs;
  std::vector<Decision> decisions;

 private:
  Start start_;
  Time now_;
  std::unique_ptr<Node> node_;
  bool disk_runs_ = true;
  std::optional<Save> outstanding_;
  HardState durable_hard_state_;
  Entries durable_log_;
};

/// Returns true if `action` fails a check, which aborts the process. Runs it in a child process.
bool aborts(const std::function<void()>& action);

inline const Options kDefaults;

}  // namespace ticketd::raft::testing
