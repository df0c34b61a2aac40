#include "services/behind_watch.h"

#include <algorithm>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/escaped.h"
#include "services/fields.h"

namespace ticketd::services {

void BehindWatch::add(const std::string& name, const std::string& message, std::uint64_t refused_s,
                      std::uint64_t now_s) {
  ++refusals_;
  // The leader's clock may be ahead.
  const std::uint64_t end_s = std::min(refused_s, now_s) + kNamedForS;
  std::erase_if(recent_, [now_s](const auto& each) { return each.second.end_s <= now_s; });
  if (end_s <= now_s || (recent_.size() == kNamesMax && !recent_.contains(name))) return;
  Times& times = recent_[name];
  times.end_s = end_s;
  if (now_s < times.next_log_s) return;
  times.next_log_s = now_s + kLogIntervalS;
  const LogEvent event(event_, {{field_, escaped(name)}});
  logger::warn("refused a take: {}", message);
}

std::vector<std::string> BehindWatch::names(std::uint64_t now_s) const {
  std::vector<std::string> recent;
  for (const auto& [name, times] : recent_) {
    if (now_s < times.end_s) recent.push_back(name);
  }
  return recent;
}

std::string BehindWatch::encode_names(const std::vector<std::string>& names) {
  FieldWriter writer;
  writer.list(names, kNamesMax);
  return writer.out.take();
}

std::vector<std::string> BehindWatch::decode_names(std::string_view bytes) {
  FieldReader reader{ByteReader(bytes)};
  std::vector<std::string> read;
  reader.list(read, kNamesMax);
  if (!reader.in.at_end()) read.clear();
  return read;
}

}  // namespace ticketd::services
