// A network of virtual hosts on this machine. Each direction of a link can have its own faults.
//
// Each host is a network namespace (host_namespace.h), and the router carries packets between them
// (router.h). The hosts use the kernel's TCP implementation. Clients have a host as well, so that
// faults can affect their links.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "jepsen/cluster/host_namespace.h"
#include "jepsen/cluster/link.h"
#include "jepsen/cluster/router.h"

namespace ticketd::jepsen {

class Network {
 public:
  static constexpr std::size_t kHostsMax = 250;

  /// Creates the hosts, which are numbered from 0. There can be at most kHostsMax. `seed`
  /// determines which packets the faults affect. Requires allow_namespaces().
  static Result<std::unique_ptr<Network>> create(std::size_t hosts, std::uint64_t seed);

  std::size_t size() const { return hosts_.size(); }

  /// Returns an address such as "10.77.0.1".
  std::string address(std::size_t host) const;

  /// Returns the descriptor of the host's namespace, for setns().
  int namespace_of(std::size_t host) const;

  /// Moves the calling thread to the host. Sockets that it creates from now on belong to the host's
  /// network.
  Status enter(std::size_t host) const;

  Router& links() { return *router_; }

  /// Ends the faults of all links.
  void heal();

 private:
  Network() = default;

  std::vector<HostNamespace> hosts_;
  std::unique_ptr<Router> router_;  // must be destroyed before the devices
};

}  // namespace ticketd::jepsen
