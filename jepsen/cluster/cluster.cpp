#include "jepsen/cluster/cluster.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::jepsen {

namespace {

constexpr std::uint16_t kRaftPort = 9000, kHttpPort = 8000, kRedisPort = 7000,
                        kZookeeperPort = 2181;
constexpr std::chrono::milliseconds kPollInterval(10);

/// Returns a free port on the loopback. Adds a socket to `held` that keeps the port reserved until
/// all ports have been chosen.
std::uint16_t free_port(std::vector<Descriptor>& held) {
  held.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  ENSURE_EQ(::bind(held.back().get(), generic, size), 0);
  ENSURE_EQ(::getsockname(held.back().get(), generic, &size), 0);
  return ntohs(address.sin_port);
}

}  // namespace

std::string file_text(const std::filesystem::path& path, std::uint64_t offset) {
  std::ostringstream text;
  text << std::ifstream(path).seekg(static_cast<std::streamoff>(offset)).rdbuf();
  return std::move(text).str();
}

bool wait_until(std::chrono::nanoseconds timeout, const std::function<bool()>& ready) {
  const auto deadline = Cluster::Clock::now() + timeout;
  while (!ready()) {
    if (Cluster::Clock::now() >= deadline) return false;
    std::this_thread::sleep_for(kPollInterval);
  }
  return true;
}

Cluster::Cluster(ClusterOptions options, const Network* network)
    : options_(std::move(options)), network_(network), nodes_(options_.nodes) {
  ENSURE(network == nullptr || network->size() > nodes_.size());
  // The shim compares paths literally, so symbolic links must be resolved.
  options_.directory = std::filesystem::canonical(options_.directory);
  std::vector<Descriptor> held;
  for (std::uint32_t number = 1; number <= size(); ++number) {
    Node& here = node(number);
    here.address = network ? network->address(number) : "127.0.0.1";
    here.raft_port = network ? kRaftPort : free_port(held);
    here.http_port = network ? kHttpPort : free_port(held);
    here.redis_port = network ? kRedisPort : free_port(held);
    if (options_.zookeeper) here.zookeeper_port = network ? kZookeeperPort : free_port(held);
  }
}

Cluster::Node& Cluster::node(std::uint32_t number) {
  ENSURE(number >= 1 && number <= size());
  return nodes_[number - 1];
}

const Cluster::Node& Cluster::node(std::uint32_t number) const {
  ENSURE(number >= 1 && number <= size());
  return nodes_[number - 1];
}

Address Cluster::http(std::uint32_t number) const {
  return {node(number).address, node(number).http_port};
}

Address Cluster::redis(std::uint32_t number) const {
  return {node(number).address, node(number).redis_port};
}

Address Cluster::zookeeper(std::uint32_t number) const {
  ENSURE(options_.zookeeper);
  return {node(number).address, node(number).zookeeper_port};
}

Address Cluster::peer(std::uint32_t number) const {
  return {node(number).address, node(number).raft_port};
}

std::vector<Address> Cluster::http_addresses() const {
  std::vector<Address> addresses;
  for (std::uint32_t number = 1; number <= size(); ++number) addresses.push_back(http(number));
  return addresses;
}

std::vector<Address> Cluster::redis_addresses() const {
  std::vector<Address> addresses;
  for (std::uint32_t number = 1; number <= size(); ++number) addresses.push_back(redis(number));
  return addresses;
}

std::vector<Address> Cluster::zookeeper_addresses() const {
  std::vector<Address> addresses;
  for (std::uint32_t number = 1; number <= size(); ++number) addresses.push_back(zookeeper(number));
  return addresses;
}

std::filesystem::path Cluster::data(std::uint32_t number) const {
  return options_.directory / (formatted("node{}", number));
}

std::filesystem::path Cluster::log(std::uint32_t number) const {
  return options_.directory / (formatted("node{}.log", number));
}

Status Cluster::make_security() {
  std::vector<std::string> hosts;
  for (const Node& each : nodes_) hosts.push_back(each.address);
  auto made = Security::create(options_.directory, hosts);
  if (!made.ok()) return made.error();
  security_.emplace(std::move(*made));
  return {};
}

Status Cluster::make_access() {
  const auto made = command({"token", kUser}, std::chrono::seconds(10));
  if (!made.ok()) return made.error();
  std::istringstream words(made->output);
  std::string name, digest;
  words >> token_ >> name >> digest;
  const std::filesystem::path file = options_.directory / "access";
  std::ofstream out(file);
  out << name << " " << digest;
  for (const std::string& permission : options_.permissions) out << " " << permission;
  out << "\n";
  out.close();
  if (!out || digest.empty())
    return Error{formatted("cannot create {}: {}", file.string(), made->output)};
  options_.options.insert(options_.options.end(), {"--access", file.string()});
  return {};
}

