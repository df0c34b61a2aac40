#include "services/series/behind_watch.h"

#include <algorithm>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/escaped.h"
#include "services/fields.h"

namespace ticketd::series {

void BehindWatch::add(const std::string& series, const std::string& message,
                      std::uint64_t refused_s, std::uint64_t now_s) {
  ++refusals_;
  // The leader's clock may be ahead.
  const std::uint64_t end_s = std::min(refused_s, now_s) + kNamedForS;
  std::erase_if(series_, [now_s](const auto& each) { return each.second.end_s <= now_s; });
  if (end_s <= now_s || (series_.size() == kSeriesMax && !series_.contains(series))) return;
  Times& times = series_[series];
  times.end_s = end_s;
  if (now_s < times.next_log_s) return;
  times.next_log_s = now_s + kLogIntervalS;
  const LogEvent event("register_behind", {{"series", escaped(series)}});
  logger::warn("refused a take: {}", message);
}

std::vector<std::string> BehindWatch::names(std::uint64_t now_s) const {
  std::vector<std::string> recent;
  for (const auto& [name, times] : series_) {
    if (now_s < times.end_s) recent.push_back(name);
  }
  return recent;
}

std::string BehindWatch::encode_names(const std::vector<std::string>& names) {
  services::FieldWriter writer;
  writer.list(names, kSeriesMax);
  return writer.out.take();
}

std::vector<std::string> BehindWatch::decode_names(std::string_view bytes) {
  services::FieldReader reader{ByteReader(bytes)};
  std::vector<std::string> read;
  reader.list(read, kSeriesMax);
  if (!reader.in.at_end()) read.clear();
  return read;
}

}  // namespace ticketd::series
