// Formats log lines.
#pragma once

#include <spdlog/formatter.h>

#include <memory>

#include "cli/options/log_options.h"

namespace ticketd::cli {

/// Returns a formatter for standard error. If systemd's journal reads standard error, lines begin
/// with a priority and have no time, because the journal adds the time.
std::unique_ptr<spdlog::formatter> make_log_formatter(LogOptions::Format format);

}  // namespace ticketd::cli
