#include "jepsen/series/site_clients.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/format.h"
#include "jepsen/availability.h"
#include "jepsen/blocking_client.h"
#include "jepsen/series/history.h"

namespace ticketd::jepsen::series {

namespace {

/// The clients of the series have lower numbers.
constexpr std::uint32_t kFirstSiteProcess = 100;
constexpr std::chrono::milliseconds kBetweenSiteRequests(30);

/// Each take of the lock has a new owner, so it must get a new number. The lock expires at once.
HttpCall site_request(const Step& step) {
  if (step.function == kTakeId) return {"POST", "/seq/sites"};
  return {"POST",
          formatted("/lock/sites?ttl_ms=20&wait_ms=1000&owner={}-{}", step.process, step.until_ns)};
}

Status interpret_site_answer(const client::HttpAnswer& answer, Step& step) {
  const unsigned status = answer.status;
  if (const auto number = whole_number<std::int64_t>(answer.body); status == 200 && number) {
    step.type = EventType::kOk;
    step.number = *number;
    return {};
  }
  step.error = refusal_in(formatted("{} {}", status, answer.body));
  if (status == 408 || status == 409 || status == 503) {
    step.type = EventType::kFail;
  } else if (status != 504) {
    return Error{
        formatted("status {} with the body {}", status, check_detail::quoted(answer.body))};
  }
  return {};
}

}  // namespace

struct SiteClients::Client {
  Client(const Cluster& cluster, Step first)
      : request(std::move(first)), http(cluster.http_addresses(), cluster.credentials()) {}

  const Step request;
  BlockingClient http;
  std::atomic<std::size_t> answers = 0;
  std::thread thread;
};

SiteClients::SiteClients(const ClientSetup& setup, StepRecorder& recorder, OnFailure on_failure)
    : setup_(setup), recorder_(recorder), on_failure_(std::move(on_failure)) {
  for (std::uint32_t node = 1; node <= setup.cluster.size(); ++node) {
    for (const StepFunction function : {kTakeId, kTakeLock}) {
      Step request;
      request.process = kFirstSiteProcess + static_cast<std::uint32_t>(clients_.size());
      request.type = EventType::kInvoke;
      request.function = function;
      request.node = node;
      Client& client = *clients_.emplace_back(std::make_unique<Client>(setup.cluster, request));
      client.thread = std::thread([this, &client] { run(client); });
    }
  }
}

SiteClients::~SiteClients() {
  is_ending_ = true;
  for (const auto& client : clients_) client->thread.join();
}

void SiteClients::run(Client& client) {
  const Status entered = setup_.enter_network();
  ENSURE(entered.ok());
  while (!is_ending_) {
    const auto deadline =
        Cluster::Clock::now() + kOutageTimeoutsMax * setup_.options.election_timeout;
    Step step = client.request;
    step.until_ns = recorder_.ns(deadline);
    recorder_.report(step);
    const Status understood =
        client.http.ask_http(step, site_request(step), interpret_site_answer, deadline);
    recorder_.report(step);
    if (!understood) on_failure_("ticketd never gives this answer: " + understood.error().message);
    if (step.type == EventType::kOk || step.error == kFenced) ++client.answers;
    std::this_thread::sleep_for(kBetweenSiteRequests);
  }
}

std::function<bool()> SiteClients::expect_answers(const std::vector<std::uint32_t>& nodes) const {
  std::vector<std::pair<const Client*, std::size_t>> goals;
  for (const auto& client : clients_) {
    if (std::ranges::count(nodes, client->request.node) == 0) continue;
    goals.emplace_back(client.get(), client->answers + 2);
  }
  return [goals] {
    return std::ranges::all_of(goals,
                               [](const auto& goal) { return goal.first->answers >= goal.second; });
  };
}

}  // namespace ticketd::jepsen::series
