#include "jepsen/run.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "base/check.h"
#include "jepsen/clients.h"
#include "jepsen/history/fault_window.h"

namespace ticketd::jepsen {

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::chrono::seconds kPatience(30);

/// Prints a progress line every second.
class Progress {
 public:
  Progress(Clients& clients, Clock::time_point end) : clients_(clients), end_(end) {}

  /// Sleeps until `moment`, and prints progress lines in the meantime.
  void wait_until(Clock::time_point moment, const std::string& fault) {
    while (Clock::now() < moment) {
      std::this_thread::sleep_until(std::min(moment, next_));
      const auto now = Clock::now();
      if (now < next_) continue;
      print(fault, now);
      next_ = now + std::chrono::seconds(1);
      clients_.flush();
    }
  }

 private:
  void print(const std::string& fault, Clock::time_point moment) {
    const Tally now = clients_.tally();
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

  Clients& clients_;
  const Clock::time_point end_;
  Clock::time_point printed_ = Clock::now(), next_ = printed_ + std::chrono::seconds(1);
  Tally before_;
};

const Nemesis& next_nemesis(const RunOptions& options, std::size_t injected, Random& random) {
  const std::size_t count = options.nemeses.size();
  return *options.nemeses[options.in_turn ? injected % count
                                          : static_cast<std::size_t>(random.below(count))];
}

/// Injects and heals one fault after another. After each fault, pauses long enough for the cluster
/// to recover. RunOptions::in_turn shortens faults and pauses, so that every fault gets its turn.
Status inject_faults(const RunOptions& options, FaultContext& context, Clients& clients,
                     std::vector<std::string>& failures) {
  const Clock::time_point end = Clock::now() + options.time;
  Progress progress(clients, end);
  const auto timeouts = [&](unsigned low, unsigned high) {
    return Clock::now() +
           options.election_timeout * static_cast<int>(context.random.between(low, high));
  };
  progress.wait_until(timeouts(2, 4), "calm");
  const std::size_t due = options.in_turn ? options.nemeses.size() : 0;
  for (std::size_t injected = 0; !options.nemeses.empty() && (injected < due || Clock::now() < end);
       ++injected) {
    const Nemesis& nemesis = next_nemesis(options, injected, context.random);
    const std::string name(nemesis.name);
    clients.fault(std::string(kBeginFault) + name, "");
    const std::string what = nemesis.inject(context);
    clients.fault(name, what);
    const std::string turn =
        options.in_turn ? " (" + std::to_string(injected + 1) + " of " + std::to_string(due) + ")"
                        : "";
    progress.wait_until(timeouts(1, options.in_turn ? 4 : 8), name + ": " + what + turn);
    const auto healed = [&] { clients.fault(std::string(kHealedFault) + name, what); };
    if (Status done = heal(context, failures, healed); !done.ok()) return done;
    clients.fault(std::string(kEndFault) + name, what);
    progress.wait_until(options.in_turn ? timeouts(2, 3) : timeouts(4, 10), "calm");
  }
  progress.wait_until(end, "calm");
  return heal(context, failures, [] {});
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

/// Returns the smallest database size that is enough for the run. With a small database, nodes
/// compact their logs early, so a node that falls behind needs a snapshot.
std::uint64_t database_megabytes(const RunOptions& options) {
  constexpr double kMinimum = 32, kSecondsPerFault = 10;
  // Megabytes per request. Each request adds about 100 bytes to the state, mostly for its
  // idempotency key, and the state may use only a quarter of the database.
  constexpr double kPerRequest = 4 * 100e-6;
  double seconds = static_cast<double>(options.time.count());
  if (options.in_turn) {
    seconds = std::max(seconds, kSecondsPerFault * static_cast<double>(options.nemeses.size()));
  }
  return static_cast<std::uint64_t>(kMinimum + kPerRequest * options.workload.rate * seconds);
}

ClusterOptions cluster_options(const RunOptions& options) {
  ClusterOptions result;
  result.program = options.program;
  result.directory = options.directory;
  result.nodes = options.nodes;
  result.zookeeper = !options.tree.empty();
  result.tls = options.tls;
  result.access = options.access;
  result.locks = options.locks;
  const auto timeout_ms = options.election_timeout.count();
  result.options = {
      "--election-timeout", std::to_string(timeout_ms), "--heartbeat",
      std::to_string(std::max<long>(1, timeout_ms / 10)),
      // Clients retry at the end of the run, so keys must not expire even if clocks run fast.
      "--idempotency-age", "30d", "--db-size", std::to_string(database_megabytes(options))};
  if (std::ranges::any_of(options.nemeses, &Nemesis::needs_shim)) result.shim = options.shim;
  return result;
}

}  // namespace

Result<RunResult> run(const RunOptions& options) {
  auto network = make_network(options);
  if (!network.ok()) return network.error();
  std::error_code error;
  if (!std::filesystem::create_directories(options.directory, error)) {
    return Error{"cannot create " + options.directory.string() + ": " +
                 (error ? error.message() : "it already exists")};
  }
  Cluster cluster(cluster_options(options), network->get());
  if (Status begun = cluster.bootstrap(kPatience); !begun.ok()) return begun.error();

  Clients clients(options, cluster, [&network] {
    return *network ? (*network)->enter(Cluster::kClientHost) : Status();
  });
  if (Status started = clients.start(kPatience); !started.ok()) return started.error();
  Random random(options.seed);
  FaultContext context{cluster, network->get(), [&clients](double share) { clients.cut(share); },
                       random};
  context.election_timeout = options.election_timeout;
  RunResult result;
  if (Status done = inject_faults(options, context, clients, result.failures); !done.ok()) {
    return done.error();
  }

  for (std::string& wrong : clients.finish(kPatience)) result.failures.push_back(std::move(wrong));
  if (Status healed = heal(context, result.failures, [] {}); !healed.ok()) return healed.error();
  if (Status equal = cluster.wait_converged(kPatience); !equal.ok()) {
    result.failures.push_back(equal.error().message);
  }
  if (Status checked = clients.check_histories(result); !checked.ok()) return checked.error();
  if (auto slow = slow_recovery(fault_windows(result.history), options.election_timeout)) {
    result.failures.push_back(*std::move(slow));
  }
  return result;
}

}  // namespace ticketd::jepsen
