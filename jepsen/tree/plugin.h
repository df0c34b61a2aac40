// Adds the workloads of the tree to the harness.
#pragma once

#include <memory>

#include "jepsen/plugin.h"

namespace ticketd::jepsen::tree {

std::unique_ptr<Plugin> make_plugin();

}  // namespace ticketd::jepsen::tree
