// Determines the permissions of clients and commands.
#pragma once

#include <asio/io_context.hpp>
#include <memory>
#include <string>

#include "base/result.h"
#include "net/access/guard.h"
#include "server/security/reloads.h"
#include "server/security/security_options.h"

namespace ticketd::server {

Result<access::Rules> read_access_file(const std::string& file);

/// Keeps the access rules up to date: those in the access file, or defaults that depend on how the
/// node was started.
class Permissions {
 public:
  /// `loop` must outlive this object. `by_list` is true if the node was started with --cluster.
  Permissions(asio::io_context& loop, bool by_list) : loop_(loop), by_list_(by_list) {}

  /// The guard rejects every request until install() has succeeded.
  const std::shared_ptr<access::Guard>& guard() const { return guard_; }

  /// Loads the access file now, and again whenever it changes. After an error, the rules stay as
  /// they were. May block on the disk. May be called on any thread.
  Status install(const SecurityOptions& options, Reloads& reloads);
  /// Applies changed options in a running node. The current rules stay active until the new file is
  /// valid.
  void change(const SecurityOptions& options, Reloads& reloads);

 private:
  Reloads::Load loader(const SecurityOptions& options);
  void put(access::Rules rules);

  asio::io_context& loop_;
  const bool by_list_;
  const std::shared_ptr<access::Guard> guard_ = std::make_shared<access::Guard>(access::Rules());
};

}  // namespace ticketd::server
