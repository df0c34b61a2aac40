#include "tests/sim/ticket/ticket_request_kinds.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/text/format.h"
#include "replica/replica.h"
#include "services/ticket/answers.h"
#include "services/ticket/api.h"
#include "services/ticket/import.h"
#include "services/ticket/issuer.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

using TicketRequests = std::vector<ticket::Request>;

Micros ticket_timeout(const Simulation& simulation) {
  return Drills::longest(simulation.knobs.request_timeout) + Drills::kAtOnce;
}

/// Sends one change alone, or several as a group.
void send_changes(Simulation& simulation, Process& process, const TicketRequests& requests,
                  const RequestKind::Done& done) {
  using Answers = std::vector<ticket::Answer>;
  const auto ask = [&process, requests](const Calls::Done<Answers>& reply) {
    constexpr auto kForward = ticket::IfFollower::kForward;
    if (requests.size() > 1) return process.tickets().ask(requests, kForward, reply);
    process.tickets().ask(ticket::Request(requests.front()), kForward,
                          [reply](const ticket::Answer& answer) { reply(Answers{answer}); });
  };
  simulation.calls.send<Answers>(
      process, "a change of a sequence", {}, ticket_timeout(simulation), ask,
      [&simulation, requests, done,
       committed = simulation.oracle.reference.last()](const ticket::GroupAnswer& all) {
        for (std::size_t i = 0; i < requests.size(); ++i) {
          simulation.oracle.audit.answered({requests[i], committed, true},
                                           ticket::answer_at(all, i));
        }
        // Count the request as served if its counter is already past the value.
        const ticket::Answer first = ticket::answer_at(all, 0);
        const auto* refusal = std::get_if<services::Refusal>(&first);
        const bool is_verdict = refusal != nullptr && arises_when_applied(refusal->why);
        done(is_verdict && requests.front().kind == ticket::Kind::kExceed ? Response()
                                                                          : response_of(first));
      });
}

RequestKind changing(Simulation& simulation, std::string name, const TicketRequests& requests) {
  return {std::move(name), Need::kSpace,
          [&simulation, requests](Process& process, const RequestKind::Done& done) {
            send_changes(simulation, process, requests, done);
          }};
}

/// Returns the leader's reply. A fault other than low space stays in the Imported.
services::Answer<ticket::Imported> imported_from(const services::LeaderReply& reply) {
  if (const auto* refusal = std::get_if<services::Refusal>(&reply)) return *refusal;
  if (const auto* unknown = std::get_if<services::Unknown>(&reply)) return *unknown;
  ticket::Imported imported = ticket::decode_imported(std::get<std::string>(reply)).value();
  if (!imported.fault.contains("--db-size")) return imported;
  return services::Refusal{services::Reason::kNoSpace, imported.fault};
}

/// Imports one sequence that is new, and one that is already past its number. Like `ticketd
/// import`, tries again if the leader has changed in the meantime.
void send_import(Simulation& simulation, Process& process, ticket::Kind kind, int attempts,
                 const RequestKind::Done& done) {
  const ReferenceLog& reference = simulation.oracle.reference;
  const ticket::Move added{formatted("imported-{}", simulation.statistics.requests), 5};
  const std::vector<ticket::Move> moves{added, {"advanced", 1}};
  for (const ticket::Move& move : moves) {
    simulation.oracle.audit.allow_copies({{kind, move.sequence, move.last}, reference.last()});
  }
  const auto ask = [&process, bytes = ticket::encode_import(moves, kind)](
                       const Calls::Done<ticket::Imported>& reply) {
    replica::Replica& member = process.replica();
    member.ask_leader(process.issuer().machine(), bytes, member.timeout(), true,
                      [reply](const services::LeaderReply& told) { reply(imported_from(told)); });
  };
  const auto check = [=, &simulation, &process,
                      &reference](const services::Answer<ticket::Imported>& answer) {
    const auto* imported = std::get_if<ticket::Imported>(&answer);
    if (imported != nullptr && !imported->fault.empty()) {
      return simulation.events.after(Drills::kAtOnce,
                                     [=, &simulation, &process, fault = imported->fault] {
                                       if (attempts == 1 || !process.up())
                                         return done(services::Unknown{fault});
                                       send_import(simulation, process, kind, attempts - 1, done);
                                     });
    }
    require(imported == nullptr || (imported->left_alone == 1 &&
                                    reference.model().value(added.sequence) == added.last),
            "the answer to an import does not match the log");
    done(response_of(answer));
  };
  simulation.calls.send<ticket::Imported>(process, "an import", {}, ticket_timeout(simulation), ask,
                                          check);
}

