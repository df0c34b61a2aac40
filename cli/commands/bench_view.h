// Formats the output of `ticketd bench`.
#pragma once

#include <string>

#include "cli/load/options.h"
#include "cli/load/tally.h"

namespace ticketd::cli {

/// Returns the results as a table.
std::string bench_text(const load::Options& options, const load::Report& report);

/// Returns the results as a JSON object and a newline. docs/reference/json.md describes the fields.
std::string bench_json(const load::Options& options, const load::Report& report);

/// Formats the progress as one line, without a newline.
std::string progress_line(const load::Progress& progress);

}  // namespace ticketd::cli