Status Cluster::set_peer_tls(tls::Mode mode) {
  if (!security_ || security_->peer_tls() == mode) return {};
  if (options_.access) return Error{"nodes with an access file need TLS between them"};
  if (Status written = security_->set_peer_tls(mode); !written.ok()) return written;
  for (Node& each : nodes_) {
    if (each.process) each.process->signal(SIGHUP);
  }
  return {};
}

Status Cluster::bootstrap(Duration timeout) {
  if (options_.tls) {
    if (Status made = make_security(); !made.ok()) return made;
  }
  if (options_.access) {
    if (Status made = make_access(); !made.ok()) return made;
  }
  const auto deadline = Clock::now() + timeout;
  for (std::uint32_t number = 1; number <= size(); ++number) {
    Status done = number == 1 ? run(1, options_.first_start) : join(number, 1);
    if (!done.ok()) return done;
    if (Status became = wait_voters(number, deadline); !became.ok()) {
      return Error{formatted("node {} did not become a voter: {}; see {}", number,
                             became.error().message, log(number).string())};
    }
  }
  return wait_all_voters(timeout);
}

Status Cluster::start(std::uint32_t number, const std::vector<std::string>& more,
                      const std::filesystem::path& log) {
  std::vector<std::string> arguments = node(number).joining;
  arguments.insert(arguments.end(), more.begin(), more.end());
  return run(number, std::move(arguments), log);
}

Status Cluster::join(std::uint32_t number, std::uint32_t contact,
                     const std::vector<std::string>& more) {
  std::vector<std::string>& joining = node(number).joining;
  joining = {"join", to_string(peer(contact)), "--id", std::to_string(number)};
  joining.insert(joining.end(), more.begin(), more.end());
  node(number).removal_requested = false;
  return run(number, joining);
}

bool Cluster::remove(std::uint32_t number, Duration timeout) {
  node(number).removal_requested = true;
  const auto done =
      command({"remove", std::to_string(number), "--peer", to_string(peer(number))}, timeout);
  return done.ok() && done->ending == Ending{};
}

bool Cluster::leave(std::uint32_t number, Duration timeout) {
  node(number).removal_requested = true;
  const auto done =
      command({"leave", "--path", data(number).string(), "--host", node(number).address,
               "--raft-port", std::to_string(node(number).raft_port)},
              timeout);
  return done.ok() && done->ending == Ending{};
}

bool Cluster::removal_requested(std::uint32_t number) const {
  return node(number).removal_requested;
}

void Cluster::wipe(std::uint32_t number) {
  kill(number);
  std::filesystem::remove_all(data(number));
  if (NodeShim* const node_shim = shim(number)) node_shim->forget();
}

Status Cluster::wait_all_voters(Duration timeout) {
  if (Status became = wait_voters(size(), Clock::now() + timeout); !became.ok()) {
    return Error{"not all nodes became voters again: " + became.error().message};
  }
  for (Node& each : nodes_) each.joining.clear();
  return {};
}

Status Cluster::run(std::uint32_t number, std::vector<std::string> arguments,
                    const std::filesystem::path& log) {
  ENSURE(!running(number));
  Node& here = node(number);
  Launch launch;
  launch.command = std::move(arguments);
  launch.command.insert(launch.command.begin(), options_.program.string());
  for (const std::string& argument :
       {std::string("--path"), data(number).string(), std::string("--host"), here.address,
        std::string("--raft-port"), std::to_string(here.raft_port), std::string("--http-port"),
        std::to_string(here.http_port), std::string("--redis-port"),
        std::to_string(here.redis_port)}) {
    launch.command.push_back(argument);
  }
  // Only this run can reach its network.
  if (network_ && !options_.access) launch.command.emplace_back("--open-access");
  if (options_.zookeeper) {
    launch.command.insert(launch.command.end(),
                          {"--zookeeper-port", std::to_string(here.zookeeper_port)});
  }
  launch.command.insert(launch.command.end(), options_.options.begin(), options_.options.end());
  if (security_) launch.environment.push_back(security_->environment());
  if (!options_.shim.empty()) {
    if (Status made = make_shim(number); !made.ok()) return made;
    const auto preload = here.shim->environment();
    launch.environment.insert(launch.environment.end(), preload.begin(), preload.end());
  }
  launch.log = log.empty() ? this->log(number) : log;
  launch.network_namespace = network_ ? network_->namespace_of(number) : -1;
  auto process = Process::start(launch);
  if (!process.ok()) return process.error();
  here.process.emplace(std::move(*process));
  here.started = Clock::now();
  here.ending.reset();
  here.paused = false;
  return {};
}

Status Cluster::make_shim(std::uint32_t number) {
  std::unique_ptr<NodeShim>& node_shim = node(number).shim;
  if (node_shim) return {};
  const std::string name = formatted("node{}.shim", number);
  auto made = NodeShim::create(options_.shim, options_.directory / name, data(number));
  if (!made.ok()) return made.error();
  node_shim = std::move(*made);
  return {};
}

