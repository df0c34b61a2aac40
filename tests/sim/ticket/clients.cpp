#include "tests/sim/ticket/clients.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/text/format.h"
#include "replica/replica.h"
#include "replica/forwarding/reply_conversion.h"
#include "services/ticket/api.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

using services::Refusal;

Clients::Clients(Simulation& simulation)
    : simulation_(simulation), random_(simulation.load_random) {}

void Clients::begin() {
  wanted_ = simulation_.plan.operations;
  clients_.resize(simulation_.plan.clients);
  for (std::uint32_t client = 0; client < clients_.size(); ++client) {
    clients_[client].wanted = std::numeric_limits<std::uint64_t>::max();
    sleep(client, random_.below(simulation_.knobs.think_time_max + 1));
  }
}

void Clients::sleep(std::uint32_t client, Micros span) {
  clients_[client].wakes_at = simulation_.events.now() + span;
  simulation_.events.push({.at = clients_[client].wakes_at,
                           .process = kNoProcess,
                           .life = 0,
                           .slot = client,
                           .kind = EventKind::kClient});
}

/// Sends the client's next request, or gives up on the current one. Does nothing if the wakeup has
/// been rescheduled.
void Clients::wake(std::uint32_t number) {
  Client& client = clients_[number];
  const Micros now = simulation_.events.now();
  if (client.wakes_at != now) return;
  if (client.attempt != 0) {
    if (client.give_up_at == 0 || now < client.give_up_at) return;
    // The node does not know that the client has given up. If it still answers, the answer is
    // checked.
    ++simulation_.statistics.given_up;
    client.attempt = 0;
    client.give_up_at = 0;
  }
  ++simulation_.statistics.requests;
  ask(number);
}

Process* Clients::choose_process(Client& client) {
  const auto& processes = simulation_.processes();
  for (int i = 0; i < 8; ++i) {
    Process& process = *processes[client.process];
    if (process.up()) return &process;
    client.process = static_cast<std::uint32_t>(random_.below(processes.size()));
  }
  return nullptr;
}

/// Returns the process to read from. Sometimes picks a deposed leader, to check that it refuses
/// reads. Random picks would rarely hit a deposed leader, because it soon steps down.
Process& Clients::choose_reader(Process& usual) {
  if (!simulation_.plan.faults.has(Fault::kUsurpers)) return usual;
  Process* former = simulation_.former_leader();
  return former != nullptr && random_.chance(1, 2) ? *former : usual;
}

