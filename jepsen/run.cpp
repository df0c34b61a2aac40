#include "jepsen/run.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "jepsen/availability.h"
#include "jepsen/clients.h"
#include "jepsen/history/fault_window.h"
#include "jepsen/nemesis/choose.h"
#include "jepsen/plugin.h"

namespace ticketd::jepsen {

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::chrono::seconds kPatience(30);

/// The clients of each service that takes part in the run.
using AllClients = std::vector<std::unique_ptr<Clients>>;

Tally total_tally(const AllClients& clients) {
  Tally total;
  for (const auto& each : clients) {
    const Tally more = each->tally();
    total.ok += more.ok;
    total.failed += more.failed;
    total.unknown += more.unknown;
  }
  return total;
}

/// Prints a progress line every second.
class Progress {
 public:
  Progress(const AllClients& clients, Clock::time_point end) : clients_(clients), end_(end) {}

  /// Sleeps until `moment`, and prints progress lines in the meantime.
  void wait_until(Clock::time_point moment, const std::string& fault) {
    while (Clock::now() < moment) {
      std::this_thread::sleep_until(std::min(moment, next_));
      const auto now = Clock::now();
      if (now < next_) continue;
      print(fault, now);
      next_ = now + std::chrono::seconds(1);
      for (const auto& each : clients_) each->flush();
    }
  }

 private:
  void print(const std::string& fault, Clock::time_point moment) {
    const Tally now = total_tally(clients_);
    // More than a second may have passed, because injecting and healing a fault can take a while.
    const double passed_s = std::chrono::duration<double>(moment - printed_).count();
    const auto rate = [&](std::uint64_t before, std::uint64_t after) {
      return static_cast<double>(after - before) / passed_s;
    };
    const double left_s = std::chrono::duration<double>(end_ - moment).count();
    std::printf("%5.0f s left  %6.0f ok/s  %5.0f failed/s  %6llu unknown in total  %s\n",
                std::max(0.0, left_s), rate(before_.ok, now.ok), rate(before_.failed, now.failed),
                static_cast<unsigned long long>(now.unknown), fault.c_str());
    before_ = now;
    printed_ = moment;
  }

