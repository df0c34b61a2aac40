#include "http/problem.h"

#include <algorithm>
#include <cstdint>

namespace ticketd::http {

std::string Problem::json(Status status) const {
  const std::string name(name_of(verdict));
  std::string title = name;
  std::ranges::replace(title, '-', ' ');
  Json body{{"type", "urn:ticketd:error:" + name},
            {"title", title},
            {"status", static_cast<std::uint64_t>(status)},
            {"detail", message},
            {"name", name},
            {"done", verdict == Verdict::kOutcomeUnknown ? "unknown" : "nothing"},
            {"retry", may_retry},
            {"manual", "docs/errors.md#" + name}};
  for (const auto& [field, value] : details) body.add(field, value);
  return body.text();
}

}  // namespace ticketd::http
