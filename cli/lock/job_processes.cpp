#include "cli/lock/job_processes.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <utility>

#include "base/text/format.h"

namespace ticketd::cli {
namespace {

/// Returns the value of a line "NAME:\tVALUE" in a file, or an empty string.
std::string field_in(const std::string& path, std::string_view name) {
  const std::string label = std::string(name) + ":\t";
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(label)) return line.substr(label.size());
  }
  return "";
}

/// Returns the ids of /proc/`entry` in nested PID namespaces. The first is its id in /proc.
std::vector<pid_t> ids_of(const std::string& entry) {
  std::istringstream ids(field_in("/proc/" + entry + "/status", "NSpid"));
  return {std::istream_iterator<pid_t>(ids), std::istream_iterator<pid_t>()};
}

/// Returns how many levels our PID namespace lies below the one that /proc shows: 0, except in a
/// sandbox without its own /proc. Returns nullopt if /proc does not show this process at all.
std::optional<std::size_t> namespace_depth() {
  static const auto kDepth = []() -> std::optional<std::size_t> {
    if (::access("/proc/self/status", R_OK) != 0) return std::nullopt;
    const std::vector<pid_t> ids = ids_of("self");
    return ids.empty() ? 0 : ids.size() - 1;
  }();
  return kDepth;
}

/// Returns the directory of a process in /proc, or one that does not exist.
std::string directory_of(pid_t process) {
  if (namespace_depth() == 0) return formatted("/proc/{}", process);
  // The description of a pidfd has the id by which /proc knows the process.
  const int handle = static_cast<int>(::syscall(SYS_pidfd_open, process, 0));
  const std::string id = field_in(formatted("/proc/self/fdinfo/{}", handle), "Pid");
  if (handle >= 0) ::close(handle);
  return "/proc/" + (id.empty() ? "0" : id);
}

/// Translates the id that /proc gives to a descendant or an ancestor of this process. Returns 0 if
/// that process is gone, or is outside our PID namespace.
pid_t from_proc(pid_t listed) {
  const std::optional<std::size_t> depth = namespace_depth();
  if (depth == 0) return listed;
  const std::vector<pid_t> ids = ids_of(std::to_string(listed));
  return depth && *depth < ids.size() ? ids[*depth] : 0;
}

pid_t parent_of(pid_t process) {
  return from_proc(std::atoi(status_field(process, "PPid").c_str()));
}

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
  return field_in(directory_of(process) + "/status", name);
}

std::vector<pid_t> children_of(pid_t process) {
  std::vector<pid_t> children;
  std::error_code failed;
  const std::string threads = directory_of(process) + "/task";
  for (std::filesystem::directory_iterator at(threads, failed), end; at != end;
       at.increment(failed)) {
    std::ifstream list(at->path() / "children");
    for (pid_t listed = 0; list >> listed;) {
      if (const pid_t child = from_proc(listed); child > 0) children.push_back(child);
    }
  }
  return children;
}

bool can_list_children() {
  return !status_field(::getpid(), "Name").empty() &&
         ::access("/proc/thread-self/children", R_OK) == 0;
}

bool is_in_job_of(pid_t holder) {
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

void JobProcesses::signal(int number, std::optional<pid_t> skipped) {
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
