// How each service appears in the status: as text, as JSON, and on the status page.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "net/wire/status.h"
#include "server/status/html.h"

namespace ticketd::status {

/// When the status page is shown, and which links its user may follow.
struct Viewer {
  std::uint64_t now_s = 0;
  /// True if the user has the permission `lock` for all names.
  bool may_list_locks = false;
};

/// Formats what a service has reported with services::Service::status(), which it finds with
/// net::StatusReply::status_of(). Must escape users' text.
struct ServicePart {
  /// The name of its JSON field, and of its line in the text.
  std::string name;
  Json (*json)(const net::StatusReply& node) = nullptr;
  /// Returns the text of its line, or an empty string for no line.
  std::string (*summary)(const net::StatusReply& node) = nullptr;
  /// Optional. Returns text to print below the table of members.
  std::string (*details)(const net::StatusReply& node) = nullptr;
  /// Optional. Returns its element of the page. With an id and the attribute data-live, the page
  /// keeps the element up to date.
  Html (*html)(const net::StatusReply& node, const Viewer& viewer) = nullptr;
};

/// Returns the parts of this program's services, in the order in which they are shown.
std::vector<ServicePart> service_parts();

}  // namespace ticketd::status
