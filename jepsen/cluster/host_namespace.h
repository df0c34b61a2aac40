// Virtual hosts: network namespaces that have only a loopback and a TUN device.
//
// The namespaces are anonymous. The kernel removes a namespace when no process or descriptor uses
// it any more, so nothing is left behind even if the harness crashes. Reading from the TUN
// descriptor returns the IP packets that the host sends, and writing to the descriptor delivers
// packets to the host. The machine's own network is neither changed nor reachable.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "jepsen/cluster/descriptor.h"

namespace ticketd::jepsen {

/// Makes sure that this process may create network namespaces. If the process is not root, it
/// enters a new user namespace and stays there. Call this before starting any thread. The error
/// says what the machine does not permit.
Status allow_namespaces();

struct HostNamespace {
  /// Descriptor of the network namespace, for setns().
  Descriptor descriptor;
  /// The host's TUN device, in non-blocking mode. Each read() or write() transfers one packet.
  Descriptor tun;
};

/// Creates a host with a loopback and one network device. `address` is the IPv4 address of the
/// device, in host byte order. The host reaches the other addresses of the same /24 network through
/// the device. Requires allow_namespaces().
Result<HostNamespace> make_host(std::uint32_t address);

/// Returns text such as "10.77.0.1".
std::string address_text(std::uint32_t address);

}  // namespace ticketd::jepsen
