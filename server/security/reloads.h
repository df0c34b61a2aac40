// Reloads files that change while the node runs: certificates, keys and access rules.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <ctime>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"

namespace ticketd::server {

/// Polls files for changes on its own thread, because a hung disk must not block the event loop.
/// inotify does not work here: Kubernetes and certbot replace a symbolic link on the path to the
/// file, and a watch on the file does not report that.
///
/// Related files form a group. An update may replace the files one at a time, so a group that fails
/// to load is retried at the next check, while the previous files stay active. The failure is
/// logged and counted only if the retry fails too. After reload_now(), a failure is reported
/// immediately.
class Reloads {
 public:
  /// Reads and validates all files of a group, and activates them. Must change nothing if it fails.
  /// Called on the polling thread, or by set().
  using Load = std::function<Status()>;
  struct Count {
    std::uint64_t done = 0;
    std::uint64_t refused = 0;
  };

  explicit Reloads(std::chrono::milliseconds interval = std::chrono::seconds(10));
  ~Reloads();
  Reloads(const Reloads&) = delete;
  Reloads& operator=(const Reloads&) = delete;

  /// Loads the group now, and again whenever one of `files` changes. Replaces any existing group
  /// with the same name. Changes nothing if it fails. May block on the disk.
  Status set(const std::string& group, std::vector<std::string> files, Load load);
  /// Changes the files of a group in a running node. The polling thread loads the new files
  /// immediately, and retries until they are valid. Until then, the previous files stay active.
  void replace(const std::string& group, std::vector<std::string> files, Load load);
  /// Stops polling the group. The loaded files stay active.
  void forget(const std::string& group);
  /// Checks the files immediately. Does not wait for the result.
  void reload_now();

  /// Returns the numbers of successful and rejected reloads per group, including groups that were
  /// removed. Loads by set() are not counted.
  std::map<std::string, Count> counts() const;

 private:
  /// Identifies a version of a file. All fields are 0 if the file does not exist.
  struct FileState {
    dev_t device = 0;
    ino_t inode = 0;
    off_t size = 0;
    std::time_t changed_s = 0;
    long changed_ns = 0;

    bool operator==(const FileState&) const = default;
  };
  enum class Refused { kNever, kSilently, kTold };
  struct Group {
    std::vector<std::string> files;
    Load load;
    std::vector<FileState> loaded;
    /// The versions of the files at the last attempt to load them.
    std::vector<FileState> seen;
    Refused refused = Refused::kNever;
  };

  static std::vector<FileState> read_states(const std::vector<std::string>& files);
  void run();
  void check(const std::string& name, Group& group, bool asked);

  const std::chrono::milliseconds interval_;
  /// Held while files are read and activated, so that an older version never replaces a newer one.
  std::mutex loading_;
  std::map<std::string, Group> groups_;
  /// Guards the members below.
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, Count> counts_;
  bool reload_now_ = false;
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace ticketd::server
