#include "jepsen/ticket/clients.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "base/text/format.h"
#include "jepsen/history/fault_window.h"
#include "jepsen/report/headline.h"
#include "jepsen/ticket/node_client.h"

namespace ticketd::jepsen {

namespace {

Workload::MakeClient node_client_factory(const Cluster& cluster, const std::string& protocol) {
  return [&cluster, protocol](asio::io_context& loop, std::size_t number) {
    const bool redis = protocol == "redis" || (protocol == "both" && number % 2 == 1);
    return std::make_unique<NodeClient>(
        loop, redis ? kRedis : kHttp, redis ? cluster.redis_addresses() : cluster.http_addresses(),
        cluster.credentials());
  };
}

/// Returns one line, or "" if there were no faults.
std::string describe_recoveries(const std::vector<FaultWindow>& windows) {
  const auto recoveries = recoveries_ms(windows);
  if (recoveries.empty()) return "";
  return formatted(
      "{} faults; service recovered after {:.0f} ms (p50), {:.0f} ms (p99), {:.0f} ms (max), "
      "counted from healing\n",
      recoveries.size(), quantile(recoveries, 0.5), quantile(recoveries, 0.99), recoveries.back());
}

}  // namespace

TicketClients::TicketClients(const ClientSetup& setup, const std::filesystem::path& file,
                             WorkloadOptions options, const std::string& protocol,
                             CheckedHistory& checked)
    : election_timeout_(setup.options.election_timeout),
      checked_(checked),
      recorder_(file, setup.begin),
      workload_(std::move(options), setup.cluster.size(),
                node_client_factory(setup.cluster, protocol), setup.enter_network, recorder_) {}

std::vector<std::string> TicketClients::finish(std::chrono::milliseconds timeout) {
  std::vector<std::string> failures;
  if (const std::size_t left = workload_.finish(timeout); left > 0) {
    failures.push_back(
        formatted("{} requests with a key still have an unknown outcome at the end", left));
  }
  for (const std::string& answer : workload_.malformed()) {
    failures.push_back("ticketd never gives this answer: " + answer);
  }
  return failures;
}

Status TicketClients::check_history(RunResult& result) {
  auto history = recorder_.finish();
  if (!history.ok()) return history.error();
  checked_.history = std::move(*history);
  checked_.verdict = check(checked_.history);
  const Verdict& verdict = checked_.verdict;
  const auto windows = fault_windows(checked_.history);
  const auto outage = longest_outage(outages_of(checked_.history));
  result.outage = outage_length(outage) + ", " + outage_circumstances(outage, windows);
  rate_sequences(verdict, result);
  if (verdict.operations == 0) return {};
  result.summary +=
      formatted("{} operations: {}\n{}{}", verdict.operations,
                describe_outcomes(verdict.operations, verdict.failed, verdict.unknown),
                describe_recoveries(windows), describe(checked_.history, verdict));
  if (const auto slow = slow_recovery(windows, election_timeout_)) {
    result.add_failures(kAvailabilitySubject, {*slow});
  }
  return {};
}

}  // namespace ticketd::jepsen
