// The access rules of a node.
#pragma once

#include <array>
#include <cstddef>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/permission.h"
#include "net/access/patterns.h"

namespace ticketd::access {

/// Returns the name of the permission in the access file.
std::string_view name_of(Permission permission);
std::optional<Permission> permission_named(std::string_view name);

/// A set of permissions. Permissions for sequences and locks can be limited to some names.
class Grants {
 public:
  /// Adds the permission without limiting it to particular names.
  void add(Permission permission) { of(permission).add_prefix(""); }
  /// The names to which a permission applies. Add names only if takes_names(permission).
  Patterns& of(Permission permission) { return patterns_[static_cast<std::size_t>(permission)]; }
  const Patterns& of(Permission permission) const {
    return patterns_[static_cast<std::size_t>(permission)];
  }

  /// Returns true if the set contains the permission for `subject`. `subject` is ignored if the
  /// permission cannot be limited to names (see takes_names()).
  bool allow(Permission permission, const Subject& subject) const;
  /// Returns true if the set contains the permission for at least one name.
  bool allow_for_some_name(Permission permission) const;
  /// Returns true if the set is not empty.
  bool allow_anything() const;

 private:
  std::array<Patterns, kPermissions> patterns_;
};

struct User {
  std::string name;
  Grants may;
};

/// The access rules of a node. Never modified, only replaced by a new object.
struct Rules {
  /// Returns the rules for a node without an access file.
  static Rules without_file(std::initializer_list<Permission> everybody);

  /// Returns the user whose token has this SHA-256 digest, or null.
  const User* find(std::string_view digest) const;
  /// Returns the user whose certificate has this name, or null. `name` must be in lower case.
  const User* find_by_certificate(std::string_view name) const;

  std::vector<User> users;
  /// Maps the SHA-256 of each token to the index of its user in `users`.
  std::map<std::string, std::size_t, std::less<>> tokens;
  /// Maps the name in each certificate to the index of its user in `users`.
  std::map<std::string, std::size_t, std::less<>> certificates;
  /// Permissions of all clients, including those without a token.
  Grants everybody;
  /// True if the rules come from an access file. Otherwise tokens are ignored.
  bool has_file = false;
  /// First 8 hexadecimal digits of the SHA-256 of the access file.
  std::string fingerprint = "none";
};

}  // namespace ticketd::access
