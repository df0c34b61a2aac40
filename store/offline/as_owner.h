// Lets root work in a data directory that belongs to a different user.
#pragma once

#include <sys/types.h>

#include <string>

namespace ticketd::store {

/// While this object exists, a command run by root accesses files as the owner of the data
/// directory. This applies to the calling thread and to threads that it starts. The node runs as
/// that owner, so it can use every file that the command creates. In addition, symbolic links in
/// the directory cannot trick root into changing other files.
///
/// Create the object before you lock the directory. The constructor first gives any files that root
/// has left there to the directory's owner. The object has no effect if the directory is already
/// locked. If the owner has no access to the directory, the command continues to access files as
/// root.
class AsOwner {
 public:
  /// If the directory does not exist yet, acts as the owner of its nearest existing parent.
  explicit AsOwner(const std::string& path);
  AsOwner(const AsOwner&) = delete;
  AsOwner& operator=(const AsOwner&) = delete;
  ~AsOwner();

 private:
  bool switched_ = false;
};

}  // namespace ticketd::store
