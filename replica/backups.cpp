#include "replica/backups.h"

#include <optional>
#include <utility>

#include "base/text/format.h"
#include "net/wire/wire.h"

namespace ticketd::replica {

using services::Reason;

void Backups::answer(const net::BackupCall& call, net::Responder respond) {
  if (call.kept) {
    replica_.report().note_backup(replica_.clocks().now_ms() / 1'000);
    return respond(net::DoneReply{"a backup was made"});
  }
  if (!call.snapshot_id && replica_.position().index < call.at_least) {
    return respond(net::ErrorReply{Reason::kBusy, "this member has not caught up yet", {}});
  }
  if (!call.snapshot_id && disk_.newest_snapshot().index < call.at_least) return respond(make());
  read(call, std::move(respond));
}

/// Starts to write a new snapshot file, unless one is already being written. The reply contains no
/// data yet.
net::Reply Backups::make() {
  if (!failure_.empty()) {
    return net::ErrorReply{
        Reason::kRefused, "cannot make a snapshot: " + std::exchange(failure_, {}), {}};
  }
  // Check for space even if a snapshot is in progress, because a full disk may have stalled it.
  if (disk_.space().full) {
    return net::ErrorReply{Reason::kRefused,
                           "this member's disk or database is full: make room there, or choose "
                           "another member with --peer",
                           {}};
  }
  if (making_) return net::BackupReply{};
  forget_unused();
  if (in_use_.size() >= kFilesMax) {
    return net::ErrorReply{Reason::kRefused,
                           formatted("{} backups are already being read from this member; wait for "
                                     "one to finish, or choose another member with --peer",
                                     kFilesMax),
                           {}};
  }
  making_ = true;
  disk_.make_snapshot(lifetime_.guard([this](const Result<bool>& made) {
    making_ = false;
    if (!made) failure_ = made.error().message;
  }));
  return net::BackupReply{};
}

void Backups::read(const net::BackupCall& call, net::Responder respond) {
  if (reads_ >= kReadsMax) {
    return respond(
        net::ErrorReply{Reason::kBusy, "too many backups are being read; try again", {}});
  }
  ++reads_;
  raft::FetchChunk request;
  request.snapshot_id = call.snapshot_id;
  request.file_id = call.file_id;
  request.offset = call.offset;
  request.max_bytes = net::kBackupPieceBytesMax;
  disk_.fetch(
      request,
      lifetime_.guard([this, named = call.snapshot_id.has_value(),
                       respond = std::move(respond)](std::optional<raft::SnapshotChunk> piece) {
        --reads_;
        if (!piece) {
          return respond(net::ErrorReply{
              Reason::kRefused, "this member no longer has that snapshot; start over", {}});
        }
        // The reply to the first request never ends a backup, even if it contains the whole file.
        // The client uses that reply only to learn the file's id, and then requests the data again.
        const bool last = named && piece->offset + piece->data.size() == piece->total_bytes;
        if (last) {
          in_use_.erase(piece->file_id);
        } else {
          forget_unused();
          in_use_[piece->file_id] = replica_.now() + kTimeout;
        }
        respond(net::BackupReply{*std::move(piece)});
      }));
}

void Backups::forget_unused() {
  std::erase_if(in_use_, [&](const auto& each) { return each.second <= replica_.now(); });
}

}  // namespace ticketd::replica
