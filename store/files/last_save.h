// When a stopped node last saved entries or a vote. `ticketd recover` assumes that the node has
// missed everything since. Entries of sequences have no time of day, so file times must tell.
#pragma once

#include <cstdint>
#include <string>

namespace ticketd::store {

/// Returns the Unix time at which the journal was modified, or the time in the seal if that is
/// earlier. A node that runs without a leader leaves the journal alone, and a copy of the directory
/// keeps the text of the seal. Returns the current time if neither file exists.
std::uint64_t last_save_s(const std::string& directory);

/// Sets the journal's modification time back to `time_s`, so that last_save_s() outlasts a new seal
/// or a new journal. Ignores errors, because a node does not depend on that time.
void keep_last_save(const std::string& directory, std::uint64_t time_s);

}  // namespace ticketd::store
