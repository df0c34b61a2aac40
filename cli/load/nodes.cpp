#include "cli/load/nodes.h"

#include <netdb.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/address.h"
#include "base/unix_address.h"

namespace ticketd::load {
namespace {

Result<client::Endpoint> resolve_one(std::string_view name) {
  Result<std::vector<client::Endpoint>> found = client::resolve(name);
  if (!found) return found.error();
  return std::move(found->front());
}

Result<client::Endpoint> unix_endpoint(const std::string& name, std::string_view path) {
  const Result<sockaddr_un> address = unix_address(path);
  if (!address) return address.error();
  client::Endpoint endpoint{name, {}, sizeof *address};
  std::memcpy(&endpoint.address, &*address, sizeof *address);
  return endpoint;
}

}  // namespace

bool is_on_this_machine(const client::Endpoint& node) {
  if (node.address.ss_family == AF_UNIX) return true;
  char host[NI_MAXHOST] = "";
  const auto* const place = static_cast<const sockaddr*>(static_cast<const void*>(&node.address));
  return ::getnameinfo(place, node.address_bytes, host, sizeof host, nullptr, 0, NI_NUMERICHOST) ==
             0 &&
         is_loopback(host);
}

Result<Nodes> Nodes::resolve(const std::vector<std::string>& names) {
  Nodes nodes;
  for (const std::string& name : names) {
    const std::optional<std::string_view> path = unix_path_of(name);
    Result<client::Endpoint> node = path ? unix_endpoint(name, *path) : resolve_one(name);
    if (!node) {
      return node.error();
    }
    nodes.nodes_.push_back(*std::move(node));
  }
  ENSURE(!nodes.nodes_.empty());
  return nodes;
}

std::string Nodes::host() const {
  return nodes_[0].address.ss_family == AF_UNIX ? "localhost" : nodes_[0].name;
}

void Nodes::failed(std::size_t place) {
  if (place == current_) {
    current_ = (current_ + 1) % nodes_.size();
  }
}

bool Nodes::leads(std::string_view name) {
  const auto known = std::find_if(nodes_.begin(), nodes_.end(),
                                  [&](const client::Endpoint& node) { return node.name == name; });
  if (known != nodes_.end()) {
    current_ = static_cast<std::size_t>(known - nodes_.begin());
    return true;
  }
  Result<client::Endpoint> node = resolve_one(name);
  if (!node) {
    return false;
  }
  // The same node may be in the list twice, under different names. That is harmless.
  nodes_.push_back(*std::move(node));
  current_ = nodes_.size() - 1;
  return true;
}

}  // namespace ticketd::load
