// Series in the status and on the status page.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "server/status/service_parts.h"
#include "services/series/request.h"

namespace ticketd::status {

/// Shows the totals of all series. Names and numbers need the permission `read`.
ServicePart series_part();

/// Returns a sentence about series that are paused, or an empty string.
std::string pause_note(const net::StatusReply& node);
/// Returns a sentence if only series that are declared later would be paused, or an empty string.
std::string open_pause_note(const net::StatusReply& node);
/// Returns a sentence about series that will soon reach their max, or an empty string.
std::string range_note(const net::StatusReply& node);
/// Returns a sentence with the date if the series will soon have filled a member's database.
/// Otherwise returns an empty string.
std::string growth_note(const net::StatusReply& node, std::uint64_t now_s);

/// The series that a client may read, and the result of its search.
struct SeriesView {
  std::vector<series::Summary> series;
  /// True if there are further series.
  bool more = false;
  /// The beginning of the names to show.
  std::string prefix;
  /// A reference or a number.
  std::string search;
  /// The documents that match, each with the name of its series.
  std::vector<std::pair<std::string, series::Document>> found;
};

Html series_section(const SeriesView& view);

}  // namespace ticketd::status
