#include "cli/job_processes.h"

#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace ticketd::cli {
namespace {

bool has_variable(const std::filesystem::path& process, const std::string& variable) {
  std::ifstream environment(process / "environ");
  for (std::string each; std::getline(environment, each, '\0');) {
    if (each == variable) return true;
  }
  return false;
}

}  // namespace

bool JobProcesses::signal(int number) const {
  // Signal the group first, because reading /proc can block.
  bool has_any = ::kill(-group, number) == 0 || errno != ESRCH;
  std::error_code failed;
  for (std::filesystem::directory_iterator at("/proc", failed), end; at != end;
       at.increment(failed)) {
    const pid_t id = std::atoi(at->path().filename().c_str());
    if (id <= 0 || ::getsid(id) != session || ::getpgid(id) == group) continue;
    if (has_variable(at->path(), mark)) has_any = ::kill(id, number) == 0 || has_any;
  }
  return has_any;
}

}  // namespace ticketd::cli
