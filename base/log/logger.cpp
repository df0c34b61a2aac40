#include "base/log/logger.h"

#include <spdlog/spdlog.h>

namespace ticketd::logger {

void write(spdlog::level::level_enum level, fmt::string_view format, fmt::format_args arguments) {
  spdlog::logger& log = *spdlog::default_logger_raw();
  if (log.should_log(level)) log.log(level, spdlog::string_view_t(fmt::vformat(format, arguments)));
}

bool is_debugging() { return spdlog::default_logger_raw()->should_log(spdlog::level::debug); }

}  // namespace ticketd::logger
