// The commands. Each prints its result and its errors, and returns the exit code.
#pragma once

#include <functional>

#include "cli/daemon/reload.h"
#include "cli/options/options.h"
#include "cli/rpc/rpc_client.h"

namespace ticketd::cli {

/// Exit codes of `ticketd lock`. Few programs use these values, so a script can tell them apart
/// from the exit code of the command that runs under the lock.
inline constexpr int kExitNotTaken = 75;
inline constexpr int kExitLockLost = 76;
inline constexpr int kExitLockError = 125;

/// `read_again` is called on SIGHUP to parse the options again.
int run(const RunCommand& command, const ReadAgain& read_again);
int found(const FoundCommand& command, const net::Security& security);
int leave(const LeaveCommand& command, RpcClient& rpc);
int drop(const DropCommand& command);
int recover(const RecoverCommand& command, const net::Security& security);
int keep(const KeepCommand& command, PeerRpcClient& rpc);
int verify(const VerifyCommand& command);
int backup(const BackupCommand& command, RpcClient& rpc);
int verify_backup(const VerifyBackupCommand& command);
int restore(const RestoreCommand& command, const net::Security& security);
int export_numbers(const ExportCommand& command, RpcClient& rpc);
int import_numbers(const ImportCommand& command, RpcClient& rpc);
int next(const NextCommand& command, RpcClient& rpc);
int take_timestamps(const TimestampCommand& command, RpcClient& rpc);
int get(const GetCommand& command, RpcClient& rpc);
int list(const ListCommand& command, RpcClient& rpc);
int status(const StatusCommand& command, RpcClient& rpc);
int live(const LiveCommand& command);
int remove(const RemoveCommand& command, RpcClient& rpc);
int remove_unlisted(const RemoveUnlistedCommand& command, RpcClient& rpc);
int transfer(const TransferCommand& command, RpcClient& rpc);
int upgrade(const UpgradeCommand& command, RpcClient& rpc);
/// Calls `on_barred` if a member refused the connection because the key is missing or wrong.
int run_with_lock(const LockCommand& command, const Result<net::Security>& security,
                  const std::function<void()>& on_barred);
int unlock(const UnlockCommand& command, const net::Security& security,
           const std::function<void()>& on_barred);
int bench(const BenchCommand& command);
int copy_tree(const CopyTreeCommand& command);

}  // namespace ticketd::cli
