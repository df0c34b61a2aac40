// Keeps a take from beginning a period that another system may have used.
//
// A continuation or an import shuts an older period if that has begun, in UTC, and ticketd has not
// issued a number in an earlier one. So it shuts all periods before some label. The series stores
// the highest of these labels for its takes. Each period stores its own, because a Correct can
// take a continuation back. Entries of version 3 shut all older periods.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "services/series/changes/edits.h"

namespace ticketd::series {

/// Returns a refusal if the period is shut. Requires that it has no record.
std::optional<Outcome> refuse_if_shut(Edits& edits, const OpenSeries& series,
                                      const std::string& label);

/// Returns the series' Past with all that an entry of this version needs. Derives what older
/// entries have not recorded, including the `shuts_before` of the periods.
Past completed_past(const StoredSeries& series, LabeledPeriods& periods, std::uint8_t version,
                    Date today);
/// Stores the results of completed_past(). Call this before a period gets or loses numbers.
void complete_past(Edits& edits, OpenSeries& series);

/// Call this after ticketd has issued or recovered a number.
void note_own_number(OpenSeries& series, const std::string& label);
/// Call this after a period was continued, or has got lines of another system.
void shut_older_periods(Edits& edits, OpenSeries& series, const std::string& label);
/// Call this after a continuation was taken back.
void reopen_periods(Edits& edits, OpenSeries& series);
/// Call this after a period may have got or lost numbers of another system.
void update_newest_continued(Edits& edits, OpenSeries& series, const std::string& label);

inline bool shuts_periods(const Edits& edits, const OpenSeries& series) {
  return edits.entry().version > 2 && series.numbering.restarts();
}

}  // namespace ticketd::series
