// Checks the files of a running node, a little at a time.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"
#include "raft/types.h"
#include "store/lmdb/database.h"
#include "store/lmdb/pages.h"
#include "store/lmdb/schema.h"
#include "store/step_sizes.h"

namespace ticketd::store {

/// Checks all that verify_directory() checks, except the records of the state and of the journal.
/// No transaction stays open between steps. Use on the checkpointer, so that nothing writes during
/// a step.
class Scrubber {
 public:
  /// `path` is the data directory. `environment` must outlive this object.
  Scrubber(const Environment& environment, const Tables& tables, std::string path,
           const StepSizes& steps)
      : environment_(environment), tables_(tables), path_(std::move(path)), steps_(steps) {}

  /// Returns true after the last step; the next one begins again. Throws LogDamage. Other damage
  /// is fatal_damage().
  bool step();

 private:
  enum class Part : std::uint8_t { kDisk, kPages, kLog };
  struct Progress {
    Part part = Part::kDisk;
    std::uint64_t offset = 0;
    PagesRead pages;
    raft::Index entry;
  };

  Result<bool> check_some();

  const Environment& environment_;
  const Tables tables_;
  const std::string path_;
  const StepSizes steps_;
  Progress progress_;
};

}  // namespace ticketd::store