RequestKind importing(Simulation& simulation, std::string name, ticket::Kind kind) {
  return {std::move(name), Need::kSpace,
          [&simulation, kind](Process& process, const RequestKind::Done& done) {
            send_import(simulation, process, kind, 3, done);
          }};
}

RequestKind reading(Simulation& simulation, std::string name, const ticket::Read& read) {
  const Need need = read.stale ? Need::kMember : Need::kLeader;
  const auto ask = [&simulation, read, need](Process& process, const RequestKind::Done& done) {
    const SentQuery sent{read.query, read.stale, simulation.oracle.reference.last()};
    simulation.calls.send<ticket::QueryResult>(
        process, "a read of sequences", {need}, ticket_timeout(simulation),
        [&process, read](const Calls::Done<ticket::QueryResult>& reply) {
          process.tickets().ask(
              read, ticket::IfFollower::kForward,
              [reply](const ticket::QueryAnswer& answer) { std::visit(reply, answer); });
        },
        [&simulation, sent, done](const services::Answer<ticket::QueryResult>& answer) {
          if (const auto* result = std::get_if<ticket::QueryResult>(&answer)) {
            simulation.oracle.audit.answered(sent, *result);
          }
          done(response_of(answer));
        });
  };
  return {std::move(name), need, ask};
}

}  // namespace

RequestKinds ticket_request_kinds(Simulation& simulation) {
  using enum ticket::Kind;
  const auto take_with_new_key = [&simulation](Process& process, const RequestKind::Done& done) {
    const std::string key = example_name(simulation.statistics.requests);
    send_changes(simulation, process, {{kTake, kExample, 2, key}}, done);
  };
  RequestKind repeated_key =
      changing(simulation, "a repeated key", {{kTake, kExample, 6, kExample}});
  repeated_key.is_repeated = true;
  RequestKinds kinds{
      changing(simulation, "a take", {{kTake, kExample, 1}}),
      {.name = "a take with a key", .ask = take_with_new_key, .is_repeated = true},
      repeated_key,
      changing(simulation, "an advance", {{kAdvance, "advanced", 7}}),
      changing(simulation, "an increment", {{kIncrement, kExample, 3}}),
      changing(simulation, "a higher counter", {{kExceed, "exceeded", 9}}),
      importing(simulation, "an import", kAdvance),
      importing(simulation, "an import of unused names", kCreate),
      changing(simulation, "a new counter", {{kInitialize, "initialized", 5}}),
      changing(simulation, "a transaction", {{kTake, kExample, 4}, {kRead, kExample, 0}}),
      changing(simulation, "a transaction that reads first",
               {{kRead, kExample, 0}, {kTake, kExample, 5}}),
      reading(simulation, "a lookup", {.query = ticket::Lookup{{kExample, ""}}}),
      reading(simulation, "a list of sequences", {.query = ticket::Listing{"", "", 4}}),
      reading(simulation, "a wait for a number",
              {.query = ticket::Lookup{{kExample}}, .at_least = 0}),
      reading(simulation, "a stale lookup", {.query = ticket::Lookup{{kExample}}, .stale = true}),
      reading(simulation, "a stale list", {.query = ticket::Listing{"", "", 4}, .stale = true})};
  if (simulation.knobs.allow_delete) {
    kinds.push_back(
        changing(simulation, "a deletion of a sequence", {{kRemove, "initialized", 0}}));
  }
  return kinds;
}

}  // namespace ticketd::sim
