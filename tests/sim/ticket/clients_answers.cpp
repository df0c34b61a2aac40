// Checks the answers that simulated clients receive, and decides what they do next.
#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "replica/replica.h"
#include "services/ticket/answers.h"
#include "tests/sim/simulation.h"
#include "tests/sim/ticket/clients.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

using services::Reason;
using services::Refusal;
using ticket::Kind;

void Clients::no_reply(std::uint64_t id, std::uint32_t process, std::uint32_t life, Micros since) {
  const auto attempt = attempts_.find(id);
  if (attempt == attempts_.end()) return;  // its process has died
  const Process& asked = simulation_.process(process);
  require(!asked.up() || asked.life() != life || asked.resumed_at() > since, "process ", process,
          " did not answer a request on its peer port in time");
  note_lost(id, "no reply");
  check_answers();
}

/// Ends a request that will get no answer. Its outcome is unknown if any replica received it, even
/// one that only forwarded it. Otherwise the request had no effect.
void Clients::note_lost(std::uint64_t id, const char* why) {
  const Attempt& attempt = attempts_.at(id);
  const Refusal not_done{Reason::kNoLeader, why};
  if (std::holds_alternative<SentQuery>(attempt.asked)) {
    return note(id, ticket::QueryAnswer(not_done));
  }
  const bool heard =
      attempt.reached_replica ||
      (attempt.session && simulation_.network.session(*attempt.session).request_received);
  if (heard) return note(id, ticket::Answer(services::Unknown{why}));
  ++simulation_.statistics.never_received;
  note(id, ticket::Answer(not_done));
}

void Clients::note(std::uint64_t id, Answer answer) {
  require(attempts_.contains(id), "a client got an answer to a request that is not pending");
  answers_.emplace_back(id, std::move(answer));
}

void Clients::process_answers() {
  for (const auto& [id, answer] : std::exchange(answers_, {})) handle_answer(id, answer);
  // A wait for a number is short, so the periodic checks would rarely see that it was not woken.
  for (const auto& [id, attempt] : attempts_) {
    Process& process = *simulation_.processes()[attempt.process];
    const bool reads = std::holds_alternative<SentQuery>(attempt.asked);
    if (reads && attempt.traits.may_be_busy && process.up()) process.replica().check_invariants();
  }
}

void Clients::handle_answer(std::uint64_t id, const Answer& answer) {
  const auto found = attempts_.find(id);
  require(found != attempts_.end(), "a request was answered twice");
  const Attempt attempt = std::move(found->second);
  attempts_.erase(found);
  Client& client = clients_[attempt.client];
  const bool waits = client.attempt == id;
  if (waits) client.attempt = 0;
  check_refusal(attempt, answer);
  Audit& audit = simulation_.oracle.audit;
  if (const auto* asked = std::get_if<SentRequest>(&attempt.asked)) {
    const auto& reply = std::get<ticket::Answer>(answer);
    check_repeats(*asked, reply);
    check_permission(asked->request, reply);
    if (waits) follow(client, attempt.client, *asked, reply);
    return;
  }
  const auto& reply = std::get<ticket::QueryAnswer>(answer);
  const auto& asked = std::get<SentQuery>(attempt.asked);
  audit.answered(asked, reply);
  const bool done = std::holds_alternative<ticket::QueryResult>(reply);
  ++(done ? simulation_.statistics.reads : simulation_.statistics.refused);
  if (!waits) return;
  client.failed = !done;
  done_ += done;
  client.done += done;
  sleep(attempt.client, done ? random_.below(simulation_.knobs.think_time_max + 1)
                             : 1'000 + random_.below(kMaxRetryDelay));
}

void Clients::check_refusal(const Attempt& attempt, const Answer& answer) const {
  const Process& process = simulation_.process(attempt.process);
  const Response response = std::visit([](const auto& each) { return response_of(each); }, answer);
  const auto* refusal = std::get_if<Refusal>(&response);
  const bool is_redirect = refusal != nullptr && refusal->why == Reason::kNoLeader &&
                           !attempt.forwards && attempt.traits.need != Need::kMember &&
                           simulation_.leader() != &process;
  if (is_redirect) return check_redirect(attempt, *refusal);
  if (refusal != nullptr && refusal->message.starts_with("the sequence has not reached")) {
    const Micros waited = process.local_now() - attempt.started_local;
    require(waited >= simulation_.knobs.request_timeout,
            "a wait for a number timed out after only ", waited, " us");
  }
  simulation_.refusals.check(process, "a ticket request", attempt.traits, attempt.started,
                             response);
}

/// In a steady cluster, a front end that does not forward a request must name the leader.
void Clients::check_redirect(const Attempt& attempt, const Refusal& refusal) const {
  const Process& process = simulation_.process(attempt.process);
  if (!attempt.reached || !simulation_.refusals.is_steady(process, attempt.started)) return;
  require(
      refusal.leader && refusal.leader->of("http") == simulation_.leader()->addresses().of("http"),
      "process ", attempt.process, " does not redirect a client to the leader");
}

/// The requests of a group run in order, and without other requests in between. So each one must
/// find its sequence as the previous one has left it.
void Clients::check_group(const std::vector<ticket::Request>& requests, raft::Index committed,
                          const ticket::GroupAnswer& answers) {
  std::map<std::string_view, std::uint64_t> last;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    const ticket::Request& request = requests[i];
    const ticket::Answer answer = ticket::answer_at(answers, i);
    check_repeats({request, committed, true}, answer);
    const auto* done = std::get_if<ticket::Done>(&answer);
    if (done == nullptr || (request.kind == Kind::kRead && done->count == 0)) continue;
    const bool takes = ticket::takes_numbers(request.kind);
    const auto known = last.find(request.sequence);
    if (known != last.end() && (takes || request.kind == Kind::kRead)) {
      require(done->first == known->second + (takes ? 1 : 0), "request ", i, " of a group gets ",
              done->first, ", although the requests before it ended at ", known->second);
    }
    last[request.sequence] = done->first + (takes ? done->count * done->times - 1 : 0);
  }
}

