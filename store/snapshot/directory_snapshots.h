// The snapshot files of a data directory.
#pragma once

#include "store/snapshot/snapshots.h"
#include "store/snapshot/staging.h"
#include "store/snapshot_files.h"

namespace ticketd::store {

class DirectorySnapshots final : public SnapshotFiles {
 public:
  /// A new file is written only if it leaves at least `spare_bytes` free on the disk. File ids are
  /// generated from `seed`. `machines` validates the records of received files, and must outlive
  /// this object.
  DirectorySnapshots(const Environment& environment, const Tables& tables, std::string path,
                     std::uint64_t spare_bytes, std::uint64_t seed,
                     const services::StateMachines& machines);

  /// Keeps the usable snapshot files from an earlier run, and removes the others.
  Status tidy();

  void fetch(const raft::FetchChunk& request, Answer answer) override {
    made_.fetch(request, std::move(answer));
  }
  void make(raft::Index at_least, Made made) override { made_.make(at_least, std::move(made)); }
  bool is_making() const override { return made_.is_making(); }
  void step() override { made_.step(); }
  std::uint64_t made() const override { return made_.made(); }
  raft::SnapshotId newest() const override { return made_.newest_id(); }
  std::uint64_t stage(const raft::SnapshotChunk& chunk) override { return received_.stage(chunk); }
  Result<SnapshotHeader> finish(raft::SnapshotId snapshot_id) override {
    return received_.finish(snapshot_id);
  }
  Result<std::unique_ptr<BlockFile>> open_received() override;
  void discard_received() override;

 private:
  const std::string path_;
  Snapshots made_;
  Staging received_;
};

}  // namespace ticketd::store
