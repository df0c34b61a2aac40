// TLS settings: keys, certificates and versions.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "net/tls/authorities.h"
#include "net/tls/certificate.h"
#include "net/tls/certificate_files.h"
#include "net/tls/cluster_key.h"

namespace ticketd::tls {

/// The ALPN protocol name by which callers without a key or certificate distinguish themselves from
/// members.
inline constexpr std::string_view kCallerProtocol = "ticketd-caller";

/// An OpenSSL context: the key or certificate of this side, and what it accepts from peers. Threads
/// can share a context, because it is immutable. When a file changes, a new context is created, and
/// open connections keep the old one.
class Context {
 public:
  using Made = Result<std::shared_ptr<const Context>>;

  /// For both sides of connections between members. Uses TLS 1.3 with a pre-shared key, which
  /// authenticates both sides and does not expire.
  static std::shared_ptr<const Context> for_members(ClusterKeys keys);
  /// For both sides of connections between members that use certificates. Each side needs a
  /// certificate from an authority in `files.ca`. The dialing side may use a server certificate.
  static Made for_members(const CertificateFiles& files);
  /// For the client ports. Uses TLS 1.2 or later. Clients may authenticate with a certificate if
  /// `files.ca` is set.
  static Made for_clients(const CertificateFiles& files);
  /// For `ticketd bench`, which acts as a client of any server. `ca` works as in for_callers().
  static Made for_load(const std::string& ca);
  /// For commands without a key or certificate, which authenticate with a token after the
  /// handshake. The node's certificate must come from an authority in the file `ca` or, if `ca` is
  /// empty, from one that the system trusts.
  static Made for_callers(const std::string& ca);

  ~Context();
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  SSL_CTX* get() const { return context_; }
  /// The cluster keys. Unset if certificates are used.
  const std::optional<ClusterKeys>& keys() const { return keys_; }
  /// Our own certificate, with the dates at which its whole chain is valid. Unset if there is none.
  const std::optional<CertificateFacts>& certificate() const { return certificate_; }
  /// The authorities in the `ca` file. Empty if the context uses the authorities that the system
  /// trusts, or if peers need no certificate.
  const Authorities& authorities() const { return authorities_; }

 private:
  Context();
  Status load(const CertificateFiles& files);
  Status trust(const std::string& ca);
  Status trust_server(const std::string& ca);

  SSL_CTX* const context_;
  std::optional<ClusterKeys> keys_;
  std::optional<CertificateFacts> certificate_;
  Authorities authorities_;
};

}  // namespace ticketd::tls
