// Gives a minority of the nodes faults that never end. These nodes are called "troubled".
#pragma once

#include <cstdint>
#include <string>

#include "base/random.h"
#include "tests/sim/faults/partition.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// Tests that a cluster keeps working while a minority of its members is permanently faulty.
class Minority {
 public:
  explicit Minority(Simulation& simulation);

  /// In half of the runs, gives some members permanent faults, but leaves a healthy majority in
  /// every active configuration. Does nothing while a removal is pending. Call this after the
  /// temporary faults have ended.
  void begin();
  bool includes(const Process& process) const;
  /// Returns true if the process must not be restarted.
  bool must_stay_down(const Process& process) const;
  std::string describe() const;

 private:
  enum class Trouble : unsigned { kDown, kCutOff, kDeaf, kMute, kFlaps, kPauses, kHungDisk, kCount };
  static const char* to_string(Trouble trouble);

  bool is_possible(Trouble trouble, const Process& process) const;
  void apply_trouble(Process& process, Trouble trouble);
  Cuts around(const Process& process, bool in, bool out) const;
  Micros interval();
  void flap(Cuts cuts, bool cut);
  void pause(Process& process);

  Simulation& simulation_;
  Random random_;
  /// One bit per process.
  std::uint32_t troubled_ = 0, down_ = 0;
  std::string text_;
};

}  // namespace ticketd::sim
