#include "cli/log_format.h"

#include <spdlog/pattern_formatter.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

#include "base/log/log_event.h"
#include "base/text/format.h"
#include "base/text/json.h"
#include "base/text/times.h"
#include "cli/secrets.h"

namespace ticketd::cli {
namespace {

constexpr char kTextPattern[] = "%Y-%m-%dT%H:%M:%S.%e%z %^%l%$ %v";

void append(spdlog::memory_buf_t& out, std::string_view text) {
  out.append(text.data(), text.data() + text.size());
}

/// Returns true if systemd's journal reads standard error. The variable JOURNAL_STREAM contains the
/// device and inode of the journal's stream (systemd.exec(5)). Standard error must match both,
/// because a child process may inherit the variable but not the stream.
bool journal_reads_stderr() {
  const char* named = std::getenv("JOURNAL_STREAM");
  struct stat stream {};
  return named != nullptr && ::fstat(STDERR_FILENO, &stream) == 0 &&
         named == formatted("{}:{}", stream.st_dev, stream.st_ino);
}

/// Returns the prefix that tells the journal a line's priority, with the numbers of syslog(3).
std::string_view priority(spdlog::level::level_enum level) {
  switch (level) {
    case spdlog::level::critical:
      return "<2>";
    case spdlog::level::err:
      return "<3>";
    case spdlog::level::warn:
      return "<4>";
    case spdlog::level::info:
      return "<6>";
    default:
      return "<7>";
  }
}

class JsonFormatter final : public spdlog::formatter {
 public:
  void format(const spdlog::details::log_msg& line, spdlog::memory_buf_t& out) override {
    Json json = Json::object();
    const auto unix_ms = line.time.time_since_epoch() / std::chrono::milliseconds(1);
    json.add("ts", utc_with_ms(static_cast<std::uint64_t>(unix_ms)));
    json.add("level", std::string_view(spdlog::level::to_string_view(line.level).data()));
    if (const auto node = logged_node()) json.add("node", *node);
    const LogEvent* event = LogEvent::current();
    if (event != nullptr) json.add("event", event->name());
    json.add("msg", std::string_view(line.payload.data(), line.payload.size()));
    if (event != nullptr) {
      for (const LogEvent::Field& field : event->fields()) {
        std::visit([&](const auto& value) { json.add(field.name, value); }, field.value);
      }
    }
    append(out, json.text());
    append(out, "\n");
  }
  std::unique_ptr<formatter> clone() const override { return std::make_unique<JsonFormatter>(); }
};

/// Hides secrets in the lines of another formatter. For the journal, it also adds their priority.
class LineFormatter final : public spdlog::formatter {
 public:
  LineFormatter(std::unique_ptr<spdlog::formatter> rest, bool is_for_journal)
      : rest_(std::move(rest)), is_for_journal_(is_for_journal) {}

  void format(const spdlog::details::log_msg& line, spdlog::memory_buf_t& out) override {
    if (is_for_journal_) append(out, priority(line.level));
    rest_->format(line, out);
    hide_secrets({out.data(), out.size()});
  }
  std::unique_ptr<formatter> clone() const override {
    return std::make_unique<LineFormatter>(rest_->clone(), is_for_journal_);
  }

 private:
  const std::unique_ptr<spdlog::formatter> rest_;
  const bool is_for_journal_;
};

}  // namespace

std::unique_ptr<spdlog::formatter> make_log_formatter(LogOptions::Format format) {
  const bool journal = journal_reads_stderr();
  std::unique_ptr<spdlog::formatter> line;
  if (format == LogOptions::Format::kJson) {
    line = std::make_unique<JsonFormatter>();
  } else {
    line = std::make_unique<spdlog::pattern_formatter>(journal ? "%v" : kTextPattern);
  }
  return std::make_unique<LineFormatter>(std::move(line), journal);
}

}  // namespace ticketd::cli
