// Writes report.html.
#pragma once

#include <filesystem>
#include <string>

#include "base/result.h"
#include "jepsen/history/history.h"
#include "jepsen/report/run_facts.h"
#include "jepsen/ticket/check.h"

namespace ticketd::jepsen {

/// Returns a self-contained page, without scripts, fonts, images or requests. Its size does not
/// grow with the number of operations.
std::string report_page(const History& history, const Verdict& verdict, const RunFacts& facts);

/// Writes the page to this file. Replaces the file if it exists.
Status write_report(const std::filesystem::path& path, const History& history,
                    const Verdict& verdict, const RunFacts& facts);

}  // namespace ticketd::jepsen
