// The names of the files in a data directory.
#pragma once

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>

namespace ticketd::store {

inline constexpr std::string_view kLockFile = "lock";
inline constexpr std::string_view kDatabaseFile = "data.mdb";
/// Used to detect whether another program has changed data.mdb (seal.h). Earlier releases do not
/// know this file, so they leave it behind when they delete the node's other files.
inline constexpr std::string_view kSealFile = "data.seal";
/// LMDB's table of readers. Contains no persistent data.
inline constexpr std::string_view kReadersFile = "lock.mdb";
inline constexpr std::string_view kNewDatabaseFile = "data.mdb.new";
/// The new name of data.mdb while the directory is being destroyed.
inline constexpr std::string_view kDestroyedFile = "data.mdb.destroyed";
/// An empty file that exists while `ticketd restore` is unfinished. The node cannot start as long
/// as it exists.
inline constexpr std::string_view kRestoringFile = "restoring";
inline constexpr std::string_view kJournalFile = "journal";
inline constexpr std::string_view kNewJournalFile = "journal.new";
/// An empty marker file. If it exists, acknowledged data may have been lost. Created if a journal
/// flush fails at a durability lower than "high".
inline constexpr std::string_view kFlushFailedFile = "journal.failed";
/// See member_file.h. Like data.seal, it is unknown to earlier releases.
inline constexpr std::string_view kMemberFile = "member";
inline constexpr std::string_view kNewMemberFile = "member.new";
/// See fence_file.h. Releases before 1.2 ignore it.
inline constexpr std::string_view kFenceFile = "fence";
inline constexpr std::string_view kNewFenceFile = "fence.new";
/// An empty file that `ticketd leave` leaves behind, so that the node's start line founds no
/// cluster. It outlives the node's other files.
inline constexpr std::string_view kLeftFile = "left";
/// A directory with the damaged database and journal, until a repair is complete.
inline constexpr std::string_view kDamagedDirectory = "damaged";
/// Reserves disk space. If the disk is full when a node starts, this file is deleted to make room
/// for moving the journal's contents to the database.
inline constexpr std::string_view kReserveFile = "reserve";
/// Created and immediately deleted, to test whether the disk has space.
inline constexpr std::string_view kProbeFile = "space.probe";
/// The snapshot that is being received, and the snapshot that is being installed.
inline constexpr std::string_view kIncomingFile = "incoming.snap";
inline constexpr std::string_view kInstallingFile = "installing.snap";
inline constexpr std::string_view kSnapshotPrefix = "snapshot-";
inline constexpr std::string_view kSnapshotSuffix = ".snap";
inline constexpr std::string_view kUnfinishedSuffix = ".snap.new";

/// Returns true if a node creates files with this name in its data directory.
inline bool is_of_node(std::string_view name) {
  constexpr std::string_view kNames[] = {
      kLockFile,      kDatabaseFile,  kSealFile,     kReadersFile,    kNewDatabaseFile,
      kDestroyedFile, kRestoringFile, kJournalFile,  kNewJournalFile, kFlushFailedFile,
      kReserveFile,   kProbeFile,     kIncomingFile, kInstallingFile, kMemberFile,
      kNewMemberFile, kFenceFile,     kNewFenceFile};
  return std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames) ||
         (name.starts_with(kSnapshotPrefix) &&
          (name.ends_with(kSnapshotSuffix) || name.ends_with(kUnfinishedSuffix)));
}

inline std::string in_directory(const std::string& directory, std::string_view name) {
  return directory + "/" + std::string(name);
}

}  // namespace ticketd::store
