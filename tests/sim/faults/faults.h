// Injects faults into a cluster. Every fault is temporary, except for the loss of a disk.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/sim/faults/partition.h"
#include "tests/sim/node/records.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// Returns the bytes per second of a link that has room for heartbeats and reports, and little
/// more.
std::uint64_t draw_thin_link(Random& random, const Knobs& knobs);

class Faults {
 public:
  explicit Faults(Simulation& simulation);

  /// Returns the maximum duration of a fault. This is longer than every timeout in the checks, so a
  /// cluster cannot pass the checks by waiting for the fault to end.
  static Micros longest(const Plan& plan, const Knobs& knobs);
  /// Injects random faults until Simulation::heal() is called.
  void begin();
  /// Gives one machine after the other a bad network, until the network calms down.
  void begin_bad_networks();
  /// Crashes the process and restarts it later.
  void crash_for_a_while(Process& process);
  /// Crashes the process in the middle of a write. With medium or low durability, sometimes cuts
  /// the machine's power too.
  void crash_in_write(Process& process);
  /// Call this when an I/O error has terminated the process. With medium or low durability, the
  /// error may lose unflushed writes, just as a power cut does.
  void disk_failed(Process& process);
  /// Discards the disk of a stopped process. The process later joins again with an empty disk, and
  /// replaces its previous incarnation.
  void replace(Process& process);
  /// Call this when a starting process has found its state table damaged. Replaces its disk if the
  /// others serve without it. Otherwise the process exits, and is started again later.
  void repair(Process& process);
  /// Call this when a member begins to read a snapshot. Sometimes requests newer snapshots while
  /// the member is reading.
  void on_snapshot_read();

 private:
  struct Kind {
    Fault fault;
    void (Faults::*strike)();
  };

  void strike();
  Process& pick();
  Process* pick_running();
  Micros span();
  void crash();
  void stop();
  /// Restarts the process after the delay, or later if it is still shutting down.
  void restart_after(Process& process, Micros delay);
  void partition();
  void cut(const Cuts& cuts);
  void heal(const Cuts& cuts);
  void flap(Cuts cuts, Micros until);
  void depose_leaders();
  void isolate_leader(const Process& leader, std::uint64_t leaders);
  void delay_answers_then_cut(const Process& leader, const Cuts& cuts);
  void clog();
  void pause();
  void hang();
  void hang_next_leader(const Process& former, Micros until);
  void io_error();
  void fill();
  void request_snapshots();
  void request_snapshot(std::uint64_t more, Micros interval);
  bool may_lose_disk(const Process& process) const;
  void wipe();
  void cut_power();
  /// Cuts the machine's power, and replaces the disk. Returns false without doing anything if the
  /// process is down, or if the cluster cannot afford to lose this disk now.
  bool cut_power_of(Process& process);
  void rot();
  void rot_data();
  void rot_table(Process& victim, const RecordStore& earlier);
  void rot_snapshots(Process& victim);
  void jump();
  void spoil_network_later(Micros length);
  void spoil_network(Micros length);

  Simulation& simulation_;
  Random& random_;
  Random networks_random_;
};

}  // namespace ticketd::sim
