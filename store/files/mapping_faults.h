// Reports an unreadable page of a mapped file (SIGBUS) and an exceeded file size limit (SIGXFSZ) as
// disk errors, and breaks the seal after a crash.
#pragma once

#include <string>

namespace ticketd::store {

/// While this object exists, an unreadable page of the mapped database has the effect of
/// fatal_damage(). Exceeding the file size limit (ulimit -f)
/// makes the write fail. A crash breaks the seal (seal.h), because a
/// damaged page may be the cause. Then it ends the process, but see RestartOnCrash. Create and
/// destroy this object on the same thread.
class MappingFaults {
 public:
  /// `file` is the mapped file.
  explicit MappingFaults(const std::string& file);
  ~MappingFaults();
  MappingFaults(const MappingFaults&) = delete;
  MappingFaults& operator=(const MappingFaults&) = delete;
};

}  // namespace ticketd::store
