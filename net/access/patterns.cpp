#include "net/access/patterns.h"

#include <iterator>
#include <utility>

namespace ticketd::access {

void Patterns::add_beginning(std::string beginning) {
  if (cover({beginning, true})) return;
  auto longer = beginnings_.lower_bound(beginning);
  while (longer != beginnings_.end() && longer->starts_with(beginning)) {
    longer = beginnings_.erase(longer);
  }
  beginnings_.insert(longer, std::move(beginning));
}

bool Patterns::cover(const Subject& subject) const {
  if (!subject.is_beginning && names_.contains(subject.name)) return true;
  const auto after = beginnings_.upper_bound(subject.name);
  return after != beginnings_.begin() && subject.name.starts_with(*std::prev(after));
}

std::optional<std::string> Patterns::narrower(std::string_view beginning) const {
  const auto first = beginnings_.lower_bound(beginning);
  if (first == beginnings_.end() || !first->starts_with(beginning)) return std::nullopt;
  return *first;
}

}  // namespace ticketd::access
