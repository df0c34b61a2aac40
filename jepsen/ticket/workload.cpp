#include "jepsen/ticket/workload.h"

#include <algorithm>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::jepsen {

namespace {

using Clock = TicketClient::Clock;

constexpr std::uint64_t kSequencesPerKind = 3;
constexpr std::uint32_t kRangeMax = 100;
constexpr std::uint64_t kPipelineMax = 16;
constexpr std::uint64_t kPauseMaxUs = 20'000;
constexpr std::size_t kMalformedMax = 20;

TicketRequest random_request(WorkloadKind kind, Random& random, std::uint64_t& keys) {
  TicketRequest request;
  const std::string number = std::to_string(random.below(kSequencesPerKind));
  switch (kind) {
    case WorkloadKind::kTickets:
      return request;
    case WorkloadKind::kSequences:
      request.sequence = "sequence-" + number;
      if (random.chance(1, 5)) request.function = Function::kRead;
      return request;
    case WorkloadKind::kRanges:
      request.sequence = "ranges-" + number;
      if (random.chance(1, 10)) {
        request.function = Function::kRead;
        return request;
      }
      request.count = static_cast<std::uint32_t>(random.between(1, kRangeMax));
      break;
    case WorkloadKind::kRetries:
      request.sequence = "retries-" + number;
      break;
    case WorkloadKind::kPipelines:
      if (random.chance(3, 4)) request.sequence = "pipelines-" + number;
      return request;
  }
  request.key = formatted("key-{}", ++keys);
  return request;
}

/// Randomly varies one request of a pipeline. The sequence of the request must already be set.
void vary_request(TicketRequest& request, Random& random, std::uint64_t& keys) {
  if (random.chance(1, 2)) {
    request.pause = std::chrono::microseconds(random.between(1, kPauseMaxUs));
  }
  const std::uint64_t kind = random.below(16);
  request.unsupported = kind == 0;
  if (request.sequence.empty()) return;
  if (kind == 1) request.count = 0;
  if (kind == 2 || kind == 3) request.function = Function::kRead;
  if (kind == 4 || kind == 5) {
    request.count = static_cast<std::uint32_t>(random.between(2, kRangeMax));
    request.key = formatted("key-{}", ++keys);
  }
}

/// Returns the requests to send together: all requests of a pipeline, or a single request.
std::vector<TicketRequest> random_requests(WorkloadKind kind, Random& random, std::uint64_t& keys) {
  std::vector<TicketRequest> requests = {random_request(kind, random, keys)};
  if (kind != WorkloadKind::kPipelines) return requests;
  requests.resize(static_cast<std::size_t>(random.between(2, kPipelineMax)), requests.front());
  for (TicketRequest& request : requests) vary_request(request, random, keys);
  return requests;
}

}  // namespace

