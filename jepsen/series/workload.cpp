#include "jepsen/series/workload.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <thread>
#include <utility>

#include "base/text/format.h"
#include "jepsen/blocking_client.h"
#include "jepsen/series/protocols.h"

namespace ticketd::jepsen::series {

namespace {

constexpr std::uint32_t kSeriesClients = 6;
/// New periods begin all the time, also in the time that a recovery loses.
constexpr std::uint64_t kReferencesPerPeriod = 200;

std::int64_t period_of(std::uint64_t reference) {
  return static_cast<std::int64_t>(reference / kReferencesPerPeriod);
}

/// Returns the period of the dated series. Begins again after a century, to avoid future dates.
std::int64_t month_of(std::int64_t period) {
  return kFirstMonth + period / 12 % 100 * 100 + period % 12;
}

Step request(StepFunction function, std::int64_t period, const std::string& reference = "") {
  Step step;
  step.function = function;
  step.path = reference;
  step.data = period;
  return step;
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
    for (std::int64_t period = 0; period <= period_of(all_.references_ + 1) + 1; ++period) {
      for (const std::int64_t each : {period, month_of(period)}) {
        if (is_dated(each) && !all_.is_dated_declared_) continue;
        while (Clock::now() < deadline && !ask(request(kRegister, each))) pause();
      }
    }
  }

  void wait_for_answer() { const std::lock_guard guard(asking_); }
  void cut() { client_.cut(); }

 private:
  bool uses_redis() const { return process_ % 2 == 1; }

