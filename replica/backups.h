// Sends the state of this member as a snapshot file, chunk by chunk, to `ticketd backup` and
// `ticketd export`.
//
// Backups read the same snapshot files that the disk keeps for lagging members, so there is nothing
// to clean up when a reader disappears. The disk keeps two such files. While both are being read,
// no new file is made for a backup.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "base/lifetime.h"
#include "net/transport.h"
#include "net/wire/call.h"
#include "raft/types.h"
#include "replica/replica.h"
#include "store/disk.h"

namespace ticketd::replica {

/// Answers BackupCalls, immediately or after reading the chunk. Use only on the event loop's
/// thread.
class Backups {
 public:
  static constexpr std::size_t kFilesMax = 2;
  /// A file counts as unused if nobody has read from it for this long.
  static constexpr raft::Micros kTimeout = 30'000'000;
  /// Maximum number of simultaneous reads. Backups share the disk's reader thread with lagging
  /// members, and that thread's queue is limited.
  static constexpr std::size_t kReadsMax = 16;

  /// `replica` and `disk` must outlive this object.
  Backups(Replica& replica, store::Disk& disk) : replica_(replica), disk_(disk) {}

  /// While the snapshot is still being written, the reply has total_bytes == 0, and the caller must
  /// retry.
  void answer(const net::BackupCall& call, net::Responder respond);
  bool holds_nothing() const { return reads_ == 0; }

 private:
  net::Reply make();
  void read(const net::BackupCall& call, net::Responder respond);
  void forget_unused();

  Replica& replica_;
  store::Disk& disk_;
  /// For the id of each file that is being read, the time from which it counts as unused.
  std::map<std::uint64_t, raft::Time> in_use_;
  /// Number of chunks that the disk is reading.
  std::size_t reads_ = 0;
  bool making_ = false;
  /// Error message of the last attempt to make a snapshot. Cleared once it has been returned to a
  /// caller.
  std::string failure_;
  Lifetime lifetime_;
};

}  // namespace ticketd::replica
