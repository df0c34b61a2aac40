// Adds the workloads of locks to the harness.
#pragma once

#include <memory>

#include "jepsen/plugin.h"

namespace ticketd::jepsen::lock {

std::unique_ptr<Plugin> make_plugin();

}  // namespace ticketd::jepsen::lock
