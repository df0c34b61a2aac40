// The interface through which a scenario observes a run.
#pragma once

#include <cstdint>
#include <string>

#include "raft/snapshot.h"
#include "raft/storage.h"

namespace ticketd::sim {

class Process;
enum class Lane : std::uint8_t;

/// Watches a run, and can hold back frames. Must not affect the run in any other way.
class Observer {
 public:
  virtual ~Observer() = default;

  /// Receives the lines of Simulation::log().
  virtual void on_log(const Process& process, const std::string& line) = 0;
  /// Called after every event of the process.
  virtual void after_event(const Process& process) = 0;
  /// Called when the process has ended.
  virtual void on_down(const Process& process, std::uint32_t life) = 0;
  /// Called when the save is about to become durable.
  virtual void on_save(std::uint32_t process, const raft::Save& save) = 0;
  /// Called when the snapshot is about to be installed.
  virtual void on_install(std::uint32_t process, raft::SnapshotId snapshot_id) = 0;
  /// Called for every frame that is sent. To hold the frame back, return true, and later pass its
  /// slot to Network::release() or drop(). If `cut` is set, the frame is lost anyway, and the
  /// result is ignored.
  virtual bool intercept(std::uint32_t slot, std::uint32_t from, std::uint32_t to, Lane lane,
                         const std::string& frame, bool cut) = 0;
};

}  // namespace ticketd::sim
