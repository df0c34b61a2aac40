#include "tests/sim/ticket/ticket_ways.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "services/ticket/answers.h"
#include "services/ticket/api.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

using TicketRequests = std::vector<ticket::Request>;

Micros ticket_timeout(const Simulation& simulation) {
  return Drills::longest(simulation.knobs.request_timeout) + Drills::kAtOnce;
}

/// Sends one change alone, or several as a group.
void send_changes(Simulation& simulation, Process& process, const TicketRequests& requests,
                  const Way::Done& done) {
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
        done(response_of(ticket::answer_at(all, 0)));
      });
}

Way changing(Simulation& simulation, std::string name, const TicketRequests& requests) {
  return {std::move(name), Need::kSpace,
          [&simulation, requests](Process& process, const Way::Done& done) {
            send_changes(simulation, process, requests, done);
          }};
}

Way reading(Simulation& simulation, std::string name, const ticket::Read& read) {
  const Need need = read.stale ? Need::kMember : Need::kLeader;
  const auto ask = [&simulation, read, need](Process& process, const Way::Done& done) {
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

Ways ticket_ways(Simulation& simulation) {
  using enum ticket::Kind;
  const auto take_with_new_key = [&simulation](Process& process, const Way::Done& done) {
    const std::string key = "way-" + std::to_string(simulation.statistics.requests);
    send_changes(simulation, process, {{kTake, "way", 2, key}}, done);
  };
  return {changing(simulation, "a take", {{kTake, "way", 1}}),
          {"a take with a key", Need::kSpace, take_with_new_key},
          changing(simulation, "an advance", {{kAdvance, "advanced", 7}}),
          changing(simulation, "an increment", {{kIncrement, "way", 3}}),
          changing(simulation, "a new counter", {{kInitialize, "initialized", 5}}),
          changing(simulation, "a transaction", {{kTake, "way", 4}, {kRead, "way", 0}}),
          reading(simulation, "a lookup", {ticket::Lookup{{"way", ""}}, false}),
          reading(simulation, "a list of sequences", {ticket::Listing{"", "", 4}, false}),
          reading(simulation, "a wait for a number", {ticket::Lookup{{"way"}}, false, 0}),
          reading(simulation, "a stale lookup", {ticket::Lookup{{"way"}}, true}),
          reading(simulation, "a stale list", {ticket::Listing{"", "", 4}, true})};
}

}  // namespace ticketd::sim
