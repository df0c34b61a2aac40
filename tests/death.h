// Checks that an action aborts its process.
#pragma once

#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <functional>
#include <string>

namespace ticketd {

struct Death {
  bool aborted = false;
  std::string output;
};

/// Runs `action` in a child process. Returns whether it aborted, and its standard error output.
inline Death run_in_child(const std::function<void()>& action) {
  int ends[2];
  REQUIRE(pipe(ends) == 0);
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    std::signal(SIGABRT, SIG_DFL);  // otherwise doctest reports the crash
    dup2(ends[1], STDERR_FILENO);
    close(ends[0]);
    close(ends[1]);
    action();
    _exit(0);
  }
  close(ends[1]);
  Death death;
  char buffer[4096];
  for (ssize_t count = 0; (count = read(ends[0], buffer, sizeof buffer)) > 0;) {
    death.output.append(buffer, static_cast<std::size_t>(count));
  }
  close(ends[0]);
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  death.aborted = WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT;
  return death;
}

inline void check_aborts_with(const std::function<void()>& action, const std::string& expected) {
  const Death death = run_in_child(action);
  CHECK(death.aborted);
  CHECK_MESSAGE(death.output.contains(expected), death.output);
}

}  // namespace ticketd
