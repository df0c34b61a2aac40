// Formats the held locks for the status: as text, JSON and HTML.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "net/wire/status.h"
#include "server/status/html.h"

namespace ticketd::status {

/// Returns text such as "3 held, 1 waiting".
std::string locks_summary(const net::StatusReply& node);
/// Returns the cells of a table for terminals, with the headings first. All cells are escaped.
std::vector<std::vector<std::string>> lock_cells(const net::StatusReply& node);
nlohmann::ordered_json locks_json(const net::StatusReply& node);
/// If no lock is held, returns an empty placeholder that the page's script can replace later.
Html locks_html(const net::StatusReply& node, std::uint64_t now_s);

}  // namespace ticketd::status
