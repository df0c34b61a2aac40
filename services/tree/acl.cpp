#include "services/tree/acl.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "base/text/ascii.h"

namespace ticketd::tree {

namespace {

const AclEntry kOpen{kAll, {"world", "anyone"}};

/// The bytes of an address, and the number of significant bits.
struct Network {
  std::string bytes;
  std::size_t bits = 0;
};

std::optional<Network> parse_network(const std::string& text) {
  const std::size_t slash = text.find('/');
  const std::string address = text.substr(0, slash);
  std::array<char, sizeof(in6_addr)> bytes{};
  Network network;
  if (inet_pton(AF_INET, address.c_str(), bytes.data()) == 1) {
    network.bytes.assign(bytes.data(), sizeof(in_addr));
  } else if (inet_pton(AF_INET6, address.c_str(), bytes.data()) == 1) {
    network.bytes.assign(bytes.data(), sizeof(in6_addr));
  } else {
    return std::nullopt;
  }
  network.bits = 8 * network.bytes.size();
  if (slash == std::string::npos) return network;
  const auto bits = whole_number(std::string_view(text).substr(slash + 1));
  if (!bits || *bits > network.bits) return std::nullopt;
  network.bits = *bits;
  return network;
}

bool holds(const Network& network, const Network& address) {
  if (network.bytes.size() != address.bytes.size()) return false;
  const std::size_t whole = network.bits / 8;
  if (network.bytes.compare(0, whole, address.bytes, 0, whole) != 0) return false;
  const std::size_t rest = network.bits % 8;
  if (rest == 0) return true;
  const auto differ = static_cast<unsigned char>(network.bytes[whole] ^ address.bytes[whole]);
  return differ >> (8 - rest) == 0;
}

bool is_valid(const Identity& who) {
  if (who.scheme == "world") return who.id == "anyone";
  if (who.scheme == "digest") return std::count(who.id.begin(), who.id.end(), ':') == 1;
  return who.scheme == "ip" && parse_network(who.id);
}

/// Returns true for an identity that the ACL scheme `auth` can expand to. IP addresses and the
/// super user are excluded.
bool is_proven(const Identity& who) { return who.scheme != "ip" && who.scheme != "super"; }

bool fits(const Identity& named, const Identity& client) {
  if (named.scheme != client.scheme) return false;
  if (named.scheme != "ip") return named.id == client.id;
  const auto network = parse_network(named.id);
  const auto address = parse_network(client.id);
  return network && address && holds(*network, *address);
}

}  // namespace

std::optional<Acl> accept_acl(const Acl& asked, const Identities& client) {
  if (asked.empty()) return std::nullopt;
  Acl accepted;
  if (asked.size() == 1 && asked.front() == kOpen) return accepted;  // the common case
  std::size_t bytes = 0;
  const auto is_too_long = [&] { return bytes > kAclBytesMax || accepted.size() > kAclEntriesMax; };
  const auto add = [&](const AclEntry& entry) {
    if (is_too_long()) return;
    if (std::ranges::contains(accepted, entry)) return;
    bytes += sizeof entry.permissions + entry.who.scheme.size() + entry.who.id.size();
    accepted.push_back(entry);
  };
  for (const AclEntry& entry : asked) {
    if (entry.who.scheme == "auth") {
      if (std::none_of(client.begin(), client.end(), is_proven)) return std::nullopt;
      for (const Identity& each : client) {
        if (is_proven(each)) add({entry.permissions, each});
      }
    } else if (is_valid(entry.who)) {
      add(entry);
    } else {
      return std::nullopt;
    }
    if (is_too_long()) return std::nullopt;
  }
  if (accepted == Acl{kOpen}) accepted.clear();
  return accepted;
}

Acl expanded_acl(const Acl& acl) { return acl.empty() ? Acl{kOpen} : acl; }

Acl readers_of(const Acl& acl) { return permits(acl, kRead, {}) ? Acl() : acl; }

bool permits(const Acl& acl, std::uint32_t permissions, const Identities& client) {
  if (acl.empty()) return true;
  const auto is_super = [](const Identity& each) { return each.scheme == "super"; };
  if (std::any_of(client.begin(), client.end(), is_super)) return true;
  return std::any_of(acl.begin(), acl.end(), [&](const AclEntry& entry) {
    if ((entry.permissions & permissions) == 0) return false;
    return entry.who.scheme == "world" ||
           std::any_of(client.begin(), client.end(),
                       [&](const Identity& each) { return fits(entry.who, each); });
  });
}

}  // namespace ticketd::tree
