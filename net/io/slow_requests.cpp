#include "net/io/slow_requests.h"

#include <vector>

#include "base/client_network.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/escaped.h"
#include "base/text/format.h"

namespace ticketd::io {

namespace {

std::uint64_t milliseconds(metrics::Clock::duration time) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
  return ms < 0 ? 0 : static_cast<std::uint64_t>(ms);
}

using Stages = std::vector<std::pair<std::string_view, std::uint64_t>>;

Stages stages_of(metrics::Clock::time_point came, const metrics::EntryTimes& entry) {
  return {{"queued", milliseconds(entry.proposed - came)},
          {"disk", milliseconds(entry.saved - entry.proposed)},
          {"majority", milliseconds(entry.committed - entry.saved)},
          {"applied", milliseconds(entry.applied - entry.committed)}};
}

}  // namespace

void SlowRequests::log(const Request& request) {
  if (in_second_ == 0) {
    timer_.expires_after(std::chrono::seconds(1));
    timer_.async_wait([this](const asio::error_code& cancelled) {
      if (!cancelled) end_second();
    });
  }
  if (++in_second_ > kLinesMax) return;
  const metrics::EntryTimes* entry = this->entry();
  const auto [operation, outcome, came] = request.counted;
  const std::uint64_t took = milliseconds(answered_at(entry) - came);
  const std::string client = unmapped(request.client).to_string();
  std::vector<LogEvent::Field> fields{{"operation", std::string(operation->name)},
                                      {"protocol", std::string(request.protocol)},
                                      {"client", client},
                                      {"ms", took}};
  std::string of;
  if (const auto& [kind, name] = request.subject; !name.empty()) {
    fields.push_back({kind, name});
    of = formatted(" of \"{}\"", escaped(name));
  }
  std::string where;
  if (entry != nullptr && operation->type != metrics::Operation::Type::kRead) {
    for (const auto& [stage, ms] : stages_of(came, *entry)) {
      fields.push_back({stage, ms});
      where += formatted("{}{} {}", where.empty() ? ": " : ", ", stage, ms);
    }
  }
  const LogEvent event("slow_request", std::move(fields));
  logger::warn("slow {}{} over {} from {}: {} ms{}", operation->name, of, request.protocol, client,
               took, where);
}

void SlowRequests::end_second() {
  const std::uint64_t told = std::exchange(in_second_, 0);
  if (told <= kLinesMax) return;
  const LogEvent event("slow_requests", {{"count", told - kLinesMax}});
  logger::warn("{} more slow requests in the last second were not logged", told - kLinesMax);
}

}  // namespace ticketd::io
