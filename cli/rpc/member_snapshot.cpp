#include "cli/rpc/member_snapshot.h"

#include <algorithm>

#include "base/check.h"
#include "base/text/format.h"
#include "net/wire/wire.h"

namespace ticketd::cli {
namespace {

/// Delay between retries while the member is preparing the snapshot or does not answer.
constexpr std::chrono::milliseconds kBetweenRequests{50};

/// Time limit for the linearizable read on the leader. The command's own timeout may be shorter.
constexpr std::uint64_t kReadTimeoutUs = 5'000'000;

/// Number of pieces in flight. They carry 80 Mbit/s at a round trip of 300 ms, and stay within the
/// limits Session::kUnreadBytesMax and Backups::kReadsMax.
constexpr int kPiecesAhead = 12;

bool is_busy(const Result<net::Reply>& reply) {
  const auto* error = reply ? std::get_if<net::ErrorReply>(&*reply) : nullptr;
  return !reply || (error != nullptr && error->code == services::Reason::kBusy);
}

}  // namespace

Result<std::unique_ptr<MemberSnapshot>> MemberSnapshot::take(RpcClient& rpc,
                                                             const Addresses& contacts) {
  const auto status = first_answer<net::StatusReply>(rpc, contacts, net::StatusCall{});
  if (!status) return status.error();
  rpc.expect_cluster(status->cluster_id);
  rpc.renew();
  // Use a linearizable read to get a log index that covers every write acknowledged so far.
  const auto read = expect<net::QueryReply>(
      rpc.call_leader(contacts, net::QueryCall{ticket::Lookup{{""}}, false, kReadTimeoutUs}));
  if (!read) return read.error();
  std::string failures;
  for (const std::string& contact : contacts) {
    auto snapshot = take_from(rpc, contact, status->cluster_id, read->applied_index);
    if (snapshot) return snapshot;
    failures += (failures.empty() ? "" : "; ") + contact + ": " + snapshot.error().message;
  }
  return Error{"cannot get a snapshot from any member: " + failures};
}

Result<std::unique_ptr<MemberSnapshot>> MemberSnapshot::take_from(RpcClient& rpc,
                                                                  const std::string& address,
                                                                  std::uint64_t cluster_id,
                                                                  raft::Index at_least) {
  rpc.expect_cluster(cluster_id);
  std::unique_ptr<MemberSnapshot> snapshot(new MemberSnapshot(rpc, address));
  snapshot->cluster_id_ = cluster_id;
  if (Status began = snapshot->begin(at_least); !began) return began.error();
  return snapshot;
}

Status MemberSnapshot::begin(raft::Index at_least) {
  rpc_.renew();
  // Try this call only once, so that a member that is down does not use up the timeout.
  const auto status = expect<net::StatusReply>(rpc_.call(address_, net::StatusCall{}, 1));
  if (!status) return status.error();
  status_ = *status;
  next_.at_least = at_least;
  while (true) {
    const auto reply = expect<net::BackupReply>(ask(next_));
    if (!reply) return reply.error();
    if (reply->piece.total_bytes > 0) {
      next_.snapshot_id = reply->piece.snapshot_id;
      next_.file_id = reply->piece.file_id;
      total_bytes_ = reply->piece.total_bytes;
      piece_bytes_ = reply->piece.data.size();
      return {};
    }
    rpc_.pause(kBetweenRequests);
  }
}

/// Repeats the call until the member answers or the timeout has passed. The timeout begins again
/// after the first attempt, because a connection that died silently uses it up.
Result<net::Reply> MemberSnapshot::ask(const net::BackupCall& call) const {
  rpc_.renew();
  Result<net::Reply> reply = rpc_.call(address_, call, 1);
  rpc_.renew();
  while (is_busy(reply)) {
    rpc_.pause(kBetweenRequests);
    if (rpc_.is_over()) break;
    reply = rpc_.call(address_, call, 1);
  }
  return reply;
}

Status MemberSnapshot::fetch() const {
  // The last piece is never requested ahead, because it tells the member that the file is free.
  net::BackupCall ahead = next_;
  for (int i = 0; i < kPiecesAhead && ahead.offset + piece_bytes_ < total_bytes_; ++i) {
    rpc_.send_ahead(ahead);
    ahead.offset += piece_bytes_;
  }
  const auto reply = expect<net::BackupReply>(ask(next_));
  if (!reply) return reply.error();
  const raft::SnapshotChunk& piece = reply->piece;
  if (piece.snapshot_id != next_.snapshot_id || piece.file_id != next_.file_id ||
      piece.data.size() == 0 ||
      piece.data.size() != std::min(piece_bytes_, total_bytes_ - next_.offset) ||
      piece.offset != next_.offset || piece.total_bytes != total_bytes_) {
    return Error{formatted("the member at {} sent a different piece than requested", address_)};
  }
  window_ += piece.data.view();
  next_.offset += piece.data.size();
  return on_piece_ ? on_piece_(piece.data.view(), total_bytes_) : Status();
}

Status MemberSnapshot::read(std::uint64_t offset, std::span<char> out) const {
  ENSURE_GE(offset, window_begin_);
  if (offset > total_bytes_ || out.size() > total_bytes_ - offset) {
    return Error{formatted("the snapshot {} is truncated", name_)};
  }
  while (next_.offset < offset + out.size()) {
    if (Status fetched = fetch(); !fetched) return fetched;
  }
  // Erase consumed data in large batches, because each erase has to move the remaining bytes.
  if (offset - window_begin_ > net::kBackupPieceBytesMax) {
    window_.erase(0, static_cast<std::size_t>(offset - window_begin_));
    window_begin_ = offset;
  }
  window_.copy(out.data(), out.size(), static_cast<std::size_t>(offset - window_begin_));
  return {};
}

Status MemberSnapshot::report_backup() {
  net::BackupCall call = next_;
  call.kept = true;
  const auto noted = expect<net::DoneReply>(ask(call));
  return noted ? Status() : Status(noted.error());
}

}  // namespace ticketd::cli
