// A simulated node's database: tables in its DurableState, changed by transactions.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "store/engine.h"
#include "tests/sim/node/durable_state.h"

namespace ticketd::sim {

class SimulatedDisk;
class Simulation;

class SimulatedEngine final : public store::Engine {
 public:
  /// Reading a record with this value fails with an I/O error.
  static constexpr std::string_view kUnreadable = "an unreadable sector";

  SimulatedEngine(Simulation& simulation, SimulatedDisk& disk, DurableState& durable);

  /// Sets whether transactions report low disk space. If `full` is set, every transaction fails.
  void set_space(bool low, bool full);
  /// Sets whether the next operation fails.
  void fail(bool next) { failing_ = next; }
  bool will_fail() const { return failing_; }

  store::CommitResult store(store::Batch& batch) override;
  store::CommitResult free_space() override;
  store::CommitResult compact_backlog() override;
  bool clear_other_generation() override;
  void load(const store::Records& records) override;
  store::SpaceReport space() override { return space_; }
  bool verify_step() override { return true; }

  store::LogRead read_log(raft::Index from, raft::Index to, std::size_t max_bytes) override;
  std::unique_ptr<store::StateView> view(std::uint64_t generation) override;

 private:
  class View;

  /// Changes the state table, and notes how to undo that.
  void write(const std::string& changes);
  /// Terminates the process if fail() was called. The real engine does the same after an I/O error.
  void fail_if_due();
  void require_room();
  /// Deletes applied entries from the log, except for the last `tail` of them. Returns true if it
  /// deleted any. Uses the applied index from before the current transaction, because a crash may
  /// still undo this transaction.
  bool compact(raft::Index stored_before, std::uint64_t tail);
  store::CommitResult committed(bool compacted) const;

  Simulation& simulation_;
  SimulatedDisk& disk_;
  DurableState& durable_;
  store::SpaceReport space_;
  bool failing_ = false;
  std::uint64_t writes_ = 0;
  /// The changes that undo the last write().
  ByteWriter undo_;
};

}  // namespace ticketd::sim
