#include "base/log/logger.h"

#include <spdlog/spdlog.h>

#include <array>
#include <utility>

#include "base/text/format.h"

namespace ticketd::logger {

void write(Level level, std::string_view format, std::format_args arguments) {
  static constexpr std::array kLevels{spdlog::level::debug, spdlog::level::info,
                                      spdlog::level::warn, spdlog::level::err,
                                      spdlog::level::critical};
  const spdlog::level::level_enum theirs = kLevels[std::to_underlying(level)];
  spdlog::logger& log = *spdlog::default_logger_raw();
  if (log.should_log(theirs)) log.log(theirs, spdlog::string_view_t(vformatted(format, arguments)));
}

bool is_debugging() { return spdlog::default_logger_raw()->should_log(spdlog::level::debug); }

}  // namespace ticketd::logger
