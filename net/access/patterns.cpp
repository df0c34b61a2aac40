#include "net/access/patterns.h"

#include <iterator>
#include <utility>

namespace ticketd::access {

void Patterns::add_prefix(std::string prefix) {
  if (cover({prefix, true})) return;
  auto longer = prefixes_.lower_bound(prefix);
  while (longer != prefixes_.end() && longer->starts_with(prefix)) {
    longer = prefixes_.erase(longer);
  }
  prefixes_.insert(longer, std::move(prefix));
}

bool Patterns::cover(const Subject& subject) const {
  if (!prefixes_.empty() && prefixes_.begin()->empty()) return true;  // the usual grant: all names
  if (!subject.is_prefix && names_.contains(subject.name)) return true;
  const auto after = prefixes_.upper_bound(subject.name);
  return after != prefixes_.begin() && subject.name.starts_with(*std::prev(after));
}

std::optional<std::string> Patterns::narrower(std::string_view prefix) const {
  const auto first = prefixes_.lower_bound(prefix);
  if (first == prefixes_.end() || !first->starts_with(prefix)) return std::nullopt;
  return *first;
}

}  // namespace ticketd::access
