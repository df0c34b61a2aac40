#include "server/start_warnings.h"

#include "base/log/logger.h"
#include "server/join/host_advice.h"
#include "server/security/peer_security.h"
#include "server/security/permissions.h"

namespace ticketd::server {

void warn_of_addresses_and_access(const NodeOptions& options, const Begin& begin) {
  for (const std::string& warning : host_warnings(options.host, options.advertise)) {
    logger::warn("{}", warning);
  }
  const std::string warning = access_warning(options.security, begin.how == Begin::How::kByList);
  if (!warning.empty()) logger::warn("{}", warning);
}

void warn_of_open_peer_port(const NodeOptions& options, const std::string& address) {
  if (!is_exposed(options)) return;
  logger::warn(
      "anyone who can reach the peer port, {}, has full access. To protect the port, create a "
      "key with `ticketd key`, then set --cluster-key and `--peer-tls require`. To accept the "
      "risk, set --open-access",
      address);
}

}  // namespace ticketd::server
