// Recomputes the tree's totals from its records. The tree keeps them by adding and subtracting, and
// all members make the same mistakes, so comparing members cannot reveal a wrong total.
#pragma once

#include <string>

#include "raft/types.h"
#include "sim/records.h"

namespace ticketd::sim {

/// Throws a Violation if a total of the tree, a session or a znode differs from the records.
/// `records` is the state of all services after the entry at `index`. Requires short paths, because
/// the keys of long ones are hashed.
void check_tree_totals(const KeyMap<std::string>& records, raft::Index index);

}  // namespace ticketd::sim
