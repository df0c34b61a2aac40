// Reads the state of a running cluster from a member, as a snapshot file.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/rpc/membership.h"
#include "cli/rpc/rpc_client.h"
#include "net/wire/status.h"
#include "store/files/file.h"

namespace ticketd::cli {

/// A snapshot that is downloaded while it is being read. Only a small window is kept in memory, so
/// read it from front to back: an offset must never be lower than the previous one.
class MemberSnapshot final : public store::ReadableFile {
 public:
  /// Called with each received piece, in order. `total_bytes` is the size of the whole snapshot.
  using OnPiece = std::function<Status(std::string_view piece, std::uint64_t total_bytes)>;

  /// Requests a snapshot from the first of `contacts` that can provide one. The snapshot contains
  /// everything that was acknowledged before this call. `rpc` must outlive the result. The timeout
  /// of `rpc` limits how long the member may be silent.
  static Result<std::unique_ptr<MemberSnapshot>> take(RpcClient& rpc, const Addresses& contacts);
  /// Like take(), but needs no leader: the snapshot has the member's state at index `at_least` or
  /// later.
  static Result<std::unique_ptr<MemberSnapshot>> take_from(RpcClient& rpc,
                                                           const std::string& address,
                                                           std::uint64_t cluster_id,
                                                           raft::Index at_least);

  void on_piece(OnPiece callback) { on_piece_ = std::move(callback); }

  std::uint64_t cluster_id() const { return cluster_id_; }
  /// Returns the member's status from just before the snapshot was requested.
  const net::StatusReply& status() const { return status_; }
  /// Notifies the member that a backup was made.
  Status report_backup();

  // --- store::ReadableFile -----------------------------------------------------------------------
  const std::string& name() const override { return name_; }
  std::uint64_t size() const override { return total_bytes_; }
  Status read(std::uint64_t offset, std::span<char> out) const override;

 private:
  MemberSnapshot(RpcClient& rpc, std::string address)
      : rpc_(rpc), address_(std::move(address)), name_("of the member at " + address_) {}
  Status begin(raft::Index at_least);
  Status fetch() const;
  Result<net::Reply> ask(const net::BackupCall& call) const;

  RpcClient& rpc_;
  const std::string address_;
  const std::string name_;
  std::uint64_t cluster_id_ = 0;
  net::StatusReply status_;
  std::uint64_t total_bytes_ = 0;
  /// The size of every piece but the last.
  std::uint64_t piece_bytes_ = 0;
  /// The request for the next piece.
  mutable net::BackupCall next_;
  /// The part of the snapshot that is kept in memory. It begins at offset window_begin_.
  mutable std::string window_;
  mutable std::uint64_t window_begin_ = 0;
  OnPiece on_piece_;
};

}  // namespace ticketd::cli
