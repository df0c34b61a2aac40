// The held locks in the status: as text, as JSON and on the page.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "net/status.h"
#include "server/status/html.h"

namespace ticketd::status {

/// Returns text such as "3 held, 1 waiting".
std::string locks_summary(const net::StatusReply& node);
/// Returns the cells of a table for terminals, with the headings first. All cells are escaped.
std::vector<std::vector<std::string>> lock_cells(const net::StatusReply& node);
nlohmann::ordered_json locks_json(const net::StatusReply& node);
/// Returns an empty element if no lock is held. The page's script replaces it when that changes.
Html locks_html(const net::StatusReply& node, std::uint64_t now_s);

}  // namespace ticketd::status
