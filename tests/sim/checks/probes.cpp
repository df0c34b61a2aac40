#include "tests/sim/checks/probes.h"

#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "replica/replica.h"
#include "services/ticket/api.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

using services::Reason;
using services::Refusal;

namespace {

constexpr Micros kAgain = 20'000;
/// How long the cluster refuses changes after a voter last reported low space.
constexpr Micros kSpaceReportAge = 10'000'000;

}  // namespace

Probes::Probes(Simulation& simulation) : simulation_(simulation) {
  for (const auto& process : simulation.processes()) {
    if (!simulation.is_member(*process) || simulation.minority.includes(*process)) continue;
    if (process->up() && !simulation.is_reachable(*process)) continue;
    add(*process, Kinds::kAll);
  }
}

Probes::Probes(Simulation& simulation, const std::vector<Process*>& members, Kinds kinds)
    : simulation_(simulation) {
  for (Process* member : members) add(*member, kinds);
}

Probes::Probes(Simulation& simulation, Process& process, std::size_t large_bytes)
    : simulation_(simulation), together_at_(large_bytes > 0 ? &process : nullptr) {
  add(process, "ticket", ticket::Request{});
  add(process, "read", ticket::Lookup{{"probe"}}, false);
  for (std::size_t i = 0; i < large_bytes / ticket::kMaxNameBytes; ++i) {
    std::string name = formatted("probe-{}", i);
    name.resize(ticket::kMaxNameBytes, 'x');
    add(process, "part of a large request", {ticket::Kind::kTake, name, 1, ""});
  }
}

void Probes::add(Process& process, Kinds kinds) {
  if (kinds == Kinds::kAll) {
    const std::string key = formatted("probe-{}", process.index());
    add(process, "ticket", ticket::Request{});
    add(process, "keyed", {ticket::Kind::kTake, "probe", 2, key});
  }
  add(process, "read", ticket::Lookup{{"probe", ""}}, false);
  add(process, "stale read", ticket::Lookup{{"probe"}}, true);
  add(process, "list", ticket::Listing{"", "", 4}, false);
}

void Probes::add(Process& process, std::string what, ticket::Request request) {
  Probe& probe = probes_.emplace_back();
  probe.process = &process;
  probe.what = std::move(what);
  SentRequest sent{std::move(request), {}};
  sent.forwarded = true;
  probe.asked = std::move(sent);
}

void Probes::add(Process& process, std::string what, ticket::Query query, bool stale) {
  Probe& probe = probes_.emplace_back();
  probe.process = &process;
  probe.what = std::move(what);
  probe.asked = SentQuery{std::move(query), stale, {}};
}

void Probes::run() {
  // Allow time for two attempts, because the first one may be lost if the leader dies. The longest
  // wait in 300 runs was 2.2 s.
  // A connection stays blocked behind a frame that was sent during a clog, even after the faults.
  const Micros now = simulation_.events.now();
  const Micros clogged = std::max(now, simulation_.network.clogged_until()) - now;
  const Micros bound = clogged + kSpaceReportAge + 2 * simulation_.knobs.request_timeout;
  const bool done = simulation_.run_until([this] { return all_done(); }, bound);
  simulation_.statistics.probes += probes_.size();
  if (!done) fail("requests do not succeed after the end of the faults:", refusals());
}

std::string Probes::refusals() const {
  std::string text;
  for (const Probe& probe : probes_) {
    if (probe.done) continue;
    text += formatted(" {} at process {}: {};", probe.what, probe.process->index(), probe.refusal);
  }
  return text;
}

bool Probes::all_done() {
  const auto go_on_with_all = [this] {
    for (Probe& probe : probes_) go_on(probe);
  };
  const bool is_together = together_at_ != nullptr && together_at_->up() && !together_at_->paused();
  is_together ? together_at_->in_one_turn(go_on_with_all) : go_on_with_all();
  return std::all_of(probes_.begin(), probes_.end(), [](const Probe& each) { return each.done; });
}

void Probes::go_on(Probe& probe) {
  if (probe.done) return;
  if (probe.answer != nullptr) {
    if (!probe.answer->has_value()) return;
    const auto answer = std::exchange(probe.answer, nullptr);
    heard(probe, **answer);
  } else if (probe.again_at <= simulation_.events.now()) {
    ask(probe);
  }
}

void Probes::give_up() {
  for (Probe& probe : probes_) {
    if (probe.answer == nullptr) continue;
    const auto answer = std::exchange(probe.answer, nullptr);
    if (answer->has_value()) {
      heard(probe, **answer);
    } else if (const auto* asked = std::get_if<SentRequest>(&probe.asked)) {
      simulation_.oracle.audit.answered(*asked, services::Unknown{"the client gave up"});
    }
  }
}

/// Sends the request like a front end that forwards requests and never redirects clients.
void Probes::ask(Probe& probe) {
  Process& process = *probe.process;
  if (!process.up())
    fail("process ", process.index(), " is down although the cluster had converged");
  probe.answer = std::make_shared<std::optional<Answer>>();
  const auto note = [answer = probe.answer](auto reply) { *answer = Answer(std::move(reply)); };
  std::visit([&](auto& asked) { asked.committed = simulation_.oracle.reference.last(); },
             probe.asked);
  process.on_loop([&process, asked = probe.asked, note] {
    ticket::Api& tickets = process.tickets();
    using ticket::IfFollower;
    if (const auto* change = std::get_if<SentRequest>(&asked)) {
      return tickets.ask(ticket::Request(change->request), IfFollower::kForward, note);
    }
    const auto& read = std::get<SentQuery>(asked);
    tickets.ask(ticket::Read{read.query, read.stale}, IfFollower::kForward, note);
  });
}

void Probes::heard(Probe& probe, const Answer& answer) {
  probe.again_at = simulation_.events.now() + kAgain;
  Audit& audit = simulation_.oracle.audit;
  if (const auto* asked = std::get_if<SentRequest>(&probe.asked)) {
    const auto& reply = std::get<ticket::Answer>(answer);
    audit.answered(*asked, reply);
    const auto* refused = std::get_if<Refusal>(&reply);
    // A permanent refusal also counts as an answer: the small table of idempotency keys may be
    // full, or the sequence may have reached its end.
    const bool decided = refused != nullptr && (refused->why == Reason::kKeysFull ||
                                                refused->why == Reason::kOverflow);
    probe.done = std::holds_alternative<ticket::Done>(reply) || decided;
    probe.refusal = refused != nullptr ? refused->message : "unknown";
    return;
  }
  const auto& reply = std::get<ticket::QueryAnswer>(answer);
  audit.answered(std::get<SentQuery>(probe.asked), reply);
  probe.done = std::holds_alternative<ticket::QueryResult>(reply);
  if (!probe.done) probe.refusal = std::get<Refusal>(reply).message;
}

}  // namespace ticketd::sim
