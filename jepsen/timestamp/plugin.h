// Adds the workload of timestamps to the harness.
#pragma once

#include <memory>

#include "jepsen/plugin.h"

namespace ticketd::jepsen::timestamp {

std::unique_ptr<Plugin> make_plugin();

}  // namespace ticketd::jepsen::timestamp
