// Reads options from the environment and the configuration file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/options/given.h"
#include "cli/options/options.h"

namespace ticketd::cli {

/// Environment variable that contains the token. There is deliberately no --token option, because
/// other users can read command lines, and often configuration files too.
inline constexpr std::string_view kTokenVariable = "TICKETD_TOKEN";

/// Adds the options that `given` lacks, first from the environment, then from the configuration
/// file. --config or TICKETD_CONFIG names the file. A command for the installed service uses the
/// service's file by default. All values of an option come from the same source. Returns the
/// environment variables that were ignored, with the reason for each.
Result<std::vector<std::string>> add_sources(Given& given, const Surroundings& surroundings);

/// Returns all options that describe a node, in the order of the table.
std::vector<Setting> settings_of(const Given& given);

/// Returns the settings as a configuration file. Comments show where each value comes from, and
/// name the installed service's file if no file was read.
std::string config_text(const Given& given, const std::vector<std::string>& ignored);

}  // namespace ticketd::cli
