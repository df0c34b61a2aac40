// Series in the status.
#pragma once

#include <cstdint>
#include <string>

#include "server/status/service_parts.h"

namespace ticketd::status {

/// Shows the totals of all series. It names a series only in a warning.
ServicePart series_part();

/// Returns false if there is no series.
bool are_all_paused(const net::StatusReply& node);
/// Returns a sentence about series that are paused, or an empty string.
std::string pause_note(const net::StatusReply& node);
/// Like pause_note(), for the series that an operator has paused.
std::string operator_pause_note(const net::StatusReply& node);
/// Returns a sentence if only series that are declared later would be paused, or an empty string.
std::string open_pause_note(const net::StatusReply& node);
/// Returns a sentence that names the series that are behind their application, or an empty string.
std::string behind_note(const net::StatusReply& node);
/// Returns a sentence that names the series with a shut period ahead, or an empty string.
std::string shut_note(const net::StatusReply& node);
/// Returns a sentence about series that will soon reach their max, or an empty string.
std::string range_note(const net::StatusReply& node);
/// Returns a sentence with the date if the series will soon have filled a member's database.
/// Otherwise returns an empty string.
std::string growth_note(const net::StatusReply& node, std::uint64_t now_s);

}  // namespace ticketd::status
