// What tree clients record. jepsen/history/step.h has an example.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "jepsen/history/step_history.h"

namespace ticketd::jepsen::tree {

inline constexpr HistoryFormat kFormat{"tree.edn", "; what clients of the tree did", "tree"};

/// The shortest timeout that a server grants.
inline constexpr std::chrono::milliseconds kSessionTimeout{4000};
inline constexpr std::int64_t kSessionTimeoutNs = std::chrono::nanoseconds(kSessionTimeout).count();

/// Names of the ZooKeeper errors that the checkers look for.
inline constexpr std::string_view kNoNode = "NoNode", kBadVersion = "BadVersion";

/// Returns "/a" for "/a/b".
inline std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

}  // namespace ticketd::jepsen::tree
