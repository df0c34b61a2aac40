// The snapshot files of a simulated node, in the real format.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "store/snapshot_files.h"
#include "tests/sim/node/durable_state.h"

namespace ticketd::sim {

class Simulation;

/// Holds the snapshot files of a running node. After a stop or crash, the node's own snapshots
/// survive in DurableState, but received snapshots are lost. Fault::kBadFiles deletes the node's
/// own snapshots, and damages received ones.
class SimulatedSnapshots final : public store::SnapshotFiles, public store::IncomingSnapshot {
 public:
  SimulatedSnapshots(Simulation& simulation, DurableState& durable)
      : simulation_(simulation), durable_(durable) {
    for (SnapshotFile& file : durable.files) file.last_read = 0;
  }

  void fetch(const raft::FetchChunk& request, Answer answer) override;
  void make(raft::Index at_least, Made made) override;
  bool is_making() const override { return !waiting_.empty() || !ordered_.empty(); }
  void step() override;
  std::uint64_t made() const override { return made_; }
  raft::SnapshotId newest_id() const override;

  std::uint64_t stage(const raft::SnapshotChunk& chunk) override;
  Result<store::SnapshotHeader> finish(raft::SnapshotId snapshot_id) override;
  Result<std::unique_ptr<store::BlockFile>> open_received() override;
  void discard_received() override { received_.reset(); }

 private:
  struct Waiting {
    std::size_t max_bytes = 0;
    Answer answer;
  };

  bool damages_file(std::uint64_t of);
  SnapshotFile* find(const raft::FetchChunk& request);
  std::optional<raft::SnapshotChunk> read(SnapshotFile& file, std::uint64_t offset,
                                          std::size_t max_bytes);
  void make();

  Simulation& simulation_;
  DurableState& durable_;
  std::vector<Waiting> waiting_;
  std::vector<Made> ordered_;
  std::uint64_t made_ = 0;
  std::uint64_t reads_ = 0;
  /// Id of the file that was read last. Unset once that file has been read to the end.
  std::optional<std::uint64_t> being_read_;
  std::string staged_;
  raft::SnapshotId staged_mark_;
  std::uint64_t staged_id_ = 0;
  std::uint64_t staged_total_ = 0;
  std::unique_ptr<SimulatedFile> received_;
};

}  // namespace ticketd::sim