void Cluster::kill(std::uint32_t number) {
  Node& here = node(number);
  if (!here.process) return;
  here.ending = here.process->kill();
  here.process.reset();
  here.paused = false;
}

std::optional<Ending> Cluster::stop(std::uint32_t number, Duration timeout) {
  if (!running(number)) return std::nullopt;
  resume(number);
  Node& here = node(number);
  here.process->signal(SIGTERM);
  here.process->wait(timeout);
  kill(number);
  return here.ending;
}

void Cluster::pause(std::uint32_t number) {
  if (!running(number)) return;
  node(number).process->signal(SIGSTOP);
  node(number).paused = true;
}

void Cluster::resume(std::uint32_t number) {
  if (!node(number).paused) return;
  node(number).process->signal(SIGCONT);
  node(number).paused = false;
}

bool Cluster::running(std::uint32_t number) {
  Node& here = node(number);
  if (here.process && !here.process->running()) kill(number);
  return here.process.has_value();
}

bool Cluster::running_since(std::uint32_t number, Clock::time_point moment) {
  return running(number) && node(number).started < moment;
}

bool Cluster::paused(std::uint32_t number) const { return node(number).paused; }

std::optional<Ending> Cluster::ending(std::uint32_t number) const { return node(number).ending; }

std::optional<NodeStatus> Cluster::status(std::uint32_t number, Duration timeout) {
  if (!running(number) || paused(number)) return std::nullopt;
  const auto done = command({"status", "-o", "json", "--peer", to_string(peer(number))}, timeout);
  return done.ok() && done->ending == Ending{} ? parse_status(done->output) : std::nullopt;
}

bool Cluster::wait_responsive(std::uint32_t number, Duration timeout) {
  const auto deadline = Clock::now() + timeout;
  while (running(number) && Clock::now() < deadline) {
    if (status(number)) return true;
    std::this_thread::sleep_for(kPollInterval);
  }
  return false;
}

std::uint32_t Cluster::leader(Duration timeout) {
  std::uint32_t leader = 0;
  std::uint64_t newest = 0;
  for (std::uint32_t number = 1; number <= size(); ++number) {
    const auto answer = status(number, timeout);
    if (!answer || !answer->leads || answer->term <= newest) continue;
    leader = number;
    newest = answer->term;
  }
  return leader;
}

Result<Cluster::CommandResult> Cluster::command(const std::vector<std::string>& arguments,
                                                Duration timeout) {
  const std::filesystem::path output = options_.directory / "command.out";
  std::filesystem::remove(output);
  Launch launch;
  launch.command = arguments;
  launch.command.insert(launch.command.begin(), options_.program.string());
  if (security_) launch.environment.push_back(security_->environment());
  launch.log = output;
  launch.network_namespace = network_ ? network_->namespace_of(kClientHost) : -1;
  auto process = Process::start(launch);
  if (!process.ok()) return process.error();
  CommandResult result;
  result.ending = process->wait(timeout);
  process->kill();
  result.output = file_text(output);
  std::filesystem::remove(output);
  return result;
}

Status Cluster::wait_voters(std::uint32_t count, Clock::time_point deadline) {
  std::string wrong;
  const auto arrived = [&] {
    wrong = membership_error(count);
    return wrong.empty();
  };
  if (wait_until(deadline - Clock::now(), arrived)) return {};
  return Error{wrong};
}

std::string Cluster::membership_error(std::uint32_t count) {
  std::vector<MemberStatus> processes;
  std::optional<NodeStatus> leader;
  for (std::uint32_t number = 1; number <= size(); ++number) {
    auto answer = status(number);
    if (!answer) continue;
    processes.push_back({answer->id, answer->incarnation, true});
    if (answer->leads && (!leader || answer->term > leader->term)) leader = std::move(answer);
  }
  if (processes.size() != count) {
    return formatted("{} of {} nodes answer", processes.size(), count);
  }
  return leader ? difference(leader->members, processes) : "there is no leader";
}

Status Cluster::wait_converged(Duration timeout) {
  std::string seen;
  const auto equal = [&] {
    seen.clear();
    std::optional<NodeStatus> first;
    bool same = true;
    for (std::uint32_t number = 1; number <= size(); ++number) {
      const auto answer = status(number);
      seen += formatted("node {}: ", number);
      seen += answer ? formatted("{} {}; ", answer->applied_index, answer->digest) : "no answer; ";
      if (!first) first = answer;
      same = same && answer && answer->applied_index == first->applied_index &&
             answer->digest == first->digest;
    }
    return same;
  };
  if (wait_until(timeout, equal)) return {};
  return Error{"the nodes did not converge: " + seen};
}

}  // namespace ticketd::jepsen
