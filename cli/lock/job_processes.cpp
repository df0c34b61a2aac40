#include "cli/lock/job_processes.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

namespace ticketd::cli {
namespace {

bool is_watchdog(pid_t process) { return status_field(process, "Name") == kWatchdogName; }

/// Appends the descendants, parents first. The job of a nested `ticketd lock` is left to its own
/// watchdog, unless `with_nested` is set.
std::vector<pid_t> with_descendants(std::vector<pid_t> processes, bool with_nested = false) {
  for (std::size_t i = 0; i < processes.size(); ++i) {
    for (const pid_t child : children_of(processes[i])) {
      if (with_nested || !is_watchdog(child)) processes.push_back(child);
    }
  }
  return processes;
}

/// Lists the job's processes. A walk may miss a process whose parent or sibling exits meanwhile, so
/// this walks until it finds nothing new, but not forever.
std::vector<pid_t> processes_of(const JobProcesses& job, bool with_nested = false) {
  constexpr int kWalksMax = 10;
  std::vector<pid_t> processes;
  std::set<pid_t> listed;
  for (int walk = 0; walk < kWalksMax; ++walk) {
    const std::size_t before = processes.size();
    for (const pid_t process : with_descendants(job.roots(), with_nested)) {
      if (listed.insert(process).second) processes.push_back(process);
    }
    if (processes.size() == before) break;
  }
  return processes;
}

std::set<pid_t> sessions_of(const std::vector<pid_t>& processes) {
  std::set<pid_t> sessions;
  for (const pid_t process : processes) sessions.insert(::getsid(process));
  return sessions;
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

bool is_in_job_of(pid_t holder) {
  const auto parent_of = [](pid_t each) { return std::atoi(status_field(each, "PPid").c_str()); };
  for (pid_t child = ::getpid(), parent = ::getppid(); parent > 0;) {
    const pid_t next = parent_of(parent);
    if (next == holder && is_watchdog(parent)) {
      // The command is the watchdog's first child.
      const std::vector<pid_t> children = children_of(parent);
      return ::getsid(child) == ::getsid(holder) || (!children.empty() && children[0] == child);
    }
    child = parent;
    parent = next;
  }
  return false;
}

std::vector<pid_t> JobProcesses::roots() const {
  std::vector<pid_t> children = children_of(::getpid());
  std::erase_if(children, [this](pid_t child) {
    return child == command || daemons.contains(child) ||
           std::ranges::count(other_children, child) > 0;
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
    const pid_t session = ::getsid(root);
    const std::string leader = status_field(session, "State");
    const bool is_left_over = lasting.contains(session) && (leader.empty() || leader[0] == 'Z');
    const bool is_member = root == command || claimed.contains(session) || is_left_over;
    (is_member ? members : orphans).push_back(root);
  }
  if (orphans.empty()) return found;
  const std::set<pid_t> used = sessions_of(with_descendants(members));
  for (const pid_t orphan : orphans) {
    if (!used.contains(::getsid(orphan))) found.insert(orphan);
  }
  return found;
}

void JobProcesses::claim() { claimed.merge(sessions_of(processes_of(*this))); }

void JobProcesses::signal(int number, pid_t skipped) {
  for (const pid_t process : processes_of(*this, number == SIGKILL)) {
    claimed.insert(::getsid(process));
    if (::getpgid(process) != skipped) ::kill(process, number);
    ::kill(process, SIGCONT);  // a stopped process cannot handle the signal
  }
}

void JobProcesses::survey() {
  lasting = std::exchange(surveyed, sessions_of(with_descendants(roots())));
  std::erase_if(lasting, [this](pid_t session) { return !surveyed.contains(session); });
}

}  // namespace ticketd::cli
