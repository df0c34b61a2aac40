// The disk and the network behind replica::Fence.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <map>
#include <string>
#include <thread>

#include "replica/context.h"
#include "server/security/peer_security.h"
#include "store/files/fence_file.h"
#include "store/lmdb_disk.h"

namespace ticketd::server {

/// Implements ReplicaCallbacks::store_fence and ReplicaCallbacks::probe. Both block, so they run on
/// other threads. Use only on the event loop's thread.
class FenceIo {
 public:
  /// `path` is the data directory. All arguments must outlive this object.
  FenceIo(asio::io_context& loop, const PeerSecurity& security, const std::string& path)
      : loop_(loop), security_(security), path_(path) {}

  /// Returns an empty value if the file is missing or damaged.
  store::FenceFile read() const;
  void write(store::LmdbDisk& disk, const store::FenceFile& file, std::function<void(bool)> done);
  /// Requires that no probe to this address is under way.
  void probe(const std::string& address, const net::Probe& probe,
             const replica::ReplicaCallbacks::Probed& done);

 private:
  asio::io_context& loop_;
  const PeerSecurity& security_;
  const std::string& path_;
  bool has_write_failed_ = false;
  /// The probes that are under way, by address. The destructor waits for them.
  std::map<std::string, std::jthread> threads_;
};

}  // namespace ticketd::server
