#include "jepsen/timestamp/workload.h"

#include <thread>

#include "jepsen/blocking_client.h"
#include "jepsen/timestamp/protocols.h"

namespace ticketd::jepsen::timestamp {

namespace {

using std::chrono::milliseconds;

constexpr std::uint32_t kClients = 6;

}  // namespace

/// Clients with an odd number use the Redis protocol, the others HTTP.
class Workload::Client {
 public:
  Client(Workload& all, std::uint32_t process, const Cluster& cluster)
      : all_(all),
        process_(process),
        nodes_(cluster.size()),
        random_(all.random_.next()),
        client_(uses_redis() ? cluster.redis_addresses() : cluster.http_addresses(),
                cluster.credentials()) {}

  void run() {
    while (all_.stage_ != Stage::kAbandoned) {
      const bool is_last = all_.stage_ == Stage::kEnding;
      if (ask(random_take()) && is_last) return;
      std::this_thread::sleep_for(milliseconds(between(5, 100)));
    }
  }

  void cut() { client_.cut(); }

 private:
  bool uses_redis() const { return process_ % 2 == 1; }

  std::int64_t between(std::uint64_t low, std::uint64_t high) {
    return static_cast<std::int64_t>(random_.between(low, high));
  }

  Step random_take() {
    Step step;
    step.process = process_;
    step.type = EventType::kInvoke;
    step.function = StepFunction::kTake;
    step.node = between(1, nodes_);
    step.count = random_.chance(1, 2) ? 1 : random_.chance(1, 4) ? 1000 : between(2, 1000);
    // A `highest` would hide a timestamp that goes back from the checks of order, so it is rare.
    // Some are a little in the future, where either answer may be right.
    if (random_.chance(1, 4)) {
      step.highest = all_.latest_ + (random_.chance(1, 4) ? between(1, 50'000) : 0);
    }
    return step;
  }

  /// Sends and records the request. Returns true if it got timestamps.
  bool ask(Step step) {
    // Most timeouts are short, or all clients would soon wait for the same faulty node. The long
    // ones receive what a frozen leader answers when it wakes up.
    const milliseconds timeout(between(100, random_.chance(3, 4) ? 300 : 3000));
    all_.recorder().report(step);
    const auto deadline = BlockingClient::Clock::now() + timeout;
    const Status understood =
        uses_redis() ? client_.ask_redis(step, redis_request(step), interpret, deadline)
                     : client_.ask_http(step, http_request(step), interpret, deadline);
    step.clock_us =
        std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1);
    all_.recorder().report(step);
    all_.count(step.error == kBehind ? EventType::kOk : step.type);
    if (!understood) {
      all_.add_failure("ticketd never gives this answer: " + understood.error().message);
    }
    if (step.type != EventType::kOk) return false;
    all_.latest_ = step.number + step.count - 1;
    return true;
  }

  Workload& all_;
  const std::uint32_t process_;
  const std::size_t nodes_;
  Random random_;
  BlockingClient client_;
};

Workload::Workload(const Plugin& plugin, const ClientSetup& setup)
    : StepClients(plugin, setup), random_(setup.options.seed) {
  for (std::uint32_t process = 0; process < kClients; ++process) {
    clients_.push_back(std::make_unique<Client>(*this, process, setup.cluster));
  }
}

Workload::~Workload() { abandon(); }

Status Workload::start(milliseconds /*timeout*/) {
  for (const auto& client : clients_) threads_.push_back(launch([&client] { client->run(); }));
  return {};
}

void Workload::cut(double share) {
  for (const auto& client : clients_) {
    if (is_in_share(share, random_)) client->cut();
  }
}

std::vector<std::string> Workload::finish(milliseconds timeout) {
  const auto deadline = BlockingClient::Clock::now() + timeout;
  for (const auto& thread : threads_) {
    if (thread.wait_until(deadline) == std::future_status::ready) continue;
    add_failure("a client got no timestamp at the end of the run");
    break;
  }
  abandon();
  return failures();
}

void Workload::abandon() {
  stage_ = Stage::kAbandoned;
  for (const auto& client : clients_) client->cut();
  threads_.clear();  // the destructor of each future waits for its thread
}

}  // namespace ticketd::jepsen::timestamp
