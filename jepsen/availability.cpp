#include "jepsen/availability.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "jepsen/blocking_client.h"

namespace ticketd::jepsen {

namespace {

constexpr std::chrono::milliseconds kProbeInterval(100);

bool is_majority(const std::vector<std::uint32_t>& nodes, const ServiceHistory& history) {
  return nodes.size() > history.served.size() / 2;
}

ServiceHistory::Time longest_silence(const std::vector<ServiceHistory::Time>& served,
                                     const ServiceHistory::Period& period) {
  ServiceHistory::Time longest{}, last = period.begin;
  for (auto at = std::ranges::lower_bound(served, last); at != served.end() && *at < period.end;
       ++at) {
    longest = std::max(longest, *at - last);
    last = *at;
  }
  return std::max(longest, period.end - last);
}

Status interpret_probe(const client::HttpAnswer& answer, Step& step) {
  if (answer.status == 200) step.type = EventType::kOk;
  return {};
}

}  // namespace

std::vector<std::string> find_outages(const ServiceHistory& history, ServiceHistory::Time limit) {
  std::vector<std::string> outages;
  for (const ServiceHistory::Period& period : history.periods) {
    if (!is_majority(period.well, history)) continue;
    for (const std::uint32_t node : period.well) {
      const auto silence = longest_silence(history.served.at(node - 1), period);
      if (silence <= limit) continue;
      outages.push_back(formatted(
          "node {} served nothing for {} ms, although it and a majority were well: {}, from {} ms",
          node, silence.count(), period.what, period.begin.count()));
    }
  }
  return outages;
}

Probes::Probes(const ClientSetup& setup)
    : setup_(setup), limit_(kOutageTimeoutsMax * setup.options.election_timeout) {
  history_.served.resize(setup.cluster.size());
  for (std::uint32_t node = 1; node <= setup.cluster.size(); ++node) {
    threads_.emplace_back(&Probes::probe, this, node, setup.cluster.http(node),
                          setup.cluster.credentials());
  }
}

Probes::~Probes() {
  is_ending_ = true;
  for (std::thread& thread : threads_) thread.join();
}

ServiceHistory::Time Probes::now() const {
  return std::chrono::duration_cast<ServiceHistory::Time>(Cluster::Clock::now() - setup_.begin);
}

void Probes::probe(std::uint32_t node, const Address& address, const Credentials& credentials) {
  const Status entered = setup_.enter_network();
  ENSURE(entered.ok());
  BlockingClient client({address}, credentials);
  while (!is_ending_) {
    Step step;
    step.node = 1;
    const auto deadline = Cluster::Clock::now() + 2 * setup_.options.election_timeout;
    const Status asked = client.ask_http(step, {"POST", "/seq/probe"}, interpret_probe, deadline);
    if (asked.ok() && step.type == EventType::kOk) {
      const std::lock_guard guard(mutex_);
      history_.served[node - 1].push_back(now());
    }
    std::this_thread::sleep_for(kProbeInterval);
  }
}

void Probes::wait_served(const std::vector<std::uint32_t>& well) {
  if (!is_majority(well, history_)) return;
  const auto has_served = [this, since = now()](std::uint32_t node) {
    const std::lock_guard guard(mutex_);
    const auto& served = history_.served[node - 1];
    return !served.empty() && served.back() > since;
  };
  wait_until(limit_ + kProbeInterval, [&] { return std::ranges::all_of(well, has_served); });
}

void Probes::add(ServiceHistory::Period period) { history_.periods.push_back(std::move(period)); }

std::vector<std::string> Probes::outages() {
  const std::lock_guard guard(mutex_);
  return find_outages(history_, limit_);
}

}  // namespace ticketd::jepsen
