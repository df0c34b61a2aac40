#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "base/text/format.h"
#include "jepsen/nemesis/choose.h"
#include "jepsen/nemesis/nemeses.h"

namespace ticketd::jepsen {

namespace {

std::filesystem::path pipe_of(const Cluster& cluster, std::uint32_t node) {
  return cluster.log(node).string() + ".pipe";
}

/// Creates a named pipe that is already full. Writers block as long as the returned descriptor is
/// open.
Result<Descriptor> make_full_pipe(const std::filesystem::path& path) {
  Descriptor both;
  if (::mkfifo(path.c_str(), 0600) == 0) {
    both = Descriptor(::open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  }
  if (!both) return Error{formatted("cannot create {}: {}", path.string(), std::strerror(errno))};
  while (::write(both.get(), "\n", 1) == 1) {
  }
  return both;
}

}  // namespace

std::string stall_log(FaultContext& context) {
  Cluster& cluster = context.cluster;
  const std::uint32_t node = random_node(context).front();
  if (!stop_cleanly(context, node)) return node_names({node}) + ", which did not exit cleanly";
  auto pipe = make_full_pipe(pipe_of(cluster, node));
  if (!pipe.ok()) return node_names({node}) + ": " + pipe.error().message;
  // If the start fails, heal() tries again and reports the error.
  if (!cluster.start(node, {}, pipe_of(cluster, node)).ok()) return "a node failed to restart";
  context.stalled_logs.emplace(node, std::move(*pipe));
  return node_names({node});
}

Status check_stalled_logs(FaultContext& context, std::vector<std::string>& failures) {
  Cluster& cluster = context.cluster;
  for (const auto& [node, pipe] : std::exchange(context.stalled_logs, {})) {
    const std::string who = formatted("node {}", node);
    if (!cluster.wait_responsive(node)) {
      failures.push_back(who + " does not serve requests while its logging is blocked");
    } else if (cluster.stop(node) != Ending{}) {
      failures.push_back(who + " does not stop cleanly while its logging is blocked");
    }
    cluster.kill(node);
    std::filesystem::remove(pipe_of(cluster, node));
    if (Status started = cluster.start(node); !started.ok()) return started;
  }
  return {};
}

}  // namespace ticketd::jepsen
