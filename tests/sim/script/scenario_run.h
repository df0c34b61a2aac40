// Runs scenario files.
#pragma once

#include <string>
#include <vector>

namespace ticketd::sim {

/// Runs each file and prints where its transcript differs. With `rewrite`, writes the new
/// transcript into the file instead. Expectations that fail are errors in both cases. Returns false
/// if a file failed.
bool run_scenarios(const std::vector<std::string>& paths, bool rewrite);

}  // namespace ticketd::sim
