// The reasons to ask before `series resume` ends a pause that concern the list as a whole.
#pragma once

#include <cstdint>
#include <vector>

#include "cli/series/plan.h"

namespace ticketd::cli {

/// The series that a recovery has paused, and that the command resumes.
using PausedSeries = std::vector<const series::Summary*>;

Objection doubt_about_missing_list(const PausedSeries& paused);
/// Requires a paused series. `added` counts the documents that the list adds to all registers.
Result<std::vector<Objection>> doubts_about_list(const DocumentList& list,
                                                 const PausedSeries& paused, bool is_for_all,
                                                 std::uint64_t added, SeriesClient& client);

}  // namespace ticketd::cli
