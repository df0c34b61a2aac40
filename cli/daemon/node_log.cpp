#include "cli/daemon/node_log.h"

#include <signal.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "cli/console.h"
#include "cli/daemon/daemon.h"
#include "cli/log_format.h"

namespace ticketd::cli {
namespace {

/// Maximum size of a line. Longer ones are split.
constexpr std::size_t kLineBytesMax = 64 << 10;

using Write = void (LogWriter::*)(std::string_view);

template <Write write>
ssize_t write_to(void* writer, const char* text, std::size_t size) {
  (static_cast<LogWriter*>(writer)->*write)({text, size});
  return static_cast<ssize_t>(size);
}

/// A stdio stream that passes its data to the log writer.
template <Write write>
std::FILE* stream_to(LogWriter& writer) {
  std::FILE* stream = ::fopencookie(&writer, "w", {nullptr, write_to<write>, nullptr, nullptr});
  ENSURE(stream != nullptr);
  return stream;
}

std::string lost_note(spdlog::formatter& formatter, std::uint64_t lines) {
  const std::string text =
      formatted("{} log lines are missing here, because they could not be written in time", lines);
  spdlog::memory_buf_t line;
  formatter.format(spdlog::details::log_msg("", spdlog::level::warn, text), line);
  return {line.data(), line.size()};
}

void open_again(const std::string& file) {
  const int opened = open_log(file);
  if (opened < 0 || ::dup2(opened, STDERR_FILENO) < 0) {
    logger::error("cannot reopen the log '{}': {}; keeping the old file", file,
                  std::strerror(errno));
  }
  if (opened >= 0) ::close(opened);
}

}  // namespace

NodeLog::NodeLog(std::string file, LogOptions::Format format)
    : file_(std::move(file)),
      writer_(STDERR_FILENO, [formatter = std::shared_ptr(make_log_formatter(format))](
                                 std::uint64_t lines) { return lost_note(*formatter, lines); }),
      lines_(stream_to<&LogWriter::write>(writer_)),
      stderr_stream_(stream_to<&LogWriter::write_and_flush>(writer_)),
      stderr_before_(stderr),
      logger_before_(spdlog::default_logger()) {
  const bool colours = spdlog::sinks::stderr_color_sink_mt().should_color();
  auto sink = std::make_shared<spdlog::sinks::ansicolor_sink<spdlog::details::console_mutex>>(
      lines_, colours ? spdlog::color_mode::always : spdlog::color_mode::never);
  auto logger = std::make_shared<spdlog::logger>(logger_before_->name(), std::move(sink));
  logger->set_formatter(make_log_formatter(format));
  logger->set_level(logger_before_->level());
  spdlog::set_default_logger(std::move(logger));
  std::setvbuf(lines_, nullptr, _IOFBF, kLineBytesMax);
  std::setvbuf(stderr_stream_, nullptr, _IONBF, 0);
  stderr = stderr_stream_;
}

NodeLog::~NodeLog() {
  stderr = stderr_before_;
  spdlog::set_default_logger(logger_before_);
  std::fclose(stderr_stream_);
  std::fclose(lines_);
}

void NodeLog::reopen() {
  if (file_.empty()) {
    logger::info("signal {}: there is no log file to reopen", SIGHUP);
    return;
  }
  logger::info("signal {}: reopening the log '{}'", SIGHUP, file_);
  writer_.do_after([file = file_] { open_again(file); });
}

}  // namespace ticketd::cli
