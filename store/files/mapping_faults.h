// Reports an unreadable page of a mapped file (SIGBUS) and an exceeded file size limit (SIGXFSZ) as
// disk errors, and breaks the seal after a crash.
#pragma once

#include <string>

namespace ticketd::store {

/// While this object exists, an unreadable page of the mapped database ends the process with a
/// message and kFatalExit, like any other disk failure. Exceeding the file size limit (ulimit -f)
/// makes the write fail. A crash still ends the process, but first breaks the seal (seal.h): a
/// damaged page may be the cause, so the next start must verify the database. Create and destroy
/// this object on the same thread.
class MappingFaults {
 public:
  /// `file` is the mapped file.
  explicit MappingFaults(const std::string& file);
  ~MappingFaults();
  MappingFaults(const MappingFaults&) = delete;
  MappingFaults& operator=(const MappingFaults&) = delete;
};

}  // namespace ticketd::store
