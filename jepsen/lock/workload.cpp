#include "jepsen/lock/workload.h"

#include <thread>
#include <utility>

#include "base/text/format.h"
#include "jepsen/blocking_client.h"
#include "jepsen/lock/protocol.h"

namespace ticketd::jepsen::lock {

/// How the clients use one lock.
struct Usage {
  const char* lock;
  std::uint64_t hold_ms_max;
  /// A holder stalls with probability 1 / turns_per_stall each time it takes the lock.
  std::uint64_t turns_per_stall;
};

namespace {

using Clock = BlockingClient::Clock;
using std::chrono::milliseconds;

/// The lock "long" is held across faults and needs renewals. The lock "short" changes hands often.
constexpr Usage kUsages[] = {{"long", 4000, 4}, {"short", 100, 40}};
constexpr std::uint32_t kClientsPerLock = 3;
/// A holder renews its lock when less than this much of kTrustTime remains.
constexpr milliseconds kRenewalMargin = kTrustTime * 3 / 4;
constexpr std::size_t kMalformedMax = 10;

}  // namespace

/// A lock client that follows docs/locks/rules.md, except that it sometimes stalls while it holds
/// the lock, and sometimes sends an old fencing number.
class Workload::Client {
 public:
  Client(Workload& all, std::uint32_t process, const Usage& usage, const Cluster& cluster)
      : all_(all),
        process_(process),
        usage_(usage),
        nodes_(cluster.size()),
        random_(all.random_.next()),
        client_(cluster.http_addresses(), cluster.credentials()) {}

  void run() {
    while (all_.stage_ != Stage::kAbandoned) {
      const bool is_last = all_.stage_ == Stage::kEnding;
      const Step taken = ask(StepFunction::kTake, kMissing);
      if (taken.type == EventType::kOk) {
        const std::int64_t previous = std::exchange(number_, taken.number);
        if (previous != kMissing && random_.chance(1, 4)) send_delayed(previous);
        hold();
        release();
        if (is_last) return;
      }
      pause(20, 200);
    }
  }

  void cut() { client_.cut(); }

 private:
  /// Writes to the resource for a random time, but only while the client can rely on the lock.
  void hold() {
    const auto end = Clock::now() + milliseconds(random_.between(1, usage_.hold_ms_max));
    bool will_stall = random_.chance(1, usage_.turns_per_stall);
    do {
      const bool is_due = Clock::now() + kRenewalMargin > trusted_until_;
      if (is_due && ask(StepFunction::kRenew, number_).error == kRefused) return;
      if (Clock::now() < trusted_until_) {
        if (std::exchange(will_stall, false)) return stall();
        write();
      }
      pause(10, 100);
    } while (Clock::now() < end && all_.stage_ == Stage::kRunning);
  }

  /// Simulates a holder that is paused between checking its clock and writing to the resource. The
  /// holder then sends a renewal, which may arrive just before or just after the lock expires.
  void stall() {
    const auto end = trusted_until_ + milliseconds(random_.between(100, 1000));
    while (Clock::now() < end && all_.stage_ == Stage::kRunning) pause(10, 50);
    write();
    ask(StepFunction::kRenew, number_);
  }

  /// Sends a renewal or release with the client's previous fencing number, as if the network had
  /// delayed the request. The server must reject the old number even though the owner matches.
  void send_delayed(std::int64_t number) {
    ask(random_.chance(1, 2) ? StepFunction::kRenew : StepFunction::kRelease, number);
  }

  /// Retries the release until it is answered. Otherwise the client could take the lock again with
  /// the same number, and then lose it to the delayed release.
  void release() {
    while (all_.stage_ != Stage::kAbandoned) {
      const Step released = ask(StepFunction::kRelease, number_);
      if (released.type == EventType::kOk || released.error == kRefused) return;
      pause(20, 200);
    }
  }

