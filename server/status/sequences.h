// How refused takes of sequences appear in the status.
#pragma once

#include <string>
#include <vector>

#include "base/text/json.h"
#include "server/status/view.h"

namespace ticketd::status {

/// Returns a sentence for each of the ticket::Troubles. They do not affect health_of(), because a
/// client can cause them, and scripts wait for a healthy cluster before they restart a node.
std::vector<std::string> sequence_notes(const StatusView& view);
/// Adds a field to `status` for each of the ticket::Troubles.
void add_sequence_troubles(const StatusView& view, Json& status);

}  // namespace ticketd::status