  void ask_at_random() {
    // Some requests precede the declaration, and none of them may leave a trace.
    if (random_.chance(1, all_.is_declared_ ? 100 : 2)) {
      if (ask(request(kDeclare, kMissing))) all_.is_declared_ = true;
    } else if (all_.is_declared_ && random_.chance(1, all_.is_dated_declared_ ? 100 : 4)) {
      if (ask(request(kDeclare, kFirstMonth))) all_.is_dated_declared_ = true;
    } else if (all_.is_dated_declared_ && Clock::now() >= all_.middle_ && random_.chance(1, 30)) {
      if (ask(request(kReformat, kFirstMonth))) all_.has_new_format_ = true;
    } else if (random_.chance(1, 8)) {
      ask_batch();
    } else if (random_.chance(2, 5)) {
      // A "once" reference is never repeated, so it shows if a refused request took a number.
      const std::uint64_t fresh = all_.references_++;
      Step take = take_of(fresh);
      if (random_.chance(1, 3)) take.path = formatted("once-{}", fresh);
      add_highest(take);
      if (ask(take)) all_.last_taken_ = fresh;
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

  bool belongs_to_dated(std::uint64_t reference) const {
    return reference % 3 == 0 && all_.is_dated_declared_;
  }

  Step take_of(std::uint64_t reference) { return take_of(reference, belongs_to_dated(reference)); }

  /// In the dated series, the date grows with the reference, so a late take is out of order. Two
  /// documents with different fingerprints compete for the reference.
  Step take_of(std::uint64_t reference, bool dated) {
    const std::string index = std::to_string(reference);
    if (!dated) return request(kTake, period_of(reference), "order-" + index);
    Step take = request(kTake, month_of(period_of(reference)), "credit-" + index);
    take.day = static_cast<std::int64_t>(1 + reference % kReferencesPerPeriod / 8);
    take.fingerprint = random_.chance(1, 4) ? 1 : 0;
    return take;
  }

  /// A batch that is never repeated shows what a refusal or an unknown outcome has left behind.
  void ask_batch() {
    Step batch = request(kBatch, kMissing);
    batch.takes = random_takes();
    batch.data = batch.takes.front().data;
    add_highest(batch);
    while (!all_.is_ending_) {
      // Faults rarely strike while a batch is being committed, so some clients hang up at once.
      const EventType outcome =
          send(batch, random_.chance(1, 8) ? std::chrono::milliseconds(0) : random_timeout());
      if (outcome == EventType::kOk) {
        (uses_redis() ? all_.has_redis_batch_ : all_.has_http_batch_) = true;
      }
      if (!random_.chance(1, outcome == EventType::kInfo ? 2 : 8)) return;
      pause();
    }
  }

  /// Returns takes of one series. About one of them has a shared reference, which may be new, known
  /// or void. A reference that occurs twice has the same details both times.
  std::vector<BatchTake> random_takes() {
    const bool dated = all_.is_dated_declared_ && random_.chance(1, 3);
    const std::uint64_t size = random_.between(1, random_.chance(1, 30) ? 60 : 7);
    std::vector<BatchTake> takes;
    while (takes.size() < size) {
      const bool is_shared = random_.chance(2, size + 3);
      const std::uint64_t reference = is_shared ? shared_reference() : all_.references_++;
      Step take = take_of(reference, dated);
      if (belongs_to_dated(reference) != dated) {
        if (is_shared) continue;
        take.path = formatted("batch-{}", reference);  // no other request has it
        if (!dated && random_.chance(1, 4)) ++take.data;
      }
      const auto same = std::ranges::find(takes, take.path, &BatchTake::path);
      takes.push_back(same != takes.end()
                          ? *same
                          : BatchTake{take.path, take.data, take.day, take.fingerprint});
    }
    return takes;
  }

  /// Sometimes claims the next number, which the series has reached only if another take is faster.
  void add_highest(Step& take) {
    const std::optional<Document> last = all_.last_stored(take.data);
    if (!last) return;
    take.expected = last->place.value().number + (random_.chance(1, 16) ? 1 : 0);
    take.version = last->has_new_format ? 1 : 0;
  }

  void ask_about(std::uint64_t reference) {
    Step step = take_of(reference);
    const std::int64_t period = step.data;
    if (random_.chance(1, 2)) {
      if (!is_dated(period) && random_.chance(1, 8)) ++step.data;
      add_highest(step);
    } else if (random_.chance(1, 4)) {
      step.function = kVoid;
    } else if (!uses_redis() && random_.chance(1, 6)) {
      step = request(kRegister, period);
    } else if (!is_dated(period)) {
      step.function = kLookUp;
    } else if (random_.chance(1, 6)) {
      const std::int64_t day = step.day;
      step = request(kClose, period);
      step.day = day;
    } else if (const std::optional<Document> last = all_.last_stored(period)) {
      step = request_about(*last, reference % kReferencesPerPeriod >= kReferencesPerPeriod / 2);
    }
    ask(step);
  }

  /// Returns a lookup of a stored document, a void of its number, or a closing at or before it.
  /// Other dated documents get no lookup, because its answer lacks the fingerprint for the list.
  Step request_about(const Document& last, bool may_close) {
    const auto [period, number] = last.place.value();
    if (may_close && random_.chance(1, 2)) {
      Step close = request(kClose, period);
      close.number = random_.chance(1, 4) ? number - 1 : number;
      return close;
    }
    if (random_.chance(2, 3)) return request(kLookUp, period, last.reference);
    Step step = request(kVoid, period, last.reference);
    step.number = number;
    step.version = last.has_new_format ? 1 : 0;
    return step;
  }

  /// Most timeouts are short. Otherwise all clients would soon wait for the same faulty node.
  std::chrono::milliseconds random_timeout() {
    return std::chrono::milliseconds(random_.between(100, random_.chance(7, 8) ? 300 : 3000));
  }

  /// Returns true if the request succeeded.
  bool ask(const Step& step) { return send(step, random_timeout()) == EventType::kOk; }

  /// Sends a request to a random node, records it, and returns its outcome.
  EventType send(Step step, std::chrono::milliseconds timeout) {
    const std::lock_guard guard(asking_);
    step.process = process_;
    step.type = EventType::kInvoke;
    step.node = static_cast<std::int64_t>(random_.between(1, nodes_));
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
    return step.type;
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
    : StepClients(plugin, setup),
      middle_(setup.begin + setup.options.time / 2),
      random_(setup.options.seed),
      fenced_answers_(setup.cluster.size()) {
  for (std::uint32_t process = 0; process < kSeriesClients; ++process) {
    clients_.push_back(std::make_unique<Client>(*this, process, setup.cluster));
  }
}

Workload::~Workload() {
  is_ending_ = true;
  threads_.clear();  // the destructor of each future waits for its thread
}

Status Workload::start(std::chrono::milliseconds /*timeout*/) {
  for (const auto& client : clients_) threads_.push_back(launch([&client] { client->run(); }));
  return {};
}

std::vector<std::string> Workload::finish(std::chrono::milliseconds timeout) {
  threads_.clear();
  const auto deadline = Client::Clock::now() + timeout;
  if (is_declared_) launch([&] { clients_.front()->read_all_registers(deadline); }).wait();
  return failures();
}

void Workload::cut(double share) {
  for (const auto& client : clients_) {
    if (is_in_share(share, random_)) client->cut();
  }
}

void Workload::store(const Step& step) {
  count(step.error == kHasDocument || step.error == kBehind ? EventType::kOk : step.type);
  if (step.error == kPaused) ++paused_answers_;
  if (step.error == kFenced) ++fenced_answers_.at(static_cast<std::size_t>(step.node - 1));
  if (step.function == kBatch && step.type == EventType::kOk) ++batches_;
  for (const Step& each : split(step)) store_documents(each);
}

void Workload::store_documents(const Step& step) {
  const std::lock_guard guard(mutex_);
  for (const std::string& text : step.names) {
    Document document = parse_document(text).value();
    if (!document.place || document.state == Document::State::kLost) continue;
    if (step.fingerprint != kMissing) {
      document.date = date_of(step.data, step.day);
      document.fingerprint = std::to_string(step.fingerprint);
    }
    if (document.has_new_format) has_new_format_ = true;
    stored_.emplace(*document.place, document);
  }
}

std::optional<Document> Workload::last_stored(std::int64_t period) const {
  const std::lock_guard guard(mutex_);
  const auto end = stored_.lower_bound({period + 1, 0});
  if (end == stored_.lower_bound({period, 0})) return std::nullopt;
  return std::prev(end)->second;
}

std::size_t Workload::stored() const {
  const std::lock_guard guard(mutex_);
  return stored_.size();
}

std::string Workload::stored_list(bool dated) const {
  const std::lock_guard guard(mutex_);
  std::string list = dated ? "reference\tnumber\tdate\tfingerprint\n" : "";
  for (const auto& [place, document] : stored_) {
    if (is_dated(place.period) != dated) continue;
    list += document.reference + "\t" + text_of(place, document.has_new_format) +
            (dated ? "\t" + document.date + "\t" + document.fingerprint : "") + "\n";
  }
  return list;
}

void Workload::wait_for_answers() {
  for (const auto& client : clients_) client->wait_for_answer();
}

}  // namespace ticketd::jepsen::series
