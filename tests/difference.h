// Compares lists of names so that a failing test says which one is missing.
#pragma once

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

namespace ticketd {

/// Compares two ranges of strings. Returns a description of the names that are missing from
/// `found`, unexpected or out of order, or an empty string if the ranges are equal.
template <class Found, class Wanted>
std::string difference(const Found& found, const Wanted& wanted) {
  const std::vector<std::string> have(std::begin(found), std::end(found));
  const std::vector<std::string> want(std::begin(wanted), std::end(wanted));
  const auto beyond = [](const std::vector<std::string>& some,
                         const std::vector<std::string>& others, const std::string& what) {
    std::string names;
    for (const std::string& name : some) {
      if (!std::ranges::contains(others, name)) names += " " + name;
    }
    return names.empty() ? names : what + names;
  };
  const std::string missing = beyond(want, have, "missing:");
  const std::string unexpected = beyond(have, want, "unexpected:");
  if (missing.empty() && unexpected.empty() && have != want) {
    return "the same names in another order, or repeated";
  }
  return missing + (missing.empty() || unexpected.empty() ? "" : "; ") + unexpected;
}

}  // namespace ticketd
