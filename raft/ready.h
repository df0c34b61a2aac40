// The work that a Node hands to its owner.
#pragma once

#include <optional>
#include <vector>

#include "raft/decision.h"
#include "raft/message.h"
#include "raft/storage.h"

namespace ticketd::raft {

/// Identifies a linearizable read. Assigned by Node::read().
using ReadId = Number<struct ReadIdKind>;

/// Answer to Node::read(). The read may be served once `index` is applied. `index` is unset if this
/// node no longer leads.
struct ReadAnswer {
  ReadId id;
  std::optional<Index> index;
};

/// Work that a Node wants its owner to do, as returned by Node::take_ready(). The parts are
/// independent, so the owner may start all of them immediately, in any order. This is safe because
/// the Node withholds everything that depends on an unfinished save, such as a vote, an
/// acknowledgement, or a committed entry that is not durable here yet.
struct Ready {
  /// Only one save is outstanding at a time. Later changes go into the next one.
  std::optional<Save> save;
  std::vector<Envelope> messages;
  /// Entries to apply: committed, and durable on this node. Each is delivered exactly once, in
  /// order.
  Entries committed;
  std::vector<ReadAnswer> reads;
  std::vector<FetchEntries> fetch_entries;
  std::vector<FetchChunk> fetch_chunks;
  /// Append this chunk to the snapshot file that is being received, then call Node::staged().
  /// Offset 0 starts a new file.
  std::optional<SnapshotChunk> stage;
  /// The snapshot file is complete. Verify it, replace log and state with it, then call
  /// Node::installed() or Node::install_failed().
  std::optional<SnapshotId> install;
  /// Empty unless Node::record_decisions() is on. Oldest first.
  std::vector<Decision> decisions;

  bool empty() const { return messages.empty() && decisions.empty() && nothing_but_messages(); }
  bool nothing_but_messages() const {
    return !save && committed.empty() && reads.empty() && fetch_entries.empty() &&
           fetch_chunks.empty() && !stage && !install;
  }
  /// Removes all work. Keeps buffers for reuse, but frees the entries, which may be large.
  void clear() {
    save.reset();
    messages.clear();
    committed = {};
    reads.clear();
    fetch_entries.clear();
    fetch_chunks.clear();
    stage.reset();
    install.reset();
    decisions.clear();
  }
};

}  // namespace ticketd::raft
