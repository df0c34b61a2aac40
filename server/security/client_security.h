// Configures TLS for the clients of a node.
#pragma once

#include <asio/io_context.hpp>
#include <memory>

#include "base/result.h"
#include "net/io/encryption.h"
#include "net/tls/context.h"
#include "server/security/certificate_expiry.h"
#include "server/security/reloads.h"
#include "server/security/security_options.h"
#include "server/security/trusted_authorities.h"

namespace ticketd::server {

/// Loads the certificate for clients, and reloads it when options or files change. Only new
/// connections use the new settings.
class ClientSecurity {
 public:
  /// All arguments must outlive this object.
  ClientSecurity(asio::io_context& loop, Reloads& reloads, CertificateExpiry& expiry,
                 TrustedAuthorities& authorities);
  ~ClientSecurity();
  ClientSecurity(const ClientSecurity&) = delete;
  ClientSecurity& operator=(const ClientSecurity&) = delete;

  /// Loads the files when the node starts. Errors name the file.
  Status open(const SecurityOptions& options);
  /// Applies changed options in a running node, as soon as the files are valid. Always call this on
  /// the same thread.
  void change(const SecurityOptions& options);

  /// The current settings, for the servers of client ports.
  io::Encryption& encryption() { return encryption_; }

 private:
  Reloads::Load loader(const SecurityOptions& options);

  asio::io_context& loop_;
  Reloads& reloads_;
  CertificateExpiry& expiry_;
  TrustedAuthorities& authorities_;
  io::Encryption encryption_;
  SecurityOptions options_;
  /// The active context, or null without TLS. Used only to check a newly loaded certificate against
  /// the current one.
  std::shared_ptr<const tls::Context> current_;
};

}  // namespace ticketd::server
