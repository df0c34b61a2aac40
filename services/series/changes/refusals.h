// Why a series refuses a change, and what the client can do instead. Log entries depend on the
// verdicts, but not on the messages.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/series/changes/edits.h"

namespace ticketd::series {

/// Returns "series 'invoices'" or "period 2026 of series 'invoices'".
std::string name_of(const OpenSeries& series, std::string_view period = {});

/// Returns a refusal unless the request may create the series, or change its definition.
std::optional<Outcome> refuse_declaration(const std::optional<OpenSeries>& series,
                                          const Declare& declare);
/// Returns a refusal unless a Reformat may give the series this definition.
std::optional<Outcome> refuse_reformat(const OpenSeries& series, const Definition& wanted,
                                       std::optional<Restart> restart);
/// Returns a refusal if the new format could print a text that the formats of `issued` have
/// printed.
std::optional<Outcome> refuse_collision(Edits& edits, const OpenSeries& series,
                                        const Numbering& issued, const Definition& wanted);
/// Returns a refusal unless a new number may have this date, which may be unset.
std::optional<Outcome> refuse_date(const OpenSeries& series, Date date, std::uint64_t now_s);
/// Returns a refusal unless the request names the last number of its period.
std::optional<Outcome> refuse_closing(const OpenSeries& series,
                                      const std::optional<StoredPeriod>& period,
                                      const Close& close);
/// Returns a refusal if a CloseUntil covers the date. Leaves a closed series to closed().
std::optional<Outcome> refuse_closed_date(const OpenSeries& series, Date date);
/// Returns the detail `last`, if the period has a number.
std::vector<Detail> last_of(const std::optional<StoredPeriod>& period);
/// Refuses a take in a period that has no number left.
Outcome reached_max(const OpenSeries& series, std::string_view period);
Outcome paused(const Summary& series);
Outcome date_out_of_order(const OpenSeries& series, Date latest);
/// Refuses a change of a period that is closed, or whose series is.
Outcome closed(const OpenSeries& series, std::string_view period);
/// Refuses a void whose reference is the text of a number of this period.
Outcome number_is_no_reference(const OpenSeries& series, std::string_view text,
                               const std::string& period);

}  // namespace ticketd::series
