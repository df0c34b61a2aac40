// Writes lines to the program's log. Formats use the syntax of the fmt library:
//
//   logger::warn("node {} does not respond", id);
#pragma once

#include <spdlog/common.h>

namespace ticketd::logger {

/// Not a template, so that fmt's formatter is compiled only once.
void write(spdlog::level::level_enum level, fmt::string_view format, fmt::format_args arguments);

template <spdlog::level::level_enum kLevel>
struct Level {
  template <class... Arguments>
  void operator()(fmt::format_string<Arguments...> format, Arguments&&... arguments) const {
    write(kLevel, format, fmt::make_format_args(arguments...));
  }
};

/// Returns true if debug lines are logged. A reload of the options can change that.
bool is_debugging();

inline constexpr Level<spdlog::level::debug> debug;
inline constexpr Level<spdlog::level::info> info;
inline constexpr Level<spdlog::level::warn> warn;
inline constexpr Level<spdlog::level::err> error;
inline constexpr Level<spdlog::level::critical> critical;

}  // namespace ticketd::logger

/// Like logger::debug(), but evaluates its arguments only if the line is logged.
#define LOG_DEBUG(...) \
  (::ticketd::logger::is_debugging() ? ::ticketd::logger::debug(__VA_ARGS__) : static_cast<void>(0))
