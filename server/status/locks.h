// Formats the held locks for the status: as text, JSON and HTML.
#pragma once

#include "server/status/service_parts.h"

namespace ticketd::status {

ServicePart locks_part();

}  // namespace ticketd::status
