// The snapshot files of this node. A file is written as fast as the disk permits. Afterwards, any
// number of receivers can read it at their own speed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "raft/snapshot.h"
#include "raft/storage.h"
#include "store/files/file.h"
#include "store/lmdb/database.h"
#include "store/lmdb/schema.h"
#include "store/snapshot/snapshot_format.h"
#include "store/snapshot_files.h"

namespace ticketd::store {

/// Makes snapshot files, and reads them for other members. Use only on the reader thread.
class Snapshots final : public SnapshotFiles {
 public:
  static constexpr std::uint64_t kOrderedSpareFactor = 4;

  struct Options {
    std::string path;
    /// Disk space that must remain free after a new file is written. Files that are requested with
    /// make(), such as backups, must leave kOrderedSpareFactor times as much.
    std::uint64_t spare_bytes = 0;
    std::uint64_t seed = 0;
    const services::StateMachines* machines = nullptr;
  };

  Snapshots(const Environment& environment, const Tables& tables, Options options);
  ~Snapshots() override;

  /// Keeps the usable snapshot files from an earlier run, and removes unfinished and surplus ones.
  Status adopt();

  /// A file is checked before it is sent again, because it may have been damaged since, or refused
  /// for that reason.
  void fetch(const raft::FetchChunk& request, Answer answer) override;
  void make(raft::Index at_least, Made made) override;
  bool is_making() const override { return making_ != nullptr || checking_; }
  /// Writes or checks a limited part of a file. Requires is_making().
  void step() override;

  std::uint64_t made() const override { return made_; }
  raft::SnapshotId newest_id() const override;

 private:
  struct Held {
    raft::SnapshotId snapshot_id;
    std::uint64_t file_id = 0;
    std::uint64_t total_bytes = 0;
    File file;
    std::uint64_t last_read = 0;
    /// True if the file was just made, and has not been sent yet.
    bool is_fresh = false;
  };
  struct Making;
  struct Waiting {
    std::size_t max_bytes = 0;
    Answer answer;
  };
  struct Ordered {
    raft::Index at_least;
    Made made;
  };

  Held* find(const raft::FetchChunk& request);
  Held* newest();
  void answer_waiting(bool has_file);
  void begin_check(const Held& held);
  void check_some();
  void answer_ordered(const Status& done);
  /// Returns true if the log still contains the entry after the snapshot.
  bool log_follows(const Held& held) const;
  std::optional<raft::SnapshotChunk> read(Held& held, std::uint64_t offset, std::size_t max_bytes);
  Status begin(std::uint64_t spare_bytes);
  /// Writes the next part of the file. Returns true once the file is complete.
  Result<bool> write_some();
  Status finish();
  void give_up();
  void drop_surplus();

  const Environment& environment_;
  const Tables tables_;
  const Options options_;
  std::vector<Held> held_;
  std::unique_ptr<Making> making_;
  /// Reads the newest file. No file is made meanwhile, so held_ does not change.
  std::optional<Result<SnapshotReader>> checking_;
  std::vector<Waiting> waiting_;
  std::vector<Ordered> ordered_;
  std::uint64_t reads_ = 0;
  std::uint64_t made_ = 0;
  std::uint64_t next_file_id_;
};

}  // namespace ticketd::store
