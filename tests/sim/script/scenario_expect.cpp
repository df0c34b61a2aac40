// The commands that check or print the state of the cluster.
#include <algorithm>

#include "base/text/format.h"
#include "replica/replica.h"
#include "tests/sim/script/scenario_print.h"
#include "tests/sim/script/scenario_text.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

constexpr const char* kWithin = "10s";

template <class T>
std::string text(const T& value) {
  return (std::ostringstream() << value).str();
}

}  // namespace

void Scenario::expect(Arguments& arguments) {
  const std::string instead = condition(arguments)();
  require(instead.empty(), "expectation failed: ", instead);
}

void Scenario::await(Arguments& arguments) {
  const Micros span = arguments.as_span(arguments.option("within", kWithin));
  const Condition wanted = condition(arguments);
  // Check the condition after each event, so that the scenario continues at the exact moment when
  // the condition becomes true.
  const bool came = simulation().run_until([&] { return wanted().empty(); }, span, 1);
  require(came, "timed out: ", wanted());
}

Scenario::Condition Scenario::condition(Arguments& arguments) {
  if (arguments.has("leader")) {
    const std::string wanted = arguments.option("leader");
    if (wanted != "none" && wanted != "any") node(arguments, wanted);
    return [this, wanted] {
      const Process* leader = simulation().leader();
      const std::string name = leader == nullptr ? "none" : name_of(*leader);
      const bool holds = wanted == "any"
                             ? leader != nullptr && leader->replica().node().ready_to_serve()
                             : name == wanted;
      return holds ? std::string() : "leader=" + name;
    };
  }
  if (arguments.takes("equal")) return [this] { return describe_lag(); };
  if (arguments.takes("answer")) {
    const std::string label = arguments.word("a label");
    if (!requests_.contains(label)) arguments.fail("no request has that label");
    std::string wanted;
    for (const std::string& word : arguments.rest()) wanted += (wanted.empty() ? "" : " ") + word;
    if (wanted.empty())
      arguments.fail("the expected answer is missing (write \"none\" for a pending request)");
    return [this, label, wanted] {
      const std::string answer = requests_.at(label).outcome.value_or("none");
      return answer == wanted ? std::string() : formatted("{} has the answer: {}", label, answer);
    };
  }
  return node_condition(arguments, arguments.word("leader=, equal, answer or a node"));
}

Scenario::Condition Scenario::node_condition(Arguments& arguments, const std::string& name) {
  const Process& process = node(arguments, name);
  auto wanted = arguments.all_options();
  std::erase_if(wanted, [](const auto& option) { return option.first == "within"; });
  if (wanted.empty()) arguments.fail("a condition is missing for node " + name);
  for (const auto& [key, value] : wanted) {
    if (field(process, key).empty()) arguments.fail("unknown field " + key);
  }
  return [this, &process, wanted] {
    std::string instead;
    for (const auto& [key, value] : wanted) {
      const std::string is = field(process, key);
      if (is != value) instead += (instead.empty() ? "" : " ") + key + '=' + is;
    }
    return instead.empty() ? instead : formatted("node {} {}", name_of(process), instead);
  };
}

/// Returns the value of a field of the node's state, or an empty string if there is no such field.
/// For a node that is down, returns the value on its disk.
std::string Scenario::field(const Process& process, const std::string& name) const {
  const DurableState& durable = process.durable();
  const bool up = process.up();
  const raft::Node* node = up ? &process.replica().node() : nullptr;
  if (name == "role") {
    return up ? to_string(node->role()) : process.removed() ? "removed" : "down";
  }
  if (name == "term") return text(up ? node->current_term() : durable.hard_state.current_term);
  if (name == "last") return text(up ? node->last_index() : durable.last_index());
  if (name == "last-term") {
    return text(durable.term_at(durable.last_index()).value_or(raft::Term()));
  }
  if (name == "commit") return text(up ? node->commit_index() : durable.hard_state.commit_index);
  if (name == "applied") {
    return text(up ? process.replica().position().index : durable.applied.position.index);
  }
  if (name == "compacted") return text(durable.compacted.index);
  if (name == "durable-term") return text(durable.hard_state.current_term);
  if (name == "durable-last") return text(durable.last_index());
  if (name == "vote") {
    const raft::HardState& hard = durable.hard_state;
    return hard.has_voted ? name_of(hard.voted_for) : "none";
  }
  if (name == "id") return text(durable.member());
  return {};
}

/// Describes the first member that is down or lags. Returns an empty string if every member is
/// running and has applied the whole log. Their states are compared by the oracle, not here.
std::string Scenario::describe_lag() const {
  const raft::Index last = simulation_->oracle.reference.last();
  for (const auto& process : simulation_->processes()) {
    if (!simulation_->is_member(*process)) continue;
    if (!process->up()) return formatted("node {} is down", name_of(*process));
    const raft::Index applied = process->replica().position().index;
    const raft::Index held = process->replica().node().last_index();
    if (applied != last || held != last) {
      return formatted(
          "node {} has applied index {} and its log ends at {}, but index {} is committed",
          name_of(*process), text(applied), text(held), text(last));
    }
  }
  return {};
}

void Scenario::status(Arguments&) {
  for (const auto& process : simulation().processes()) {
    const auto of = [&](const char* name) { return field(*process, name); };
    const raft::Configuration configuration =
        process->up() ? process->replica().node().configuration().configuration
                      : process->durable().newest_configuration();
    print(name_of(*process), "  ", of("id"), ' ', of("role"), " term ", of("term"), " vote ",
          of("vote"), " log (", of("compacted"), ", ", of("last"), "] commit ", of("commit"),
          " applied ", of("applied"), "  members ", text_of_members(configuration));
  }
}

void Scenario::log(Arguments& arguments) {
  const Process& process = node(arguments, arguments.word("a node"));
  for (const StoredEntry& stored : process.durable().log) {
    print(name_of(process), "  ",
          text_of(stored.entry, [this](raft::MemberId member) { return name_of(member); }));
  }
}

}  // namespace ticketd::sim
