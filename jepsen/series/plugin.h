// Adds the workload of series to the harness.
#pragma once

#include <memory>

#include "jepsen/plugin.h"

namespace ticketd::jepsen::series {

std::unique_ptr<Plugin> make_plugin();

}  // namespace ticketd::jepsen::series
