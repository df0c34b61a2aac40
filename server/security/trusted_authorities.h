// Ensures that members and clients use separate certificate authorities.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/tls/authorities.h"
#include "server/security/security_options.h"

namespace ticketd::server {

/// Anyone with a certificate that members trust is an administrator. So the authorities that sign
/// members' certificates must not also sign certificates for clients or for the public, unless
/// --peer-names restricts the host names of members.
///
/// This class tracks the active authorities, and checks new files against them before use.
/// Thread-safe.
class TrustedAuthorities {
 public:
  /// `public_stores` lists files with authorities that operating systems trust.
  explicit TrustedAuthorities(std::vector<std::string> public_stores = system_stores());

  /// Changes the authorities for members. Fails, and changes nothing, if there is a conflict; the
  /// error names both files.
  Status set_members(const tls::Authorities& members, const SecurityOptions& options);
  /// Like set_members(), for clients.
  Status set_clients(const tls::Authorities& clients);
  /// Call these when members or clients no longer use certificates.
  void forget_members();
  void forget_clients();

 private:
  static std::vector<std::string> system_stores();

  const std::vector<std::string> public_stores_;
  std::mutex mutex_;
  /// The authorities that sign members' certificates. Empty if --peer-names is set, or if members
  /// use no certificates.
  tls::Authorities members_;
  tls::Authorities clients_;
};

}  // namespace ticketd::server
