#include "jepsen/series/workload.h"

#include <algorithm>
#include <optional>
#include <thread>
#include <utility>

#include "jepsen/blocking_client.h"
#include "jepsen/series/protocols.h"

namespace ticketd::jepsen::series {

namespace {

constexpr std::uint32_t kSeriesClients = 6;
/// New periods begin all the time, also in the time that a recovery loses.
constexpr std::uint64_t kReferencesPerPeriod = 200;
constexpr std::size_t kMessagesMax = 10;

std::int64_t period_of(std::uint64_t reference) {
  return static_cast<std::int64_t>(reference / kReferencesPerPeriod);
}

}  // namespace

/// Clients with an odd number use the Redis protocol, the others HTTP.
class Workload::Client {
 public:
  using Clock = BlockingClient::Clock;

  Client(Workload& all, std::uint32_t process, const Cluster& cluster)
      : all_(all),
        process_(process),
        nodes_(cluster.size()),
        random_(all.random_.next()),
        client_(uses_redis() ? cluster.redis_addresses() : cluster.http_addresses(),
                cluster.credentials()) {}

  void run() {
    while (!all_.is_ending_) {
      ask_at_random();
      pause();
    }
  }

  /// Requires HTTP. The checker reports the periods that were not read in time.
  void read_all_registers(Clock::time_point deadline) {
    for (std::int64_t period = 0; period <= period_of(all_.references_) + 1; ++period) {
      while (Clock::now() < deadline && !ask(kRegister, "", period)) pause();
    }
  }

  void wait_for_answer() { const std::lock_guard guard(asking_); }
  void cut() { client_.cut(); }

 private:
  bool uses_redis() const { return process_ % 2 == 1; }

  void ask_at_random() {
    // Some requests precede the declaration, and none of them may leave a trace.
    if (random_.chance(1, all_.is_declared_ ? 100 : 2)) {
      if (ask(kDeclare, "", kMissing)) all_.is_declared_ = true;
    } else if (random_.chance(2, 5)) {
      // A "once" reference is never repeated, so it shows if a refused request took a number.
      const std::uint64_t fresh = all_.references_++;
      const std::string name = (random_.chance(1, 3) ? "once-" : "order-") + std::to_string(fresh);
      if (ask(kTake, name, period_of(fresh))) all_.last_taken_ = fresh;
    } else {
      ask_about(shared_reference());
    }
  }

  /// Prefers the references that other clients are taking right now, or will take next. During an
  /// outage, it also prefers the last ones that got a number, because those are the easiest to
  /// lose.
  std::uint64_t shared_reference() {
    const std::uint64_t end = (random_.chance(1, 2) ? all_.references_ : all_.last_taken_) + 2;
    const std::uint64_t span = random_.chance(1, 2) ? 6 : random_.chance(2, 3) ? 60 : end;
    return end - 1 - random_.below(std::min(span, end));
  }

  void ask_about(std::uint64_t reference) {
    const std::string name = "order-" + std::to_string(reference);
    if (random_.chance(1, 2)) {
      ask(kTake, name, period_of(reference) + (random_.chance(1, 8) ? 1 : 0));
    } else if (random_.chance(1, 4)) {
      ask(kVoid, name, kMissing);
    } else if (!uses_redis() && random_.chance(1, 6)) {
      ask(kRegister, "", period_of(reference));
    } else {
      ask(kLookUp, name, kMissing);
    }
  }

  /// Sends a request to a random node, and records it. Returns true if it succeeded.
  bool ask(StepFunction function, const std::string& reference, std::int64_t period) {
    const std::lock_guard guard(asking_);
    Step step;
    step.process = process_;
    step.type = EventType::kInvoke;
    step.function = function;
    step.path = reference;
    step.data = period;
    step.node = static_cast<std::int64_t>(random_.between(1, nodes_));
    // Most timeouts are short. Otherwise all clients would soon wait for the same faulty node.
    const std::chrono::milliseconds timeout(
        random_.between(100, random_.chance(7, 8) ? 300 : 3000));
    all_.recorder().report(step);
    const auto deadline = Clock::now() + timeout;
    const Status understood =
        uses_redis() ? client_.ask_redis(step, redis_request(step), interpret, deadline)
                     : client_.ask_http(step, http_request(step), interpret, deadline);
    all_.recorder().report(step);
    all_.store(step);
    if (!understood) {
      all_.add_failure("ticketd never gives this answer: " + understood.error().message);
    }
    return step.type == EventType::kOk;
  }

  void pause() { std::this_thread::sleep_for(std::chrono::milliseconds(random_.between(10, 180))); }

  Workload& all_;
  const std::uint32_t process_;
  const std::size_t nodes_;
  Random random_;
  BlockingClient client_;
  /// Held from the beginning of a request until its answer is stored.
  std::mutex asking_;
};

Workload::Workload(const Plugin& plugin, const ClientSetup& setup)
    : StepClients(plugin, setup), enter_network_(setup.enter_network), random_(setup.options.seed) {
  for (std::uint32_t process = 0; process < kSeriesClients; ++process) {
    clients_.push_back(std::make_unique<Client>(*this, process, setup.cluster));
  }
}

Workload::~Workload() {
  is_ending_ = true;
  threads_.clear();  // the destructor of each future waits for its thread
}

std::future<void> Workload::launch(std::function<void()> work) {
  return std::async(std::launch::async, [this, work = std::move(work)] {
    const Status entered = enter_network_();
    entered ? work() : add_failure(entered.error().message);
  });
}

Status Workload::start(std::chrono::milliseconds /*timeout*/) {
  for (const auto& client : clients_) threads_.push_back(launch([&client] { client->run(); }));
  return {};
}

std::vector<std::string> Workload::finish(std::chrono::milliseconds timeout) {
  threads_.clear();
  const auto deadline = Client::Clock::now() + timeout;
  if (is_declared_) launch([&] { clients_.front()->read_all_registers(deadline); }).wait();
  return failures_;
}

void Workload::cut(double share) {
  constexpr std::uint64_t kParts = 1'000'000;
  const auto part = static_cast<std::uint64_t>(share * static_cast<double>(kParts));
  for (const auto& client : clients_) {
    if (random_.chance(part, kParts)) client->cut();
  }
}

void Workload::store(const Step& step) {
  count(step.error == kHasDocument ? EventType::kOk : step.type);
  if (step.error == kPaused) ++paused_answers_;
  const std::lock_guard guard(mutex_);
  for (const std::string& text : step.names) {
    const Document document = parse_document(text).value();
    if (!document.place || document.state == Document::State::kLost) continue;
    stored_.emplace(*document.place, document.reference);
  }
}

std::size_t Workload::stored() const {
  const std::lock_guard guard(mutex_);
  return stored_.size();
}

std::string Workload::stored_list() const {
  const std::lock_guard guard(mutex_);
  std::string list;
  for (const auto& [place, reference] : stored_) list += reference + "\t" + text_of(place) + "\n";
  return list;
}

void Workload::wait_for_answers() {
  for (const auto& client : clients_) client->wait_for_answer();
}

void Workload::add_failure(std::string message) {
  const std::lock_guard guard(mutex_);
  if (failures_.size() < kMessagesMax) failures_.push_back(std::move(message));
}

}  // namespace ticketd::jepsen::series