void Clients::ask(std::uint32_t number) {
  Client& client = clients_[number];
  const bool goes_on = client.keyed.has_value();
  if ((stopped_ || client.done >= client.wanted) && !goes_on) return;
  if (random_.chance(1, client.failed ? 3 : 20)) {
    client.process = static_cast<std::uint32_t>(random_.below(simulation_.processes().size()));
  }
  Process* process = choose_process(client);
  if (process == nullptr) return sleep(number, 1'000 + random_.below(kMaxRetryDelay));
  if (!stopped_ && !simulation_.plan.calm && random_.chance(1, 32)) send_group(*process);
  if (goes_on) {
    ++simulation_.statistics.retries;
    send_change(number, *process, *client.keyed);
  } else if (const auto sequence = std::exchange(client.read_back, std::nullopt)) {
    send_query(number, choose_reader(*process), ticket::Lookup{{*sequence}}, false);
  } else if (random_.chance(simulation_.knobs.read_permille, 1'000)) {
    send_query(number, choose_reader(*process), draw_query(), random_.chance(1, 4));
  } else {
    send_change(number, *process, draw_request(number));
  }
}

// --- Sending requests ----------------------------------------------------------------------------

std::uint64_t Clients::begin_attempt(std::uint32_t number, Process& process,
                                     std::variant<SentRequest, SentQuery> asked) {
  const std::uint64_t id = ++last_attempt_;
  attempts_.emplace(id, Attempt{number, process.index(), process.life(), simulation_.events.now(),
                                process.local_now(), false, std::move(asked)});
  Client& client = clients_[number];
  client.attempt = id;
  client.give_up_at = 0;
  const Knobs& knobs = simulation_.knobs;
  if (!simulation_.healed() && knobs.give_up_permille > 0 &&
      random_.chance(knobs.give_up_permille, 1'000)) {
    // Often give up very early and send the next request. An isolated leader then receives many
    // requests, and its log grows.
    client.give_up_at =
        simulation_.events.now() + log_uniform(random_, 1'000, knobs.request_timeout);
    sleep(number, client.give_up_at - simulation_.events.now());
  }
  return id;
}

void Clients::send_change(std::uint32_t number, Process& process, ticket::Request request) {
  const std::uint64_t id =
      begin_attempt(number, process, SentRequest{request, simulation_.oracle.reference.last()});
  // The peer port does not support pipelines, so only single requests can go there.
  if (!simulation_.plan.calm && request.times == 1 && random_.chance(1, 6)) {
    return at_peer_port(process, id, std::move(request));
  }
  process.on_loop([this, &process, id, request = std::move(request)]() mutable {
    reached(process, id);
    at_front_end(process, id, std::move(request));
  });
}

/// Sends a Redis transaction besides the client's own requests. The client does not wait for it.
void Clients::send_group(Process& process) {
  using Answers = std::vector<ticket::Answer>;
  const std::vector<ticket::Request> requests = draw_group();
  ++open_groups_;
  // A group may take two timeouts if it is forwarded again after a pause.
  const Micros timeout = 2 * simulation_.knobs.request_timeout * 17 / 16;
  simulation_.calls.send<Answers>(
      process, "a group of ticket requests", {}, timeout,
      [&process, requests](const Calls::Done<Answers>& reply) {
        process.tickets().ask(requests, ticket::IfFollower::kForward, reply);
      },
      [this, requests,
       committed = simulation_.oracle.reference.last()](const ticket::GroupAnswer& answers) {
        --open_groups_;
        check_group(requests, committed, answers);
      });
}

void Clients::send_query(std::uint32_t number, Process& process, ticket::Query query, bool stale) {
  const std::uint64_t id =
      begin_attempt(number, process, SentQuery{query, stale, simulation_.oracle.reference.last()});
  attempts_.at(id).traits.need = stale ? Need::kMember : Need::kLeader;
  if (!simulation_.plan.calm && random_.chance(1, 6)) {
    return at_peer_port(process, id, std::move(query), stale);
  }
  process.on_loop([this, &process, id, stale, query = std::move(query)]() mutable {
    reached(process, id);
    const auto at_least = stale ? std::nullopt : number_to_await(id, query);
    at_front_end(process, id, ticket::Read{std::move(query), stale, at_least});
  });
}

/// Call this when the request reaches the process, which is delayed if the process is paused.
/// Starts the request's timeout.
void Clients::reached(const Process& process, std::uint64_t id) {
  Attempt& attempt = attempts_.at(id);
  attempt.reached = true;
  attempt.started = simulation_.events.now();
  attempt.started_local = process.local_now();
}

/// Handles the request as a front end would. Some front ends forward requests to the leader, and
/// others redirect the client.
void Clients::at_front_end(Process& process, std::uint64_t id, ticket::Request request) {
  const bool redirects = random_.chance(1, 2);
  attempts_.at(id).reached_replica = true;
  attempts_.at(id).forwards = !redirects;
  std::get<SentRequest>(attempts_.at(id).asked).forwarded = !redirects;
  process.tickets().ask(std::move(request),
                        redirects ? ticket::IfFollower::kRefuse : ticket::IfFollower::kForward,
                        [this, &process, id](const ticket::Answer& answer) {
                          note_redirect(process, id, std::get_if<Refusal>(&answer));
                          note(id, answer);
                        });
}

void Clients::at_front_end(Process& process, std::uint64_t id, ticket::Read read) {
  const auto at_least = read.at_least;
  const bool redirects = !read.stale && !at_least && random_.chance(1, 2);
  attempts_.at(id).forwards = !redirects;
  attempts_.at(id).traits.may_be_busy = at_least.has_value();
  process.tickets().ask(std::move(read),
                        redirects ? ticket::IfFollower::kRefuse : ticket::IfFollower::kForward,
                        [this, &process, id, at_least](const ticket::QueryAnswer& answer) {
                          const auto* result = std::get_if<ticket::QueryResult>(&answer);
                          require(!at_least || !result || result->found.at(0).last >= at_least,
                                  "a wait for ", at_least.value_or(0), " ended early");
                          note_redirect(process, id, std::get_if<Refusal>(&answer));
                          note(id, answer);
                        });
}

/// Returns the number that this read should wait for, or nullopt for an ordinary read. Some reads
/// of a single sequence wait, possibly for a number that has not been issued yet.
std::optional<std::uint64_t> Clients::number_to_await(std::uint64_t id,
                                                      const ticket::Query& query) const {
  const auto* lookup = std::get_if<ticket::Lookup>(&query);
  if (id % 8 != 0 || lookup == nullptr || lookup->sequences.size() != 1) return std::nullopt;
  const std::string& sequence = lookup->sequences.front();
  const std::uint64_t next = simulation_.oracle.reference.model().value(sequence).value_or(0);
  return next + std::min<std::uint64_t>(id / 8 % 3, ~next);
}

/// If the answer names the leader, makes the client send its next request to that node.
void Clients::note_redirect(const Process& process, std::uint64_t id, const Refusal* refusal) {
  const auto attempt = attempts_.find(id);
  if (refusal == nullptr || !refusal->leader || attempt == attempts_.end()) return;
  for (const auto& other : simulation_.processes()) {
    if (other.get() == &process || other->addresses().of("http") != refusal->leader->of("http")) {
      continue;
    }
    clients_[attempt->second.client].process = other->index();
    ++simulation_.statistics.redirected;
  }
}

void Clients::at_peer_port(Process& process, std::uint64_t id, ticket::Request request) {
  const Micros timeout = simulation_.knobs.request_timeout;
  const net::ChangeCall call{request.kind,  std::move(request.sequence),
                             request.value, std::move(request.key),
                             timeout,       request.highest,
                             request.user};
  attempts_.at(id).session = simulation_.network.client_call(
      process, call, timeout + kSlack + kSlack,
      [this, id, process = process.index(), life = process.life(),
       since = simulation_.events.now()](std::optional<net::Reply> reply) {
        if (!reply) return no_reply(id, process, life, since);
        note(id, replica::to_answer(*reply));
        check_answers();
      });
}

void Clients::at_peer_port(Process& process, std::uint64_t id, ticket::Query query, bool stale) {
  const Micros timeout = simulation_.knobs.request_timeout;
  const net::QueryCall call{std::move(query), stale, timeout};
  simulation_.network.client_call(
      process, call, timeout + kSlack + kSlack,
      [this, id, process = process.index(), life = process.life(),
       since = simulation_.events.now()](std::optional<net::Reply> reply) {
        if (!reply) return no_reply(id, process, life, since);
        note(id, replica::to_query_answer(*reply));
        check_answers();
      });
}

// --- The end of a run ----------------------------------------------------------------------------

void Clients::require_more(std::uint64_t more) {
  for (std::uint32_t number = 0; number < clients_.size(); ++number) {
    clients_[number].wanted = clients_[number].done + more;
    if (clients_[number].attempt == 0) sleep(number, 1 + random_.below(10'000));
  }
}

bool Clients::all_finished() const {
  return std::all_of(clients_.begin(), clients_.end(), [](const Client& client) {
    return client.done >= client.wanted && !client.keyed && client.attempt == 0;
  });
}

std::string Clients::describe_unfinished() const {
  std::string text;
  for (std::uint32_t number = 0; number < clients_.size(); ++number) {
    const Client& client = clients_[number];
    if (client.done >= client.wanted && !client.keyed && client.attempt == 0) continue;
    text += formatted(" client {} at process {}{}{}", number, client.process,
                      client.attempt != 0 ? " is waiting" : " is idle",
                      client.keyed ? " with an idempotency key;" : ";");
  }
  return text;
}

}  // namespace ticketd::sim
