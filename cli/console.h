// Output of commands: results go to standard output, and everything else to standard error.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/options/log_options.h"

namespace ticketd::cli {

/// Reserves descriptors 0 to 2 if they were closed at startup, so that no file is mistaken for a
/// standard stream. I/O on a reserved descriptor still fails. Call this before opening any file.
void open_missing_streams();

/// Sets up the process's log: spdlog's default logger on standard error.
void set_up_log(const LogOptions& options);
/// Sets the log level of a running process. Thread-safe.
void set_log_level(LogOptions::Level level);

/// Writes a result to standard output. Check for errors: if the output is lost, the command must
/// not exit with 0.
Status print_result(std::string_view text);
/// Like print_result(). If the output is a file, first removes the rights of other users. Its group
/// keeps its rights, because a node may read the file as a member of that group.
Status print_secret(std::string_view text);

/// Prints "ticketd: MESSAGE" to standard error.
void print_error(std::string_view message);

/// Each of these functions prints the result or the error of a command, and returns the exit code.
int print(std::string_view result);
int fail(const std::string& message);
int fail(const Error& error);

/// Like fail(), for a wrong command line.
int fail_usage(const std::string& message);
/// Like fail(), and says that nothing was changed.
int fail_unchanged(const Error& error);

/// Asks the question on the terminal. Returns true if the answer is y or yes.
bool agrees(const std::string& question);
/// Asks for confirmation on the terminal before a change that cannot be undone. If `yes` is true,
/// succeeds without asking. Without a terminal, fails unless `yes` is true. The error says that
/// nothing was changed, and tells the user to add the options in `confirmation`.
Status ask_to_go_ahead(bool yes, const std::string& confirmation);

/// Like print_error(), without the program's name. For progress and advice.
void print_note(std::string_view message);
/// Like print_note(), without a newline.
void print_part(std::string_view message);

}  // namespace ticketd::cli
