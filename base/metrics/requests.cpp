#include "base/metrics/requests.h"

#include "base/check.h"

namespace ticketd::metrics {

std::string_view name_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::kDone:
      return "done";
    case Outcome::kReplayed:
      return "replayed";
    case Outcome::kRefused:
      return "refused";
    case Outcome::kNotDone:
      return "not_done";
    case Outcome::kUnknown:
      return "unknown";
    case Outcome::kRedirected:
      return "redirected";
  }
  UNREACHABLE("unknown outcome");
}

std::uint64_t Requests::redirects() const {
  std::uint64_t all = 0;
  for (const Row& row : rows_) all += row.count(Outcome::kRedirected);
  return all;
}

}  // namespace ticketd::metrics
