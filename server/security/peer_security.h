// Configures TLS for the peer port of a node, and for its calls to other nodes.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/result.h"
#include "net/security.h"
#include "server/run.h"
#include "server/security/reloads.h"
#include "server/security/trusted_authorities.h"

namespace ticketd::server {

/// Reads the cluster key or the certificate. Errors name the file.
Result<net::Security> read_peer_security(const SecurityOptions& options);

/// The current TLS settings of a running node. Reloads them when options or files change.
class PeerSecurity {
 public:
  /// `changed` receives the new settings. It may be called on any thread.
  PeerSecurity(Reloads& reloads, TrustedAuthorities& authorities,
               std::function<void(const net::Security&)> changed);
  ~PeerSecurity();
  PeerSecurity(const PeerSecurity&) = delete;
  PeerSecurity& operator=(const PeerSecurity&) = delete;

  /// Loads the files when the node starts. Errors name the file.
  Status open(const SecurityOptions& options);
  /// Applies changed options in a running node, as soon as the files are valid.
  void change(const SecurityOptions& options);
  /// Returns the current settings. May be called on any thread.
  net::Security now() const;

 private:
  /// Reload the members' credentials separately from the certificate that clients see. Otherwise,
  /// while that certificate's files are being replaced, a new cluster key could not be loaded.
  Reloads::Load loader(const SecurityOptions& options);
  Reloads::Load callers_loader(const SecurityOptions& options);
  void install(net::Security security);
  void install_callers(std::shared_ptr<const tls::Context> callers);

  Reloads& reloads_;
  TrustedAuthorities& authorities_;
  const std::function<void(const net::Security&)> changed_;
  SecurityOptions options_;
  mutable std::mutex mutex_;
  net::Security now_;
};

}  // namespace ticketd::server
