// When a stopped node last wrote its data. Entries of sequences have no time of day, so file times
// must tell.
#pragma once

#include <cstdint>
#include <string>

namespace ticketd::store {

/// Returns the Unix time at which the journal was modified, or the time in the seal if that is
/// later: a copy of the directory keeps the text of the seal. Returns 0 if neither file exists.
/// Call this before the directory is opened, which renews the seal.
std::uint64_t last_write_s(const std::string& directory);

}  // namespace ticketd::store