  const AllClients& clients_;
  const Clock::time_point end_;
  Clock::time_point printed_ = Clock::now(), next_ = printed_ + std::chrono::seconds(1);
  Tally before_;
};

const Nemesis& next_nemesis(const RunOptions& options, std::size_t injected, Random& random) {
  const std::size_t count = options.nemeses.size();
  return *options.nemeses[options.in_turn ? injected % count
                                          : static_cast<std::size_t>(random.below(count))];
}

/// Heals all faults, and records what the nodes did wrong.
Status heal_nodes(FaultContext& context, RunResult& result, const std::function<void()>& healed) {
  std::vector<std::string> failures;
  Status done = heal(context, failures, healed);
  result.add_failures(kNodesSubject, failures);
  return done;
}

/// Injects and heals one fault after another. After each fault, pauses long enough for the cluster
/// to recover. RunOptions::in_turn shortens faults and pauses, so that every fault gets its turn.
Status inject_faults(const ClientSetup& setup, FaultContext& context, const AllClients& clients,
                     RunResult& result) {
  const RunOptions& options = setup.options;
  const Clock::time_point end = Clock::now() + options.time;
  Progress progress(clients, end);
  const auto timeouts = [&](unsigned low, unsigned high) {
    return Clock::now() +
           options.election_timeout * static_cast<int>(context.random.between(low, high));
  };
  const auto record = [&](const std::string& event, const std::string& what) {
    for (const auto& each : clients) each->fault(event, what);
  };
  Probes probes(setup);
  const auto calm_until = [&](Clock::time_point moment, const std::string& what) {
    const auto begin = probes.now();
    progress.wait_until(moment, what);
    probes.wait_served(all_nodes(context));
    probes.add({what, begin, probes.now(), all_nodes(context)});
  };
  calm_until(timeouts(2, 4), "calm");
  const std::size_t due = options.in_turn ? options.nemeses.size() : 0;
  std::size_t injected = 0;
  for (; !options.nemeses.empty() && (injected < due || Clock::now() < end); ++injected) {
    const Nemesis& nemesis = next_nemesis(options, injected, context.random);
    const std::string name(nemesis.name);
    record(std::string(kBeginFault) + name, "");
    const auto begin = probes.now();
    const std::string what = nemesis.inject(context);
    const Nodes well = well_nodes(context, nemesis, setup.begin + begin);
    record(name, what);
    const std::string turn = injected < due ? formatted(" ({} of {})", injected + 1, due) : "";
    progress.wait_until(timeouts(1, options.in_turn ? 4 : 8),
                        name + ": " + without_details(what) + turn);
    probes.wait_served(well);
    const auto healed = [&] { record(std::string(kHealedFault) + name, what); };
    if (Status done = heal_nodes(context, result, healed); !done.ok()) return done;
    probes.add({formatted("{} of {}", name, what), begin, probes.now(), well});
    const std::string outcome = std::exchange(context.outcome, {});
    if (!outcome.empty()) record(std::string(kOutcomeEvent), outcome);
    record(std::string(kEndFault) + name, what);
    calm_until(options.in_turn ? timeouts(2, 3) : timeouts(4, 10),
               outcome.empty() ? "calm" : "calm; the node " + outcome);
  }
  calm_until(end, "calm");
  result.rate(kAvailabilitySubject, Rating::kValid,
              quantity(injected, "fault") + ", with a client at each node");
  result.add_failures(kAvailabilitySubject, probes.outages());
  return heal_nodes(context, result, [] {});
}

/// Creates the virtual network. Returns null if the run uses the loopback interface.
Result<std::unique_ptr<Network>> make_network(const RunOptions& options) {
  if (options.loopback) return std::unique_ptr<Network>();
  const Status allowed = allow_namespaces();
  auto network = allowed.ok() ? Network::create(options.nodes + std::size_t{1}, options.seed)
                              : allowed.error();
  if (network.ok()) return network;
  return Error{network.error().message +
               "\n--network loopback runs without virtual hosts, but cannot inject network faults"};
}

ClusterOptions cluster_options(const RunOptions& options, const Plugins& plugins) {
  ClusterOptions result;
  result.program = options.program;
  result.directory = options.directory;
  result.nodes = options.nodes;
  result.tls = options.tls;
  result.access = options.access;
  result.permissions = {"observe"};  // for faults that watch the status
  const auto timeout_ms = options.election_timeout.count();
  result.options = {"--election-timeout", std::to_string(timeout_ms), "--heartbeat",
                    std::to_string(std::max<long>(1, timeout_ms / 10)), "--verify-interval", "1s"};
  for (const auto& plugin : plugins) plugin->configure(options, result);
  if (std::ranges::any_of(options.nemeses, &Nemesis::needs_shim)) result.shim = options.shim;
  return result;
}

/// Imports sequences with long names until enough of the database is in use.
Status fill_database(const RunOptions& options, Cluster& cluster) {
  const std::string list = options.directory / "filling.tsv";
  for (std::uint64_t name = 0;;) {
    const auto status = cluster.status(1, kPatience);
    if (status && status->used_percent >= options.fill_percent) return {};
    std::ofstream file(list);
    for (int line = 0; line < 2000; ++line) file << std::string(200, 'i') << name++ << "\t1\n";
    file.close();
    const auto done =
        cluster.command({"import", list, "--peer", to_string(cluster.peer(1))}, kPatience);
    if (!done.ok()) return done.error();
    if (done->ending != Ending{}) return Error{"cannot fill the database: " + done->output};
  }
}

/// Compares the nodes, stops them, and verifies their data.
void verify_nodes(Cluster& cluster, RunResult& result) {
  std::vector<std::string> failures;
  if (Status equal = cluster.wait_converged(kPatience); !equal.ok()) {
    failures.push_back(equal.error().message);
  }
  for (std::uint32_t node = 1; node <= cluster.size(); ++node) {
    cluster.stop(node);
    const auto done = cluster.command({"verify", "--path", cluster.data(node)}, kPatience);
    if (done.ok() && done->ending == Ending{}) continue;
    failures.push_back(formatted("{} is not intact at the end: {}", node_names({node}),
                                 done.ok() ? done->output : done.error().message));
  }
  result.rate(kNodesSubject, Rating::kValid,
              quantity(cluster.size(), "node") + ", compared and verified at the end");
  result.add_failures(kNodesSubject, failures);
}

/// Starts the first plug-in's clients last, so that their load does not delay the setup of the
/// others.
Result<AllClients> start_clients(const Plugins& plugins, const ClientSetup& setup) {
  AllClients clients;
  for (const auto& plugin : plugins) {
    if (auto made = plugin->make_clients(setup)) clients.push_back(std::move(made));
  }
  for (auto each = clients.rbegin(); each != clients.rend(); ++each) {
    if (Status started = (*each)->start(kPatience); !started.ok()) return started.error();
  }
  return clients;
}

}  // namespace

