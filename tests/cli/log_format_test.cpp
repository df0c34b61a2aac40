#include "cli/log_format.h"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <nlohmann/json.hpp>
#include <string>

#include "base/log/log_event.h"

namespace ticketd::cli {
namespace {

using Format = LogOptions::Format;

std::string line(Format format, const std::string& text) {
  const std::chrono::system_clock::time_point time(std::chrono::milliseconds(1'766'215'815'007));
  const spdlog::details::log_msg message(time, {}, "", spdlog::level::warn, text);
  spdlog::memory_buf_t out;
  make_log_formatter(format)->format(message, out);
  return {out.data(), out.size()};
}

/// Makes standard error look as if it were connected to the systemd journal.
struct Journal {
  Journal() {
    struct stat stream {};
    REQUIRE(::fstat(STDERR_FILENO, &stream) == 0);
    ::setenv("JOURNAL_STREAM",
             (std::to_string(stream.st_dev) + ":" + std::to_string(stream.st_ino)).c_str(), 1);
  }
  ~Journal() { ::unsetenv("JOURNAL_STREAM"); }
};

TEST_CASE("a log line in text format contains the time, the level and the message") {
  CHECK(line(Format::kText, "a message").contains("15.007"));
  CHECK(line(Format::kText, "a message").ends_with(" warning a message\n"));
}

TEST_CASE("a log line in JSON format contains the details of its event as fields") {
  const LogEvent event("member_behind", {{"peer", std::uint64_t{3}}, {"file", "a\"b"}});
  const std::string text = line(Format::kJson, "a \"message\"\n\xff");
  CHECK(text.find('\n') == text.size() - 1);
  auto json = nlohmann::json::parse(text);
  json.erase("node");  // present only if an earlier test has set the global node id
  CHECK(json == nlohmann::json{{"ts", "2025-12-20T07:30:15.007Z"},
                               {"level", "warning"},
                               {"event", "member_behind"},
                               {"msg", "a \"message\"\n\ufffd"},
                               {"peer", 3},
                               {"file", "a\"b"}});
}

TEST_CASE("a JSON log line omits the event field when no event is active") {
  CHECK_FALSE(nlohmann::json::parse(line(Format::kJson, "m")).contains("event"));
}

TEST_CASE("when a nested log event ends, the enclosing event becomes current again") {
  const LogEvent outer("options");
  { const LogEvent inner("voter"); }
  REQUIRE(LogEvent::current() != nullptr);
  CHECK(LogEvent::current()->name() == "options");
}

TEST_CASE("log lines for the systemd journal start with a priority") {
  const Journal journal;
  CHECK(line(Format::kText, "a message") == "<4>a message\n");
  CHECK(line(Format::kJson, "m").starts_with("<4>{\"ts\":"));
}

TEST_CASE("JOURNAL_STREAM is ignored if standard error is not the stream that it names") {
  ::setenv("JOURNAL_STREAM", "1:2", 1);
  CHECK(line(Format::kText, "m").ends_with(" warning m\n"));
  ::unsetenv("JOURNAL_STREAM");
}

}  // namespace
}  // namespace ticketd::cli
