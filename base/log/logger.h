// Writes lines to the program's log. Formats use the syntax of std::format:
//
//   logger::warn("node {} does not respond", id);
#pragma once

#include <cstdint>
#include <format>
#include <string_view>

namespace ticketd::logger {

enum class Level : std::uint8_t { kDebug, kInfo, kWarning, kError, kCritical };

/// Not a template, so that callers need none of spdlog's headers.
void write(Level level, std::string_view format, std::format_args arguments);

template <Level kLevel>
struct Writer {
  template <class... Arguments>
  void operator()(std::format_string<const Arguments&...> format,
                  const Arguments&... arguments) const {
    write(kLevel, format.get(), std::make_format_args(arguments...));
  }
};

/// Returns true if debug lines are logged. A reload of the options can change that.
bool is_debugging();

inline constexpr Writer<Level::kDebug> debug;
inline constexpr Writer<Level::kInfo> info;
inline constexpr Writer<Level::kWarning> warn;
inline constexpr Writer<Level::kError> error;
inline constexpr Writer<Level::kCritical> critical;

}  // namespace ticketd::logger

/// Like logger::debug(), but evaluates its arguments only if the line is logged.
#define LOG_DEBUG(...) \
  (::ticketd::logger::is_debugging() ? ::ticketd::logger::debug(__VA_ARGS__) : static_cast<void>(0))
