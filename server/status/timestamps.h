// Timestamps in the status.
#pragma once

#include <string>

#include "server/status/service_parts.h"

namespace ticketd::status {

/// Shows nothing until the cluster has issued a timestamp.
ServicePart timestamps_part();

/// Returns a sentence if timestamps are more than a minute ahead of the clock, or an empty string.
std::string timestamps_note(const net::StatusReply& node);

}  // namespace ticketd::status
