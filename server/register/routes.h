// The pages under /register (docs/invoices/register.md). They only read.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "http/exchange.h"
#include "http/router.h"
#include "server/status/html.h"
#include "services/series/series.h"

namespace ticketd::register_pages {

/// The pages read this node's own state, so they cost the leader little, and work without one.
struct Source {
  /// Must outlive the routes.
  series::Series& series;
  /// See replica::Replica::catch_up().
  std::function<void(raft::Micros timeout, std::function<void(bool is_current)> done)> catch_up;
  std::function<std::uint64_t()> wall_clock_ms;
  std::function<bool()> is_fenced;
};

std::vector<http::Route> routes(const Source& source);
/// An http::Options::error_page, for the refusals of all routes.
http::Response error_page(http::Response refusal, const std::string& root);
/// A server::Monitor::Section with the first series that the client may read, paused ones first.
void write_status_section(const Source& source, const http::Exchange& exchange,
                          std::function<void(status::Html)> done);

}  // namespace ticketd::register_pages
