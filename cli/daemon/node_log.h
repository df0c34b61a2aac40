// The log of a process that runs a node.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include "base/log/log_writer.h"
#include "cli/options/log_options.h"

namespace spdlog {
class logger;
}

namespace ticketd::cli {

/// While this object exists, logging never blocks: spdlog's default logger uses a LogWriter. Text
/// that is written directly to `stderr` also goes through the LogWriter. Such text is flushed
/// immediately, because it is usually the last message of a failing process.
class NodeLog {
 public:
  /// `file` names the log file that receives standard error. It is empty if standard error was not
  /// redirected.
  NodeLog(std::string file, LogOptions::Format format);
  ~NodeLog();
  NodeLog(const NodeLog&) = delete;
  NodeLog& operator=(const NodeLog&) = delete;

  /// Waits briefly until all lines are written.
  void flush() { writer_.flush(); }
  /// Reopens the log file after logrotate has renamed it. Without a log file, this function only
  /// logs that there is nothing to reopen.
  void reopen();

 private:
  const std::string file_;
  LogWriter writer_;
  std::FILE* const lines_;
  std::FILE* const stderr_stream_;
  std::FILE* const stderr_before_;
  const std::shared_ptr<spdlog::logger> logger_before_;
};

}  // namespace ticketd::cli
