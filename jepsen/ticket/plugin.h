// Adds the workloads of tickets to the harness.
#pragma once

#include <memory>

#include "jepsen/plugin.h"

namespace ticketd::jepsen {

std::unique_ptr<Plugin> make_ticket_plugin();

}  // namespace ticketd::jepsen