/// One client. The history shows it as several processes, one per pipelined request. An operation
/// with an unknown outcome never ends, so its process is retired and replaced by a new one.
class Workload::Client {
 public:
  Client(Workload& all, std::size_t number)
      : all_(all),
        client_(all.make_client_(all.loop_, number)),
        timer_(all.loop_),
        period_(std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(
            static_cast<double>(all.options_.clients) / all.options_.rate))),
        // The clients' first requests are spread over the first period.
        due_(Clock::now() + period_ * static_cast<Clock::rep>(number) / all.options_.clients) {}

  void begin() {
    wait_then([this] { next(); });
  }

  /// Retries one request whose outcome is unknown. If none is left, the client is finished. Call
  /// this while no request is pending.
  void resolve() {
    if (all_.unresolved_.empty() || Clock::now() >= all_.resolve_until_) {
      if (--all_.busy_ == 0) all_.finished_.set_value(all_.unresolved_.size());
      return;
    }
    const TicketRequest request = all_.unresolved_.front();
    all_.unresolved_.pop_front();
    ask({request}, true);
  }

  /// Ends the pause before the next request. After a pipeline, that pause may last many seconds.
  void wake() {
    if (timer_.cancel() > 0) next();
  }

  TicketClient& client() { return *client_; }

 private:
  void wait_then(std::function<void()> then) {
    timer_.expires_at(due_);
    timer_.async_wait([then = std::move(then)](std::error_code error) {
      if (!error) then();
    });
  }

  void next() {
    if (all_.ending_) {
      if (retry_) all_.unresolved_.push_back(std::exchange(retry_, std::nullopt)->request);
      return resolve();
    }
    if (retry_) {
      const Retry retry = *std::exchange(retry_, std::nullopt);
      return ask({retry.request}, retry.open);
    }
    const auto& kinds = all_.options_.kinds;
    kind_ = kinds[static_cast<std::size_t>(all_.random_.below(kinds.size()))];
    ask(random_requests(kind_, all_.random_, all_.keys_), false);
  }

  /// Sends the requests to a random node. `open` is true if this is a retry and the outcome of an
  /// earlier attempt is still unknown.
  void ask(std::vector<TicketRequest> requests, bool open) {
    asked_ = std::move(requests);
    left_ = asked_.size();
    pipeline_ = left_ > 1 && client_->keeps_order() ? ++all_.pipelines_ : 0;
    while (processes_.size() < left_) processes_.push_back(all_.new_process());
    for (std::size_t which = 0; which < asked_.size(); ++which) {
      if (!asked_[which].invalid()) all_.recorder_.report(event(EventType::kInvoke, which));
    }
    const auto node = static_cast<std::uint32_t>(all_.random_.between(1, all_.nodes_));
    client_->ask(
        node, asked_, Clock::now() + all_.options_.timeout,
        [this, open](std::size_t which, const Reply& reply) { on_reply(which, open, reply); });
  }

  void on_reply(std::size_t which, bool open, const Reply& reply) {
    if (reply.malformed) all_.note_malformed(reply);
    if (!asked_[which].invalid()) open = record(which, open, reply);
    if (--left_ == 0) schedule_next(open);
  }

  /// Records the reply in the history. Returns true if the request's outcome is still unknown.
  bool record(std::size_t which, bool open, const Reply& reply) {
    const bool read = asked_[which].function == Function::kRead;
    Event completion = event(reply.type, which);
    // A read without an answer had no effect.
    if (read && reply.type == EventType::kInfo) completion.type = EventType::kFail;
    completion.begin = read ? 0 : reply.begin;
    completion.end = reply.end;
    completion.node = reply.node;
    completion.error = reply.error;
    all_.recorder_.report(completion);
    all_.count(completion.type);
    if (completion.type == EventType::kInfo) processes_[which] = all_.new_process();
    // A failed attempt says nothing about earlier attempts, which may still have taken effect.
    if (completion.type != EventType::kFail) open = completion.type == EventType::kInfo;
    ask_again(asked_[which], open, completion.type);
    return open;
  }

  void schedule_next(bool open) {
    due_ = std::max(due_ + period_ * static_cast<Clock::rep>(asked_.size()), Clock::now());
    if (all_.ending_) {
      due_ = Clock::now() + (open ? Clock::duration(kPause) : Clock::duration(0));
    }
    wait_then([this] { next(); });
  }

  void ask_again(const TicketRequest& request, bool open, EventType outcome) {
    if (request.key.empty()) return;
    const bool retries = kind_ == WorkloadKind::kRetries && !all_.ending_;
    if (retries && (open || (outcome == EventType::kOk && all_.random_.chance(1, 10)))) {
      retry_ = {request, open};  // retrying a successful request must give the same answer
    } else if (open) {
      all_.unresolved_.push_back(request);
    }
  }

  Event event(EventType type, std::size_t which) const {
    const TicketRequest& request = asked_[which];
    Event result;
    result.process = processes_[which];
    result.type = type;
    result.function = request.function;
    result.value = request.sequence;
    result.key = request.key;
    result.count = request.count;
    result.pipeline = pipeline_;
    return result;
  }

  /// Pause between retries at the end of the run.
  static constexpr std::chrono::milliseconds kPause{50};

  struct Retry {
    TicketRequest request;
    bool open;
  };

  Workload& all_;
  const std::unique_ptr<TicketClient> client_;
  asio::steady_timer timer_;
  const Clock::duration period_;
  Clock::time_point due_;
  WorkloadKind kind_ = WorkloadKind::kTickets;
  std::optional<Retry> retry_;

  // The pending requests.
  std::vector<TicketRequest> asked_;
  std::size_t left_ = 0;
  std::uint32_t pipeline_ = 0;
  std::vector<std::uint32_t> processes_;
};

Workload::Workload(WorkloadOptions options, std::uint32_t nodes, MakeClient make_client,
                   std::function<Status()> prepare, Recorder& recorder)
    : options_(std::move(options)),
      nodes_(nodes),
      make_client_(std::move(make_client)),
      prepare_(std::move(prepare)),
      recorder_(recorder),
      random_(options_.seed) {
  ENSURE_GT(options_.clients, 0);
  ENSURE_GT(options_.rate, 0);
}

Workload::~Workload() {
  loop_.stop();
  if (thread_.joinable()) thread_.join();
}

Status Workload::start() {
  std::promise<Status> prepared;
  auto result = prepared.get_future();
  work_.emplace(loop_.get_executor());
  thread_ = std::thread([this, &prepared] { run(std::move(prepared)); });
  return result.get();
}

void Workload::run(std::promise<Status> prepared) {
  const Status done = prepare_();
  const bool ok = done.ok();
  if (ok) {
    const std::size_t clients = options_.kinds.empty() ? 0 : options_.clients;
    for (std::size_t number = 0; number < clients; ++number) {
      clients_.push_back(std::make_unique<Client>(*this, number));
      clients_.back()->begin();
    }
    busy_ = clients_.size();
  }
  prepared.set_value(done);
  if (ok) loop_.run();
  clients_.clear();
}

std::size_t Workload::finish(std::chrono::milliseconds timeout) {
  asio::post(loop_, [this, timeout] {
    ending_ = true;
    resolve_until_ = Clock::now() + timeout;
    if (clients_.empty()) finished_.set_value(0);
    for (const auto& client : clients_) client->wake();
  });
  const std::size_t left = finished_.get_future().get();
  work_.reset();
  loop_.stop();
  thread_.join();
  return left;
}

Tally Workload::tally() const { return {ok_, failed_, unknown_}; }

void Workload::count(EventType type) {
  ++(type == EventType::kOk ? ok_ : type == EventType::kFail ? failed_ : unknown_);
}

void Workload::note_malformed(const Reply& reply) {
  const std::lock_guard lock(mutex_);
  if (malformed_.size() < kMalformedMax) malformed_.push_back(reply.error);
}

std::vector<std::string> Workload::malformed() const {
  const std::lock_guard lock(mutex_);
  return malformed_;
}

void Workload::cut(double share) {
  asio::post(loop_, [this, share] {
    constexpr std::uint64_t kParts = 1'000'000;
    const auto part = static_cast<std::uint64_t>(share * static_cast<double>(kParts));
    for (const auto& client : clients_) {
      if (random_.chance(part, kParts)) client->client().cut();
    }
  });
}

}  // namespace ticketd::jepsen
