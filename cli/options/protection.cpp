#include "cli/options/protection.h"

#include <algorithm>
#include <vector>

#include "base/address.h"

namespace ticketd::cli {

bool stays_on_loopback(const std::string& host, const server::LookUp& addresses_of) {
  const std::vector<std::string> addresses = addresses_of(host);
  return addresses.empty() ? is_loopback(host) : std::ranges::all_of(addresses, is_loopback);
}

bool may_face_network(const server::SecurityOptions& security) {
  return security.open_access ||
         (security.peer_tls == server::Tls::kRequire && !security.access.empty());
}

Error unprotected(const std::string& host, const server::NodeOptions& node) {
  const server::SecurityOptions& security = node.security;
  std::string missing;
  std::string commands;
  std::string options;
  if (security.cluster_key.empty() && security.peer_certificate.certificate.empty()) {
    missing = "a cluster key";
    commands = "  (set -C; ticketd key > cluster.key)\n";
    options = " --cluster-key cluster.key";
  } else if (security.peer_tls != server::Tls::kRequire) {
    missing = "`peer_tls = require`";
    options = " --peer-tls require";
  }
  if (security.access.empty()) {
    missing += missing.empty() ? "an access file" : " and an access file";
    commands +=
        "  ticketd token app > app.token   # your application sends the first line\n"
        "  echo \"$(tail -n 1 app.token) lock\" >> access\n";
    options += " --access access";
  }
  std::string text = "the host " + host + " is not a loopback address, so the node needs " +
                     missing + ", or --open-access\n\nTo close a new cluster, ";
  if (!commands.empty()) text += "run this once:\n" + commands + "Then ";
  text += "start every node with the same files, and with:\n " + options + "\n\n";
  text +=
      "To leave it open, use --open-access instead. That makes everybody an admin: any client\n"
      "can then void invoices and destroy the cluster.\n\n"
      "To upgrade a cluster, do not use --open-access. While it still runs 1.3.0, switch its\n"
      "peer port to TLS, and install an access file. This line of the file keeps clients\n"
      "without a token working:\n  * - take read lock observe tree";
  // Without a list, 1.3.0 gives two more permissions to clients on other machines.
  if (node.cluster.empty()) text += " advance delete";
  return Error{text + "\nSee docs/operating/upgrading.md#close-the-cluster"};
}

}  // namespace ticketd::cli
