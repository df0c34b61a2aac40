// The commands that work on histories of tickets: check, report and cross-check.
#pragma once

#include <cstdint>
#include <filesystem>

#include "base/result.h"
#include "jepsen/run.h"
#include "jepsen/ticket/check.h"

namespace ticketd::jepsen {

/// Checks a saved history, and adds the verdict and the speed of the checker to `result`.
Status check_ticket_file(const std::filesystem::path& file, const CheckOptions& options,
                         RunResult& result);

/// Writes the report of a saved history, with the parameters from run.json next to it. If `out` is
/// empty, the report goes next to the history too. Returns the exit code.
int run_report(const std::filesystem::path& file, std::filesystem::path out);

/// Compares the two checkers on random histories. Returns the exit code.
int run_cross_check(std::uint64_t seed, std::uint64_t histories);

}  // namespace ticketd::jepsen
