// Signs in the columns of a list that `import` or `resume` would misread it.
#pragma once

#include <string>

#include "cli/lists/guesses/profile.h"

namespace ticketd::cli {

// Each function returns sentences for the user, or an empty string if it finds no such sign.

/// Some documents look canceled, but are read as issued.
std::string overlooked_voids(const ListProfile& profile);
/// No column is the reference, but an unused one may be.
std::string overlooked_references(const ListProfile& profile);

struct UnmatchedVoid {
  std::string text{};
  /// True if all states are known words, so that the list just has no such void.
  bool is_harmless = false;
};
/// A --void matches no line, although the list has states that no option explains.
UnmatchedVoid unmatched_voids(const ListProfile& profile);

}  // namespace ticketd::cli
