// Keys, certificates and configuration for runs with TLS.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/tls/context.h"
#include "net/tls/mode.h"

namespace ticketd::jepsen {

/// User name of all clients in the access file.
inline constexpr const char* kUser = "clients";

/// Credentials of a client.
struct Credentials {
  /// Null for plain text.
  std::shared_ptr<const tls::Context> tls{};
  /// Empty if the nodes have no access file.
  std::string token{};
};

/// Creates a cluster key for the members, a certificate for their client ports, and a configuration
/// file that names both. Clients must use TLS.
class Security {
 public:
  /// Creates the files in `directory`. The certificate is for `hosts`, which are IP addresses.
  static Result<Security> create(const std::filesystem::path& directory,
                                 const std::vector<std::string>& hosts);

  /// Environment variable for nodes, and for commands that connect to them, as NAME=VALUE.
  std::string environment() const { return "TICKETD_CONFIG=" + file("ticketd.conf").string(); }
  /// TLS context of the clients.
  const std::shared_ptr<const tls::Context>& context() const { return context_; }

  /// Changes whether members use TLS among themselves. The change takes effect when the members
  /// have reloaded the configuration file.
  Status set_peer_tls(tls::Mode mode);
  tls::Mode peer_tls() const { return peer_tls_; }

 private:
  explicit Security(std::filesystem::path directory) : directory_(std::move(directory)) {}

  std::filesystem::path file(const char* name) const { return directory_ / name; }

  std::filesystem::path directory_;
  std::shared_ptr<const tls::Context> context_;
  tls::Mode peer_tls_ = tls::Mode::kOff;
};

}  // namespace ticketd::jepsen