bool can_create_hosts() {
  const pid_t child = ::fork();  // a process cannot leave a user namespace again
  if (child == 0) {
    const Status allowed = allow_namespaces();
    const auto host = allowed.ok() ? Network::create(1, 1) : allowed.error();
    if (!host.ok())
      ::dprintf(STDOUT_FILENO, "no virtual hosts: %s\n", host.error().message.c_str());
    ::_exit(host.ok() ? 0 : 1);
  }
  int status = 1;
  return child > 0 && ::waitpid(child, &status, 0) == child && status == 0;
}

Result<RunResult> run(const RunOptions& options, const Plugins& plugins) {
  auto network = make_network(options);
  if (!network.ok()) return network.error();
  std::error_code error;
  if (!std::filesystem::create_directories(options.directory, error)) {
    return Error{formatted("cannot create {}: {}", options.directory.string(),
                           error ? error.message() : "it already exists")};
  }
  std::printf("starting %s\n", quantity(options.nodes, "node").c_str());
  Cluster cluster(cluster_options(options, plugins), network->get());
  if (Status begun = cluster.bootstrap(kPatience); !begun.ok()) return begun.error();
  if (Status filled = fill_database(options, cluster); !filled.ok()) return filled.error();

  const auto enter_network = [&network] {
    return *network ? (*network)->enter(Cluster::kClientHost) : Status();
  };
  const ClientSetup setup{options, cluster, enter_network, Clock::now()};
  const auto started = start_clients(plugins, setup);
  if (!started.ok()) return started.error();
  const AllClients& clients = *started;
  const auto cut_clients = [&clients](double share) {
    for (const auto& each : clients) each->cut(share);
  };
  Random random(options.seed);
  FaultContext context{cluster, network->get(), cut_clients, random};
  context.election_timeout = options.election_timeout;
  RunResult result;
  for (const auto& plugin : plugins) result.judgment(plugin->subject());
  result.judgment(kAvailabilitySubject);
  if (Status done = inject_faults(setup, context, clients, result); !done.ok()) {
    return done.error();
  }

  std::printf("checking the nodes and the histories\n");
  for (const auto& each : clients) each->wind_down();
  for (const auto& each : clients) result.add_failures(each->subject(), each->finish(kPatience));
  if (Status healed = heal_nodes(context, result, [] {}); !healed.ok()) return healed.error();
  verify_nodes(cluster, result);
  for (const auto& each : clients) {
    if (Status checked = each->check_history(result); !checked.ok()) return checked.error();
  }
  return result;
}

}  // namespace ticketd::jepsen
