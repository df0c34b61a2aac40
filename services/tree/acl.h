// Access control lists of nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::tree {

/// Bits of AclEntry::permissions.
inline constexpr std::uint32_t kRead = 1;
inline constexpr std::uint32_t kWrite = 2;
inline constexpr std::uint32_t kCreate = 4;
inline constexpr std::uint32_t kDelete = 8;
inline constexpr std::uint32_t kAdmin = 16;
inline constexpr std::uint32_t kAll = 31;

/// An identity within a scheme: ("world", "anyone"), ("ip", "10.0.0.0/8"), ("digest",
/// "ann:RYbu6l5a..."). The scheme "super" passes every check and cannot be used in an ACL.
struct Identity {
  std::string scheme;
  std::string id;

  bool operator==(const Identity&) const = default;
};
using Identities = std::vector<Identity>;

struct AclEntry {
  std::uint32_t permissions = 0;
  Identity who;

  bool operator==(const AclEntry&) const = default;
};

/// An access control list. Access is allowed if any entry matches one of the client's identities
/// and grants the permission. An empty list allows everything, so the most common ACL takes no
/// space.
using Acl = std::vector<AclEntry>;

/// Limits of an ACL: total bytes of its strings, and number of entries. They are low because one
/// request may change thousands of nodes, and the Event for each change holds a copy of an ACL.
inline constexpr std::size_t kAclBytesMax = 8 << 10;
inline constexpr std::size_t kAclEntriesMax = 64;

/// Validates the ACL that a client has sent, and returns the form to store. Returns nullopt if the
/// ACL is invalid.
std::optional<Acl> accept_acl(const Acl& asked, const Identities& client);

/// Returns `acl`, but expands an empty ACL into an entry that allows everything to everybody.
Acl expanded_acl(const Acl& acl);

/// Returns an empty (open) ACL if `acl` lets everybody read. Otherwise returns `acl`.
Acl readers_of(const Acl& acl);

/// Returns true if the client has one of these permissions.
bool permits(const Acl& acl, std::uint32_t permissions, const Identities& client);

}  // namespace ticketd::tree
