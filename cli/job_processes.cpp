#include "cli/job_processes.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace ticketd::cli {
namespace {

std::vector<pid_t> with_descendants(std::vector<pid_t> processes) {
  for (std::size_t i = 0; i < processes.size(); ++i) {
    for (const pid_t child : children_of(processes[i])) processes.push_back(child);
  }
  return processes;
}

}  // namespace

std::string status_field(pid_t process, std::string_view name) {
  const std::string label = std::string(name) + ":\t";
  std::ifstream status("/proc/" + std::to_string(process) + "/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with(label)) return line.substr(label.size());
  }
  return "";
}

std::vector<pid_t> children_of(pid_t process) {
  std::vector<pid_t> children;
  std::error_code failed;
  const std::string threads = "/proc/" + std::to_string(process) + "/task";
  for (std::filesystem::directory_iterator at(threads, failed), end; at != end;
       at.increment(failed)) {
    std::ifstream list(at->path() / "children");
    for (pid_t child = 0; list >> child;) children.push_back(child);
  }
  return children;
}

std::optional<bool> is_in_job_of(pid_t holder) {
  const auto parent_of = [](pid_t each) { return std::atoi(status_field(each, "PPid").c_str()); };
  for (pid_t child = ::getpid(), parent = ::getppid(); parent > 0;) {
    const pid_t next = parent_of(parent);
    if (next == holder && status_field(parent, "Name") == kWatchdogName) {
      return ::getsid(child) == ::getsid(holder);
    }
    child = parent;
    parent = next;
  }
  return std::nullopt;
}

std::vector<pid_t> JobProcesses::roots() const {
  std::vector<pid_t> children = children_of(::getpid());
  std::erase_if(children, [this](pid_t child) {
    return child == command || daemons.contains(child) || std::ranges::count(strangers, child) > 0;
  });
  if (command != 0) children.insert(children.begin(), command);
  return children;
}

std::set<pid_t> JobProcesses::find_daemons() const {
  std::set<pid_t> found;
  for (const pid_t child : children_of(::getpid())) {
    if (daemons.contains(child)) found.insert(child);
  }
  std::vector<pid_t> members;
  std::vector<pid_t> orphans;
  for (const pid_t root : roots()) {
    (root == command || sessions.contains(::getsid(root)) ? members : orphans).push_back(root);
  }
  if (orphans.empty()) return found;
  std::set<pid_t> used;
  for (const pid_t member : with_descendants(members)) used.insert(::getsid(member));
  for (const pid_t orphan : orphans) {
    if (!used.contains(::getsid(orphan))) found.insert(orphan);
  }
  return found;
}

std::vector<pid_t> JobProcesses::claim() {
  std::vector<pid_t> processes = with_descendants(roots());
  for (const pid_t process : processes) sessions.insert(::getsid(process));
  return processes;
}

}  // namespace ticketd::cli
