// Options of the log.
#pragma once

#include <cstdint>

namespace ticketd::cli {

struct LogOptions {
  enum class Level : std::uint8_t { kDebug, kInfo, kWarning, kError };
  enum class Format : std::uint8_t {
    /// Time, level and text.
    kText,
    /// One JSON object per line.
    kJson,
  };

  /// The lowest level that is logged.
  Level level = Level::kInfo;
  Format format = Format::kText;

  bool operator==(const LogOptions&) const = default;
};

}  // namespace ticketd::cli