  void write() {
    Step step = make_step(StepFunction::kUses, number_);
    const std::lock_guard guard(all_.mutex_);
    step.type = all_.resources_.use(step.path, number_) ? EventType::kOk : EventType::kFail;
    all_.recorder().report(std::move(step));
  }

  /// Sends a request to a random node, records it, and returns its outcome.
  Step ask(StepFunction function, std::int64_t number) {
    const bool waits = function == StepFunction::kTake && random_.chance(3, 4);
    const milliseconds wait(waits ? random_.between(50, 3000) : 0);
    // Vary the timeout, so that the client sometimes gives up and sends its next request while this
    // one is still in flight.
    const milliseconds timeout(random_.between(200, 3000));
    Step step = make_step(function, number);
    step.type = EventType::kInvoke;
    step.node = static_cast<std::int64_t>(random_.between(1, nodes_));
    const auto sent = Clock::now();
    all_.recorder().report(step);
    const Status understood =
        client_.ask_http(step, http_request(step, wait), interpret, sent + wait + timeout);
    all_.recorder().report(step);

    const bool is_ok = step.type == EventType::kOk;
    if (is_ok && function != StepFunction::kRelease) trusted_until_ = sent + kTrustTime;
    all_.count(step.error == kRefused ? EventType::kOk : step.type);
    if (!understood) {
      const std::lock_guard guard(all_.mutex_);
      if (all_.malformed_.size() < kMalformedMax) {
        all_.malformed_.push_back(understood.error().message);
      }
    }
    return step;
  }

  Step make_step(StepFunction function, std::int64_t number) const {
    Step step;
    step.process = process_;
    step.function = function;
    step.path = usage_.lock;
    step.number = number;
    return step;
  }

  void pause(std::uint64_t least_ms, std::uint64_t most_ms) {
    std::this_thread::sleep_for(milliseconds(random_.between(least_ms, most_ms)));
  }

  Workload& all_;
  const std::uint32_t process_;
  const Usage& usage_;
  const std::size_t nodes_;
  Random random_;
  BlockingClient client_;
  /// Fencing number from the last time that the client took the lock.
  std::int64_t number_ = kMissing;
  Clock::time_point trusted_until_;
};

Workload::Workload(const Plugin& plugin, const ClientSetup& setup)
    : StepClients(plugin, setup), enter_network_(setup.enter_network), random_(setup.options.seed) {
  for (const Usage& usage : kUsages) {
    for (std::uint32_t at = 0; at < kClientsPerLock; ++at) {
      const auto process = static_cast<std::uint32_t>(clients_.size());
      clients_.push_back(std::make_unique<Client>(*this, process, usage, setup.cluster));
    }
  }
}

Workload::~Workload() { abandon(); }

Status Workload::start(std::chrono::milliseconds /*timeout*/) {
  for (const auto& client : clients_) {
    std::promise<Status> prepared;
    auto result = prepared.get_future();
    threads_.push_back(
        std::async(std::launch::async, [this, &client, prepared = std::move(prepared)]() mutable {
          const Status done = enter_network_();
          prepared.set_value(done);
          if (done) client->run();
        }));
    if (Status done = result.get(); !done) return done;
  }
  return {};
}

std::vector<std::string> Workload::finish(std::chrono::milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  std::size_t left = 0;
  for (const auto& thread : threads_) {
    if (thread.wait_until(deadline) != std::future_status::ready) ++left;
  }
  abandon();
  std::vector<std::string> failures;
  if (left > 0) failures.push_back(formatted("{} lock clients did not finish in time", left));
  for (const std::string& answer : malformed_) {
    failures.push_back("ticketd never gives this answer: " + answer);
  }
  return failures;
}

void Workload::abandon() {
  stage_ = Stage::kAbandoned;
  for (const auto& client : clients_) client->cut();
  threads_.clear();  // the destructor of each future waits for its thread
}

void Workload::cut(double share) {
  for (const auto& client : clients_) {
    if (is_in_share(share, random_)) client->cut();
  }
}

}  // namespace ticketd::jepsen::lock
