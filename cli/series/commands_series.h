// The actions of `ticketd series`. Each prints its result and its errors, and returns the exit
// code.
#pragma once

#include <string>

#include "base/text/format.h"
#include "cli/options/options.h"
#include "cli/rpc/rpc_client.h"
#include "cli/series/series_client.h"

namespace ticketd::cli {

int run_series(const SeriesCommand& command, RpcClient& rpc);

inline std::string count_line(const std::string& what, std::uint64_t count) {
  return formatted("{}: {}\n", what, count);
}

// Defined in commands_check.cpp.
int check_series(const SeriesCommand& command, SeriesClient& client);

// Defined in commands_close.cpp.
int close_series(const SeriesCommand& command, SeriesClient& client);

// Defined in commands_continue.cpp.
int continue_series(const SeriesCommand& command, SeriesClient& client);
int delete_series(const SeriesCommand& command, SeriesClient& client);
/// Names the periods that are older than a continued one, but that a take would begin at the start.
/// `shown` is the outcome of a Show or of a continuation.
void note_open_periods(const series::Outcome& shown);

// Defined in commands_take.cpp.
int take_from_file(const SeriesCommand& command, SeriesClient& client);

// Defined in commands_resume.cpp.
int import_or_resume(const SeriesCommand& command, SeriesClient& client);

}  // namespace ticketd::cli
