// Reads and writes history files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>

#include "base/result.h"
#include "jepsen/history/event.h"
#include "jepsen/history/history.h"

namespace ticketd::jepsen {

/// Writes events in blocks of kBlockBytes. After an error nothing more is written, and every call
/// returns that error. Not thread-safe.
class HistoryWriter {
 public:
  static constexpr std::size_t kBlockBytes = 1 << 18;

  /// Creates or truncates the file.
  explicit HistoryWriter(const std::filesystem::path& path);
  ~HistoryWriter();
  HistoryWriter(const HistoryWriter&) = delete;
  HistoryWriter& operator=(const HistoryWriter&) = delete;

  Status append(const Event& event);
  /// Writes buffered events to the file. Does not sync it.
  Status flush();

  /// Flushes and closes the file. The destructor does the same, but ignores errors.
  Status close();

 private:
  Status fail(const char* what);

  std::string path_;
  int file_ = -1;
  std::string block_;
  std::string error_;
};

/// Reads a history file. Errors begin with PATH:LINE.
Result<History> read_history(const std::filesystem::path& path);

/// Like read_history(), for text in memory. Errors begin with `name`:LINE.
Result<History> parse_history(std::string_view text, const std::string& name);

}  // namespace ticketd::jepsen
