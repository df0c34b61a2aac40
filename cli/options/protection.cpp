#include "cli/options/protection.h"

#include <algorithm>
#include <vector>

#include "base/address.h"
#include "base/text/format.h"

namespace ticketd::cli {
namespace {

constexpr const char* kCreateKey = "  (set -C; ticketd key > cluster.key)\n";

bool has_key_or_certificate(const server::SecurityOptions& security) {
  return !security.cluster_key.empty() || !security.peer_certificate.certificate.empty();
}

Error open_peer_port(const server::SecurityOptions& security) {
  const bool has_key = has_key_or_certificate(security);
  std::string text = formatted(
      "an access file needs {}, because every local user is an admin on a peer port with plain "
      "text\n\n"
      "For a single node, or a cluster that is new or stopped, ",
      has_key ? "`peer_tls = require`" : "a cluster key");
  if (has_key) {
    text += "start every node with:\n  --peer-tls require\n";
  } else {
    text += formatted(
        "run this once:\n"
        "{}Then give the key to every node, and to commands such as `ticketd status`:\n"
        "  --cluster-key cluster.key\n",
        kCreateKey);
  }
  return Error{text +
               "\nA running cluster must switch to TLS before it gets an access file, or while it\n"
               "still runs 2.0.0. Set cluster_key and `peer_tls = accept`, then `prefer`, and\n"
               "then `require`. Apply each value to all nodes, with SIGHUP, before the next.\n"
               "See docs/operating/upgrading.md#protect-the-peer-port"};
}

Error data_in_memory(const server::NodeOptions& node) {
  return Error{formatted(
      "the data directory {} is in memory (tmpfs or ramfs), so all numbers would repeat after a "
      "reboot, and the host {} is not a loopback address\n\n"
      "Choose a directory on a disk with --path. If the node has data, stop it, and move\n"
      "its directory there first. For a test whose numbers may be lost, use\n"
      "--durability low instead.",
      node.path, node.host)};
}

}  // namespace

Status check_protection(const server::NodeOptions& node, const Surroundings& surroundings) {
  const server::SecurityOptions& security = node.security;
  // Resolve the host only if it matters, because the name server may be down.
  const auto faces_network = [&] {
    return !stays_on_loopback(node.host, surroundings.addresses_of);
  };
  if (!may_face_network(security) && faces_network()) return unprotected(node.host, security);
  if (!security.access.empty() && security.peer_tls != server::Tls::kRequire) {
    return open_peer_port(security);
  }
  if (node.durability != Durability::kLow && surroundings.is_in_memory(node.path) &&
      faces_network()) {
    return data_in_memory(node);
  }
  return {};
}

bool stays_on_loopback(const std::string& host, const server::LookUp& addresses_of) {
  const std::vector<std::string> addresses = addresses_of(host);
  return addresses.empty() ? is_loopback(host) : std::ranges::all_of(addresses, is_loopback);
}

bool may_face_network(const server::SecurityOptions& security) {
  return security.open_access ||
         (security.peer_tls == server::Tls::kRequire && !security.access.empty());
}

Error unprotected(const std::string& host, const server::SecurityOptions& security) {
  std::string missing;
  std::string commands;
  std::string options;
  if (!has_key_or_certificate(security)) {
    missing = "a cluster key";
    commands = kCreateKey;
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
  std::string text = formatted(
      "the host {} is not a loopback address, so the node needs {}, or --open-access\n\n"
      "To protect a new cluster, ",
      host, missing);
  if (!commands.empty()) text += formatted("run this once:\n{}Then ", commands);
  text += formatted("start every node with the same files, and with:\n {}\n\n", options);
  text +=
      "To leave it unprotected, use --open-access instead. That makes everybody an admin: any\n"
      "client can then void invoices and destroy the cluster.";
  return Error{text};
}

}  // namespace ticketd::cli