/// Checks the answer to a pipeline of equal requests. Each request has its own effect in the log.
void Clients::check_repeats(const SentRequest& asked, const ticket::Answer& answer) {
  const auto* done = std::get_if<ticket::Done>(&answer);
  require(done == nullptr || (done->times >= 1 && done->times <= asked.request.times), "of ",
          asked.request.times, " requests ", done == nullptr ? 0 : done->times, " were done");
  for (std::uint32_t i = 0; i < asked.request.times; ++i) {
    ticket::Answer each = answer;
    if (done != nullptr && i < done->times) {
      std::get<ticket::Done>(each).first += i * done->count;
    } else if (done != nullptr) {
      each = Refusal{Reason::kOverflow, {}};
    }
    simulation_.oracle.audit.answered(asked, each);
  }
}

/// Checks that sequences can be deleted only with --allow-delete.
void Clients::check_permission(const ticket::Request& request, const ticket::Answer& answer) const {
  const bool allowed = request.kind != Kind::kRemove || simulation_.knobs.allow_delete;
  const auto* refused = std::get_if<Refusal>(&answer);
  const bool forbidden = refused != nullptr && refused->why == Reason::kForbidden;
  require(!(forbidden && allowed), "a permitted request was refused as forbidden");
  require(allowed || !std::holds_alternative<ticket::Done>(answer),
          "a sequence was deleted without --allow-delete");
}

void Clients::follow_key(Client& client, const ticket::Request& request,
                         const ticket::Answer& answer, bool done) {
  const auto* refused = std::get_if<Refusal>(&answer);
  const bool full = refused != nullptr && refused->why == Reason::kKeysFull;
  const bool reused = refused != nullptr && refused->why == Reason::kKeyReused;
  simulation_.statistics.keys_full += full;
  simulation_.statistics.keys_reused += reused;
  // Sometimes believe a refusal, and never use the key again. No retry can then hide its effect.
  if (refused != nullptr && !done && !full && random_.chance(1, 8)) return client.keyed.reset();
  // Sometimes repeat a request that has already completed, to check that the repetition has no
  // effect.
  if (!full && (!done || random_.chance(1, 16))) return;
  client.keyed.reset();
  if (used_keys_.size() < kMaxUsedKeys) {
    used_keys_.push_back(request);
  } else {
    used_keys_[random_.below(kMaxUsedKeys)] = request;
  }
}

void Clients::follow(Client& client, std::uint32_t number, const SentRequest& asked,
                     const ticket::Answer& answer) {
  Statistics& statistics = simulation_.statistics;
  const auto* refused = std::get_if<Refusal>(&answer);
  const bool for_good =
      refused != nullptr &&
      (refused->why == Reason::kOverflow || refused->why == Reason::kBehind ||
       refused->why == Reason::kKeyReused || refused->why == Reason::kSequenceBehind);
  const bool done = std::holds_alternative<ticket::Done>(answer) || for_good;
  ++(done ? statistics.changes : refused != nullptr ? statistics.refused : statistics.unknown);
  if (done && std::get_if<ticket::Done>(&answer) != nullptr &&
      std::get<ticket::Done>(answer).replayed) {
    ++statistics.replayed;
  }
  if (!asked.request.key.empty()) follow_key(client, asked.request, answer, done);
  if (done && random_.chance(simulation_.knobs.read_back_permille, 1'000)) {
    client.read_back = asked.request.sequence;
  }
  done_ += done;
  // Many clients may wait for minutes for a small table of keys. The model checks these refusals.
  client.done += done || (refused != nullptr && refused->why == Reason::kKeysFull);
  const bool told_where = refused != nullptr && refused->message == "redirected";
  client.failed = !done && !told_where;
  sleep(number, done         ? random_.below(simulation_.knobs.think_time_max + 1)
                : told_where ? 100
                             : 1'000 + random_.below(kMaxRetryDelay));
}

void Clients::process_died(std::uint32_t process, std::uint32_t life) {
  std::vector<std::uint64_t> lost;
  for (const auto& [id, attempt] : attempts_) {
    if (attempt.process == process && attempt.life == life) lost.push_back(id);
  }
  std::sort(lost.begin(), lost.end());
  for (const std::uint64_t id : lost) note_lost(id, "the node died");
  check_answers();
}

void Clients::check_deadlines() const {
  const Micros now = simulation_.events.now();
  const Micros allowed =
      simulation_.knobs.request_timeout + kSlack + kSlack + 4 * simulation_.knobs.turn_delay_max;
  for (const auto& [id, attempt] : attempts_) {
    const Process& process = simulation_.process(attempt.process);
    const bool reached = attempt.reached || attempt.started >= process.resumed_at();
    if (!reached || process.paused()) continue;
    // A node that was paused while waiting for a leader may resend the request after the pause. The
    // timeout then starts over.
    const Micros since = std::max(attempt.started, process.resumed_at());
    const bool late =
        now - since > allowed && process.local_now() > attempt.started_local + allowed;
    require(!late, "a client of process ", attempt.process, " has been waiting for ",
            now - attempt.started, " us");
  }
}

}  // namespace ticketd::sim
