#include "cli/console.h"

#include <fcntl.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <memory>

#include "base/text/format.h"
#include "cli/log_format.h"
#include "cli/secrets.h"
#include "server/run.h"

namespace ticketd::cli {

void open_missing_streams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) < 0 && errno == EBADF) {
      // The new descriptor has the number `stream`, because open() picks the lowest free number.
      ::open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY);
    }
  }
}

void set_up_log(const LogOptions& options) {
  auto sink = std::make_shared<spdlog::sinks::stderr_color_sink_mt>();
  auto log = std::make_shared<spdlog::logger>("ticketd", std::move(sink));
  log->set_formatter(make_log_formatter(options.format));
  spdlog::set_default_logger(std::move(log));
  set_log_level(options.level);
}

void set_log_level(LogOptions::Level level) {
  constexpr spdlog::level::level_enum kLevels[] = {spdlog::level::debug, spdlog::level::info,
                                                   spdlog::level::warn, spdlog::level::err};
  spdlog::default_logger_raw()->set_level(kLevels[static_cast<std::size_t>(level)]);
}

Status print_result(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size() || std::fflush(stdout) != 0) {
    return Error{std::string("cannot write to standard output: ") + std::strerror(errno)};
  }
  return {};
}

Status print_secret(std::string_view text) {
  struct stat output {};
  const bool is_public_file = ::fstat(STDOUT_FILENO, &output) == 0 && S_ISREG(output.st_mode) &&
                              (output.st_mode & S_IRWXO) != 0;
  if (is_public_file && ::fchmod(STDOUT_FILENO, output.st_mode & ~mode_t{S_IRWXO}) != 0) {
    return Error{formatted(
        "cannot protect the output file from other users: {}. Write to a file of your own",
        std::strerror(errno))};
  }
  return print_result(text);
}

void print_error(std::string_view message) { print_note("ticketd: " + std::string(message)); }

int print(std::string_view result) {
  const Status printed = print_result(result);
  return printed ? server::kExitOk : fail(printed.error());
}

int fail(const std::string& message) {
  print_error(message);
  return server::kExitError;
}

int fail(const Error& error) { return fail(error.message); }

bool agrees(const std::string& question) {
  std::cerr << question << " [y/N] " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "y" || answer == "Y" || answer == "yes" || answer == "Yes";
}

int fail_usage(const std::string& message) {
  print_error(message);
  print_note("`ticketd --help` lists the commands, and `ticketd --help-all` the options.");
  return server::kExitUsage;
}

int fail_unchanged(const Error& error) { return fail("nothing was changed: " + error.message); }

Status ask_to_go_ahead(bool yes, const std::string& confirmation) {
  if (yes) return {};
  if (::isatty(STDIN_FILENO) == 0) {
    return Error{formatted("nothing was changed: add {} to confirm", confirmation)};
  }
  return agrees("\nContinue?") ? Status() : Error{"nothing was changed"};
}

void print_note(std::string_view message) { print_part(std::string(message) + "\n"); }

void print_part(std::string_view message) {
  // Write each line with a single call, so that lines of several processes in one file are not
  // mixed.
  std::string text(message);
  hide_secrets(text);
  std::fwrite(text.data(), 1, text.size(), stderr);
}

}  // namespace ticketd::cli
