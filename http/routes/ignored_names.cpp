#include "http/routes/ignored_names.h"

#include <algorithm>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/percent.h"
#include "http/router.h"

namespace ticketd::http {

void IgnoredNames::add(std::string_view name) {
  // In broken JSON, or in a form that was encoded twice, the value looks like a part of the name.
  name = name.substr(0, std::min(name.find_first_of(":="), kNameBytesMax));
  if (name.empty() || names_.size() == kNamesMax) return;
  if (!std::ranges::contains(names_, name)) names_.emplace_back(name);
}

std::string IgnoredNames::text() const {
  std::string text;
  for (const std::string& name : names_) text += (text.empty() ? "" : ", ") + query_encoded(name);
  return text;
}

[[gnu::noinline]] std::string IgnoredLog::add(std::string names) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_) return names;
  next_ = now + std::chrono::minutes(1);
  const std::string route = std::string(method_name(method_)).append(" ").append(path_);
  const LogEvent event("ignored_parameters", {{"route", route}, {"names", names}});
  logger::warn("ignored parameters of {}: {}. /openapi.json lists the valid ones", route, names);
  return names;
}

}  // namespace ticketd::http
