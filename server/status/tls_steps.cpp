#include "server/status/tls_steps.h"

#include <algorithm>
#include <optional>

#include "base/text/escaped.h"
#include "base/text/format.h"

namespace ticketd::status {

namespace {

std::optional<net::TlsReport> report_of(const MemberRow& row) {
  return row.status ? row.status->tls : std::nullopt;
}

std::string keys_of(const net::TlsReport& report) {
  return report.keys.empty() ? "no key" : escaped(report.keys);
}

/// Returns why the member `row` blocks the next step of the TLS migration, or an empty string.
std::string obstacle(const MemberRow& row, const MemberRow& first) {
  const auto own = report_of(row);
  const auto other = report_of(first);
  if (!own) return name_of(row) + " has not reported its TLS settings";
  if (!other) return name_of(first) + " has not reported its TLS settings";
  if (own->mode != other->mode) {
    return formatted("{} has --peer-tls {}, but {} has {}", name_of(first), to_string(other->mode),
                     name_of(row), to_string(own->mode));
  }
  if (own->keys != other->keys) {
    return formatted("{} has {}, but {} has {}", name_of(first), keys_of(*other), name_of(row),
                     keys_of(*own));
  }
  return own->settled ? "" : name_of(row) + " is still renewing its connections";
}

}  // namespace

std::string tls_steps(const std::vector<MemberRow>& members) {
  const bool any = std::any_of(members.begin(), members.end(), [](const MemberRow& row) {
    const auto report = report_of(row);
    return report && (report->mode != tls::Mode::kOff || !report->keys.empty());
  });
  if (!any) return {};
  for (const MemberRow& row : members) {
    const std::string reason = obstacle(row, members.front());
    if (!reason.empty()) return "the next step is not safe yet: " + reason;
  }
  const net::TlsReport common = *report_of(members.front());
  std::string all = formatted("{} on all members, with {}; the next step is safe",
                              to_string(common.mode), keys_of(common));
  switch (common.mode) {
    case tls::Mode::kOff:
      return all + ": --peer-tls accept";
    case tls::Mode::kAccept:
      return all + ": --peer-tls prefer";
    case tls::Mode::kPrefer:
      return all + ": --peer-tls require";
    case tls::Mode::kRequire:
      break;
  }
  return all;
}

}  // namespace ticketd::status
