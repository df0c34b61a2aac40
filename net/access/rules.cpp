#include "net/access/rules.h"

#include <algorithm>
#include <iterator>

namespace ticketd::access {

namespace {

/// The names of the permissions in the access file, in the order of the enum.
constexpr std::array<std::string_view, kPermissions> kNames = {
    "take", "read", "advance", "delete", "lock", "observe", "tree", "admin"};

}  // namespace

std::string_view name_of(Permission permission) {
  return kNames[static_cast<std::size_t>(permission)];
}

std::optional<Permission> permission_named(std::string_view name) {
  const auto found = std::find(kNames.begin(), kNames.end(), name);
  if (found == kNames.end()) return std::nullopt;
  return static_cast<Permission>(std::distance(kNames.begin(), found));
}

bool Grants::allow(Permission permission, const Subject& subject) const {
  const auto has = [&](Permission each) {
    return of(each).cover(takes_names(each) ? subject : Subject{});
  };
  return has(permission) || has(Permission::kAdmin);
}

bool Grants::allow_for_some_name(Permission permission) const {
  return !of(permission).empty() || allow(Permission::kAdmin, {});
}

bool Grants::allow_anything() const {
  return !std::all_of(patterns_.begin(), patterns_.end(),
                      [](const Patterns& each) { return each.empty(); });
}

Rules Rules::without_file(std::initializer_list<Permission> everybody) {
  Rules rules;
  for (const Permission permission : everybody) rules.everybody.add(permission);
  return rules;
}

const User* Rules::find(std::string_view digest) const {
  const auto found = tokens.find(digest);
  return found == tokens.end() ? nullptr : &users[found->second];
}

const User* Rules::find_by_certificate(std::string_view name) const {
  const auto found = certificates.find(name);
  return found == certificates.end() ? nullptr : &users[found->second];
}

}  // namespace ticketd::access
