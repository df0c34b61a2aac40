#include "server/security/security_check.h"

#include <algorithm>
#include <utility>

#include "base/address.h"
#include "base/text/format.h"
#include "net/tls/context.h"
#include "net/tls/validity.h"
#include "server/security/peer_security.h"
#include "server/security/trusted_authorities.h"

namespace ticketd::server {

std::string certificate_host_warning(const tls::Context& clients, const SecurityOptions& options) {
  if (tls::matches_any_host(clients, options.client_hosts)) return {};
  std::string hosts;
  for (const std::string& host : options.client_hosts) hosts += (hosts.empty() ? "" : ", ") + host;
  return formatted(
      "the certificate in {} is for {}, but clients are redirected to {}, so they will reject the "
      "certificate. Set --advertise to a name in the certificate",
      clients.certificate()->file, tls::format_names(*clients.certificate()), hosts);
}

bool covers_all_hosts(const tls::Context& clients, const raft::Addresses& addresses) {
  return std::all_of(addresses.front_ends.begin(), addresses.front_ends.end(),
                     [&clients](const raft::FrontEnd& front_end) {
                       const Result<Address> at = parse_address(front_end.address);
                       return !at || tls::matches_any_host(clients, {at->host});
                     });
}

Result<std::vector<std::string>> check_security_files(const SecurityOptions& options) {
  std::vector<std::string> warnings;
  const auto check_dates = [&](const tls::Context& context) {
    if (!context.certificate()) return;
    const std::string fault = tls::validity_error(*context.certificate(), tls::now());
    if (!fault.empty()) warnings.push_back(fault);
  };
  if (!options.client_certificate.certificate.empty()) {
    const tls::Context::Made clients = tls::Context::for_clients(options.client_certificate);
    if (!clients) return clients.error();
    check_dates(**clients);
    if (std::string warning = certificate_host_warning(**clients, options); !warning.empty()) {
      warnings.push_back(std::move(warning));
    }
  }
  const Result<net::Security> members = read_peer_security(options);
  if (!members) return members.error();
  if (members->context == nullptr) return warnings;
  check_dates(*members->context);
  const Status apart = TrustedAuthorities().set_members(members->context->authorities(), options);
  if (!apart) return apart.error();
  return warnings;
}

}  // namespace ticketd::server
