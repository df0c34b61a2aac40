// Recomputes the tree's totals from its records. The tree updates its totals incrementally, and a
// bug there would affect all members equally, so comparing members would not reveal it.
#pragma once

#include <string>

#include "raft/types.h"
#include "sim/records.h"

namespace ticketd::sim {

/// Recounts the totals of the tree, of each session and of each znode, and throws a Violation if a
/// stored total differs. `records` is the state of all services after the entry at `index`.
/// Requires short paths, because long paths are hashed in record keys.
void check_tree_totals(const KeyMap<std::string>& records, raft::Index index);

}  // namespace ticketd::sim
