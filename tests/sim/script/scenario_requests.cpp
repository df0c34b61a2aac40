// The commands for clients.
#include <memory>
#include <utility>

#include "base/text/format.h"
#include "replica/replica.h"
#include "services/ticket/api.h"
#include "services/ticket/issuer.h"
#include "tests/sim/script/scenario_print.h"
#include "tests/sim/script/scenario_text.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

/// How much longer than its timeout a request may take.
constexpr Micros kTolerance = 2'000'000;
/// Request labels for the `take`, `advance` and `read` commands. With `begin`, the script chooses
/// the label.
constexpr const char* kTake = "take";
constexpr const char* kAdvance = "advance";
constexpr const char* kRead = "read";

bool is_waited_for(const std::string& label) {
  return label == kTake || label == kAdvance || label == kRead;
}

}  // namespace

void Scenario::take(Arguments& arguments) {
  const std::uint64_t times = arguments.number("times", 1);
  silent_ = times > 1;
  for (std::uint64_t i = 1; i <= times; ++i) {
    Arguments each = arguments;
    ask(i == times ? arguments : each, "take", kTake);
    await_answer(kTake);
    require(times == 1 || last_.outcome->starts_with("done"), "take number ", i, " of ", times,
            " is ", *last_.outcome);
  }
  if (std::exchange(silent_, false)) print("take: ", times, " times, the last ", *last_.outcome);
}

void Scenario::advance(Arguments& arguments) {
  ask(arguments, "advance", kAdvance);
  await_answer(kAdvance);
}

void Scenario::read(Arguments& arguments) {
  ask(arguments, "read", kRead);
  await_answer(kRead);
}

void Scenario::begin(Arguments& arguments) {
  const std::string label = arguments.word("a label");
  if (requests_.contains(label) || is_waited_for(label)) arguments.fail("this label is in use");
  ask(arguments, arguments.word("take, advance or read"), label);
}

/// Sends the request to the node's front end, like a client. With `direct`, sends it to the node's
/// replica instead, even if that is not the leader.
void Scenario::ask(Arguments& arguments, const std::string& kind, const std::string& label) {
  const bool stale = kind == "read" && arguments.takes("stale");
  std::string sequence;
  if (arguments.has_word() && !arguments.next_is_one_of({"direct", "stale"})) {
    sequence = arguments.word("a sequence");
  }
  Process& process = node(arguments, arguments.option("at"));
  if (!process.up()) arguments.fail(formatted("node {} is down", name_of(process)));
  if (kind == "read") {
    send_query(process, label, stale || arguments.takes("stale"), ticket::Lookup{{sequence}});
    return;
  }
  ticket::Request request;
  request.sequence = sequence;
  if (kind == "take") {
    request.value = arguments.number("count", 1);
  } else if (kind == "advance") {
    request.kind = ticket::Kind::kAdvance;
    request.value = arguments.as_number(arguments.option("value"));
  } else {
    arguments.fail(formatted("\"{}\" is not take, advance or read", kind));
  }
  request.key = arguments.option("key", "");
  send_change(process, label, arguments.takes("direct"), std::move(request));
}

/// Sends a change to the process. If the process is the leader, bypasses its front end, so that the
/// request is not forwarded after a leader change.
void Scenario::send_change(Process& process, const std::string& label, bool direct,
                           ticket::Request request) {
  requests_[label] = {process.index(), process.life(),
                      SentRequest{request, simulation().oracle.reference.last(), !direct},
                      std::nullopt};
  process.on_loop([this, &process, label, direct, request = std::move(request)]() mutable {
    const auto done = [this, label](ticket::Answer answer) { note(label, std::move(answer)); };
    replica::Replica& replica = process.replica();
    if (direct || replica.leads()) {
      return process.issuer().change(replica.now(), std::move(request), replica.timeout(), done);
    }
    process.tickets().ask(std::move(request), ticket::IfFollower::kForward, done);
  });
}

void Scenario::send_query(Process& process, const std::string& label, bool stale,
                          ticket::Query query) {
  requests_[label] = {process.index(), process.life(),
                      SentQuery{query, stale, simulation().oracle.reference.last()}, std::nullopt};
  process.in_one_turn([this, &process, label, stale, query = std::move(query)]() mutable {
    const auto is_answered = std::make_shared<bool>(false);
    const auto done = [this, label, is_answered](ticket::QueryAnswer answer) {
      *is_answered = true;
      note(label, std::move(answer));
    };
    replica::Replica& replica = process.replica();
    if (!stale && replica.leads()) {
      process.issuer().queries().read(std::move(query), replica.timeout(), done);
      return read_other_services(process, is_answered);
    }
    process.tickets().ask(ticket::Read{std::move(query), stale}, ticket::IfFollower::kForward,
                          done);
  });
}

/// Sends every kind of read of the other services along with a read at the leader. All of them need
/// the same confirmation, so none may be served before that read is answered.
void Scenario::read_other_services(Process& leader, const std::shared_ptr<bool>& is_answered) {
  for (const auto& workload : simulation().workloads) {
    for (const RequestKind& kind : workload->request_kinds()) {
      if (kind.need != Need::kLeader) continue;
      kind.ask(leader, [name = kind.name, is_answered](const Response& response) {
        require(*is_answered || !is_served(response), name, " is served without a confirmation");
      });
    }
  }
}

// --- Answers -------------------------------------------------------------------------------------

void Scenario::await_answer(const std::string& label) {
  const auto answered = [&] { return requests_.at(label).outcome.has_value(); };
  const Micros timeout = simulation().knobs.request_timeout + kTolerance;
  require(simulation_->run_until(answered, timeout, 1), label, " was not answered in time");
  last_ = requests_.extract(label).mapped();
}

void Scenario::note(const std::string& label,
                    std::variant<ticket::Answer, ticket::QueryAnswer> answer) {
  answers_.emplace_back(label, std::move(answer));
}

/// Checks the answers that arrived during the last event. This must wait until the event has ended,
/// because only then does the reference log have the entries that the event committed.
void Scenario::check_answers() {
  for (const auto& [label, answer] : std::exchange(answers_, {})) {
    PendingRequest& pending = requests_.at(label);
    require(!pending.outcome, label, " was answered twice");
    Audit& audit = simulation().oracle.audit;
    if (const auto* asked = std::get_if<SentRequest>(&pending.asked)) {
      const auto& reply = std::get<ticket::Answer>(answer);
      audit.answered(*asked, reply);
      pending.outcome = text_of(reply);
    } else {
      const auto& reply = std::get<ticket::QueryAnswer>(answer);
      audit.answered(std::get<SentQuery>(pending.asked), reply);
      pending.outcome = text_of(reply);
    }
    print(label, ": ", *pending.outcome);
  }
}

}  // namespace ticketd::sim
