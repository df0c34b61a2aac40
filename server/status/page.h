// The HTML page at /status.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics/traffic.h"
#include "server/status/view.h"
#include "services/ticket/query.h"

namespace ticketd::status {

struct Page {
  StatusView view;
  /// Recent traffic of the cluster (see metrics::TrafficHistory::steps()).
  std::vector<metrics::Traffic> steps;
  /// The query for the sequences to show.
  ticket::Listing listing;
  std::vector<ticket::Found> sequences;
  /// True if there is a next page of sequences.
  bool more = false;
  /// The last number that the unnamed sequence has issued, if any. Shown only on the first page.
  std::optional<std::uint64_t> unnamed;
  /// The section of a service whose data needs a permission (server::Monitor::Section).
  Html section;
  /// The parameters `series` and `document`, by which that section selects.
  std::string series_prefix, document;
  /// True if the URL has a query, such as a search.
  bool has_query = false;
  /// See Viewer::may_list_locks.
  bool may_list_locks = false;
  /// The current Unix time.
  std::uint64_t now_s = 0;
};

/// Returns the status page. It works without scripts, loads nothing, and cannot change anything.
/// Names, addresses and versions are untrusted text.
std::string html_of(const Page& page);

/// The Content-Security-Policy of the page, which allows only its own styles and scripts.
std::string_view page_policy();

}  // namespace ticketd::status
